//! `latido help`: the manual's pages, for a machine that has only the program.
use super::{DONE, FAILED, USAGE};
use latido_platform::terminal::{complain, show};
use std::process::ExitCode;
use std::sync::LazyLock;

/// Each page's name and text, from packaging/pack-manual.rs.
static PAGES: LazyLock<Vec<(String, String)>> = LazyLock::new(|| {
    let packed = include_bytes!(concat!(env!("OUT_DIR"), "/manual.deflate"));
    let bytes = miniz_oxide::inflate::decompress_to_vec(packed).unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes);
    let mut parts = text.split('\0').map(str::to_owned);
    std::iter::from_fn(|| parts.next().zip(parts.next())).collect()
});

const AFTER: &str = "\
The manual is part of the program. Where a message says \"see docs/rules.md\", run
`latido help rules`. Without a topic, it lists the pages.

Examples:
  latido help troubleshooting | less
  latido help configuration | grep failback

Exit codes: 0 shown, 1 the output failed, 2 no such page";

#[derive(clap::Args)]
#[command(after_help = AFTER)]
pub(super) struct HelpArgs {
    /// A page, such as rules or docs/rules.md; or else a command
    topic: Option<String>,
}

pub(super) fn run(args: &HelpArgs) -> ExitCode {
    let topic = args.topic.as_deref().unwrap_or_default();
    let Some(text) = text_of(topic) else {
        complain(format_args!("the manual has no page {topic:?}; `latido help` lists them"));
        return USAGE.into();
    };
    ExitCode::from(if show(&text) { DONE } else { FAILED })
}

/// Accepts a page's name in each form that messages and links have.
fn text_of(topic: &str) -> Option<String> {
    if topic.is_empty() {
        return Some(contents());
    }
    let name = topic.split_once('#').map_or(topic, |(file, _)| file).trim_end_matches('.');
    let name = name.trim_start_matches("docs/").trim_end_matches(".md");
    if let Some((_, page)) = PAGES.iter().find(|(page, _)| *page == name) {
        let lines = page.split_inclusive('\n').filter(|line| !line.starts_with("<!--"));
        return Some(lines.collect::<String>().replace("\n\n\n", "\n\n"));
    }
    let mut root = super::definition();
    root.build();
    let command = if name == "commands" { &mut root } else { root.find_subcommand_mut(name)? };
    Some(command.render_long_help().to_string())
}

fn contents() -> String {
    let mut text = String::new();
    for (name, page) in PAGES.iter() {
        let title = page.lines().next().unwrap_or_default().trim_start_matches("# ");
        text += &format!("  {name:<16} {title}\n");
    }
    text + "\n`latido help NAME` shows a page. `latido --help` lists the commands.\n"
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::repository;
    use std::fs;
    use std::path::Path;

    /// Asserts that each page that a file below `dir` names can be shown.
    fn check_mentions(dir: &Path) {
        for path in fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path()) {
            if path.is_dir() {
                check_mentions(&path);
            } else if path.extension().is_some_and(|it| it == "rs" || it == "ftl" || it == "toml") {
                for rest in fs::read_to_string(&path).unwrap().split("docs/").skip(1) {
                    let name = rest.split_once(".md").map_or("", |(name, _)| name);
                    let is_name = name.chars().all(|c| c.is_ascii_lowercase() || c == '-');
                    assert!(!is_name || text_of(name).is_some(), "{path:?}: docs/{name}.md");
                }
            }
        }
    }

    #[test]
    fn every_page_that_the_program_names_can_be_shown() {
        check_mentions(&repository("src"));
    }

    #[test]
    fn every_page_of_the_manual_can_be_shown() {
        for entry in fs::read_dir(repository("docs")).unwrap().map(Result::unwrap) {
            let file = entry.file_name().into_string().unwrap();
            if file.ends_with(".md") && file != "SUMMARY.md" {
                assert!(text_of(&file).is_some(), "{file}");
            }
        }
    }

    #[test]
    fn a_topic_is_a_page_as_messages_write_it_or_else_a_command() {
        for topic in ["rules", "rules.md#the-lease", "docs/rules.md", "docs/rules.md."] {
            assert!(text_of(topic).unwrap().starts_with("# Quorum rules\n"), "{topic}");
        }
        assert!(text_of("status").unwrap().contains("Usage: latido status"));
        assert!(text_of("").unwrap().contains("\n  rules "));
        assert!(!text_of("metrics").unwrap().contains("<!--"));
        assert_eq!(text_of("../Cargo.toml"), None);
    }
}
