//! Heartbeat's resource scripts and their built-in replacements.
use super::*;

/// Every script that has a built-in replacement.
const LINE: &str = "alpha 10.1.1.5/24/eth0 Raid1::/etc/mdadm.conf::/dev/md0 LVM::vg0 \
                    drbddisk::r0 Filesystem::/dev/drbd0::/data::ext3::noatime \
                    IPsrcaddr::10.1.1.5 SendArp::10.1.1.5/eth1 MailTo::root::::down\n";

/// Nodes of the released version still run the scripts. Both versions must see the same resource,
/// even after a node restarts from its saved configuration.
#[test]
fn what_takes_the_place_of_a_script_is_the_same_resource() {
    let dir = Dir::heartbeat(None, Some(LINE), None);
    let scripts = dir.0.join("resource.d");
    fs::create_dir(&scripts).unwrap();
    for name in ["Raid1", "LVM", "drbddisk", "Filesystem", "IPsrcaddr", "SendArp", "MailTo"] {
        fs::write(scripts.join(name), "#!/bin/sh\n").unwrap();
    }
    let source = ConfigSource::Heartbeat(dir.0.to_path_buf()).with_scripts(true);
    let (own, run) = (dir.load(), load(&source));
    let (own, run) = (good(&own), good(&run));
    let others = &run.groups[0].resources[1..];
    assert!(others.iter().all(|one| matches!(one.kind, ResourceSpec::Script { .. })), "{others:?}");
    let others = &own.groups[0].resources[1..];
    assert!(matches!(
        [&others[2].kind, &others[3].kind, &others[4].kind],
        [ResourceSpec::Drbd(_), ResourceSpec::Mount(_), ResourceSpec::Source(_)]
    ));
    let seen = |config: &NodeConfig| {
        let names: Vec<String> =
            config.groups[0].resources.iter().map(|one| one.name.clone()).collect();
        (names, config.digest(), config.outline().groups[0].contents)
    };
    assert_eq!(seen(own), seen(run));
    assert_eq!(differences(own, run), Vec::<String>::new());
    let keys = dir.write("keys", key_file(&own.keys));
    for config in [own, run] {
        let copy = dir.write("latido.toml", migrate_with_keys(config, &keys));
        let again = load(&ConfigSource::Latido(copy));
        assert!(good(&again).allow_shared_disks, "the converted file accepts its disk");
        let source = config.source.clone();
        let again = NodeConfig { source, allow_shared_disks: false, ..good(&again).clone() };
        assert_eq!((&again, seen(&again)), (config, seen(config)));
    }
}

#[test]
fn a_script_that_is_preferred_but_not_there_is_replaced_and_check_says_so() {
    let dir = Dir::heartbeat(None, Some("alpha 10.1.1.5 drbddisk::r0 IPsrcaddr::10.1.1.5\n"), None);
    fs::create_dir(dir.0.join("resource.d")).unwrap();
    fs::write(dir.0.join("resource.d/drbddisk"), "#!/bin/sh\n").unwrap();
    let source = || ConfigSource::Heartbeat(dir.0.to_path_buf());
    let text = check(vec![source()]).text(false);
    assert!(text.contains("10.1.1.5 → drbd r0 → source 10.1.1.5\n"), "{text}");
    let text = check(vec![source().with_scripts(true)]).text(false);
    assert!(text.contains("10.1.1.5 → script drbddisk::r0 → source 10.1.1.5\n"), "{text}");
}

#[test]
fn an_order_that_cannot_work_is_named_with_the_right_one() {
    let disk = "Filesystem::/dev/drbd0::/data::ext4";
    for (line, meant) in [
        (
            format!("alpha 10.1.1.5/24/eth0 web {disk} MailTo::root drbddisk::r0"),
            format!("`alpha 10.1.1.5/24/eth0 drbddisk::r0 {disk} web MailTo::root`"),
        ),
        (format!("alpha {disk} drbddisk::r0 web"), format!("`alpha drbddisk::r0 {disk} web`")),
    ] {
        let loaded = Dir::heartbeat(None, Some(&line), None).load();
        assert!(find(&loaded, "before its d").fix.contains(&meant), "{}", said(&loaded));
        let names: Vec<&str> =
            good(&loaded).groups[0].resources.iter().map(|one| one.name.as_str()).collect();
        assert!(
            names.ends_with(&[line.rsplit(' ').next().unwrap()]),
            "it is not changed: {names:?}"
        );
    }
    let line = format!("alpha 10.1.1.5 MailTo::root drbddisk::r0 {disk} web");
    let loaded = Dir::heartbeat(None, Some(&line), None).load();
    assert!(!said(&loaded).contains("order"), "{}", said(&loaded));

    let (_dir, loaded) = Dir::toml(&TOML.replace(
        "{ service = \"vsftpd\" },",
        "{ service = \"vsftpd\" },\n  { mount = \"/srv\", device = \"/dev/drbd0\" },",
    ));
    let meant = "`resources = [{ address = \"192.168.0.20/24\", interface = \"eth0\" }, \
                 { mount = \"/srv\", device = \"/dev/drbd0\" }, { service = \"vsftpd\" }]`";
    let found = find(&loaded, "vsftpd is started before its disk: /srv comes later");
    assert!(found.fix.contains(meant), "{found}");
}
