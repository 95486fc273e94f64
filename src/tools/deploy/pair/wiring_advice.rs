//! The report on the ports that have not become links, and what to do about each.
use crate::console::{console, localized, say};
use crate::remote::{AgentSession, ConfigSummary, Survey};
use latido_inspect::board::{PI_HEADER_PORT, Profile, of_model};
use latido_inspect::card::{CONFIG_TXT, UartNeeds, cmdline_path};
use latido_messages::msg;

/// A link on which a heartbeat has arrived within this time receives.
const RECENT_MS: u64 = 2_000;

/// A node's index, and one of its interfaces or serial ports.
pub(super) type NodePort<'a> = (usize, &'a str);

/// What one port has received.
pub(super) struct PortTrial<'a> {
    pub(super) port: NodePort<'a>,
    pub(super) heard: Vec<NodePort<'a>>,
    pub(super) is_on_switch: bool,
}

fn board(machine: &AgentSession) -> Result<Option<Profile>, String> {
    let model = machine.read("/sys/firmware/devicetree/base/model")?;
    Ok(model.and_then(|model| of_model(&model.text())))
}

/// Where a port's wires are: on a Pi's `header`, or elsewhere.
fn place(machines: &[AgentSession], (node, device): NodePort<'_>) -> Result<&'static str, String> {
    let is_header = match board(&machines[node])? {
        Some(profile) => profile.is_header(device),
        None => device == "/dev/serial0",
    };
    Ok(if is_header { "header" } else { "other" })
}

fn report_one_way(
    machines: &[AgentSession],
    from: NodePort<'_>,
    to: NodePort<'_>,
) -> Result<(), String> {
    let start = msg!(pair_wire_sends, place = place(machines, to)?);
    let end = msg!(pair_wire_receives, place = place(machines, from)?);
    let [sender, receiver] = [from, to].map(|port| &machines[port.0].name);
    say(msg!(pair_one_way, sender, from = from.1, receiver, to = to.1, start, end));
    Ok(())
}

/// Reports the serial links of a running pair on which only one node hears the other.
pub(super) fn report_one_way_links(
    machines: &[AgentSession],
    summaries: &[ConfigSummary],
) -> Result<(), String> {
    let statuses = [machines[0].report()?, machines[1].report()?];
    let links = summaries[0].links.iter().zip(&summaries[1].links);
    for ends in links.map(<[_; 2]>::from).filter(|ends| ends[0].baud.is_some()) {
        let hears = |node: usize| {
            let links = statuses[node].nodes.iter().flat_map(|peer| &peer.links);
            let mut own = links.filter(|link| link.name == ends[node].name);
            own.any(|link| link.last_ms.is_some_and(|ms| ms < RECENT_MS))
        };
        if let Some(to) = [0, 1].into_iter().find(|node| hears(*node) && !hears(1 - node)) {
            report_one_way(machines, (1 - to, &ends[1 - to].device), (to, &ends[to].device))?;
        }
    }
    Ok(())
}

/// Asks before a running pair's idle serial ports get test frames: a UPS may be connected there.
pub(super) fn may_try_serial(surveys: &[Survey]) -> bool {
    let ports = Vec::from_iter(surveys.iter().flat_map(|survey| &survey.serial));
    surveys.iter().any(|survey| survey.serial.is_empty())
        || console().is_some_and(|it| it.agrees(&localized(msg!(pair_try_serial, ports))))
}

/// Reports each port that was tried, and is not part of a working cable.
pub(super) fn report_unused(
    machines: &[AgentSession],
    trials: &[PortTrial<'_>],
) -> Result<(), String> {
    let hears = |port, from| trials.iter().any(|it| it.port == port && it.heard.contains(&from));
    let mut silent = [Vec::new(), Vec::new()];
    for PortTrial { port: own @ (index, port), heard, is_on_switch } in trials {
        let node = &machines[*index].name;
        let is_heard = trials.iter().any(|it| it.port.0 != *index && it.heard.contains(own));
        match heard.iter().find(|from| from.0 != *index) {
            _ if *is_on_switch => say(msg!(pair_on_switch, node, port)),
            Some(from) if hears(*from, *own) => {}
            Some(from) => report_one_way(machines, *from, *own)?,
            None if heard.contains(own) => say(msg!(pair_looped, node, port)),
            None => silent[*index].extend((!is_heard).then_some(*port)),
        }
    }
    for (machine, ports) in machines.iter().zip(&silent).filter(|it| !it.1.is_empty()) {
        say(msg!(pair_no_answer, node = machine.name, ports));
    }
    if silent.iter().all(|ports| ports.iter().any(|port| port.starts_with('/'))) {
        say(msg!(pair_check_wires));
    }
    Ok(())
}

/// Reports the serial ports that were not tried, and what a Pi's UART needs.
pub(super) fn report_untried(machines: &[AgentSession], surveys: &[Survey]) -> Result<(), String> {
    for (index, (machine, survey)) in machines.iter().zip(surveys).enumerate() {
        let (node, other) = (&machine.name, &machines[1 - index].name);
        survey.skipped.iter().for_each(|why| say(msg!(pair_serial_skipped, node, why)));
        if !survey.serial.is_empty() && surveys[1 - index].serial.is_empty() {
            say(msg!(pair_no_serial_port, node, other, ports = survey.serial));
        }
        let Some(profile) = board(machine)? else { continue };
        let read = |name: &str| machine.read(&format!("/boot/firmware/{name}"));
        if let Some(config) = read(CONFIG_TXT)?
            && let Some(cmdline) = read(&cmdline_path(&config.text()))?
            && let Some(steps) = UartNeeds::of(&profile, &config.text(), &cmdline.text()).steps()
        {
            say(msg!(pair_uart_needs, node, port = PI_HEADER_PORT, steps));
        }
    }
    Ok(())
}
