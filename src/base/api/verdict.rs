//! The verdict on a cluster in one sentence, and its standing risk. `latido status`, the page and
//! `latido pair` all take them from here.
use crate::health::HealthState;
use crate::report::{GroupReport, Report};
use latido_core::Rule;
use latido_core::io::{NodeState, Phase};
use latido_messages::{Message, msg};

/// The overall state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VerdictLevel {
    /// Nothing needs attention.
    Healthy,
    /// All groups are served, but something needs attention.
    Warning,
    /// Clients are without service, or may lose data.
    Alarm,
}

/// The overall state, and the sentence that says it.
#[derive(Clone, Debug)]
pub struct Verdict {
    /// The state.
    pub level: VerdictLevel,
    /// The sentence.
    pub message: Message,
}

/// The verdict on `groups`. `is_blocked`: a node has a problem that leaves clients without service.
/// `is_healthy`: no node has any problem.
pub fn verdict<'a>(
    status: &Report,
    groups: impl Iterator<Item = &'a GroupReport> + Clone,
    is_blocked: bool,
    is_healthy: bool,
) -> Verdict {
    match unserved(status, groups) {
        Some(verdict) if verdict.level == VerdictLevel::Alarm || !is_blocked => return verdict,
        _ if is_blocked => {
            return Verdict { level: VerdictLevel::Alarm, message: msg!(page_no_clients) };
        }
        _ => {}
    }
    let away = |state: NodeState| matches!(state, NodeState::Dead | NodeState::Unknown);
    let voters = status.nodes.iter().chain(&status.witnesses).filter(|node| !node.me);
    let missing = voters.filter(|node| node.state.known().is_some_and(away));
    let nodes: Vec<&str> = missing.map(|node| node.name.as_str()).collect();
    let message = match (status.ready, is_healthy, nodes.is_empty()) {
        (false, ..) => msg!(page_waits, node = status.node),
        (_, true, _) => msg!(page_all_well),
        (.., true) => msg!(page_attention),
        (.., false) => msg!(page_missing, nodes),
    };
    Verdict {
        level: if is_healthy { VerdictLevel::Healthy } else { VerdictLevel::Warning },
        message,
    }
}

/// The verdict about unserved groups, or `None` if all are serving or deliberately stopped.
pub fn unserved<'a>(
    status: &Report,
    groups: impl Iterator<Item = &'a GroupReport> + Clone,
) -> Option<Verdict> {
    use HealthState::{Down, Failing, Serving, Starting, Stopped, Unknown};
    if status.cut_off {
        let message = msg!(page_cut_off, node = status.node);
        return Some(Verdict { level: VerdictLevel::Alarm, message });
    }
    let all = || groups.clone().map(|it| (it.health.state.known().unwrap_or_default(), it));
    let (state, first) = all()
        .filter(|(state, _)| !matches!(state, Serving | Stopped))
        .min_by_key(|(state, it)| (!it.health.is_alarming(), *state != Down, *state != Failing))?;
    let alarms = first.health.is_alarming();
    let alike = || {
        all().filter(|(other, it)| if alarms { it.health.is_alarming() } else { *other == state })
    };
    let groups: Vec<&str> = alike().map(|(_, group)| group.name.as_str()).collect();
    let group = &first.name;
    let message = match (state, &first.owner) {
        (Down | Unknown, None) if !status.ready => msg!(page_waits, node = status.node),
        (Unknown, _) => msg!(page_health_unknown, groups),
        (Starting, Some(node)) if !alarms || groups.len() == 1 => msg!(page_starting, group, node),
        _ if alarms && alike().all(|(state, _)| state == Failing) => msg!(page_failing, groups),
        _ if alarms => msg!(page_down, groups),
        (_, Some(node)) if first.state == Phase::Stopping => msg!(page_stopping, group, node),
        _ => msg!(page_paused, group),
    };
    Some(Verdict {
        level: if alarms { VerdictLevel::Alarm } else { VerdictLevel::Warning },
        message,
    })
}

/// Says which node would take over if the serving node failed. Only one that has been tried is
/// known to.
pub fn next_owner<'a>(groups: impl Iterator<Item = &'a GroupReport>) -> Option<Message> {
    let pair = |group: &'a GroupReport| {
        let node = group.owner.as_ref()?;
        let weight = |peer: &&String| {
            let place = group.prefer.iter().position(|it| it == *peer);
            (crate::placement::rank_of(group, peer).map(|it| it.lasting_handicaps()), place)
        };
        let peer = group.candidates.iter().filter(|it| *it != node).min_by_key(weight)?;
        let trial = group.trials.iter().find(|it| it.node == *peer).cloned().unwrap_or_default();
        (!trial.is_broken()).then_some((node, peer, trial, group))
    };
    let serving = groups.filter(|group| group.health.state == HealthState::Serving);
    let pairs: Vec<_> = serving.map(pair).collect::<Option<_>>()?;
    let (node, peer, ..) = *pairs.first()?;
    let (.., trial, group) = pairs.iter().rev().max_by_key(|it| it.2.standing())?;
    let (distance, state) = trial.standing();
    let doubt = msg!(page_doubt, state, group = group.name);
    let verdict = match (distance == 0, pairs.iter().all(|it| (it.0, it.1) == (node, peer))) {
        (true, true) => msg!(page_second_ready, node, peer),
        (true, false) => msg!(page_any_ready),
        (false, true) => msg!(page_second_untried, node, peer, doubt),
        (false, false) => msg!(page_any_untried, doubt),
    };
    let caution = pairs.iter().filter(|it| !it.2.tried).find_map(|it| it.3.drill_caution());
    Some(match caution {
        Some(caution) => msg!(page_drill_caution, verdict, caution),
        None => verdict,
    })
}

/// How a group could get two owners, with the fix; `None` if it cannot.
pub fn standing_risk(status: &Report) -> Option<Message> {
    let quorum = &status.quorum;
    if quorum.safe {
        return None;
    }
    if quorum.rule == Rule::AssumeDead {
        let links = Vec::from_iter(status.links.iter().map(|link| link.name.as_str()));
        let link = links.first().filter(|_| links.len() == 1).copied();
        return Some(msg!(verdict_split_brain, link, heartbeat = status.config.heartbeat));
    }
    // An urgent warning is among the problems, with its fix.
    let first = quorum.warnings.first().filter(|it| !quorum.urgent.contains(it));
    let why = status.messages.get(first.unwrap_or(&quorum.why));
    (!why.is_empty()).then(|| msg!(status_quorum, rule = quorum.rule.as_str(), safe = false, why))
}
