//! A resync that shares a slow link with the application's commits.
use super::scene::*;
use crate::storage::pair::{LONG, Pair};
use latido_testing::wait_for;
use std::time::Duration;

const FILE: &str = "/etc/drbd.d/latido-app.res";

#[test]
fn commits_and_a_resync_both_go_on_over_a_slow_link() {
    let mut database = database(&without_witness(), IN_A_FILE);
    assert_eq!(database.healthy(), 0);
    database.site.cut_power(1);
    assert_eq!(database.writer(), 0);
    database.site.does(0, "head -c 30M /dev/urandom >/srv/app/upload && sync");
    database.site.limit_lan(1, 20);
    database.boot(1);

    // Progress is counted in the resync's data, not in time, so a busy host slows both alike.
    let commits_at = |mib_left: u32| {
        let left = "$(sed -n 's/.*oos://p' /proc/drbd)";
        let is_reached = format!("[ {left} -le {} ]", mib_left << 10);
        database.site.does(0, &format!("until {is_reached}; do sleep 0.5; done"));
        database.acknowledged()[0].lines().count()
    };
    let (before, after) = (commits_at(25), commits_at(5));
    assert!(after - before >= 20, "{} commits while 20 MiB were copied", after - before);
    database.cut_power(database.healthy());
}

#[test]
fn an_attached_volume_gets_new_settings_without_an_interruption() {
    let database = database(&without_witness(), IN_A_FILE);
    assert_eq!(database.healthy(), 0);
    let site = &database.site;
    let settings = |node| site.does(node, "drbdsetup show app");
    let connections = |node| site.does(node, "dmesg | grep -c 'Handshake successful'");
    let before = [0, 1].map(|node| (settings(node), connections(node)));

    // The settings of earlier releases.
    site.both(
        "drbdadm disk-options --c-plan-ahead=0 --resync-rate=60M --c-min-rate=10M app &&
         drbdadm net-options --max-buffers=2048 app",
    );
    let old_file = "s/c-plan-ahead.*/c-plan-ahead 0; resync-rate 60M; c-min-rate 10M;/";
    for (node, (new, _)) in before.iter().enumerate() {
        assert_ne!(settings(node), *new);
        site.does(node, &format!("sed -i '{old_file}' {FILE}"));
        wait_for(LONG, "the new settings", || {
            std::thread::sleep(Duration::from_millis(500));
            (settings(node) == *new).then_some(())
        });
        assert_eq!(database.writer(), 0);
    }
    assert_eq!([0, 1].map(|node| (settings(node), connections(node))), before);
}
