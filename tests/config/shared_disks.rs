//! Disks that both nodes see, which `assume-dead` does not protect.
use super::*;

const RISK: &str = "both nodes write to the disk /dev/sdb1";

/// [`TOML`] with these lines in `[quorum]`, and one more group with these resources.
fn with_group(quorum: &str, resources: &str) -> (Dir, Loaded) {
    let head = TOML.replace("[quorum]", &format!("[quorum]\n{quorum}"));
    Dir::toml(&format!("{head}\n[[group]]\nname = 'data'\nresources = [{resources}]\n"))
}

#[test]
fn a_shared_disk_is_refused_unless_the_risk_is_accepted() {
    let disk = "{ mount = '/srv/data', device = '/dev/sdb1' }";
    for resources in [disk, &format!("{{ drbd = 'r0' }}, {disk}")] {
        let (_dir, loaded) = with_group("", resources);
        assert!(loaded.config.is_none() && find(&loaded, RISK).fix.contains("allow_shared_disks"));
    }
    let (_dir, loaded) = with_group("allow_shared_disks = true", disk);
    assert_eq!(good(&loaded).unprotected_disk(), None);
}

#[test]
fn what_two_writers_cannot_corrupt_is_accepted() {
    for resources in [
        "{ mount = '/srv/data', device = '/dev/sdb1', options = 'ro' }",
        "{ mount = '/srv/data', device = 'nas:/data', type = 'nfs' }",
        "{ drbd = 'r0' }, { mount = '/srv/data', device = '/dev/drbd0' }",
        "{ drbd = 'r0' }, { mount = '/srv/data', device = '/dev/vg/data' }",
    ] {
        let (_dir, loaded) = with_group("", resources);
        assert_eq!(good(&loaded).unprotected_disk(), None, "{resources}");
    }
}

#[test]
fn heartbeats_files_load_with_a_shared_disk_and_name_it() {
    let resources = "alpha 10.1.1.5 Filesystem::/dev/sdb1::/data::ext4\n";
    let loaded = Dir::heartbeat(None, Some(resources), None).load();
    assert_eq!(good(&loaded).unprotected_disk(), Some("/dev/sdb1"));
    assert!(find(&loaded, RISK).fix.contains("stonith"));
}
