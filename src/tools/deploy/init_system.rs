//! The service that runs Latido on a machine, whichever init system that has.
use crate::console::localized;
use crate::remote::{AgentSession, FileContents, UNDO_SECONDS};
use latido_messages::msg;
use latido_platform::systemd;

pub(crate) const UNIT: &str = include_str!("../../../packaging/systemd/latido.service");
pub(crate) const WITNESS_UNIT: &str =
    include_str!("../../../packaging/systemd/latido-witness.service");
pub(crate) const SYSUSERS: &str = include_str!("../../../packaging/sysusers.d/latido.conf");
pub(crate) const TMPFILES: &str = include_str!("../../../packaging/tmpfiles.d/latido.conf");
pub(crate) const OPENRC_SCRIPT: &str = include_str!("../../../packaging/init/latido.openrc");
pub(crate) const INIT_SCRIPT: &str = include_str!("../../../packaging/init/latido");

/// What starts a machine's services.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum InitSystem {
    Systemd,
    OpenRc,
    /// SysV init or BusyBox, which run plain scripts.
    Scripts,
}

/// What can be done with the service. A question is answered by the exit code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum InitAction {
    Start,
    Stop,
    Restart,
    Enable,
    Disable,
    IsActive,
    IsEnabled,
    IsDefined,
    /// Makes the init system read a changed definition.
    Reread,
    /// Prints the ID of its main process, or 0.
    MainPid,
    /// Prints the last lines of its log.
    Log,
}

/// The service of a node or a witness.
#[derive(Clone, Copy)]
pub(crate) struct LatidoService<'a> {
    pub(crate) machine: &'a AgentSession,
    pub(crate) init: InitSystem,
    name: &'static str,
}

impl<'a> LatidoService<'a> {
    pub(crate) fn on(machine: &'a AgentSession, is_witness: bool) -> Result<Self, String> {
        let name = if is_witness { "latido-witness" } else { "latido" };
        for (directory, init) in [
            (systemd::BOOTED_DIR, InitSystem::Systemd),
            ("/run/openrc", InitSystem::OpenRc),
            ("/etc/init.d", InitSystem::Scripts),
        ] {
            if machine.has(directory)? {
                return Ok(LatidoService { machine, init, name });
            }
        }
        Err(machine.error(&localized(msg!(pair_no_init))))
    }

    /// Its name for a person: the unit, or the script.
    pub(crate) fn title(&self) -> String {
        match self.init {
            InitSystem::Systemd => format!("{}.service", self.name),
            InitSystem::OpenRc | InitSystem::Scripts => self.path(),
        }
    }

    /// The file that defines it, unless a package does.
    pub(crate) fn path(&self) -> String {
        match self.init {
            InitSystem::Systemd => format!("/etc/systemd/system/{}.service", self.name),
            InitSystem::OpenRc | InitSystem::Scripts => format!("/etc/init.d/{}", self.name),
        }
    }

    /// The files that define it, each with its path; none if it is defined already.
    pub(crate) fn missing_files(&self) -> Result<Vec<(String, FileContents)>, String> {
        let own = |text, mode| (self.path(), FileContents::new(text, mode));
        let users = ("/etc/sysusers.d/latido.conf".to_owned(), FileContents::new(SYSUSERS, 0o644));
        Ok(match self.init {
            _ if self.is(InitAction::IsDefined)? => Vec::new(),
            InitSystem::Systemd if self.machine.package.is_some() => Vec::new(),
            InitSystem::Systemd if self.name == "latido" => vec![users, own(UNIT, 0o644)],
            InitSystem::Systemd => vec![own(WITNESS_UNIT, 0o644)],
            InitSystem::OpenRc => vec![own(OPENRC_SCRIPT, 0o755)],
            InitSystem::Scripts => vec![own(INIT_SCRIPT, 0o755)],
        })
    }

    /// The shell command for an action.
    pub(crate) fn line(&self, action: InitAction) -> String {
        use InitAction::*;
        let (name, script) = (self.name, self.path());
        let verb = match action {
            Start => "start",
            Stop => "stop",
            Restart => "restart",
            Enable => "enable",
            Disable => "disable",
            _ => "status",
        };
        match (self.init, action) {
            (InitSystem::Systemd, IsActive) => format!("systemctl is-active {name}"),
            (InitSystem::Systemd, IsEnabled) => format!("systemctl is-enabled {name}"),
            (InitSystem::Systemd, IsDefined) => format!("systemctl cat {name}"),
            (InitSystem::Systemd, Reread) => "systemctl daemon-reload".to_owned(),
            (InitSystem::Systemd, MainPid) => format!("systemctl show -p MainPID --value {name}"),
            (InitSystem::Systemd, Log) => format!("journalctl -qu {name} -n20 -ocat"),
            (InitSystem::Systemd, _) => format!("systemctl {verb} {name}"),
            (_, IsDefined) => format!("test -e {script}"),
            (_, Reread) => ":".to_owned(),
            (_, MainPid) => {
                format!("{script} status >/dev/null 2>&1 && cat /run/{name}.pid || echo 0")
            }
            (_, Log) => format!("tail -n 20 /var/log/{name}.out"),
            (InitSystem::OpenRc, Enable) => format!("rc-update add {name} default"),
            (InitSystem::OpenRc, Disable) => format!("rm -f /etc/runlevels/*/{name}"),
            (InitSystem::OpenRc, IsEnabled) => format!("ls /etc/runlevels/*/{name}"),
            // After a crash, OpenRC refuses a start until it was told to stop.
            (InitSystem::OpenRc, Start) => format!("{script} -q status || {script} restart"),
            (_, IsEnabled) => format!("{script} enabled"),
            _ => format!("{script} {verb}"),
        }
    }

    pub(crate) fn run(&self, action: InitAction) -> Result<String, String> {
        self.machine.start(&["sh", "-c", &self.line(action)], UNDO_SECONDS)?;
        self.machine.wait()
    }

    pub(crate) fn is(&self, question: InitAction) -> Result<bool, String> {
        Ok(self.machine.test(&["sh", "-c", &self.line(question)])?.success)
    }

    pub(crate) fn on_rollback(&self, action: InitAction) -> Result<(), String> {
        self.machine.on_rollback(&["sh", "-c", &self.line(action)])
    }

    /// Starts it until a rollback. An error has the end of its log.
    pub(crate) fn start(&self) -> Result<(), String> {
        if self.name == "latido" {
            // Ignore a failure: without these accounts, Latido uses spare user IDs.
            let _ = self.machine.test(&["systemd-sysusers", "latido.conf"]);
        }
        self.on_rollback(InitAction::Stop)?;
        let log = || self.run(InitAction::Log).unwrap_or_default();
        self.run(InitAction::Start).map(drop).map_err(|why| format!("{why}\n{}", log()))
    }

    /// Makes it start at boot, until a rollback.
    pub(crate) fn enable(&self) -> Result<(), String> {
        self.on_rollback(InitAction::Disable)?;
        self.run(InitAction::Enable)?;
        // Flush now: users often test a new pair by cutting its power.
        self.machine.run(&["sh", "-c", "sync -f /etc/systemd/system 2>/dev/null || sync"]).map(drop)
    }
}
