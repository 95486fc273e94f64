//! One witness with many clusters: reloads, keys and floods.
use super::crowd::{self, Crowd};
use super::{Cluster, QUICK, site};
use rustix::process::Signal;
use std::collections::BTreeMap;

/// Two names with the same tag.
fn colliding() -> [String; 2] {
    let mut seen = BTreeMap::new();
    let mut names = (1_u64..).map(|it| format!("{:x}", it.wrapping_mul(0x9e37_79b9_7f4a_7c15)));
    let collides =
        |name: String| Some([seen.insert(latido_config::tag_of(&name), name.clone())?, name]);
    names.find_map(collides).unwrap()
}

#[test]
fn reloads_and_bad_files_do_not_disturb_the_other_clusters() {
    let chain = Cluster::new(QUICK);
    let (mut names, twins) = (crowd::install(&chain, 200), colliding());
    twins.iter().for_each(|name| chain.install(name, &crowd::key_file(name)));
    names.extend(twins.clone());
    chain.install("broken", "use 1\n1 abc\n");
    chain.start_witness("w1", "");
    let crowd = Crowd::start(&chain, &names);
    let _late = Crowd::start(&chain, &["new".to_owned(), "wrong".to_owned()]);
    crowd.settle(&chain, names.len());
    assert!(chain.report("w1")["unknown_senders"].to_string().contains("10.99.0.16:"));

    chain.install("new", &crowd::key_file("new"));
    chain.install("wrong", &crowd::key_file("another"));
    chain.install("site-7", "");
    chain.install("site-8", &crowd::key_file("another"));
    let (code, text) = chain.latido("w1", &["witness", "reload"]);
    assert_eq!(code, 1, "{text}");
    for said in [
        "2 (new, wrong) added",
        "site-7 keeps its previous keys",
        "broken is not served",
        "site-8.keys: a node is using key 1",
    ] {
        assert!(text.contains(said), "{text}");
    }
    // Another witness may have served the new cluster until now.
    assert_eq!(site(&chain.report("w1"), "new")["state"], "starting");
    for (tables, why) in [("[metrics]", "restart the witness"), ("[[", "witness.toml:4")] {
        chain.configure("w1", tables);
        let (code, text) = chain.latido("w1", &["witness", "reload"]);
        assert!(code == 1 && text.contains(why) && text.contains("nothing was changed"), "{text}");
    }
    let report = chain.report_when("w1", "a vote for new", |it| site(it, "new")["state"] == "ok");
    let states = report["clusters"].as_array().unwrap().iter().map(|site| &site["state"]);
    assert_eq!(
        states.take(5).collect::<Vec<_>>(),
        ["refused", "wrong-key", "stale-keys", "stale-keys", "ok"]
    );
    assert!(site(&report, "shop")["votes"][0]["held_seconds"].as_u64() >= Some(5), "{report}");
    assert_eq!(report["unknown_senders"], serde_json::json!([]));
    assert_eq!(crowd.tally().without_vote, 0);

    chain.configure("w1", "");
    std::fs::remove_file(chain.key_path("new")).unwrap();
    twins.iter().for_each(|name| chain.install(name, &crowd::key_file(&twins[0])));
    chain.node("w1").signal(chain.pid("w1", "--config"), Signal::HUP).unwrap();
    chain.logged("w1", 0, &[&twins[0], &twins[1], "indistinguishable"]);
    assert!(site(&chain.report("w1"), "new").is_null());
    chain.take_over();
}

#[test]
fn a_site_whose_key_is_missing_is_sent_to_the_witness_status() {
    let chain = Cluster::new(QUICK);
    chain.start_witness("w1", "");
    chain.voting(&["w1"]);
    std::fs::remove_file(chain.key_path("shop")).unwrap();
    chain.latido_ok("w1", &["witness", "reload"]);
    let advice = ["this cluster's key", "latido witness status"];
    chain.logged("pi", 0, &advice);
    let problems = chain.status("pi")["problems"].to_string();
    assert!(advice.iter().all(|it| problems.contains(it)), "{problems}");
}

#[test]
fn a_vote_only_key_works_through_nat_and_can_be_rotated() {
    let chain = Cluster::new(QUICK);
    chain.start_witness("w1", "");
    chain.voting(&["w1"]);
    assert!(!chain.vote_key().contains(&"64".repeat(8)), "it contains the cluster's key");
    for node in ["pi", "east"] {
        let status = chain.status(node);
        assert!(status["problems"].as_array().unwrap().is_empty(), "{status}");
        // Answers to one node must not look like losses to the other.
        let loss = status["witnesses"][0]["links"][1]["loss_ppm"].as_u64();
        assert!(loss.is_some_and(|ppm| ppm < 100_000), "{status}");
    }

    let line = chain.lab.dir().join("line").display().to_string();
    let advice = chain.latido_ok("pi", &["key", "add", "--out", &line]);
    assert!(advice.contains("to laptop, ") && advice.contains("latido key witness dc"), "{advice}");
    chain.latido_ok("laptop", &["key", "add", "--from", &line]);
    let (code, text) = chain.latido("pi", &["key", "use", "2"]);
    assert!(code == 1 && text.contains("dc did not accept key 2"), "{text}");
    for step in [Some(["use", "2"]), Some(["retire", "1"]), None] {
        chain.install("shop", &chain.vote_key());
        chain.latido_ok("w1", &["witness", "reload"]);
        assert_eq!(site(&chain.report("w1"), "shop")["votes"][0]["node"], "pi");
        for (node, [verb, key]) in ["pi", "laptop"].into_iter().filter_map(|it| Some((it, step?))) {
            chain.latido_ok(node, &["key", verb, key]);
        }
    }

    // The router gets a new public address.
    chain.sh("router", "ip addr del 10.99.0.1/24 dev eth1 && ip addr add 10.99.0.2/24 dev eth1");
    chain.take_over();
    chain.report_when("w1", "pi to be missed", |it| site(it, "shop")["state"] == "node-missing");
    let text = chain.latido_ok("w1", &["witness", "status", "shop"]);
    for said in ["node laptop at 10.99.0.2:", "node pi silent for", "vote for till: laptop, for"] {
        assert!(text.contains(said), "{text}");
    }
}

#[test]
fn a_flood_of_forged_frames_costs_the_other_sites_no_answer() {
    let chain = Cluster::new(QUICK);
    let names = crowd::install(&chain, 100);
    chain.start_witness("w1", "");
    let crowd = Crowd::start(&chain, &names);
    crowd.settle(&chain, names.len());
    let _flood = Crowd::flood(&chain, "site-1");
    chain.logged("w1", 0, &["10.99.0.1:", "is throttled"]);
    crowd.tally();
    // While the witness is stopped, the flood overflows whichever queue it reaches.
    chain.node("w1").freeze();
    let drops = || chain.sh("w1", "awk 'NR > 1 { print $NF }' /proc/net/udp | sort -n | xargs");
    let most = || drops().split_whitespace().last().unwrap().parse::<u64>().unwrap();
    let before = most();
    chain.wait("an overflow", || (most() > before + 20_000).then_some(()));
    chain.node("w1").thaw();
    chain.take_over();
    assert!(drops().starts_with("0 "), "the other sites' frames were dropped: {}", drops());
    assert_eq!(crowd.tally_of(&chain, 400).without_vote, 0);
    chain.report_when("w1", "the flooding site", |it| site(it, "site-1")["state"] == "flooding");
}

#[test]
fn a_clone_a_firewall_and_a_partition_are_reported_and_overcome() {
    let chain = Cluster::new(QUICK);
    chain.start_witness("w1", "");
    chain.voting(&["w1"]);
    let states_are = |states: [&str; 2]| {
        chain.report_when("w1", &states.join(", "), |report| {
            ["shop", "school"].map(|name| &site(report, name)["state"]) == states
        })
    };
    // A copy of laptop starts in the data centre, where pi does not see it.
    let read = |file| std::fs::read_to_string(chain.node("laptop").dir().join(file)).unwrap();
    chain.write("crowd", "latido.toml", &read("latido.toml").replace("eth0", "eth1"));
    chain.write("crowd", "keys", &read("keys"));
    chain.sh("crowd", "echo laptop > /proc/sys/kernel/hostname");
    chain.start("crowd");
    chain.block("west", "ip saddr 10.99.0.11");
    states_are(["duplicate", "one-way"]);
    chain.cut_power("crowd");
    chain.unblock("west");
    chain.block("west", "ip saddr 10.77.0.3");
    states_are(["ok", "partitioned"]);
    chain.take_over();
    chain.start_witness("w2", "");
    states_are(["duplicate", "duplicate"]);
}

#[test]
fn nodes_explain_a_silent_witness_and_a_cancelled_takeover() {
    let chain = Cluster::new(QUICK);
    chain.start_witness("w1", "");
    chain.voting(&["w1"]);
    // The owner answers ARP for the floating address, which says nothing about the witness.
    chain.sh("laptop", "ip route del default");
    chain.logged("laptop", 0, &["witness dc", "this node has no route to 10.99.0.11"]);

    chain.block("east", "ip saddr 10.77.0.4");
    chain.block("west", "ip saddr 10.77.0.3");
    chain.logged("west", 0, &["node east is dead"]);
    let (code, text) = chain.latido("west", &["takeover"]);
    assert!(code == 1 && text.contains("The order was cancelled"), "{text}");

    std::fs::remove_file(chain.key_path("shop")).unwrap();
    chain.latido_ok("w1", &["witness", "reload"]);
    chain.logged("pi", 0, &["ICMP from 10.99.0.11", "check `latido witness status` there"]);
}
