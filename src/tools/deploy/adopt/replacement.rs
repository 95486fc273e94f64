//! Replacement of the old daemon by Latido on one node, and the reverse. This code runs in the
//! agent.
use super::inspection::by_addresses;
use crate::remote::Transaction;
use crate::remote::agent::output_of;
use latido_config::{ConfigSource, NodeConfig};
use latido_import::load;
use latido_inspect::old_daemons::{OldDaemon, OldProgram};
use latido_node::run_dir::{AWAITING_PEER, Adoption};
use latido_node::run_dir::{DEFAULT_DIR, STATE_DIR};
use latido_platform::process_list::ListedProcess;
use latido_platform::systemd;
use rustix::process::{Pid, Signal, kill_process};
use std::fs;
use std::path::Path;
use std::time::Duration;

pub(super) const MOVED: &str = "a group has moved meanwhile: try again when the pair is stable";
/// The adoption record: the old daemon's name, `enable` or `disable` to restore its unit, and the
/// peer's name.
pub(super) const RECORD: &str = "/var/lib/latido/adopted";
/// A drop-in that keeps systemd from restarting the killed daemon or stopping its services.
pub(super) const DROP_IN: &str = "[Service]\nRestart=no\nKillMode=process\n\
    SuccessExitStatus=SIGKILL\nExecStop=\nExecStopPost=\n";
/// How long a restarted old daemon must stay up. It reads its configuration only after systemd has
/// reported it as started.
const STAYS_UP: Duration = Duration::from_secs(1);

pub(super) fn drop_in(program: OldProgram) -> String {
    format!("/run/systemd/system/{}.service.d/zz-latido.conf", program.name())
}

/// Keeps administrators, cron jobs and configuration management from restarting the old daemon.
fn install_guard(program: OldProgram) {
    const GUARD: &str = "# Written by `latido adopt`; `latido adopt --undo` removes it.\n\
        [Service]\nExecStartPre=/bin/sh -c \
        'if systemctl -q is-active latido || systemctl -q is-enabled latido; \
        then echo Latido has replaced this service: see latido adopt --help; exit 1; fi'\n";
    let file = program.guard_file();
    // If this fails, `latido status` still reports a restarted old daemon.
    let _ =
        fs::create_dir_all(latido_config::directory(&file)).and_then(|()| fs::write(&file, GUARD));
    let _ = output_of(&systemd::command_line(&["daemon-reload"]));
}

pub(super) fn awaiting_peer() -> String {
    [STATE_DIR, AWAITING_PEER].join("/")
}

fn systemctl(verb: &str, unit: &str) -> Result<(), String> {
    output_of(&systemd::command_line(&[verb, unit])).map(drop).map_err(|why| {
        let log = output_of(&["journalctl", "-qu", unit, "-n8", "--since=-10s", "-ocat"])
            .unwrap_or_default();
        format!("`systemctl {verb} {unit}` failed: {why}\n{log}")
    })
}

/// Enables or disables a unit, and flushes the change to disk.
fn at_boot(verb: &str, unit: &str) -> Result<(), String> {
    systemctl(verb, unit)?;
    output_of(&["sync", "-f", "/etc/systemd/system"]).map(drop)
}

/// Enables the old daemon at boot, unless it was disabled before the adoption.
fn restore_at_boot(program: OldProgram) -> Result<(), String> {
    let was_disabled = fs::read_to_string(RECORD).is_ok_and(|it| it.contains(" disable "));
    if was_disabled { Ok(()) } else { at_boot("enable", program.name()) }
}

/// The old daemon's processes, stopped with SIGSTOP. Its addresses and services keep working.
struct FrozenDaemon {
    program: OldProgram,
    processes: Vec<i32>,
}

impl FrozenDaemon {
    fn freeze(program: OldProgram) -> Result<FrozenDaemon, String> {
        let main = OldDaemon::running().into_iter().find(|it| it.program == program);
        let main = main.and_then(|it| it.pid).ok_or("the old daemon has stopped")?;
        let mut frozen = FrozenDaemon { program, processes: vec![main] };
        loop {
            frozen.signal(Signal::STOP);
            // For Heartbeat, include every child: Latido starts its `respawn` programs itself.
            let is_part = |it: &ListedProcess| {
                frozen.processes.contains(&it.parent)
                    && !frozen.processes.contains(&it.pid)
                    && (program == OldProgram::Heartbeat || it.runs(program.name()))
            };
            let children: Vec<i32> =
                ListedProcess::all().filter(is_part).map(|it| it.pid).collect();
            if children.is_empty() {
                return Ok(frozen);
            }
            frozen.processes.extend(children);
        }
    }

    /// Signals children first: keepalived's children release the addresses if their parent dies.
    fn signal(&self, signal: Signal) {
        for pid in self.processes.iter().rev().filter_map(|pid| Pid::from_raw(*pid)) {
            // The process may have exited.
            let _ = kill_process(pid, signal);
        }
    }

    /// Stops the daemon. With SIGKILL it releases nothing; with SIGCONT it shuts down cleanly.
    fn end(&mut self, signal: Signal) -> Result<(), String> {
        self.signal(signal);
        self.processes.clear();
        systemctl("stop", self.program.name())
    }

    fn resume(self) -> Result<(), String> {
        self.signal(Signal::CONT);
        restore_at_boot(self.program).and(systemctl("start", self.program.name()))
    }
}

/// Replaces the old daemon. On an error the old daemon is resumed, unless Latido has already been
/// active: the peer may have seen that, so only `latido adopt` can revert safely.
pub(super) fn replace(
    program: OldProgram,
    groups: Adoption,
    changes: &mut Transaction,
) -> Result<(), String> {
    let runtime = Path::new(DEFAULT_DIR);
    let config = load(&ConfigSource::find(None, None)?).config;
    let config = config.ok_or("the installed configuration or its key file is invalid")?;
    let mut old = FrozenDaemon::freeze(program)?;
    let offered = make_way(&mut old, &config, groups);
    let started = offered.clone().and_then(|()| systemctl("start", "latido"));
    if offered.is_err() || Adoption::close(runtime) {
        let why = started.err().unwrap_or("latido.service does not use /run/latido".to_owned());
        let _ = systemctl("stop", "latido");
        let _ = latido_platform::gate::sweep_directory(runtime);
        return Err(old.resume().err().map_or(why.clone(), |more| [why, more].join("\n")));
    }
    changes.commit();
    let ended = old.end(Signal::KILL);
    // Leftover files are harmless.
    let _ = fs::remove_file(drop_in(program));
    let _ = fs::remove_file(format!("/run/{}.pid", program.name()));
    install_guard(program);
    for family in ["ip", "ip6"].into_iter().filter(|_| program == OldProgram::Keepalived) {
        let _ = output_of(&["nft", "delete", "table", family, "keepalived"]);
    }
    started.and(ended)
}

fn make_way(old: &mut FrozenDaemon, config: &NodeConfig, groups: Adoption) -> Result<(), String> {
    if by_addresses(config, groups.owned)? != groups.owned {
        return Err(MOVED.to_owned());
    }
    match (old.program, groups.owned.is_empty()) {
        // Stop cleanly, or the peer would fence this node.
        (OldProgram::Heartbeat, true) => old.end(Signal::CONT)?,
        // Kill Heartbeat now if it has a watchdog, which would reset the machine, or `respawn`
        // programs, which would run twice.
        (OldProgram::Heartbeat, false) => {
            let files = load(&ConfigSource::Heartbeat(latido_config::HA_DIR.into())).config;
            if let Some(files) = files.filter(|it| it.watchdog.is_some() || !it.programs.is_empty())
            {
                old.end(Signal::KILL)?;
                // If the watchdog cannot be stopped, Latido feeds it shortly.
                files
                    .watchdog
                    .iter()
                    .for_each(|it| _ = latido_platform::watchdog::stop(&it.device));
            }
        }
        // Kill a standby: if resumed, it would mistake the pause for a dead owner.
        (_, true) => old.end(Signal::KILL)?,
        (_, false) => {}
    }
    at_boot("disable", old.program.name())?;
    groups
        .offer(Path::new(DEFAULT_DIR))
        .map_err(|error| format!("cannot write to {DEFAULT_DIR}: {error}"))
}

/// Stops Latido and starts the old daemon. The peer must not be running Latido.
pub(super) fn revert(program: OldProgram) -> Result<(), String> {
    let (name, was_running) = (program.name(), systemctl("is-active", "latido").is_ok());
    let _ = fs::remove_file(program.guard_file());
    let _ = fs::remove_dir(latido_config::directory(&program.guard_file()));
    let exchange = || {
        // This order ensures that at least one daemon starts after a power cut.
        restore_at_boot(program)?;
        // Latido may never have been installed here.
        if systemctl("cat", "latido").is_ok() {
            at_boot("disable", "latido")?;
            systemctl("stop", "latido")?;
        }
        let _ = latido_platform::gate::sweep_directory(Path::new(DEFAULT_DIR));
        systemctl("start", name)?;
        std::thread::sleep(STAYS_UP);
        systemctl("is-active", name)
    };
    exchange().or_else(|why| if was_running { resume(program).and(Err(why)) } else { Err(why) })
}

/// Stops the old daemon and starts Latido again. The peer must not be running the old daemon.
pub(super) fn resume(program: OldProgram) -> Result<(), String> {
    systemctl("stop", program.name())?;
    let enabled = at_boot("enable", "latido").and(at_boot("disable", program.name()));
    systemctl("start", "latido")?;
    install_guard(program);
    enabled
}
