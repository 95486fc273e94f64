//! Two candidates for one seat in a real etcd. `take_over` also checks that nothing else has moved.
use super::etcd::{Etcd, EtcdAccess, MEMBERS};
use super::{Cluster, QUICK, WITNESSES};
use rustix::process::Signal;
use std::time::Instant;

/// Starts the candidates, which both use etcd's leader. Then `w1` votes.
fn start_candidates(chain: &Cluster, etcd: &Etcd<'_>) {
    let table = etcd.table(etcd.leader());
    for witness in WITNESSES {
        chain.start_witness(witness, &table);
        chain.report_when(witness, "w1 to take the seat", |it| it["seat"]["holder"] == "w1");
    }
    assert_eq!(chain.voting(&WITNESSES), "w1");
    let standby = chain.report("w2");
    assert!(standby["sent"] == 0 && standby["received"] != 0, "{standby}");
}

#[test]
fn a_killed_holder_is_replaced() {
    let chain = Cluster::new(QUICK);
    let etcd = Etcd::new(&chain, EtcdAccess::Password);
    start_candidates(&chain, &etcd);
    etcd.set_password("wrong");
    chain.node("w1").signal(chain.pid("w1", "--config"), Signal::KILL).unwrap();
    let killed = Instant::now();
    chain
        .wait("the end of its companion", || chain.node("w1").processes().is_empty().then_some(()));
    chain.start_witness("w1", &etcd.table("e1"));
    chain.logged("w1", 0, &["cannot use etcd", "check `user` and `password_file`"]);
    assert_eq!(chain.voting(&WITNESSES), "w2");
    println!("| the holder is killed | {:.1} |", killed.elapsed().as_secs_f64());
    etcd.set_password("s3\"cret");
    chain.latido_ok("w1", &["witness", "reload"]);
    chain.logged("w1", 0, &["last renewed by w2"]);
    chain.take_over();
}

#[test]
fn an_expired_token_is_renewed_without_a_complaint() {
    let chain = Cluster::new(QUICK);
    let etcd = Etcd::new(&chain, EtcdAccess::ExpiringToken);
    chain.start_witness("w1", &etcd.table_of(&[etcd.leader()]));
    chain.voting(&["w1"]);
    etcd.wait_for_writes(3);
    let log = chain.log("w1");
    assert!(!log.contains("`password_file`"), "{log}");
}

#[test]
fn a_frozen_holder_is_replaced_and_stays_silent_when_it_wakes() {
    let chain = Cluster::new(QUICK);
    let etcd = Etcd::new(&chain, EtcdAccess::Certificate);
    start_candidates(&chain, &etcd);
    let before = chain.report("w1")["received"].as_u64().unwrap();
    chain.node("w1").freeze();
    chain.voting(&["w2"]);
    // Resume only the witness. It has hundreds of queued claims, but no update about its seat.
    let sent = || chain.sh("w1", "awk '/^Udp: [0-9]/ { printf $5 }' /proc/net/snmp").parse::<u64>();
    let frozen = sent().unwrap();
    chain.node("w1").signal(chain.pid("w1", "--config"), Signal::CONT).unwrap();
    chain.report_when("w1", "the queue", |it| it["received"].as_u64() > Some(before + 500));
    chain.node("w1").thaw();
    chain.logged("w1", 0, &["last renewed by w2"]);
    chain.take_over();
    // The witness may have been frozen in the middle of one answer, which has since expired.
    assert!(sent().unwrap() <= frozen + 1, "two witnesses have answered");
}

#[test]
fn etcd_loses_its_leader_and_then_its_majority() {
    let chain = Cluster::new(QUICK);
    let etcd = Etcd::new(&chain, EtcdAccess::Password);
    start_candidates(&chain, &etcd);
    // From here on, w1 depends on its previous password.
    etcd.set_password("wrong");
    chain.latido_ok("w1", &["witness", "reload"]);
    chain.logged("w1", 0, &["keeping the previous [etcd] settings", "`password_file`"]);
    chain.cut_power(etcd.leader());
    etcd.wait_for_writes(1);
    chain.take_over();
    chain.repair();
    assert!(!chain.log("w1").contains("is lost"));

    // The remaining member briefly continues to act as the leader.
    let leader = etcd.leader();
    let follower = MEMBERS.into_iter().find(|it| *it != leader && chain.node(it).is_on()).unwrap();
    chain.cut_power(follower);
    for witness in WITNESSES {
        chain.report_when(witness, "no vote", |it| {
            it["active"] == false && it["seat"]["error"].is_string()
        });
    }
    etcd.start(follower);
    chain.voting(&WITNESSES);
    chain.take_over();
}

#[test]
fn etcd_is_restored_from_snapshots() {
    let chain = Cluster::new(QUICK);
    let etcd = Etcd::new(&chain, EtcdAccess::Password);
    etcd.save("free.db");
    start_candidates(&chain, &etcd);
    etcd.save("held.db");
    let is_active = |witness| chain.report(witness)["active"] == true;
    // w2 finds the seat free, while w1 cannot learn that and continues to vote.
    etcd.wait_for_writes(1);
    chain.block("w1", "tcp sport 2379");
    etcd.restore("free.db");
    chain.eventually("w2 to start", || is_active("w2").then(|| assert!(!is_active("w1"))));
    // The restored seat names w1 as its holder, although w1 lost it long ago.
    chain.unblock("w1");
    etcd.restore("held.db");
    chain.logged("w2", 0, &["is lost"]);
    let holder = chain.voting(&WITNESSES);
    assert_eq!(WITNESSES.map(is_active), WITNESSES.map(|witness| witness == holder));
    chain.take_over();
}

#[test]
fn a_holder_that_hears_no_site_is_replaced() {
    let chain = Cluster::new(QUICK);
    let etcd = Etcd::new(&chain, EtcdAccess::Certificate);
    start_candidates(&chain, &etcd);
    chain.block("w1", "udp dport 694");
    // Meanwhile: a standby notices an outdated key, and replaces a killed companion.
    chain.node("w2").signal(chain.pid("w2", "etcd"), Signal::KILL).unwrap();
    for (keys, state) in [(super::crowd::key_file("old"), "wrong-key"), (chain.vote_key(), "ok")] {
        chain.install("shop", &keys);
        chain.latido_ok("w2", &["witness", "reload"]);
        let report = chain.report_when("w2", state, |it| super::site(it, "shop")["state"] == state);
        assert_eq!(report["active"], state == "ok");
    }
    let deaf = chain.report("w1");
    assert!(deaf["active"] == false && deaf["clusters_heard"] == 0, "{deaf}");
    assert_eq!(super::site(&deaf, "shop")["state"], "silent");
    assert_eq!(chain.report("w2")["clusters_heard"], 2);
    chain.take_over();
}

#[test]
fn a_stopped_holder_hands_its_votes_to_the_next_one() {
    let chain = Cluster::new(QUICK);
    let etcd = Etcd::new(&chain, EtcdAccess::Password);
    start_candidates(&chain, &etcd);
    // Both sites depend on the witness's vote from here on.
    chain.take_over();
    let stop = |witness| {
        // As systemd does.
        for argument in ["etcd", "--config"] {
            chain.node(witness).signal(chain.pid(witness, argument), Signal::TERM).unwrap();
        }
        chain.wait("its end", || chain.node(witness).processes().is_empty().then_some(()));
    };
    let has_votes = |witness| {
        chain.report_when(witness, "the votes", |report| {
            super::PAIRS.iter().all(|it| super::site(report, it.0)["state"] == "node-missing")
        })
    };
    stop("w1");
    has_votes("w2");
    // The only candidate is restarted. That has to fit into `dead`, so etcd is asked first.
    let table = etcd.table(etcd.leader());
    stop("w2");
    chain.start_witness("w2", &table);
    has_votes("w2");
    chain.repair();
    chain.take_over();
}

#[test]
fn a_holder_whose_answers_are_lost_is_replaced() {
    let chain = Cluster::new(QUICK);
    let etcd = Etcd::new(&chain, EtcdAccess::Certificate);
    start_candidates(&chain, &etcd);
    let chain_out = "add table test; add chain test out { type filter hook output priority 0; }";
    chain.sh("w1", &format!("nft '{chain_out}; add rule test out udp sport 694 drop'"));
    chain.voting(&["w2"]);
    assert_eq!(chain.report("w1")["active"], false);
    chain.take_over();
}
