//! docs/postgresql.md, with Debian's PostgreSQL on the kernel's DRBD.
use super::drbd::join_new_disks;
use super::pair::Pair;
use super::recipe::{Page, RUNS, SETTINGS, drbd_conf};
use super::site::{Kit, Site, THIRD};

/// The group that `latido pair` would have written.
const WEB: &str = "[[group]]\nname = \"web\"\nresources = [{ address = \"192.168.0.20/24\" }]\n";

#[test]
fn a_committed_row_survives_a_power_cut() {
    let page = Page::read("docs/postgresql.md");
    let mut site = Site::new(&Kit {
        config: &format!("{SETTINGS}{WEB}"),
        files: &[
            ("/etc/drbd.conf", &drbd_conf()),
            (
                "/etc/ssh/ssh_config",
                "StrictHostKeyChecking no\nUserKnownHostsFile /dev/null\nIdentityFile /run/id\n",
            ),
            ("/group", page.block("## The group")),
        ],
        script: "modprobe drbd\n",
        disk: 256 << 20,
        systemd: true,
        third: true,
    });
    let key = site.does(0, "ssh-keygen -q -t ed25519 -N '' -f /run/id; cat /run/id.pub");
    let sshd = "/usr/sbin/sshd -f /dev/null -o AuthorizedKeysFile=/run/id.pub -o StrictModes=no";
    site.does(1, &format!("echo '{key}' >/run/id.pub; mkdir -p /run/sshd; {sshd}"));
    join_new_disks(&site);
    site.both(&page.commands("## On both nodes"));
    site.does(0, &page.commands("## Once, on one node"));
    site.both("up");
    site.logged(0, 0, RUNS);
    site.does(0, "cat /group >>/etc/latido/latido.toml");
    let applied = site.does(0, &page.commands("Apply the change:"));
    assert!(applied.contains("db is serving on alpha"), "{applied}");
    site.does(0, &page.commands("## Test it"));
    site.does(THIRD, &page.commands("write a row:"));
    // On the standby, the server's PID happens to be that of the process that checks it.
    let pid = site.does(1, "until pgrep --newest latido-watch; do sleep 1; done");
    let change = format!("sed -i 1c{pid} postmaster.pid && sync postmaster.pid .");
    site.does(0, &format!("cd /var/lib/postgresql/15/main && {change}"));
    site.cut_power(0);
    site.logged(1, 0, &format!("db{RUNS}"));
    assert!(site.does(THIRD, &page.commands("read the row:")).contains("coffee"));
}
