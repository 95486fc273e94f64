//! The files that a machine lacks to run Latido, and their steps. An interrupted run needs no
//! record, because the next one finds what is still missing.
use crate::console::localized;
use crate::executor::Plan;
use crate::init_system::{InitAction, LatidoService};
use crate::members::WITNESS_TOML;
use crate::remote::{AgentSession, ConfigSummary, FileContents, LinkEnd};
use latido_config::{HA_DIR, LATIDO_TOML};
use latido_messages::msg;
use latido_node::run_dir::{REPLACEMENT_FILE, STATE_DIR};

/// The state of one machine, and the files that it needs.
pub(crate) struct MachineSetup<'a> {
    pub(crate) machine: &'a AgentSession,
    pub(crate) service: LatidoService<'a>,
    pub(crate) running: bool,
    pub(crate) enabled: bool,
    /// The machine's current `latido.toml` or `witness.toml`.
    pub(crate) config: Option<FileContents>,
    /// The files to write, in this order.
    pub(crate) files: Vec<(String, FileContents)>,
    /// Interfaces that were down before this run, or that no manager will bring up after it.
    pub(crate) down: Vec<String>,
    /// The commands that make the network managers read their new files.
    pub(crate) manager_reloads: Vec<&'static [&'static str]>,
}

impl<'a> MachineSetup<'a> {
    pub(crate) fn read(machine: &'a AgentSession, is_witness: bool) -> Result<Self, String> {
        let service = LatidoService::on(machine, is_witness)?;
        let config = machine.read(if is_witness { WITNESS_TOML } else { LATIDO_TOML })?;
        let status = machine.status()?;
        if config.is_none() && machine.read(&format!("{HA_DIR}/ha.cf"))?.is_some() {
            return Err(machine.error(&localized(msg!(pair_heartbeat))));
        }
        if let Some(source) = status.as_ref().map(|status| &status.config.source)
            && (is_witness || config.is_none() || source != LATIDO_TOML)
        {
            return Err(machine.error(&localized(msg!(pair_other_source, source))));
        }
        let running = if is_witness { service.is(InitAction::IsActive)? } else { status.is_some() };
        let enabled = service.is(InitAction::IsEnabled)?;
        let (files, down, manager_reloads) = (service.missing_files()?, Vec::new(), Vec::new());
        Ok(MachineSetup {
            machine,
            service,
            running,
            enabled,
            config,
            files,
            down,
            manager_reloads,
        })
    }

    /// Adds a file, unless it already has these contents.
    pub(crate) fn needs(&mut self, path: &str, file: &FileContents) -> Result<(), String> {
        if self.machine.read(path)?.is_none_or(|old| old.bytes != file.bytes) {
            self.files.push((path.to_owned(), file.clone()));
        }
        Ok(())
    }

    /// Adds the mark that makes groups fail back to this machine only on request. It has not yet
    /// proved that it can serve them.
    pub(crate) fn needs_trial(&mut self, config: &ConfigSummary) -> Result<(), String> {
        let groups: String = config.checks.iter().map(|it| format!("{}\n", it.0)).collect();
        self.needs(&format!("{STATE_DIR}/{REPLACEMENT_FILE}"), &FileContents::new(&groups, 0o644))
    }

    /// Adds the passwords, page users and scripts of `member` that this machine lacks, apart from
    /// the `keys`. Narrows the mode of `config` to what its directory allows there.
    pub(crate) fn needs_files_of(
        &mut self,
        member: &AgentSession,
        keys: &[&String],
        config: &mut FileContents,
    ) -> Result<(), String> {
        let found = member.run(&["find", "/etc/latido/", "-type", "f", "-print0"])?;
        // New directories are world-readable, so files from private ones need a stricter mode.
        let private =
            member.run(&["find", "/etc/latido/", "-type", "d", "!", "-perm", "-o=x", "-print0"])?;
        let allowed = |path: &str| {
            let within = |dir| std::path::Path::new(path).starts_with(dir);
            if private.split_terminator('\0').any(within) { 0o700 } else { 0o777 }
        };
        config.mode &= allowed(LATIDO_TOML);
        for path in found.split_terminator('\0') {
            if keys.iter().all(|key| *key != path)
                && !path.starts_with(LATIDO_TOML)
                && self.machine.read(path)?.is_none()
                && let Some(file) = member.read(path)?
            {
                let mode = file.mode & allowed(path);
                self.files.push((path.to_owned(), FileContents { mode, ..file }));
            }
        }
        Ok(())
    }

    /// Plans the program and the files, and makes the init system and the managers read them.
    pub(crate) fn install(&'a self, plan: &mut Plan<'a>) {
        let machine = self.machine;
        if !machine.installed {
            plan.install_program(machine);
        }
        let each_reload = move |action: &dyn Fn(&[&str]) -> Result<(), String>| {
            action(&["sh", "-c", &self.service.line(InitAction::Reread)])?;
            self.manager_reloads.iter().try_for_each(|command| action(command))
        };
        if self.files.is_empty() && self.manager_reloads.is_empty() {
            return;
        }
        plan.run(move || each_reload(&|command| machine.on_rollback(command)));
        if self.files.iter().any(|(path, _)| path.starts_with(STATE_DIR)) {
            // Not a part of the rollback: the daemon will keep its state there.
            plan.run(|| machine.run(&["mkdir", "-p", STATE_DIR]).map(drop));
        }
        self.files.iter().for_each(|(path, file)| plan.write(machine, path, file));
        plan.run(move || each_reload(&|command| machine.run(command).map(drop)));
    }

    /// Tests the links before a start: a node that cannot reach its peer could take over running
    /// groups.
    pub(crate) fn reaches_peer(&self, links: &[LinkEnd]) -> Result<(), String> {
        let mut failures = localized(msg!(pair_no_link));
        for link in links {
            let test = self.machine.test(&["latido", "link", "test", "--", &link.name])?;
            if test.success {
                return Ok(());
            }
            failures += &format!("\n{}", test.text);
        }
        Err(self.machine.error(&failures))
    }
}
