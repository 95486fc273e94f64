//! `track` and `notify` of a group.
use crate::addresses::with;
use crate::{good, said};

#[test]
fn mistakes_are_named_with_their_fix() {
    let too_many = format!("track = [{}]", "{ process = 'x' },".repeat(129));
    for (line, expected) in [
        ("track = 'haproxy'", "track = { process"),
        ("track = { process = '/usr/sbin/haproxy' }", "without a directory"),
        ("track = { file = 'weight' }", "absolute path"),
        ("track = { process = 'x', require = true }", "did you mean `required`"),
        ("track = { process = 'x', nodes = ['nobody'] }", "unknown node nobody"),
        ("track = { process = 'x', label = 'a b' }", "invalid label"),
        ("track = { http = 'http://192.168.0.20:80/' }", "instead of the floating address"),
        (&too_many, "more than 128"),
        ("notify = ['/bin/x']", "notify = { exec"),
        ("notify = { exec = ['x'] }", "absolute path"),
        ("notify = { exec = ['/bin/x'], on = 'primary' }", "use master, backup"),
        ("notify = { exec = ['/bin/x'], on = 'stop', priority = 1 }", "remove `on` or `priority`"),
    ] {
        let loaded = with(line, "");
        assert!(loaded.config.is_none() && said(&loaded).contains(expected), "{}", said(&loaded));
    }
}

#[test]
fn equal_checks_share_a_result_and_namesakes_do_not() {
    let lines = "track = [{ tcp = 'a:1' }, { tcp = 'a:2' }, { tcp = 'a:1', required = true }]";
    let checks = good(&with(lines, "")).tracked_checks(0);
    let found = Vec::from_iter(checks.iter().map(|it| (&*it.condition, it.is_required())));
    assert_eq!(found, [("track:tcp", true), ("track:tcp:2", false)]);
}
