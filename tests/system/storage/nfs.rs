//! The recipe in docs/nfs.md, with the kernel's NFS server and client.
use super::pair::{LONG, Pair};
use super::recipe::{Page, Recipe};
use super::site::THIRD;
use latido_testing::wait_for;

const VERSIONS: [&str; 4] = ["3", "4.0", "4.1", "4.2"];
/// The versions whose locks outlast any number of takeovers.
const LOCKING: [&str; 3] = ["3", "4.1", "4.2"];

#[test]
fn clients_of_every_version_keep_their_files_locks_and_writes() {
    let page = Page::read("docs/nfs.md");
    let paths = [
        "/etc/exports",
        "/etc/hosts",
        "/etc/nfs.conf.d/latido.conf",
        "/etc/systemd/system/nfs-server.service.d/latido.conf",
    ];
    let mut recipe = Recipe::follow(&page, &paths);
    // Start the daemons for NFSv3 locking, as systemd would on a client.
    recipe.site.does(THIRD, "mkdir -p /run/rpcbind && rpcbind && rpc.statd");
    for version in VERSIONS {
        let mount = page.commands("## On the clients").replace("4.2", version);
        let path = if version == "3" { "srv/data/files" } else { "" };
        let mount = mount.replace(" /mnt", &format!("{path} /mnt/{version}"));
        recipe.site.does(THIRD, &format!("mkdir /mnt/{version}; {mount}"));
        recipe.write(version, if LOCKING.contains(&version) { "lock" } else { "" });
    }
    recipe.switchover_and_power_cut(|site, owner| {
        for version in LOCKING {
            let line = format!("grep \":$(stat -c %i /srv/data/files/{version}) \" /proc/locks");
            wait_for(LONG / 6, &format!("the lock of the client {version}"), || {
                let (_, locks) = site.run(owner, &format!("sleep 0.3; {line}"));
                locks.contains("WRITE").then_some(())
            });
        }
    });
    let mountd = || recipe.site.run(0, "sleep 0.5; systemctl show -p MainPID --value nfs-mountd").1;
    let killed = mountd();
    assert_ne!(killed, "0");
    recipe.site.does(0, &format!("kill -KILL {killed}"));
    wait_for(LONG, "a new rpc.mountd", || (![&*killed, "0"].contains(&&*mountd())).then_some(()));
}
