//! Tests that open the administrator's orders as releases have stored them.
use super::*;
use latido_config::{core_config, load_draft};
use latido_core::id::Incarnation;
use latido_core::limits::GROUPS_MAX;
use latido_core::time::Instant;
use latido_core::{Cluster, Identity};
use latido_testing::{dir_with, repository};

const OLD: &[u8] = include_bytes!("../../../../../tests/stored/wishes-1/0.1.0/wishes-shop-alfa");
const WITH_SWITCHOVER: &[u8] =
    include_bytes!("../../../../../tests/stored/wishes-1/0.4.0/wishes-shop-alfa");

#[test]
fn stored_wishes_keep_the_standby_the_stop_and_the_switchover() {
    let config = load_draft(&repository("tests/stored/pair.toml"), "alfa").config.expect("valid");
    for sample in [OLD, WITH_SWITCHOVER] {
        let dir = dir_with(&[("wishes-shop-alfa", sample)]);
        let file = AdminStopFile::new(&config, &dir, 0).file;
        let wishes = file.read().expect("readable").expect("found");

        let now = Instant::from_micros(1_000_000);
        let held_until = [Instant::default(); GROUPS_MAX];
        let identity = Identity {
            incarnation: Incarnation(1),
            memory: None,
            held_until,
            periods: &[],
            seed: 1,
        };
        let mut cluster = Cluster::new(core_config(&config, 0).expect("valid"), &identity, now);
        cluster.recall_wishes(&wishes);
        let status = cluster.status();
        let [web, mail] = [0, 1].map(|group| status.groups[group].by_hand);
        assert_eq!((status.standby, web, mail), (true, false, true));

        // Only the bytes show the switchover's target.
        file.write(&cluster.wishes()).expect("written");
        assert_eq!(std::fs::read(file.path()).expect("read"), sample);
    }
}
