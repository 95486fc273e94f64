//! The removal of Latido from one machine.
use crate::console::say;
use crate::init_system::{InitAction, InitSystem};
use crate::members::ClusterMember;
use crate::pair::{LINKS_DROP_IN, LINKS_LIST, NETWORK_MANAGER_FILE, raised_cards};
use crate::remote::{AgentSession, PROGRAM};
use crate::upgrade::FALLBACK_DROP_IN;
use latido_api::versions::PREVIOUS_PROGRAM;
use latido_config::is_cable_address;
use latido_messages::{Message, msg};
use latido_node::run_dir::{DEFAULT_DIR, STATE_DIR};

const NETWORKD_FILES: &str = "/etc/systemd/network/05-latido-";
/// Shell patterns for what `pair`, `adopt`, `image`, `upgrade` and `watchdog setup` write.
const FILES: [&str; 15] = [
    "/etc/systemd/system/latido.service",
    "/etc/systemd/system/latido-witness.service",
    "/boot/firmware/latido/node.txt",
    "/etc/systemd/system/*.wants/latido-first-boot.service",
    "/etc/systemd/system/latido-first-boot.service",
    "/etc/init.d/latido /etc/init.d/latido-witness",
    "/etc/systemd/system/latido.service.d/watchdog.conf",
    "/etc/systemd/system.conf.d/60-latido-watchdog.conf",
    "/etc/systemd/system/keepalived.service.d/latido.conf",
    "/etc/systemd/system/heartbeat.service.d/latido.conf",
    "/etc/sysusers.d/latido.conf /etc/tmpfiles.d/latido.conf",
    LINKS_DROP_IN,
    LINKS_LIST,
    NETWORK_MANAGER_FILE,
    PREVIOUS_PROGRAM,
];
/// The directories that are removed if they are empty.
const DIRECTORIES: [&str; 4] = [
    "/etc/systemd/system/latido.service.d",
    "/etc/sysusers.d",
    "/usr/lib/latido/previous",
    "/usr/lib/latido",
];

/// An address with its prefix length, and its card.
type CardAddress = (String, String);

/// What is removed from one machine, and what stays.
pub(super) struct MachineRemoval<'a> {
    member: &'a ClusterMember<'a>,
    files: Vec<String>,
    /// The cards without an address that only Latido's unit brings up.
    cards: Vec<String>,
    /// The automatic addresses of direct cables.
    addresses: Vec<CardAddress>,
    kept: Vec<Message>,
}

/// The paths that match shell patterns.
fn existing(machine: &AgentSession, patterns: &str) -> Result<Vec<String>, String> {
    let list = r#"for path in $0; do [ ! -e "$path" ] || printf '%s\0' "$path"; done"#;
    Ok(machine
        .run(&["sh", "-c", list, patterns])?
        .split_terminator('\0')
        .map(String::from)
        .collect())
}

/// Splits the output of `ip -oneline address` into the automatic addresses and the others.
fn cable_and_own_addresses(listed: &str) -> (Vec<CardAddress>, Vec<CardAddress>) {
    let entry = |line: &str| {
        let mut words = line.split_whitespace().map(str::to_owned);
        let card = words.nth(1)?;
        Some((words.nth(1)?, card))
    };
    listed.lines().filter_map(entry).partition(|(address, _)| {
        address.split('/').next().and_then(|it| it.parse().ok()).is_some_and(is_cable_address)
    })
}

impl<'a> MachineRemoval<'a> {
    pub(super) fn plan(member: &'a ClusterMember<'a>) -> Result<Self, String> {
        let machine = member.machine;
        let fallback =
            format!("/run/systemd/system/{}.d/{FALLBACK_DROP_IN}", member.service.title());
        let patterns = format!("{} {NETWORKD_FILES}*.network {fallback}", FILES.join(" "));
        let mut files = existing(machine, &patterns)?;
        files.extend((machine.installed && !machine.packaged).then(|| PROGRAM.to_owned()));
        let listed = machine.test(&["ip", "-oneline", "address", "show", "scope", "global"])?.text;
        let (addresses, own) = cable_and_own_addresses(&listed);
        let mut cards = raised_cards(machine)?;
        cards.retain(|card| own.iter().all(|(_, used)| used != card));
        let kept = kept(member, &files)?;
        Ok(MachineRemoval { member, files, cards, addresses, kept })
    }

    pub(super) fn is_local(&self) -> bool {
        self.member.machine.destination.is_none()
    }

    pub(super) fn show(&self) {
        let mut steps = vec![msg!(uninstall_step_stop, unit = self.member.service.title())];
        let addresses = self.addresses.iter();
        steps.extend(addresses.map(|(address, card)| msg!(uninstall_step_address, address, card)));
        steps.extend(self.cards.iter().map(|card| msg!(uninstall_step_card, card)));
        steps.extend(self.files.iter().map(|path| msg!(uninstall_step_remove, path)));
        steps.extend(self.kept.iter().map(|what| msg!(uninstall_step_keep, what)));
        say(msg!(deploy_planned, node = self.member.name(), steps = Message::join(steps, "\n  ")));
    }

    pub(super) fn carry_out(&self) -> Result<(), String> {
        let machine = self.member.machine;
        for (address, card) in &self.addresses {
            // It may have gone since the plan was made.
            machine.test(&["ip", "address", "delete", address, "dev", card])?;
        }
        for card in &self.cards {
            machine.run(&["ip", "link", "set", "dev", card, "down"])?;
        }
        for path in &self.files {
            machine.run(&["rm", "-f", "--", path])?;
        }
        if machine.has(DEFAULT_DIR)? {
            // The directory itself belongs to the package.
            let depth = if machine.packaged { "1" } else { "0" };
            machine.run(&["find", DEFAULT_DIR, "-xdev", "-mindepth", depth, "-delete"])?;
        }
        machine.test(&[&["rmdir"], &DIRECTORIES[..]].concat())?;
        let reloads: [(_, &[&str]); 2] = [
            (NETWORKD_FILES, &["networkctl", "reload"]),
            (NETWORK_MANAGER_FILE, &["nmcli", "general", "reload", "conf"]),
        ];
        for (prefix, reload) in reloads {
            if self.files.iter().any(|path| path.starts_with(prefix)) {
                // The manager may have been stopped or removed since.
                let _ = machine.test(reload);
            }
        }
        self.member.service.run(InitAction::Reread).map(drop)
    }
}

fn kept(member: &ClusterMember<'_>, removed: &[String]) -> Result<Vec<Message>, String> {
    let (machine, mut kept) = (member.machine, Vec::new());
    kept.extend(machine.has("/etc/latido")?.then(|| msg!(uninstall_kept_config)));
    kept.extend(machine.has(STATE_DIR)?.then(|| msg!(uninstall_kept_state, path = STATE_DIR)));
    let drop_ins = existing(machine, "/etc/systemd/system/latido*.service.d/*")?;
    kept.extend(drop_ins.iter().filter(|path| !removed.contains(path)).map(Message::from));
    let has_users = machine.test(&["id", "latido-web"])?.success;
    kept.extend(has_users.then(|| msg!(uninstall_kept_users)));
    for sync in member.status.iter().flat_map(|status| &status.syncs) {
        kept.push(msg!(uninstall_kept_files, group = sync.group));
    }
    kept.extend(machine.packaged.then(|| msg!(uninstall_kept_package)));
    Ok(kept)
}

/// Stops Latido for good. It is an error if a group may still be running afterwards.
pub(super) fn stop(member: &ClusterMember<'_>) -> Result<(), String> {
    let (machine, service) = (member.machine, member.service);
    if service.init == InitSystem::Systemd {
        // A card that still waits for its peer would install Latido again. Others lack this unit.
        machine.test(&["systemctl", "stop", "latido-first-boot.service"])?;
    }
    if !service.is(InitAction::IsDefined)? {
        return Ok(());
    }
    service.run(InitAction::Disable)?;
    if member.status.is_some() {
        // Unlike an init system, this command reports a group that could not be stopped.
        let seconds = crate::remote::UNDO_SECONDS;
        machine.start(&["latido", "stop", "--wait=300"], seconds)?;
        machine.wait()?;
    }
    service.run(InitAction::Stop)?;
    if service.init == InitSystem::Systemd {
        // The units that order a shutdown. Stopping them does nothing else.
        machine.systemctl(&["stop", "latido-stops-*.service"])?;
    }
    say(msg!(uninstall_stopped, node = machine.name, unit = service.title()));
    Ok(())
}
