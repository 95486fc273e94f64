//! `[service_files]`.
use super::table::{TomlTable, keys_of};
use crate::ServiceFilesConfig;
use crate::diagnostic::Diagnostics;

/// Reads `[service_files]`.
pub(super) fn read(document: &TomlTable, report: &mut Diagnostics) -> ServiceFilesConfig {
    let mut files = ServiceFilesConfig::default();
    let Some(table) = document.table("service_files", "[service_files]", report) else {
        return files;
    };
    table.only(keys_of("[service_files]"), report);
    for key in ["add", "ignore"] {
        for entry in table.strings(key, report).unwrap_or_default() {
            let path = entry.value.trim_end_matches('/');
            if !path.starts_with('/') || path.split('/').any(|part| part == "..") {
                let message = format!("`{}` is not an absolute path below /", entry.value);
                report.error(entry.at, message, "for example \"/etc/nginx/local.conf\"");
            } else if key == "add" {
                files.add.push(path.to_owned());
            } else {
                match glob::Pattern::new(path) {
                    Ok(pattern) => files.ignore.0.push(pattern),
                    Err(error) => {
                        let message = format!("`{path}` is not a pattern: {}", error.msg);
                        report.error(entry.at, message, "for example \"/etc/pihole/*.db\"");
                    }
                }
            }
        }
    }
    files
}
