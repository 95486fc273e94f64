//! The first meeting of a new node with its peer.
//!
//! A node that has never heard its peer does not serve: both might, if their cards have different
//! keys or a firewall stands between them. So its daemon runs only for less than `initial_dead`,
//! again and again, and is enabled once it has heard the peer.
use crate::console::{health_text, problem_lines};
use crate::executor::{Consent, Demand, Goal, Plan};
use crate::init_system::{InitAction, LatidoService};
use crate::remote::{AgentSession, ConfigDraft, InspectionOptions, wait_until};
use latido_api::report::{NodeReport, Report};
use latido_config::{Medium, NodeConfig};
use latido_inspect::board::Profile;
use latido_inspect::card::uses_header;
use std::cell::OnceCell;
use std::net::UdpSocket;
use std::time::Duration;

/// The longest run of a daemon that has not heard its peer.
const MEETING: Duration = Duration::from_secs(20);
/// How long the links and the groups may take afterwards.
const SETTLE_SECONDS: u32 = 15;

/// How an attempt has ended.
pub(super) enum JoinOutcome {
    Joined(String),
    /// Something is missing that may yet come.
    Waiting(String),
}

/// What keeps this machine from its LAN or its floating address.
pub(super) fn obstacle(
    machine: &AgentSession,
    draft: &ConfigDraft,
) -> Result<Option<String>, String> {
    let summary = machine.summarise(draft)?;
    let lan = summary.links.iter().find(|link| link.udp_table.is_some());
    let Some((address, lan)) = summary.addresses.first().zip(lan) else { return Ok(None) };
    let survey = machine.survey(address)?;
    if !survey.interfaces.iter().any(|it| it.name == lan.device && it.lan_prefix.is_some()) {
        let cards = survey.interfaces.iter().map(|card| {
            format!("{}: {}", card.name, card.address.as_deref().unwrap_or("no address"))
        });
        return Ok(Some(format!(
            "{} is not connected to the network of {address} ({}). Plug in its cable, or correct \
             config/latido.toml in both nodes' folders",
            lan.device,
            Vec::from_iter(cards).join(", ")
        )));
    }
    if machine.status()?.is_some() {
        return Ok(None);
    }
    let concerns = |owned| {
        let how = InspectionOptions { doctor: false, owned, adopting: false };
        machine.concerns(draft.clone(), &how)
    };
    let (all, others) = (concerns(Vec::new())?, concerns(summary.addresses.clone())?);
    let taken = all.into_iter().find(|it| others.iter().all(|other| other.what != it.what));
    let fix = "Choose an unused address in config/latido.toml of both nodes' folders";
    Ok(taken.filter(|_| !hears_heartbeats(draft)).map(|it| format!("{}. {fix}", it.what)))
}

/// Whether a daemon runs in the LAN. Then the machine with the floating address may be the peer.
fn hears_heartbeats(draft: &ConfigDraft) -> bool {
    let links = draft.load().map(|(config, _)| config.links).unwrap_or_default();
    let port = links.iter().find_map(|link| match link.medium {
        Medium::Broadcast { port, .. } | Medium::Unicast { port, .. } => Some(port),
        _ => None,
    });
    let listen = |socket: UdpSocket| {
        socket.set_read_timeout(Some(Duration::from_secs(2)))?;
        socket.recv(&mut [0])
    };
    port.is_none_or(|port| UdpSocket::bind(("0.0.0.0", port)).and_then(listen).is_ok())
}

fn peer(status: &Report) -> Option<&NodeReport> {
    status.nodes.iter().find(|node| !node.me && node.is_heard())
}

/// Starts the daemon, and leaves it running and enabled if it hears a peer.
pub(super) fn join(
    machine: &AgentSession,
    service: LatidoService<'_>,
    draft: &ConfigDraft,
    profile: Option<&Profile>,
) -> Result<JoinOutcome, String> {
    let config = draft.load()?.0;
    let is_wired = profile.filter(|it| uses_header(it, &config));
    let pins = is_wired.map(|it| format!("\nThe serial cable on this board: {}", it.uart.pins));
    // A node that is enabled has met its peer before a power cut.
    if !service.is(InitAction::IsEnabled)? {
        let silent = OnceCell::new();
        let mut plan = Plan::new([machine]);
        plan.start(service);
        plan.run(|| meet(machine, (&config, &draft.node), &silent));
        plan.enable(service);
        let quietly = |why| machine.roll_back().err().unwrap_or(why);
        match (plan.execute_or(Consent::Given, quietly), silent.get()) {
            (Err(why), Some(())) if machine.status()?.is_none() => {
                return Ok(JoinOutcome::Waiting(why + &pins.unwrap_or_default()));
            }
            (outcome, _) => outcome?,
        };
    }
    service.run(InitAction::Start)?;
    let links = Demand::LinksUp(config.links.iter().map(|link| link.name.clone()).collect());
    let settled = Goal::new([Demand::Heard, links, Demand::Serving]).among(config.nodes.clone());
    // The report says what is still missing afterwards.
    let _ = settled.wait(machine, SETTLE_SECONDS);
    report(machine, draft, pins).map(JoinOutcome::Joined)
}

/// Waits for a peer. Sets `silent` if the error is only that none was heard.
fn meet(
    machine: &AgentSession,
    (config, node): (&NodeConfig, &str),
    silent: &OnceCell<()>,
) -> Result<(), String> {
    let seconds = MEETING.min(config.timing.initial_dead * 2 / 3).as_secs();
    let mut heard = || Ok(peer(&machine.report()?).is_none().then(String::new));
    let is_heard = wait_until(u32::try_from(seconds).unwrap_or(0), &mut heard).is_ok();
    // Leave a second machine with this name the time to be heard. After a silence it has had that
    // time, and the daemon must stop before `initial_dead`.
    if is_heard {
        std::thread::sleep(config.timing.interval * 3);
    }
    let status = machine.report()?;
    if status.namesake.is_some() {
        return Err(format!(
            "another machine runs as {node} too: its card has the same folder. Write one of the \
             two cards again, with the other node's folder"
        ));
    } else if !is_heard {
        silent.get_or_init(|| ());
        return Err(silence(&status, node));
    }
    Ok(())
}

/// Why no peer is heard. The text has no times, so that it is saved only once.
fn silence(status: &Report, node: &str) -> String {
    let others = status.nodes.iter().filter(|it| !it.me).map(|it| it.name.as_str());
    let others = Vec::from_iter(others).join(", ");
    let why = match status.counters.unsealed {
        0 => "Boot it, and check the cables and that firewalls allow UDP port 694",
        _ => {
            "Heartbeats arrive, but with another key: prepare both nodes from one `image new`. A \
             pair that has met has a new key, and takes a node by `latido pair`"
        }
    };
    format!("{node} is installed, and serves once it has heard {others}. {why}")
}

/// The links that work, the groups' health, and what `check`, `doctor` and `status` find.
fn report(
    machine: &AgentSession,
    draft: &ConfigDraft,
    pins: Option<String>,
) -> Result<String, String> {
    let status = machine.report()?;
    let mut lines = Vec::new();
    for other in status.nodes.iter().filter(|node| !node.me) {
        let up = other.links.iter().filter(|link| link.state.as_str() == "up");
        let up = Vec::from_iter(up.map(|link| link.name.as_str()));
        lines.push(match up.join(" and ") {
            links if links.is_empty() => {
                format!("{} has met {}, which is now silent", draft.node, other.name)
            }
            links => format!("{} has joined {} over {links}", draft.node, other.name),
        });
        lines.extend(
            pins.as_deref().filter(|_| up.len() < other.links.len()).map(|it| it.trim().into()),
        );
    }
    lines.extend(status.groups.iter().map(|group| health_text(group, &status)));
    lines.extend(problem_lines(&status).lines().map(|problem| format!("problem: {problem}")));
    let summary = machine.summarise(draft)?;
    let how = InspectionOptions { doctor: true, owned: summary.addresses, adopting: false };
    let concerns = machine.concerns(draft.clone(), &how)?;
    lines.extend(concerns.iter().map(|it| format!("warning: {}; {}", it.what, it.fix)));
    lines.extend(summary.page_url.map(|url| format!("The status page is {url}")));
    Ok(lines.join("\n"))
}
