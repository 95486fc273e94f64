//! Lookup of source locations for problems that are found after a configuration was parsed.
use super::characters::Syntax;
use super::diagnostic::{At, Diagnostics};
use super::{ConfigSource, Diagnostic, Severity, files};

/// Creates a diagnostic at the first occurrence of `word`, such as an interface or an address. If
/// the word is not found, the diagnostic refers to the whole configuration.
pub fn about(
    source: &ConfigSource,
    word: &str,
    severity: Severity,
    message: &str,
    fix: &str,
) -> Diagnostic {
    let (paths, syntax) = match source {
        ConfigSource::Latido(path) => (vec![path.clone()], Syntax::Toml),
        ConfigSource::Heartbeat(dir) | ConfigSource::HeartbeatScripts(dir) => {
            (vec![dir.join("ha.cf"), dir.join("haresources")], Syntax::Words)
        }
    };
    for path in paths {
        // Problems with the file itself have already been reported.
        let Some((_, text)) = files::text(&mut Diagnostics::default(), &path, syntax, "") else {
            continue;
        };
        if let Some(at) = find(&text, word) {
            let mut report = Diagnostics::default();
            let file = report.file(&path, &text);
            let at = At::span(file, at, at + word.len());
            match severity {
                Severity::Error => report.error(at, message, fix),
                Severity::Warning => report.warning(at, message, fix),
            }
            return report.finish().remove(0);
        }
    }
    Diagnostic::whole(severity, source.path(), message, fix)
}

/// The byte offset of the first whole-word match outside comments.
fn find(text: &str, word: &str) -> Option<usize> {
    let goes_on = |c: char| c.is_alphanumeric() || matches!(c, '-' | '_' | '.');
    let mut start = 0;
    for line in text.split_inclusive('\n') {
        let content = &line[..line.find('#').unwrap_or(line.len())];
        let alone = |at: &usize| {
            !content[..*at].ends_with(goes_on) && !content[at + word.len()..].starts_with(goes_on)
        };
        if let Some(at) = content.match_indices(word).map(|(at, _)| at).find(alone) {
            return Some(start + at);
        }
        start += line.len();
    }
    None
}

#[cfg(test)]
mod tests {
    use super::find;

    #[test]
    fn a_word_stands_by_itself() {
        let text = "# eth0\nbcast eth0.5 xeth0\na 10.0.0.100 10.0.0.1/24/eth0:0\n";
        assert_eq!(find(text, "eth0"), text.find("eth0:0"));
        assert_eq!(find(text, "10.0.0.1"), text.find("10.0.0.1/"));
        assert_eq!(find(text, "eth1"), None);
    }
}
