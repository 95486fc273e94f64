//! The step list of `latido explain`: one line for each input and each decision. Routine activity
//! is summed up.
use super::timeline::{HeardPaths, HeartbeatStats, Timeline};
use super::times::RecordClock;
use latido_api::{Names, span};
use latido_core::id::{GroupId, GroupSet, LinkId, NodeId};
use latido_core::io::{Command, Input, Output, Watchdog};
use latido_core::time::Instant;
use latido_node::logging;
use latido_recorder::{Dump, ReplayStep, StepKind, Unreadable};
use std::fmt::Write as _;

/// Prints all steps and returns the resulting timeline.
pub(super) fn show(record: &Dump) -> Result<Timeline, Unreadable> {
    let mut timeline = Timeline::begin(record);
    let mut lines =
        StepLines { times: RecordClock::of(&record.head), text: String::new(), last: None };
    let mut usual = RoutineTraffic::default();
    let replayed = record.replay(|step, node| {
        if let Some((node, link)) = timeline.take(record, step, node) {
            let key = (node.into(), link.into());
            usual.heard.entry(key).or_default().note(step.at);
        } else if !usual.takes(step) {
            usual.end(&mut lines, &timeline.names);
            lines.push(
                step.at,
                &match step.what {
                    StepKind::Input(input) => {
                        format!("<- {}", describe_input(input, &timeline.names))
                    }
                    StepKind::Output(output) => {
                        format!("-> {}", describe_output(output, &timeline.names))
                    }
                },
            );
        }
    })?;
    usual.end(&mut lines, &timeline.names);
    lines.end();
    crate::cli::show(&lines.text);
    timeline.replayed = replayed;
    Ok(timeline)
}

/// Timestamped lines. Repeated lines are collapsed into a count.
struct StepLines<'a> {
    times: RecordClock<'a>,
    text: String,
    last: Option<(Instant, String, u32)>,
}

impl StepLines<'_> {
    fn push(&mut self, at: Instant, line: &str) {
        if let Some((_, last, count)) = &mut self.last
            && last == line
        {
            *count += 1;
            return;
        }
        self.end();
        self.last = Some((at, line.to_owned(), 1));
    }

    fn end(&mut self) {
        let Some((at, line, count)) = self.last.take() else { return };
        let times = if count > 1 { format!(" ({count} times)") } else { String::new() };
        let _ = writeln!(self.text, "{}  {line}{times}", self.times.clock(at));
    }
}

/// Routine heartbeats, which are summarised instead of listed.
#[derive(Default)]
struct RoutineTraffic {
    heard: HeardPaths,
    sent: HeartbeatStats,
}

impl RoutineTraffic {
    fn takes(&mut self, step: &ReplayStep<'_>) -> bool {
        match step.what {
            StepKind::Input(Input::Tick) | StepKind::Output(Output::Watchdog(Watchdog::Pet)) => {}
            StepKind::Output(Output::Transmit { .. }) => self.sent.note(step.at),
            _ => return false,
        }
        true
    }

    /// Summarises the traffic so far.
    fn end(&mut self, lines: &mut StepLines<'_>, names: &Names) {
        let mut sums = Vec::new();
        for node in NodeId::all() {
            let paths = self.heard.iter().filter(|((heard, _), _)| *heard == u8::from(node));
            let links = paths.clone().filter_map(|((_, link), _)| LinkId::try_from(*link).ok());
            let links: Vec<&str> = links.map(|link| names.link(link)).collect();
            let first = paths.clone().map(|(_, heard)| heard.first).min();
            let most = paths.map(|(_, heard)| heard).max_by_key(|heard| heard.count);
            if let (Some(first), Some(most)) = (first, most) {
                let what = format!("from {} on {}", names.node(node), links.join(", "));
                sums.push((first, sum("<-", &what, most, lines.times)));
            }
        }
        if self.sent.count > 0 {
            sums.push((self.sent.first, sum("->", "sent", &self.sent, lines.times)));
        }
        sums.sort();
        sums.iter().for_each(|(at, line)| lines.push(*at, line));
        *self = RoutineTraffic::default();
    }
}

/// Summarises a series of heartbeats, such as `heartbeats from pi on eth0, ttyUSB0, every 100 ms,
/// the last at 03:12:04.120`.
fn sum(arrow: &str, what: &str, heard: &HeartbeatStats, times: RecordClock<'_>) -> String {
    match heard.every() {
        None => format!("{arrow} heartbeat {what}"),
        Some(every) => {
            let (every, last) = (span(every), times.clock(heard.last()));
            format!("{arrow} heartbeats {what}, every {every}, the last at {last}")
        }
    }
}

fn groups(set: GroupSet, names: &Names) -> String {
    let known = GroupId::all().take(names.groups.len()).filter(|group| set.contains(*group));
    let known: Vec<&str> = known.map(|group| names.group(group)).collect();
    if known.is_empty() { "no group".to_owned() } else { known.join(", ") }
}

/// Describes an input.
fn describe_input(input: Input<'_>, names: &Names) -> String {
    let (node, link, group) =
        (|id| names.node(id), |id| names.link(id), |id: GroupId| names.group(id));
    let yes = |on: bool, yes: &'static str, no: &'static str| if on { yes } else { no };
    match input {
        Input::Tick => "timer tick".into(),
        Input::Frame { link: on, bytes } => {
            format!("{} bytes on {}, not counted as a heartbeat", bytes.len(), link(on))
        }
        Input::Link { link: id, up } => {
            format!("link {} {}", link(id), yes(up, "is up", "is down"))
        }
        Input::HungUp { link: id } => format!("link {}: the modem lines have dropped", link(id)),
        Input::CarrierLost { link: id } => format!("link {}: no carrier", link(id)),
        Input::Able { group: id, able } => {
            format!("{} {} served from here", group(id), yes(able, "can be", "cannot be"))
        }
        Input::Failing { group: id, failing } => {
            let how = yes(failing.is_some(), "keeps failing", "no longer fails");
            format!("a resource of {} {how}", group(id))
        }
        Input::Suits { group: id, suits } => {
            format!("the conditions of {} are {}", group(id), yes(suits, "good", "bad"))
        }
        Input::Replica { group: id, replica } => {
            format!("the files of {} here are {:?}", group(id), replica.integrity)
        }
        Input::Copied { group: id, job, all } => {
            format!(
                "job {}: the files of {} {}",
                job.0,
                group(id),
                yes(all, "were copied", "were not copied")
            )
        }
        Input::Health { group: id, health } => format!("{} here: {health:?}", group(id)),
        Input::Tracked { group: id, result: tracking, .. } => {
            format!("the tracked checks of {}: {tracking:?}", group(id))
        }
        Input::Disk { step } => format!("DRBD: {step:?}"),
        Input::Share { place, .. } => format!("news for the peers: {:?}", place.topic),
        Input::Observed { group: id, what, holds } => {
            format!("{what:?} {} for {}", yes(holds, "holds", "has ended"), group(id))
        }
        Input::Group { group: id, input } => format!("{}: {input:?}", group(id)),
        Input::DiskCopy { input, .. } => format!("DRBD: {input:?}"),
        Input::Maintained { on } => format!("maintenance is {}", yes(on, "on", "off")),
        Input::Report { group: id, job, outcome } => {
            format!("job {} for {} finished: {outcome:?}", job.0, group(id))
        }
        Input::Fenced { node: id, request, outcome } => {
            format!("fence {} of {} finished: {outcome:?}", request.0, node(id))
        }
        Input::References { reached } => format!("reference hosts reached: {reached}"),
        Input::Apart { reached, of } => {
            format!("reference hosts other than nodes: {reached} of {of} reached")
        }
        Input::Confirmed { references } => format!("{references} reference hosts replied"),
        Input::PeerAnswered => "the peer's machine answers on the LAN".into(),
        Input::Answered { group: id } => {
            format!("a host answers on an address of {}", group(id))
        }
        Input::Contested { group: id } => {
            format!("another machine has an address of {}", group(id))
        }
        Input::Power { request } => format!("request for a witness: {request:?}"),
        Input::Beat { node: id } => format!("pulse on the heartbeat wire of {}", node(id)),
        Input::NotRemembered => "cannot save the state".into(),
        Input::Noted { number } => format!("lease note {} saved", number.0),
        Input::Keys { keys } => format!("keys changed; key {} is active", keys.sealing()),
        Input::Command { command, .. } => format!("command: {}", asked(command, names)),
    }
}

fn asked(command: Command, names: &Names) -> String {
    match command {
        Command::Standby => "standby".into(),
        Command::HandOver(set) => format!("switchover of {}", groups(set, names)),
        Command::Takeover(set) => format!("take over {}", groups(set, names)),
        Command::Failback(set) => format!("failback of {}", groups(set, names)),
        Command::Fence(node) => format!("fence {}", names.node(node)),
        Command::ConfirmDead(node) => format!("confirm that {} is off", names.node(node)),
        Command::KeepStopped(set) => format!("stop {} everywhere", groups(set, names)),
        Command::Start(set) => format!("let {} run again", groups(set, names)),
        Command::Force(set) => format!("move {} without its files", groups(set, names)),
        Command::Everywhere(order) => format!("on all nodes: {order:?}"),
        Command::CallOff(set) => format!("cancel the move of {}", groups(set, names)),
        Command::TryKey(number) => format!("try key {number}"),
        Command::Shutdown => "shutdown".into(),
    }
}

/// Describes a decision.
fn describe_output(output: Output, names: &Names) -> String {
    let group = |id: GroupId| names.group(id);
    match output {
        Output::Remember => "save the state".into(),
        Output::Stop { group: id, job } => format!("job {}: stop {}", job.0, group(id)),
        Output::Probe { group: id, job } => {
            format!("job {}: probe {}", job.0, group(id))
        }
        Output::Transmit { len, .. } => format!("send {len} bytes"),
        Output::Start { group: id, job } => format!("job {}: start {}", job.0, group(id)),
        Output::Obey(order) => format!("apply cluster-wide command: {order:?}"),
        Output::Copy { group: id, to, job } => {
            format!("job {}: copy the files of {} to {}", job.0, group(id), names.node(to))
        }
        Output::Ask { on: false, .. } => "stop probing the LAN and reference hosts".into(),
        Output::Ask { groups: set, every, .. } => {
            let every = span(every);
            format!(
                "probe the LAN for {} and the reference hosts, every {every}",
                groups(set, names)
            )
        }
        Output::Fence { node, request } => format!("fence {}: {}", request.0, names.node(node)),
        Output::Power { outcome, .. } => format!("witness reply: {outcome:?}"),
        Output::Watchdog(Watchdog::Pet) => "feed the watchdog".into(),
        Output::Watchdog(Watchdog::Reset(id)) => format!("reset this machine: {}", group(id)),
        Output::InForce => "record that the voter list is in effect".into(),
        Output::Note { number } => format!("lease note {}: save the longest leases", number.0),
        Output::Announce { group: id } => format!("announce the addresses of {}", group(id)),
        Output::Reply { reply: Ok(()), .. } => "command accepted".into(),
        Output::Reply { reply: Err(refusal), .. } => format!("command refused: {refusal:?}"),
        Output::Event(event) => logging::event(event, names).text,
        Output::Restart | Output::Renew => "restart with a new incarnation".into(),
        Output::Exit => "exit".into(),
    }
}
