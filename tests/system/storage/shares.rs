//! A group that mounts an NFS and a CIFS share as in docs/disks.md, and whose server goes down.
use super::pair::{LONG, Pair};
use super::recipe::{Page, RUNS};
use super::site::{Kit, Site, THIRD};
use latido_testing::wait_for;
use std::time::Duration;

const SHARES: [&str; 2] = ["photos", "scans"];
const FILES: [(&str, &str); 5] = [
    ("/etc/hosts", "192.168.0.3 nas\n"),
    ("/etc/nas.credentials", "username=root\npassword=secret\n"),
    ("/etc/exports", "/nas 192.168.0.0/24(rw,no_root_squash,no_subtree_check,fsid=0)\n"),
    ("/etc/samba/smb.conf", "[scans]\npath = /nas/scans\nread only = no\n"),
    ("/writer.pl", include_str!("writer.pl")),
];
const SERVER: &str = r"set -e
mkdir -p /nas /run/samba
mount -t tmpfs tmpfs /nas
mkdir -p /nas/export/photos /nas/scans
modprobe nfsd
mount -t nfsd nfsd /proc/fs/nfsd
exportfs -r
rpc.mountd -N 3
rpc.nfsd -N 3 --grace-time 10 --lease-time 10
printf 'secret\nsecret\n' | smbpasswd -s -a root
smbd
";

/// The daemon's status command for the first share, with a short timeout. The daemon itself may
/// find either share unresponsive first.
const STATUS: &str = r#"LATIDO_TIMEOUT=1 LATIDO_RESOURCE='{"Mount": [
    {"directory": "/srv/photos", "device": "nas:/export/photos", "options": "", "fsck": false},
    {"before": [], "ran": true}]}' latido resource-action status"#;

/// Starts a writer of the file `name` on each share, and waits until all are writing.
fn write(site: &Site, node: usize, name: &str) {
    for share in SHARES {
        let log = format!("{name}-{share}");
        site.does(node, &format!("perl /writer.pl /srv/{share}/{name} >/run/shared/{log} 2>&1 &"));
        wait_for(LONG, &format!("a write to {share}"), || {
            std::thread::sleep(Duration::from_millis(50));
            let printed = site.read(node, &log);
            assert!(!printed.contains("ERROR"), "{share}: {printed}");
            (printed.lines().count() > 2).then_some(())
        });
    }
}

#[test]
fn shares_are_unmounted_without_their_server_and_mounted_again_when_it_is_back() {
    let page = Page::read("docs/disks.md");
    let config = format!(
        "[quorum]\nrule = \"assume-dead\"\nstop_failure = \"block\"\n\
         [resources]\nmonitor = \"5s\"\nmonitor_timeout = \"10s\"\n{}failback = \"manual\"\n",
        page.block("## Shares")
    );
    // The kernel shows this name as `nas:/export/photos`.
    let config = config.replace("nas:/export/photos", "nas:/export//photos");
    let mut site =
        Site::new(&Kit { config: &config, files: &FILES, third: true, ..Kit::default() });
    site.does(THIRD, SERVER);
    site.both("up");
    site.logged(0, 0, RUNS);
    write(&site, 0, "first");

    // A switchover, while the writes of both programs hang.
    site.set_lan(THIRD, false);
    site.does(0, "latido standby >/dev/null 2>&1 &");
    site.logged(0, 0, "stopped here and released");
    let left = site.does(0, "cat /proc/mounts; ps -eo stat,args");
    assert!(!left.contains("/srv/"), "{left}");
    assert!(!site.log(0).contains("failed"), "no stop has failed");
    // The kernel keeps a volume for as long as it has pending writes.
    site.does(0, "while grep -q '^v4' /proc/fs/nfsfs/volumes; do sleep 0.5; done");
    site.set_lan(THIRD, true);
    site.logged(1, 0, RUNS);
    write(&site, 1, "second");

    // The last remaining node recovers from a server outage without manual intervention.
    site.cut_power(0);
    let from = site.log(1).len();
    site.set_lan(THIRD, false);
    let (code, said) = site.run(1, STATUS);
    assert!(code == 1 && said.contains("on /srv/photos, does not respond"), "{said}");
    site.logged(1, from, "is not responding: discarding unwritten data");
    site.logged(1, from, "waiting for ");
    site.set_lan(THIRD, true);
    site.logged(1, from, ": restarted");
    write(&site, 1, "third");
}
