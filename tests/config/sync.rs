//! Common mistakes in file sync configuration.
use super::*;

#[test]
fn a_failback_that_would_not_wait_for_the_files_is_named() {
    let usual = format!("{TOML}[[sync]]\npaths = [\"/srv/ftp\"]\n");
    assert_eq!(said(&Dir::toml(&usual).1), "");
    let hasty = usual.replace("[timing]", "[timing]\nfailback_delay = \"100ms\"");
    let loaded = Dir::toml(&hasty).1;
    let found = find(&loaded, "ftp may fail back before the node notices");
    assert!(!found.is_error() && found.fix.contains("\"5s\""), "{}", said(&loaded));
    assert_eq!(said(&Dir::toml(&hasty.replace("\"auto\"", "\"manual\"")).1), "");
}

#[test]
fn no_warn_is_read_and_written_and_changes_no_digest() {
    let usual = format!("{TOML}[[sync]]\npaths = [\"/srv/ftp\"]\n");
    let (_, without) = Dir::toml(&usual);
    let (dir, with) = Dir::toml(&format!("{usual}no_warn = [\"*.sqlite\", \"/cache/\"]\n"));
    written::is_written_whole(&dir, &with);
    let (with, without) = (good(&with), good(&without));
    assert_eq!(with.syncs[0].no_warn, ["*.sqlite", "/cache/"]);
    assert!(without.syncs[0].no_warn.is_empty());
    assert!(!to_toml(without).contains("no_warn"));
    assert_eq!((with.digest(), with.outline_text()), (without.digest(), without.outline_text()));
    assert!(Dir::toml(&format!("{usual}no_warn = true\n")).1.config.is_none());
}
