//! The `compose` resource in `latido.toml`.
use super::*;

const LINE: usize = 31;

fn with(resource: &str) -> (Dir, Loaded) {
    Dir::toml(&TOML.replace("service = \"vsftpd\"", resource))
}

#[test]
fn it_is_written_back() {
    let (dir, loaded) =
        with("compose = '/opt/vault/compose.yml', engine = 'podman', no_warn = ['a']");
    let config = good(&loaded);
    assert_eq!(config.groups[0].resources[1].name, "vault");
    assert_eq!(config.groups[0].kill_times(), (Duration::from_secs(1), Duration::ZERO));
    let (_dir, again) = Dir::toml(&migrate_with_keys(config, &dir.0.join("keys")));
    assert_eq!(good(&again).groups, config.groups);
}

#[test]
fn mistakes_are_reported_at_their_line() {
    for (resource, what, fix) in [
        ("compose = 'a.yaml'", "absolute path", "/"),
        ("compose = '/a.yaml,/b.yaml'", "not a valid Compose file", "one file"),
        ("compose = '/a.yaml', engine = 'lxc'", "engine cannot be", "podman"),
        ("compose = '/a.yaml' }, { compose = '/a.yaml'", "already belongs", "one group"),
    ] {
        only_error(&with(resource).1, LINE, what, fix);
    }
}
