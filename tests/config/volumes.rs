//! `{ volume = … }`.
use super::*;

fn with(resources: &str) -> (Dir, Loaded) {
    Dir::toml(&format!("{TOML}[[group]]\nname = \"v\"\nresources = [{resources}]\n"))
}

#[test]
fn volumes_are_written_back_as_they_were_read() {
    let (_dir, loaded) = with(
        r#"{ volume = "/srv/vault/", size = "4 GB", store = "/ssd", kill_timeout = "9s" },
           { volume = ["/srv/a", "/srv/b"], device = "/dev/sda3", compare = false, encrypt = false },
           { ocf = "heartbeat:x", volume = "a parameter", compose = "another" }"#,
    );
    let config = good(&loaded);
    assert_eq!(Vec::from_iter(config.volumes.iter().map(|it| &it.name)), ["vault", "a"]);
    let text = latido_config::migrate(config);
    let (_dir, again) =
        with(text.rsplit("resources = [").next().unwrap().split("\n]").next().unwrap());
    assert_eq!((&good(&again).volumes, &good(&again).groups), (&config.volumes, &config.groups));
}

#[test]
fn a_volume_that_cannot_work_is_refused_at_its_line() {
    let other = r#"{ volume = "/srv/a", size = "1G" }"#;
    for (keys, message, fix) in [
        (r#"volume = "/srv/b""#, "has no size", "4GiB"),
        (r#"volume = "/srv/b", size = "4""#, "not a valid size", "GiB"),
        (r#"volume = "/srv/b", size = "2TiB""#, "not a valid size", "`device`"),
        (r#"volume = "/srv/b", size = "1G", device = "/dev/sda""#, "does not apply", "remove"),
        (r#"volume = "srv/b", size = "1G""#, "absolute path", "`/`"),
        (r#"volume = "/etc", size = "1G""#, "overlaps /etc/drbd.d", "own directory"),
        (r#"volume = "/srv/a/b", size = "1G""#, "overlaps the volume /srv/a", "once"),
        (r#"volume = "/opt/a", size = "1G""#, "two volumes are called a", "`name`"),
        (r#"volume = "/srv/all", size = "1G""#, "cannot be called", "`name`"),
        (r#"volume = "/srv/b", size = "1G", store = "/srv/a""#, "overlaps the volume a", "outside"),
    ] {
        let (_dir, loaded) = with(&format!("{other}, {{ {keys} }}"));
        only_error(&loaded, TOML.lines().count() + 3, message, fix);
    }
}
