//! Common mistakes in file sync configuration.
use super::*;

#[test]
fn a_failback_that_would_not_wait_for_the_files_is_named() {
    let usual = format!("{TOML}[[sync]]\npaths = [\"/srv/ftp\"]\n");
    assert_eq!(said(&Dir::toml(&usual).1), "");
    let hasty = usual.replace("[timing]", "[timing]\nfailback_delay = \"100ms\"");
    let loaded = Dir::toml(&hasty).1;
    let found = find(&loaded, "ftp may fail back before the node notices");
    assert!(!found.is_error() && found.cure.contains("\"5s\""), "{}", said(&loaded));
    assert_eq!(said(&Dir::toml(&hasty.replace("\"auto\"", "\"manual\"")).1), "");
}
