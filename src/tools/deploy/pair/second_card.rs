//! A second LAN interface, such as Wi-Fi, as a heartbeat link. It lets a node whose LAN cable is
//! unplugged stop its groups cleanly.
use super::discovery::{connects, for_both, report};
use crate::console::localized;
use crate::remote::{AgentSession, NetworkPort, Survey};
use latido_config::toml_string;
use latido_messages::msg;

/// The configuration tables, if a node has such an interface. They are commented out unless
/// `is_needed`, because an unreliable link causes warnings.
pub(super) fn tables(
    machines: &[AgentSession],
    (surveys, lan): (&[Survey], &[&NetworkPort]),
    is_needed: bool,
) -> Result<String, String> {
    let devices = [0, 1].map(|node| {
        let mut in_lan = surveys[node].interfaces.iter().filter(|card| card.lan_prefix.is_some());
        in_lan.nth(1).unwrap_or(lan[node]).name.as_str()
    });
    if devices == [&lan[0].name, &lan[1].name] || !connects(machines, devices)? {
        return Ok(String::new());
    }
    report(&localized(msg!(pair_second_path)), machines, devices);
    let mut tables = format!("[[link]]\nethernet = {}\n\n", for_both(machines, devices));
    // Use the router as a reference host. Otherwise a dead switch port would go unnoticed, because
    // heartbeats would still arrive over the second card.
    let router = router(&machines[0], lan[0]);
    let router = router.filter(|it| self::router(&machines[1], lan[1]).as_ref() == Some(it));
    tables
        .extend(router.iter().map(|it| format!("[references]\nhosts = [{}]\n\n", toml_string(it))));
    if is_needed && router.is_some() {
        return Ok(tables);
    }
    let lines = tables.lines().filter(|line| !line.is_empty()).map(|line| format!("# {line}\n"));
    Ok(format!(
        "# A second card in the LAN could carry heartbeats, too:\n{}\n",
        String::from_iter(lines)
    ))
}

/// The IPv4 router on a card, if it answers pings.
fn router(machine: &AgentSession, card: &NetworkPort) -> Option<String> {
    let route = machine.run(&["ip", "-4", "route", "show", "default", "dev", &card.name]).ok()?;
    let router = route.split_whitespace().skip_while(|word| *word != "via").nth(1)?;
    machine.run(&["ping", "-c", "1", "-w", "3", router]).ok().map(|_| router.to_owned())
}
