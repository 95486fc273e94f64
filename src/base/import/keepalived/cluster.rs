//! The tables for the whole cluster: nodes, timing, quorum, links and mail.
use super::addresses::prefixed;
use super::groups::ConvertedGroup;
use super::host::KeepalivedHost;
use super::instance::VirtualRouter;
use super::notes::add_once;
use super::tables::{AllowedDifferences, NodeTable, host_and_port, merge};
use latido_config::ToToml;
use latido_core::limits::LINKS_MAX;
use std::collections::BTreeSet;
use std::path::Path;

/// The placeholder for the other node when only one file is given.
pub(super) const UNKNOWN_PEER: &str = "other-node";

pub(super) fn tables(
    hosts: &[KeepalivedHost],
    routers: &[VirtualRouter],
    groups: &[ConvertedGroup],
    keys: &Path,
) -> String {
    let (notes, at) = (hosts[0].notes, hosts[0].root.at);
    let mut nodes = Vec::from_iter(hosts.iter().map(|host| host.name.clone()));
    let mut rule = "assume-dead";
    if hosts.len() == 1 {
        nodes.push(UNKNOWN_PEER.to_owned());
        let problem = format!(
            "one file does not show the other node's name, priority, interfaces, unicast peers or \
             scripts: `{UNKNOWN_PEER}` is a placeholder, `prefer` is a guess, and every weight is \
             assumed to move the group"
        );
        notes.loss(at, problem, "add --keepalived NODE=FILE for the other node");
    } else if hosts.len() > 2 {
        rule = "majority";
        let problem = "with more than two nodes, Latido serves only while a majority is up; under \
                       keepalived a lone survivor serves";
        notes.loss(at, problem, "see docs/rules.md");
    }
    let (id, nodes) = (routers[0][0].id, nodes.toml());
    let keys = keys.toml();
    let (timing, links) = (timing(routers, groups), links(hosts, routers));
    format!(
        "\n[cluster]\nname = \"vrrp-{id}\"\nnodes = {nodes}\n{timing}\
         \n[quorum]\nrule = \"{rule}\"\n\
         \n[keys]\nfile = {keys}\n{links}"
    )
}

fn timing(routers: &[VirtualRouter], groups: &[ConvertedGroup]) -> String {
    let adverts = routers.iter().flatten().map(|instance| 3 * instance.advert_ms);
    let dead = adverts.clone().fold(0, u32::max);
    let mut delays = groups.iter().filter_map(|group| Some(group.preempt_delay_ms?.max(dead)));
    let delay = delays.clone().fold(dead, u32::max);
    if routers.iter().any(|it| 3 * it[0].advert_ms != dead) || delays.any(|it| it != delay) {
        let problem = "`advert_int` or `preempt_delay` differs between instances; Latido uses the \
                       longest for all groups";
        routers[0][0].host.notes.warn(routers[0][0].block.at, problem, "review [timing]");
    }
    let mut table = NodeTable::default();
    table.millis("interval", (dead / 10).min(100), 0);
    table.millis("dead", dead, 0);
    let advice = "3 x advert_int; `latido advise` tells you how much less is safe";
    table.raw("dead", &format!("{}  # {advice}", table.get("dead")));
    table.millis("initial_dead", dead, 0);
    table.millis("failback_delay", delay, 0);
    table.under("[timing]")
}

/// One link for each interface that carried advertisements between the nodes.
fn links(hosts: &[KeepalivedHost], routers: &[VirtualRouter]) -> String {
    let (mut text, mut used, mut count) = (String::new(), BTreeSet::new(), 0);
    let most = routers.iter().map(Vec::len).fold(0, usize::max);
    for router in routers {
        let (mut peers, mut tables, mut is_new) = (BTreeSet::new(), Vec::new(), true);
        for instance in router {
            peers.extend(instance.peers.iter().cloned());
            if let Some(line) = instance.block.last(["unicast_src_ip", "mcast_src_ip"]) {
                match prefixed(line.word(1)) {
                    Some((own, _)) => _ = peers.insert(own.to_string()),
                    None => instance.host.invalid(line),
                }
            }
        }
        let peers = Vec::from_iter(peers);
        let (first, is_unicast) = (&router[0], router.iter().all(|it| !it.peers.is_empty()));
        if is_unicast && peers.len() != router.len().max(2) {
            let problem = format!(
                "{} should have one unicast address for each node, but has {}",
                first.name(),
                peers.join(", ")
            );
            let fix = "give the files of all nodes, or correct `peers`";
            first.host.notes.loss(first.block.at, problem, fix);
        }
        if router.len() < most {
            continue;
        }
        for instance in router {
            is_new &= used.insert((&instance.host.name, instance.interface));
            let mut table = NodeTable::new(instance.host, "", instance.block.at);
            table.text("udp", if is_unicast { "unicast" } else { "multicast" });
            table.text("interface", instance.interface);
            if is_unicast {
                table.set("peers", &peers);
            } else {
                // VRRP's own groups, which switches forward even without an IGMP querier.
                table.text("group", if first.is_ipv6() { "ff02::12" } else { "224.0.0.18" });
            }
            tables.push(table);
        }
        if is_new && count < LINKS_MAX {
            count += 1;
            let header = "[[link]]  # firewalls must let in UDP port 694";
            let merged = merge(hosts, &tables, 0, AllowedDifferences::Keys(&["interface"]));
            text += &merged[0].under(header);
        }
    }
    text
}

/// A `[[notify]]` for the recipients of all nodes that send mail.
pub(super) fn mail(hosts: &[KeepalivedHost]) -> String {
    let (mut table, mut recipients) = (NodeTable::default(), Vec::new());
    for host in hosts {
        let (globals, mut is_wanted) = (&host.globals, false);
        for block in host.root.body.iter().chain([globals]) {
            for keyword in ["smtp_alert", "smtp_alert_vrrp", "smtp_alert_checker"] {
                is_wanted |= block.switch(keyword) == Some(true);
            }
            // By default, keepalived sends mail when a real server changes state.
            is_wanted |= block.is("virtual_server")
                && block.switch("smtp_alert").is_none()
                && globals.switch(["smtp_alert", "smtp_alert_checker"]).is_none();
        }
        let has = |keyword: &str| globals.body.iter().any(|line| line.is(keyword));
        if !(is_wanted && has("smtp_server") && has("notification_email")) {
            if host.root.body.iter().chain([globals]).any(|block| block.has("smtp_alert")) {
                host.notes.unneeded("smtp_alert");
            }
            continue;
        }
        let Some(server) = globals.last("smtp_server") else { continue };
        let address = |word: &str| {
            if word.contains('@') { word.to_owned() } else { format!("{word}@localhost") }
        };
        for line in host.items(globals, "notification_email") {
            line.words.iter().for_each(|word| add_once(&mut recipients, &address(word)));
        }
        table.set("mail", &recipients);
        let before = table.inline();
        let port = server.words.get(2).map_or("25", String::as_str);
        let was_set = !table.get("server").is_empty();
        table.text("server", &host_and_port(server.word(1), port));
        table.text("security", "none");
        table.text(
            "from",
            &globals.value("notification_email_from").map(address).unwrap_or_default(),
        );
        if was_set && table.inline() != before {
            let problem = format!(
                "the nodes differ in mail server or sender; all will use those of {}",
                host.name
            );
            host.notes.warn(server.at, problem, "review [[notify]]");
        }
    }
    if recipients.is_empty() { String::new() } else { table.under("[[notify]]") }
}
