//! Line-based editing of Latido's key file or Heartbeat's `authkeys`, preserving comments and
//! order. The daemon's own parser validates the result before it replaces the file.
use super::characters::{self, Syntax};
use super::diagnostic::Diagnostics;
use super::{
    ClusterKeys, ConfigSource, Durability, HA_DIR, NewFile, Severity, authkeys, files, keys,
};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// The file format.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum KeyFileFormat {
    Latido,
    Authkeys,
}

/// A key file with its pending changes. Only [`KeyFile::line`] exposes secrets.
pub struct KeyFile {
    path: PathBuf,
    form: KeyFileFormat,
    text: String,
    keys: ClusterKeys,
}

impl Drop for KeyFile {
    fn drop(&mut self) {
        wipe(std::mem::take(&mut self.text));
    }
}

/// Overwrites a secret string before its memory is freed.
fn wipe(text: String) {
    keys::wipe(&mut text.into_bytes());
}

impl KeyFile {
    /// Reads the key file of a configuration.
    ///
    /// # Errors
    /// The file is missing or invalid; the message suggests a fix.
    pub fn of(source: &ConfigSource) -> Result<KeyFile, String> {
        KeyFile::of_node(source, None)
    }

    /// The key file of a configuration as read by `node`; `None` is this machine.
    ///
    /// # Errors
    /// As [`KeyFile::of`].
    pub fn of_node(source: &ConfigSource, node: Option<&str>) -> Result<KeyFile, String> {
        let (path, form) = match source {
            ConfigSource::Heartbeat(dir) | ConfigSource::HeartbeatScripts(dir) => {
                (dir.join("authkeys"), KeyFileFormat::Authkeys)
            }
            ConfigSource::Latido(path) => (named(path, node)?, KeyFileFormat::Latido),
        };
        // Edit the target of a symbolic link rather than replacing the link.
        let path = fs::canonicalize(&path).unwrap_or(path);
        let (text, keys) = read(&path, form)?;
        let file = KeyFile { path, form, text, keys };
        if !file.keys.authenticated {
            return Err(format!(
                "{}: method crc: this cluster has no secret to rotate; stop Latido on both nodes \
                 and give both the same `auth 1` and `1 sha1 SECRET`",
                file.path.display()
            ));
        }
        Ok(file)
    }

    /// The file's path.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The number of the active key.
    pub fn active(&self) -> u8 {
        self.keys.active
    }

    /// The numbers of all keys, as in the file.
    pub fn numbers(&self) -> Vec<u8> {
        self.keys.keys.iter().map(|key| key.0).collect()
    }

    fn last_number(&self) -> u8 {
        if self.form == KeyFileFormat::Authkeys { 15 } else { u8::MAX }
    }

    /// Returns the key number after the highest in use or, if that is out of range, the lowest free
    /// number.
    pub fn free_number(&self) -> Option<u8> {
        let used: Vec<u8> = self.text.lines().filter_map(number_of).collect();
        let above = used.iter().max().and_then(|most| most.checked_add(1)).unwrap_or(1);
        let last = self.last_number();
        let free = |number: &u8| !used.contains(number);
        (above..=last).find(free).or_else(|| (1..=last).find(free))
    }

    /// Formats the key file line for a new secret.
    pub fn new_line(&self, number: u8, secret: &[u8; 32]) -> String {
        let hex: String = secret.iter().map(|byte| format!("{byte:02x}")).collect();
        match self.form {
            KeyFileFormat::Latido => format!("{number} {hex}"),
            KeyFileFormat::Authkeys => format!("{number} sha1 {hex}"),
        }
    }

    /// The line of a key, including its secret.
    pub fn line(&self, number: u8) -> Option<&str> {
        self.text.lines().find(|line| number_of(line) == Some(number)).map(str::trim)
    }

    /// Finds the single line of `text` (all or part of a key file) whose key number is not yet in
    /// this file.
    ///
    /// # Errors
    /// There is not exactly one new key, or a number is already used for a different key.
    pub fn news(&self, text: &str) -> Result<String, String> {
        let mut news = Vec::new();
        for line in text.lines() {
            let Some(number) = number_of(line) else { continue };
            match self.line(number) {
                None => news.push(line.trim()),
                Some(known) if words(known) == words(line) => {}
                Some(_) => {
                    return Err(format!(
                        "key {number} is different in {}: on the node that created it, run \
                         `latido key retire {number}` and `latido key add --number N` with a \
                         number that is free on all nodes",
                        self.path.display()
                    ));
                }
            }
        }
        match news[..] {
            [line] => Ok(line.to_owned()),
            [] => Err("it contains no new key".to_owned()),
            _ => Err("it has several new keys: add one at a time, from a file with only that line"
                .into()),
        }
    }

    /// Adds a key line in memory, without writing the file, and returns the key's number.
    ///
    /// # Errors
    /// The key number is already in use or too large.
    pub fn add(&mut self, line: &str) -> Result<u8, String> {
        let last = self.last_number();
        let number = number_of(line).filter(|number| *number <= last);
        let number = number.ok_or(format!("keys are numbered 0 to {last} in this file"))?;
        if self.line(number).is_some() {
            return Err(format!(
                "key {number} already exists; choose another number with --number"
            ));
        }
        if !self.text.is_empty() && !self.text.ends_with('\n') {
            self.text.push('\n');
        }
        self.text.push_str(line);
        self.text.push('\n');
        Ok(number)
    }

    /// Makes key `number` the active key.
    ///
    /// # Errors
    /// The key is not in the file.
    pub fn choose(&mut self, number: u8) -> Result<(), String> {
        if !self.numbers().contains(&number) {
            return Err(format!(
                "there is no key {number} in {}: first run `latido key add` on every node",
                self.path.display()
            ));
        }
        let form = self.form;
        // The last `auth` line wins.
        let place = self.text.split_inclusive('\n').map(|line| chooses(line, form));
        let Some(place) = place.collect::<Vec<_>>().iter().rposition(|it| *it) else {
            return Err("the file does not set an active key".to_owned());
        };
        let lines = self.text.split_inclusive('\n').enumerate().map(|(index, line)| {
            if index == place { renumbered(line, number) } else { line.to_owned() }
        });
        let text = lines.collect();
        wipe(std::mem::replace(&mut self.text, text));
        Ok(())
    }

    /// Removes a key.
    ///
    /// # Errors
    /// The key is active or does not exist.
    pub fn retire(&mut self, number: u8) -> Result<(), String> {
        if number == self.keys.active {
            return Err(format!(
                "key {number} is this node's active key. Run `latido key add` on every node, \
                 then `latido key use N` on every node, then retire this one"
            ));
        }
        if self.line(number).is_none() {
            return Err(format!("there is no key {number} in {}", self.path.display()));
        }
        let kept = self.text.split_inclusive('\n').filter(|line| number_of(line) != Some(number));
        let text = kept.collect();
        wipe(std::mem::replace(&mut self.text, text));
        Ok(())
    }

    /// Validates the new text with the daemon's parser, then writes it atomically. The file is
    /// never readable by other users.
    ///
    /// # Errors
    /// The reason for the failure; the file is unchanged.
    pub fn store(&mut self) -> Result<(), String> {
        let path = &self.path;
        let say = |error: io::Error| format!("cannot write {}: {error}", path.display());
        let owner = fs::metadata(path).map_err(say)?;
        let new = NewFile::write(path, self.text.as_bytes(), 0o600).map_err(say)?;
        let _ = std::os::unix::fs::fchown(new.file(), Some(owner.uid()), Some(owner.gid()));
        let (text, keys) = read(new.place(), self.form)
            .map_err(|why| why.replace(&*new.place().to_string_lossy(), &path.to_string_lossy()))?;
        wipe(text);
        new.replace(Durability::PowerCut).map_err(say)?;
        self.keys = keys;
        Ok(())
    }
}

/// The file's text and its keys, as parsed by the daemon.
fn read(path: &Path, form: KeyFileFormat) -> Result<(String, ClusterKeys), String> {
    let mut report = Diagnostics::default();
    let keys = match form {
        KeyFileFormat::Latido => keys::read(&mut report, path),
        // The cluster name does not affect the syntax.
        KeyFileFormat::Authkeys => authkeys::read(path, "", &mut report),
    };
    let found = report.finish();
    if let Some(error) = found.iter().find(|found| found.severity == Severity::Error) {
        return Err(error.to_string());
    }
    let keys = keys.ok_or_else(|| format!("{} contains no key", path.display()))?;
    let content = files::read(path).map_err(|why| format!("{}: {why}", path.display()))?;
    let text = String::from_utf8(content.bytes).map_err(|_| {
        format!(
            "{} is not UTF-8, so rewriting it would lose data; edit it manually",
            path.display()
        )
    })?;
    let text = match form {
        KeyFileFormat::Latido => characters::plain(&text, Syntax::Words).text,
        KeyFileFormat::Authkeys => text,
    };
    Ok((text, keys))
}

/// The key file configured in a latido.toml.
fn named(path: &Path, node: Option<&str>) -> Result<PathBuf, String> {
    let content = files::read(path).map_err(|why| format!("{}: {why}", path.display()))?;
    let text = characters::plain(&String::from_utf8_lossy(&content.bytes), Syntax::Toml).text;
    toml::de::DeTable::parse(&text).map_err(|_| {
        format!("{} is not valid TOML: run `latido check` for details", path.display())
    })?;
    let file = super::key_file_of(&text, node);
    let file = file.ok_or_else(|| {
        format!(
            "{} has no key file: this cluster has no secret to rotate. Stop Latido on all nodes \
             and give each a [keys] file (`latido keygen`)",
            path.display()
        )
    })?;
    Ok(path.parent().unwrap_or(Path::new("")).join(file))
}

fn words(line: &str) -> Vec<&str> {
    line.split('#').next().unwrap_or("").split_ascii_whitespace().collect()
}

/// The key number on a line, if any.
fn number_of(line: &str) -> Option<u8> {
    words(line).first()?.parse().ok()
}

/// Whether the line sets the active key.
fn chooses(line: &str, form: KeyFileFormat) -> bool {
    let first = words(line).first().copied().unwrap_or("");
    match form {
        KeyFileFormat::Latido => first == "use",
        KeyFileFormat::Authkeys => first.starts_with('a'),
    }
}

/// Replaces the number in the line's second word, and preserves the rest.
fn renumbered(line: &str, number: u8) -> String {
    let start = line.len() - line.trim_start().len();
    let rest = &line[start..];
    let word = rest.find(|c: char| c.is_ascii_whitespace()).unwrap_or(rest.len());
    let (head, tail) = line.split_at(start + word);
    let blank = tail.len() - tail.trim_start_matches([' ', '\t']).len();
    let (blank, tail) = tail.split_at(blank);
    let digits = tail.find(|c: char| !c.is_ascii_digit()).unwrap_or(tail.len());
    format!("{head}{}{number}{}", if blank.is_empty() { " " } else { blank }, &tail[digits..])
}

/// Converts the configuration path in a status report to a `ConfigSource`.
pub fn source_of(place: &str) -> ConfigSource {
    let path = PathBuf::from(place);
    if path.is_dir() || place == HA_DIR {
        ConfigSource::Heartbeat(path)
    } else {
        ConfigSource::Latido(path)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;
    use std::os::unix::fs::PermissionsExt;

    const A: &str = "5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a";

    fn place(file: &str, text: &str) -> (TempDir, PathBuf) {
        let dir = TempDir::new();
        let path = dir.join(file);
        fs::write(&path, text).expect("written");
        fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).expect("mode");
        fs::write(dir.join("latido.toml"), "[keys]\nfile = \"keys\"\n").expect("written");
        (dir, path)
    }

    #[test]
    fn a_key_file_is_changed_line_by_line() {
        let text = format!("# ours\nuse 1  # since May\n1 {A} # old\n");
        let (dir, path) = place("keys", &text);
        let source = ConfigSource::Latido(dir.join("latido.toml"));
        let mut file = KeyFile::of(&source).expect("reads");
        assert_eq!((file.active(), file.free_number()), (1, Some(2)));
        let line = file.new_line(2, &[0xab; 32]);
        assert_eq!(file.add(&line), Ok(2));
        assert!(file.add(&line).is_err());
        file.store().expect("stored");
        let added = fs::read_to_string(&path).expect("text");
        assert_eq!(added, format!("{text}2 {}\n", "ab".repeat(32)));
        assert_eq!(fs::metadata(&path).expect("there").permissions().mode() & 0o777, 0o600);
        // The other node imports the new key from a copy of the file.
        let mut other = KeyFile::of(&source).expect("reads");
        other.text.clone_from(&text);
        assert_eq!(other.news(&added), Ok(format!("2 {}", "ab".repeat(32))));
        assert!(other.news(&text).expect_err("nothing new").contains("no new key"));
        let clash = added.replace("ab", "cd");
        assert!(file.news(&clash).expect_err("another").contains("key 2 is different"));

        assert!(file.choose(3).expect_err("none").contains("key add"));
        assert!(file.retire(1).expect_err("in use").contains("key 1 is this node's active key"));
        file.choose(2).expect("there");
        file.store().expect("stored");
        assert_eq!(fs::read_to_string(&path).expect("text"), added.replace("use 1 ", "use 2 "));
        file.retire(1).expect("no longer used");
        file.store().expect("stored");
        let left = fs::read_to_string(&path).expect("text");
        assert_eq!(left, format!("# ours\nuse 2  # since May\n2 {}\n", "ab".repeat(32)));
        let files: Vec<_> = fs::read_dir(&dir).expect("directory").collect();
        assert_eq!(files.len(), 2, "nothing is left behind: {files:?}");
    }

    #[test]
    fn authkeys_too() {
        let text = "# both nodes\nauth 1\n1 sha1 a-secret-of-some-length\n";
        let (dir, path) = place("authkeys", text);
        let source = ConfigSource::Heartbeat(dir.to_path_buf());
        let mut file = KeyFile::of(&source).expect("reads");
        let line = file.new_line(2, &[1; 32]);
        file.add(&line).expect("added");
        file.store().expect("stored");
        file.choose(2).expect("there");
        file.store().expect("stored");
        let secret = "01".repeat(32);
        let expected = format!("{}2 sha1 {secret}\n", text.replace("auth 1", "auth 2"));
        assert_eq!(fs::read_to_string(&path).expect("text"), expected);
        assert!(file.add("16 sha1 0123456789abcdef").expect_err("too large").contains("0 to 15"));
        // A file that the daemon would reject is not written.
        let mut file = KeyFile::of(&source).expect("reads");
        file.add("3 sha512 0123456789abcdef").expect("a line");
        let why = file.store().expect_err("no such method");
        assert!(why.contains("authkeys:") && !why.contains(".new"), "{why}");
        assert_eq!(fs::read_to_string(&path).expect("text"), expected);
        fs::write(&path, "auth 1\n1 crc\n").expect("written");
        let why = KeyFile::of(&source).err().expect("no secret");
        assert!(why.contains("method crc") && why.contains("sha1 SECRET"), "{why}");
    }
}
