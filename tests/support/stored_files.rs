//! Support for the tests that open the files of releases, in `tests/stored`.
use crate::TempDir;
use serde::Serialize;
use serde_json::Value;
use std::fs;

/// A temporary directory with these files, by their relative paths.
pub fn dir_with(files: &[(&str, &[u8])]) -> TempDir {
    let dir = TempDir::new();
    for (name, bytes) in files {
        let path = dir.path(name);
        fs::create_dir_all(path.parent().expect("a parent")).expect("a directory");
        fs::write(path, bytes).expect("written");
    }
    dir
}

/// Asserts that `read` has every value of the JSON text `stored`. It may have further fields.
///
/// Most readers give a missing field its default, so a renamed one is lost without an error.
#[track_caller]
pub fn assert_keeps(stored: &[u8], read: &impl Serialize) {
    let stored: Value = serde_json::from_slice(stored).expect("the sample is JSON");
    let read = serde_json::to_value(read).expect("JSON");
    assert_eq!(first_loss(&stored, &read), None, "stored: {stored}\nread: {read}");
}

/// The path of the first value in `stored` that differs in `read`.
fn first_loss(stored: &Value, read: &Value) -> Option<String> {
    match (stored, read) {
        (Value::Object(fields), Value::Object(_)) => fields
            .iter()
            .find_map(|(key, value)| Some(format!("/{key}{}", first_loss(value, &read[key])?))),
        (Value::Array(stored), Value::Array(read)) if stored.len() == read.len() => {
            let mut pairs = stored.iter().zip(read).enumerate();
            pairs.find_map(|(at, (stored, read))| {
                Some(format!("/{at}{}", first_loss(stored, read)?))
            })
        }
        _ => (stored != read).then(String::new),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_added_fields_are_no_loss() {
        let loss = |read: Value| first_loss(&json!({"a": [{"b": 1}]}), &read);
        assert_eq!(loss(json!({"a": [{"b": 1, "c": 2}], "d": 3})), None);
        assert_eq!(loss(json!({"a": [{"b": 0}]})).as_deref(), Some("/a/0/b"));
        assert_eq!(loss(json!({"a": [{"renamed": 1}]})).as_deref(), Some("/a/0/b"));
        assert_eq!(loss(json!({"a": []})).as_deref(), Some("/a"));
    }
}
