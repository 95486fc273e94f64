//! The settings that keep a network manager off a direct cable. It would wait for DHCP there, which
//! delays every boot, and reset the card after each attempt.
use crate::console::localized;
use crate::remote::{AgentSession, FileContents};
use latido_messages::msg;

pub(crate) const NETWORK_MANAGER_FILE: &str = "/etc/NetworkManager/conf.d/latido.conf";
const HEADER: &str =
    "# Written by `latido pair`: Latido uses this cable for heartbeats, without an address.\n";

/// The changes for one machine.
#[derive(Default)]
pub(super) struct CableSettings {
    pub(super) files: Vec<(String, FileContents)>,
    /// The commands that make the managers read them.
    pub(super) reloads: Vec<&'static [&'static str]>,
    /// The cards that no manager will bring up any more.
    pub(super) unmanaged: Vec<String>,
    /// Manual steps for managers that cannot be configured automatically.
    pub(super) advice: Vec<String>,
}

impl CableSettings {
    /// The settings for `cards`, which are the ends of direct cables without an IP address.
    pub(super) fn for_cards(
        machine: &AgentSession,
        cards: &[&str],
    ) -> Result<CableSettings, String> {
        let (mut settings, mut in_network_manager) = (CableSettings::default(), Vec::new());
        let output =
            |command: &[&str]| machine.test(command).ok().filter(|it| it.success).map(|it| it.text);
        let earlier = machine.read(NETWORK_MANAGER_FILE)?.unwrap_or_default().text();
        for &card in cards {
            let state = output(&["nmcli", "--get-values", "GENERAL.STATE", "device", "show", card]);
            // 10 is "unmanaged".
            let by_network_manager = state.is_some_and(|state| !state.starts_with("10 "));
            let listed =
                output(&["networkctl", "--no-legend", "list", "--", card]).unwrap_or_default();
            let by_networkd = listed
                .split_whitespace()
                .nth(4)
                .is_some_and(|it| it.starts_with("configur") || it == "failed");
            // Write no settings for an unusual name: the managers could read it as a pattern or a
            // list.
            if !card.bytes().all(|c| c.is_ascii_alphanumeric() || b"._-".contains(&c)) {
                let is_managed = by_network_manager || by_networkd;
                settings.advice.extend(is_managed.then(|| localized(msg!(pair_fix_manager, card))));
                continue;
            }
            let entry = format!("interface-name:{card}");
            if by_network_manager || earlier.split(['=', ';', '\n']).any(|it| it == entry) {
                in_network_manager.push(entry);
            }
            if by_networkd {
                let text = format!("{HEADER}[Match]\nName={card}\n\n[Link]\nUnmanaged=yes\n");
                let path = format!("/etc/systemd/network/05-latido-{card}.network");
                settings.files.push((path, FileContents::new(&text, 0o644)));
                settings.reloads.push(&["networkctl", "reload"]);
            }
            settings.unmanaged.extend((by_network_manager || by_networkd).then(|| card.to_owned()));
            settings.advice.extend(advice(machine, card)?);
        }
        if !in_network_manager.is_empty() {
            let text =
                format!("{HEADER}[keyfile]\nunmanaged-devices+={}\n", in_network_manager.join(";"));
            settings.files.push((NETWORK_MANAGER_FILE.into(), FileContents::new(&text, 0o644)));
            settings.reloads.push(&["nmcli", "general", "reload", "conf"]);
        }
        settings.reloads.dedup();
        Ok(settings)
    }
}

/// The manual step for dhcpcd or ifupdown, if needed. They have no drop-in directory, and Latido
/// does not edit the user's files.
fn advice(machine: &AgentSession, card: &str) -> Result<Option<String>, String> {
    let has_line = |path, words: &[&str]| -> Result<bool, String> {
        let text = machine.read(path)?.unwrap_or_default().text();
        Ok(text.lines().any(|line| {
            words.iter().all(|word| line.split([' ', '\t', ',']).any(|it| it == *word))
                && !line.trim_start().starts_with('#')
        }))
    };
    // A per-interface dhcpcd, as started by ifupdown, uses `INTERFACE.pid` and is not matched.
    let is_running = |path| machine.read(path).map(|file| file.is_some());
    if (is_running("/run/dhcpcd/pid")? || is_running("/run/dhcpcd.pid")?)
        && !has_line("/etc/dhcpcd.conf", &["denyinterfaces", card])?
    {
        return Ok(Some(localized(msg!(pair_fix_dhcpcd, card))));
    }
    let uses_dhcp = has_line("/etc/network/interfaces", &["iface", card, "dhcp"])?;
    Ok(uses_dhcp.then(|| localized(msg!(pair_fix_ifupdown, card))))
}
