//! The test whether a card's serial link has its UART, and nothing else uses that.
use super::{CMDLINE, CONFIG_TXT, CardVerdict, CardView, cmdline_path};
use crate::FindingLevel::{Fault, Note, Warning};
use crate::board::{PI_HEADER_PORT, Profile, holds_for_all};
use latido_config::{Medium, NodeConfig};

/// What keeps a board's UART from carrying heartbeats.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct UartNeeds {
    /// The lines that `config.txt` lacks.
    pub lines: Vec<String>,
    /// The words of the kernel's command line that put a console on it.
    pub consoles: Vec<String>,
    /// The file with that command line.
    pub cmdline_path: String,
}

impl UartNeeds {
    /// Compares the texts of `config.txt` and `cmdline.txt` with a board's needs.
    pub fn of(profile: &Profile, config: &str, cmdline: &str) -> UartNeeds {
        let is_console = |word: &&str| {
            let name = word.strip_prefix("console=").and_then(|rest| rest.split(',').next());
            name.is_some_and(|name| profile.uart.console.iter().any(|known| known == name))
        };
        let lines = profile.uart.boot.iter().filter(|line| !holds_for_all(config, line));
        let consoles = cmdline.split_whitespace().filter(is_console).map(str::to_owned);
        let cmdline_path = cmdline_path(config);
        UartNeeds { lines: lines.cloned().collect(), consoles: consoles.collect(), cmdline_path }
    }

    /// The steps for a person, or `None` if the UART is ready.
    pub fn steps(&self) -> Option<String> {
        let (lines, consoles) = (self.lines.join(" and "), self.consoles.join(" and "));
        let add = (!lines.is_empty()).then(|| format!("add {lines} at the end of {CONFIG_TXT}"));
        let remove =
            (!consoles.is_empty()).then(|| format!("remove {consoles} from {}", self.cmdline_path));
        let steps = Vec::from_iter(add.into_iter().chain(remove));
        (!steps.is_empty()).then(|| steps.join(", ") + ", and reboot")
    }
}

/// The ports of a node's serial links.
pub fn serial_devices(config: &NodeConfig) -> impl Iterator<Item = String> {
    config.links.iter().filter_map(|link| match &link.medium {
        Medium::Serial { device, .. } => Some(device.display().to_string()),
        _ => None,
    })
}

/// Whether a node's serial link uses the pins of its board.
pub fn uses_header(profile: &Profile, config: &NodeConfig) -> bool {
    serial_devices(config).any(|device| profile.is_header(&device))
}

pub(super) fn check(card: &CardView<'_>, config: Option<&NodeConfig>, verdict: &mut CardVerdict) {
    let Some(profile) = card.profile else {
        if config.is_none_or(|it| serial_devices(it).next().is_some()) && card.additions.is_none() {
            let what = "not seen: the board, and so what its serial port needs".into();
            verdict.add("board", Note, what, "pass --board NAME");
        }
        return;
    };
    for device in config.into_iter().flat_map(serial_devices) {
        if let Some((what, fix)) = profile.wrong_port(&device) {
            verdict.add("serial", Warning, what, &fix);
        }
    }
    if profile.uart.boot.is_empty() || config.is_some_and(|it| !uses_header(profile, it)) {
        return;
    }
    check_units(card, profile, verdict);
    let Some(boot) = card.boot else {
        return verdict.not_seen("boot", "the boot partition, with the UART and the console");
    };
    // A folder's first boot comes after cloud-init, and removes the console again.
    if boot.will_enable_console() && card.additions.is_none_or(|it| it.node.is_none()) {
        let what = "Imager's serial option puts a console on the UART at the first boot".into();
        verdict.add("serial", Warning, what, "delete the `serial` setting from user-data");
    }
    let [config, cmdline] = [CONFIG_TXT, CMDLINE].map(|name| boot.text(name).unwrap_or_default());
    let needs = UartNeeds::of(profile, config, cmdline);
    match needs.steps().filter(|_| card.additions.is_none()) {
        None if boot.text(CMDLINE).is_none() => {
            verdict.not_seen("serial", &format!("{}, with the console", cmdline_path(config)));
        }
        None => verdict.good("serial", format!("{PI_HEADER_PORT} is on pins 8 and 10, and free")),
        Some(fix) if needs.consoles.is_empty() => {
            verdict.add("boot", Warning, "the full UART is not on the pins".into(), &fix);
        }
        Some(fix) => {
            let what = "the UART is the kernel's console: its messages go to the peer".into();
            verdict.add("serial", Fault, what, &fix);
        }
    }
}

/// Looks for units that use the UART.
fn check_units(card: &CardView<'_>, profile: &Profile, verdict: &mut CardVerdict) {
    let Some(units) = card.root.map(|root| root.join("etc/systemd/system")) else { return };
    let logins = profile.uart.console.iter().map(|name| format!("serial-getty@{name}.service"));
    let logins = logins.map(|unit| ("getty", unit, Fault));
    // An installation masks these.
    let services = profile.uart.services.iter().filter(|_| card.additions.is_none());
    for (target, unit, level) in
        logins.chain(services.map(|it| ("multi-user", it.clone(), Warning)))
    {
        let is_masked = units.join(&unit).read_link().is_ok_and(|it| it.ends_with("null"));
        if units.join(format!("{target}.target.wants/{unit}")).symlink_metadata().is_ok()
            && !is_masked
        {
            let fix = format!("systemctl disable --now {unit}");
            verdict.add("serial", level, format!("{unit} uses the serial port"), &fix);
        }
    }
}
