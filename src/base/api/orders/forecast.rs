//! The answer to "is everything still served after this?", from the ranking and the vote count.
use crate::balance::VirtualServiceReport;
use crate::placement::{NodeRank, advise, describe, handicap_word};
use crate::report::{GroupReport, NodeReport, Report};
use crate::{ControlReply, Names, Order};
use latido_core::Rule;
use latido_core::handicap::Handicap;
use latido_core::io::{NodeState, Refusal};
use latido_messages::{Message, msg};

/// What clients lose if Latido is stopped on the node that reports.
pub fn of_stop(report: &Report) -> Vec<Message> {
    let owned = || report.groups.iter().filter(|it| it.owner.is_some() && !it.stopped_by_hand);
    let others = report.nodes.iter().chain(&report.witnesses).filter(|voter| !voter.me);
    let (heard, missing): (Vec<&NodeReport>, Vec<_>) = others.partition(|voter| voter.is_heard());
    let (votes, voters) = (heard.len(), heard.len() + missing.len() + 1);
    let groups: Vec<&String> = owned().map(|group| &group.name).collect();
    if report.quorum.rule == Rule::Majority && votes <= voters / 2 && !groups.is_empty() {
        let missing: Vec<&String> = missing.iter().map(|voter| &voter.name).collect();
        let missing = (!missing.is_empty()).then_some(missing);
        return vec![msg!(forecast_no_quorum, node = report.node, votes, voters, missing, groups)];
    }
    let own = owned().filter(|group| group.owner.as_ref() == Some(&report.node));
    let ranked = own.filter(|group| !group.health.ranking.is_empty());
    ranked.flat_map(|group| of_group(report, group)).collect()
}

/// What the clients of an owned group lose if its owner stops.
fn of_group(report: &Report, group: &GroupReport) -> Vec<Message> {
    let others = group.health.ranking.iter().filter(|rank| rank.node != report.node);
    let faults = others.clone().map(|rank| Some(describe(rank.fault()?, &rank.node)));
    let Some(faults) = faults.collect::<Option<Vec<Message>>>() else {
        return uncopied(report, group).into_iter().collect();
    };
    // A node that is only not ready takes over all the same, and often succeeds.
    let not_ready = Some(handicap_word(Handicap::NotReady));
    if others.map(NodeRank::fault).any(|fault| fault == not_ready) {
        let why = Message::join(faults, "; ");
        let doubtful = msg!(forecast_doubtful, group = group.name, why);
        return [doubtful].into_iter().chain(uncopied(report, group)).collect();
    }
    let why = (!faults.is_empty()).then(|| Message::join(faults, "; "));
    vec![msg!(forecast_unserved, group = group.name, why)]
}

/// The files of an owned group that its next owner would lack, because no node is receiving them.
fn uncopied(report: &Report, group: &GroupReport) -> Option<Message> {
    let peers = &report.syncs.iter().find(|sync| sync.group == group.name)?.peers;
    let best = peers.iter().min_by_key(|peer| (!peer.connected, peer.files))?;
    (!best.connected && best.files > 0)
        .then(|| msg!(forecast_uncopied, group = group.name, node = best.node, files = best.files))
}

/// Refuses to move groups (none: all) to nodes that cannot reach their real servers.
pub fn refuse_without_servers(
    (order, groups): (Order, &[String]),
    report: &Report,
    services: &[VirtualServiceReport],
) -> Option<ControlReply> {
    let mut chosen =
        report.groups.iter().filter(|it| groups.is_empty() || groups.contains(&it.name));
    chosen.find_map(|group| {
        let service = services.iter().find(|it| it.group == group.name)?;
        let is_alive = |name: &&String| {
            report
                .nodes
                .iter()
                .any(|it| it.name == **name && (it.me || it.state == NodeState::Alive))
        };
        let nodes: Vec<_> = destinations(order, group, report).filter(is_alive).collect();
        let lacks_servers =
            !nodes.is_empty() && nodes.iter().all(|it| service.worse_nodes.contains(it));
        let why = msg!(placement_no_server, group = group.name, nodes);
        lacks_servers.then(|| ControlReply::refused(why, msg!(placement_no_server_fix)))
    })
}

/// The nodes to which an order could send a group.
fn destinations<'a>(
    order: Order,
    group: &'a GroupReport,
    report: &'a Report,
) -> impl Iterator<Item = &'a String> {
    group.prefer.iter().filter(move |node| match order {
        Order::Takeover => **node == report.node,
        Order::Failback => group.prefer.first() == Some(node),
        Order::Standby => **node != report.node && group.owner.as_ref() == Some(&report.node),
        _ => false,
    })
}

/// The core's refusal of an order, with the actual reason from the report before it.
pub fn explain_refusal(refusal: Refusal, report: &Report, names: &Names) -> ControlReply {
    let general = crate::refusal(refusal, names);
    let (order, id) = match refusal {
        Refusal::NobodyToTake(id) => (Order::Standby, id),
        Refusal::NotAble(id) => (Order::Takeover, id),
        Refusal::PreferredAway(id) => (Order::Failback, id),
        _ => return general,
    };
    let Some(group) = report.groups.get(id.index()) else { return general };
    let ranks =
        destinations(order, group, report).filter_map(|it| crate::placement::rank_of(group, it));
    let objection = |rank: &NodeRank| {
        let is_failback = order == Order::Failback;
        let why = if is_failback { rank.failback_objection() } else { rank.objection.as_deref() };
        Some((why?.to_owned(), rank.node.clone()))
    };
    let mut reasons: Vec<_> = ranks.filter_map(objection).collect();
    if destinations(order, group, report).next().is_none() {
        let others = report.nodes.iter().filter(|node| node.me == (order == Order::Takeover));
        reasons.extend(others.map(|node| ("not-listed".to_owned(), node.name.clone())));
    }
    let Some((first, node)) = reasons.first() else { return general };
    let text = Message::join(reasons.iter().map(|(reason, node)| describe(reason, node)), "; ");
    let label = general.messages.get(general.why.as_deref().unwrap_or_default());
    let mut advice = advise(first, node, &group.name);
    if order == Order::Failback && report.groups.len() > 1 {
        advice = msg!(refusal_failback_others, advice);
    }
    ControlReply::refused(msg!(labelled, label, text), advice)
}
