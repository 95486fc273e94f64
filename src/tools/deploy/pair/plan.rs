//! The plan of `latido pair`: the difference between what each machine has and what it needs. An
//! interrupted run needs no record, because the next one finds what is still missing.
use super::discovery::{self, Newcomer};
use super::network_managers::CableSettings;
use super::{PairOptions, first_witness, install, wiring_advice};
use crate::console::{localized, say};
use crate::file_plan::{FileChoice, FilePlan};
use crate::init_system::{InitAction, LatidoService};
use crate::initial_config::ConfigTemplate;
use crate::members::WITNESS_TOML;
use crate::remote::{
    AgentSession, ConfigDraft, ConfigSummary, FileContents, LinkEnd, NetworkPort, PROGRAM, Survey,
    progress,
};
use latido_config::{HA_DIR, KEYS_FILE, LATIDO_TOML, Medium, keys, toml_string};
use latido_inspect::old_daemons::OldProgram;
use latido_messages::msg;
use latido_node::run_dir::STATE_DIR;
use latido_platform::systemd;

/// The state of one machine, and the changes that it needs.
pub(super) struct MachinePlan<'a> {
    pub(super) machine: &'a AgentSession,
    pub(super) service: LatidoService<'a>,
    is_witness: bool,
    pub(super) running: bool,
    pub(super) enabled: bool,
    /// The machine's current `latido.toml` or `witness.toml`.
    config: Option<FileContents>,
    /// The files to write, in this order.
    pub(super) files: Vec<(String, FileContents)>,
    /// Interfaces that were down before this run, or that no manager will bring up after it.
    pub(super) down: Vec<String>,
    /// The commands that make the network managers read their new files.
    pub(super) manager_reloads: Vec<&'static [&'static str]>,
}

impl<'a> MachinePlan<'a> {
    fn read(machine: &'a AgentSession, is_witness: bool) -> Result<Self, String> {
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
        let (enabled, files, down) = (service.is(InitAction::IsEnabled)?, Vec::new(), Vec::new());
        let manager_reloads = Vec::new();
        let mut plan = MachinePlan {
            machine,
            service,
            is_witness,
            running,
            enabled,
            config,
            files,
            down,
            manager_reloads,
        };
        service.missing_files()?.iter().try_for_each(|(path, file)| plan.needs(path, file))?;
        Ok(plan)
    }

    /// Plans to write a file, unless it already has these contents.
    fn needs(&mut self, path: &str, file: &FileContents) -> Result<(), String> {
        if self.machine.read(path)?.is_none_or(|old| old.bytes != file.bytes) {
            self.files.push((path.to_owned(), file.clone()));
        }
        Ok(())
    }

    /// Plans to keep the network managers off the direct cables that have no address.
    fn release_cables(&mut self, links: &[LinkEnd], survey: &Survey) -> Result<(), String> {
        let is_unused = |card: &&NetworkPort| {
            let is_fallback = |address: &String| address.starts_with("169.254.");
            card.spare && card.address.as_ref().is_none_or(is_fallback)
        };
        let is_raw =
            |name: &&str| links.iter().any(|it| it.device == *name && it.udp_table.is_none());
        let cards = survey.interfaces.iter().filter(is_unused).map(|card| card.name.as_str());
        let settings =
            CableSettings::for_cards(self.machine, &Vec::from_iter(cards.filter(is_raw)))?;
        settings.files.iter().try_for_each(|(path, file)| self.needs(path, file))?;
        for advice in settings.advice {
            let name = &self.machine.name;
            say(msg!(pair_dhcp_on_cable, name, advice));
        }
        self.down.retain(|name| !settings.unmanaged.contains(name));
        self.down.extend(settings.unmanaged);
        self.manager_reloads = settings.reloads;
        Ok(())
    }

    /// Plans the file that brings up the cards of links.
    fn raise_at_start(&mut self, is_link: impl Fn(&String) -> bool) -> Result<(), String> {
        let mut cards = install::raised_cards(self.machine)?;
        cards.retain(|name| self.running && is_link(name) && !self.down.contains(name));
        cards.extend(self.down.iter().cloned());
        let (path, file) = install::links_file(self.service.init, &cards);
        if self.down.is_empty() { Ok(()) } else { self.needs(path, &file) }
    }

    fn steps(&self) -> Vec<String> {
        let (mut steps, unit) = (Vec::new(), self.service.title());
        steps.extend(
            (!self.machine.installed)
                .then(|| localized(msg!(deploy_step_install, program = PROGRAM))),
        );
        steps.extend(self.files.iter().map(|(path, _)| localized(msg!(deploy_step_write, path))));
        steps.extend(self.down.iter().map(|name| localized(msg!(pair_step_raise, name))));
        steps.extend((!self.running).then(|| localized(msg!(pair_step_start, unit))));
        steps.extend((!self.enabled).then(|| localized(msg!(pair_step_enable, unit))));
        steps
    }
}

/// Everything that `latido pair` will do.
pub(super) struct PairPlan<'a> {
    /// This node, its peer, and the witness if there is one.
    pub(super) machines: Vec<MachinePlan<'a>>,
    /// The node that already has the configuration. `None`: the pair is new.
    pub(super) source: Option<usize>,
    pub(super) config: FileContents,
    /// The configuration as each of the two nodes reads it.
    pub(super) summaries: Vec<ConfigSummary>,
    /// Whether files in /etc/latido other than the key and the configuration are copied to a node.
    pub(super) copies_other_files: bool,
    /// Whether an existing pair gets its first witness.
    pub(super) adds_witness: bool,
    /// Whether a running pair gets links for new cables.
    pub(super) adds_cables: bool,
}

impl<'a> PairPlan<'a> {
    pub(super) fn new(sessions: &'a [AgentSession], args: &PairOptions) -> Result<Self, String> {
        let mut machines = Vec::new();
        for (index, machine) in sessions.iter().enumerate() {
            machines.push(MachinePlan::read(machine, index == 2)?);
        }
        let source = machines[..2].iter().position(|node| node.running);
        let source = source.or(machines[..2].iter().position(|node| node.config.is_some()));
        let config = source.and_then(|node| machines[node].config.clone());
        let config = config.unwrap_or_default().private();
        let summaries = Vec::new();
        let mut plan = PairPlan {
            machines,
            source,
            config,
            summaries,
            copies_other_files: false,
            adds_witness: false,
            adds_cables: false,
        };
        let address = plan.floating_address(args)?;
        let is_complete = matches!(&plan.machines[..], [one, other] if one.running && other.running)
            && plan.summaries.first().is_some_and(|it| it.nodes.len() == 2);
        let mut surveys = Vec::new();
        for MachinePlan { machine, running, is_witness, down, .. } in &mut plan.machines {
            let mut survey = machine.survey(&address)?;
            if is_complete || !*running && !*is_witness {
                *down = discovery::raise_spare_cards(machine, &survey)?;
            }
            if args.no_serial {
                (survey.serial, survey.skipped) = (Vec::new(), Vec::new());
            }
            surveys.push(survey);
        }
        match source {
            Some(source) => plan.join(source, sessions, &surveys[..2])?,
            None => plan.config = new_config(sessions, &surveys, args)?,
        }
        if is_complete {
            wiring_advice::report_one_way_links(sessions, &plan.summaries)?;
            if !args.yes && !wiring_advice::may_try_serial(&surveys) {
                surveys.iter_mut().for_each(|survey| survey.serial.clear());
            }
            let tables = discovery::new_cable_links(sessions, &surveys, &plan.summaries)?;
            plan.adds_cables = !tables.is_empty();
            let text = format!("\n{}\n", tables.trim_end());
            plan.config.bytes.extend(text.bytes().filter(|_| plan.adds_cables));
        }
        if surveys.len() == 3
            && plan.summaries.first().is_some_and(|existing| existing.witnesses.is_empty())
        {
            first_witness::edit(&mut plan, sessions, &surveys)?;
        }
        plan.summarise()?;
        plan.add_files(&surveys)?;
        Ok(plan)
    }

    pub(super) fn draft(&self, node: usize) -> ConfigDraft {
        let node = self.machines[node].machine.name.clone();
        ConfigDraft { path: LATIDO_TOML.to_owned(), file: self.config.clone(), node }
    }

    fn summarise(&mut self) -> Result<(), String> {
        let machine = self.machines[self.source.unwrap_or(0)].machine;
        self.summaries =
            vec![machine.summarise(&self.draft(0))?, machine.summarise(&self.draft(1))?];
        Ok(())
    }

    /// The pair's floating address; empty if an existing configuration has none.
    fn floating_address(&mut self, args: &PairOptions) -> Result<String, String> {
        let wanted = args.bare_address().map(str::to_owned);
        let Some(source) = self.source else {
            return wanted.ok_or_else(|| localized(msg!(pair_needs_address)));
        };
        self.summarise()?;
        let ConfigSummary { addresses, cluster, .. } = &self.summaries[source];
        let other = wanted.as_ref().filter(|address| !addresses.contains(address));
        if let Some(other) = other.or(args.cluster.as_ref().filter(|name| *name != cluster)) {
            return Err(self.machines[source].machine.error(&localized(msg!(
                pair_exists,
                file = LATIDO_TOML,
                other
            ))));
        }
        Ok(wanted.or(addresses.first().cloned()).unwrap_or_default())
    }

    /// Checks that the other node can join `source`, and adapts the file to its hardware.
    fn join(
        &mut self,
        source: usize,
        sessions: &[AgentSession],
        surveys: &[Survey],
    ) -> Result<(), String> {
        let (index, original) = (1 - source, self.config.bytes.clone());
        let (member, joiner, node) =
            (&sessions[source], &self.machines[index], &self.summaries[index].node);
        if let Some(status) = member.status()? {
            if member.loaded_config()?.is_some_and(|loaded| loaded.bytes != original) {
                return Err(member.error(&localized(msg!(pair_edited, file = LATIDO_TOML))));
            }
            if !joiner.running && status.nodes.iter().any(|it| it.name == *node && it.is_heard()) {
                return Err(localized(msg!(pair_namesake, node)));
            }
        }
        if !joiner.running {
            let (links, peer_links) = (&self.summaries[index].links, &self.summaries[source].links);
            let newcomer = Newcomer { index, links, peer_links };
            let renamed = discovery::renamed_ports(sessions, surveys, &newcomer)?;
            if !renamed.is_empty() {
                let text = latido_config::rename_ports(&self.config.text(), node, &renamed);
                self.config.bytes = text.into();
            }
        }
        let differs = |own: &FileContents| own.bytes != original && own.bytes != self.config.bytes;
        if joiner.config.as_ref().is_some_and(differs) {
            return Err(localized(msg!(pair_files_differ, file = LATIDO_TOML)));
        }
        Ok(())
    }

    fn add_files(&mut self, surveys: &[Survey]) -> Result<(), String> {
        let source = self.source.unwrap_or(0);
        let key = self.key(source)?;
        if self.source.is_some() && !self.machines[1 - source].running {
            self.add_other_files(source)?;
        }
        self.mark_replacement()?;
        for ((node, summary), survey) in self.machines.iter_mut().zip(&self.summaries).zip(surveys)
        {
            let is_link = |name: &String| summary.links.iter().any(|it| it.device == *name);
            for name in node.down.iter().filter(|name| !is_link(name)) {
                node.machine.run(&["ip", "link", "set", "dev", name, "down"])?;
            }
            node.down.retain(is_link);
            if !node.running || self.adds_cables {
                node.release_cables(&summary.links, survey)?;
                node.raise_at_start(is_link)?;
            }
            if let Some(path) = summary.key_file.as_ref().filter(|_| !node.running) {
                node.needs(path, &key)?;
            }
            node.needs(LATIDO_TOML, &self.config)?;
        }
        surveys.get(2).map_or(Ok(()), |survey| self.add_witness(survey, &key))
    }

    /// The node that is in service, if the other one is a new machine.
    fn survivor(&self) -> Option<usize> {
        self.source.filter(|source| {
            let member = &self.machines[*source];
            self.machines[1 - source].config.is_none() && (member.enabled || member.running)
        })
    }

    /// The services' files that a new machine gets from the survivor.
    pub(super) fn service_files(&self) -> Result<FilePlan<'a>, String> {
        let nodes = self.survivor().into_iter().flat_map(|source| [source, 1 - source]);
        let nodes = nodes.map(|index| (self.machines[index].machine, self.draft(index)));
        FilePlan::new(nodes.collect(), FileChoice::NewMachine)
    }

    /// Marks a replacement machine in a pair that is in service, so that groups fail back to it
    /// only on request. It has not yet proved that it can serve them.
    fn mark_replacement(&mut self) -> Result<(), String> {
        let Some(source) = self.survivor() else { return Ok(()) };
        let groups: String =
            self.summaries[source].checks.iter().map(|it| format!("{}\n", it.0)).collect();
        let path = format!("{STATE_DIR}/{}", latido_node::run_dir::REPLACEMENT_FILE);
        self.machines[1 - source].needs(&path, &FileContents::new(&groups, 0o644))
    }

    /// The key that a node already has, or a new one.
    fn key(&self, source: usize) -> Result<FileContents, String> {
        let mut keys = Vec::new();
        for node in [source, 1 - source] {
            let MachinePlan { machine, running, .. } = &self.machines[node];
            let Some(path) = &self.summaries[node].key_file else { continue };
            match machine.read(path)? {
                Some(key) if *running => return Ok(FileContents { mode: 0o600, ..key }),
                None if *running => return Err(machine.error(&localized(msg!(pair_missing, path)))),
                key => keys.extend(key),
            }
            if matches!(&keys[..], [one, other] if one.bytes != other.bytes) {
                return Err(localized(msg!(pair_keys_differ, path)));
            }
        }
        match keys.pop() {
            Some(key) => Ok(FileContents { mode: 0o600, ..key }),
            None => Ok(FileContents::new(&latido_config::new_key_file()?, 0o600)),
        }
    }

    /// Plans to copy the passwords, page users and scripts that the joining node lacks.
    fn add_other_files(&mut self, source: usize) -> Result<(), String> {
        let member = self.machines[source].machine;
        let joiner = &mut self.machines[1 - source];
        let found = member.run(&["find", "/etc/latido/", "-type", "f", "-print0"])?;
        // New directories are world-readable, so files from private ones need a stricter mode.
        let private =
            member.run(&["find", "/etc/latido/", "-type", "d", "!", "-perm", "-o=x", "-print0"])?;
        let allowed = |path: &str| {
            let within = |dir| std::path::Path::new(path).starts_with(dir);
            if private.split_terminator('\0').any(within) { 0o700 } else { 0o777 }
        };
        self.config.mode &= allowed(LATIDO_TOML);
        for path in found.split_terminator('\0') {
            let is_key = self.summaries.iter().any(|it| it.key_file.as_deref() == Some(path));
            if !is_key
                && !path.starts_with(LATIDO_TOML)
                && joiner.machine.read(path)?.is_none()
                && let Some(file) = member.read(path)?
            {
                let mode = file.mode & allowed(path);
                joiner.files.push((path.to_owned(), FileContents { mode, ..file }));
                self.copies_other_files = true;
            }
        }
        Ok(())
    }

    fn add_witness(&mut self, survey: &Survey, key: &FileContents) -> Result<(), String> {
        let (machine, summary) = (self.machines[2].machine, &self.summaries[0]);
        let (mut config, _) = self.draft(0).load()?;
        let own_link = config.links.iter().find(|it| it.witness.as_ref() == Some(&machine.name));
        let shared_link = summary.links.iter().find_map(|link| link.udp_table.as_ref());
        let (place, key) = match (own_link.map(|link| link.medium.clone()), shared_link) {
            (Some(Medium::Unicast { port, peers, .. }), _) => {
                config.keys = keys::of_text(&key.text())
                    .ok_or_else(|| localized(msg!(pair_missing, path = KEYS_FILE)))?;
                let any = if peers.iter().any(|it| it.contains(':')) { "[::]" } else { "0.0.0.0" };
                let text = latido_config::vote_key_file(&config, &machine.name)?;
                (format!("listen = \"{any}:{port}\"\n"), FileContents::new(&text, 0o600))
            }
            // The configuration has a witness with the cluster's key.
            (None, Some(link)) if summary.witnesses.contains(&machine.name) => {
                let card = toml_string(&discovery::lan_port(machine, survey, true)?.name);
                (format!("\n{link}interface = {card}\n"), key.clone())
            }
            _ => return Err(machine.error(&localized(msg!(pair_unknown_witness)))),
        };
        let status = self.machines[self.source.unwrap_or(0)].machine.status()?.unwrap_or_default();
        let witness = &mut self.machines[2];
        if !witness.running
            && status.witnesses.iter().any(|it| it.name == machine.name && it.is_heard())
        {
            return Err(machine.error(&localized(msg!(pair_witness_namesake))));
        }
        if witness.config.is_some() && self.source.is_some() && !self.adds_witness {
            return Ok(());
        }
        let text = format!(
            "name = {}\n{place}\n[[cluster]]\nname = {}\nkeys = \"{KEYS_FILE}\"\n",
            toml_string(&machine.name),
            toml_string(&summary.cluster),
        );
        let in_use = match &witness.config {
            // An identical file with an unused unit is only left over from an interrupted run.
            Some(own) => own.bytes != text.as_bytes() || witness.enabled || witness.running,
            None => machine.read(KEYS_FILE)?.is_some_and(|own| own.bytes != key.bytes),
        };
        if in_use {
            return Err(machine.error(&localized(msg!(pair_other_cluster))));
        }
        witness.needs(KEYS_FILE, &key)?;
        witness.needs(WITNESS_TOML, &FileContents::new(&text, 0o644))
    }

    /// The machines in start order: the witness, the node that has the data, then the other node.
    pub(super) fn start_order(&self) -> Vec<&MachinePlan<'a>> {
        let source = self.source.unwrap_or(0);
        [2, source, 1 - source].into_iter().filter_map(|index| self.machines.get(index)).collect()
    }

    /// Whether to test a switchover. A pair that is already in service is not interrupted.
    pub(super) fn tests_switchover(&self) -> bool {
        let in_service =
            self.source.is_some() && self.machines[..2].iter().any(|it| it.enabled || it.running);
        !in_service && !self.summaries[0].syncs_files()
    }

    /// Whether to set up replication: only for a node that joins, or whose joining was interrupted.
    pub(super) fn sets_up_sync(&self) -> bool {
        let joins = |node: &MachinePlan<'_>| !node.running || !node.enabled;
        self.summaries[0].syncs_files()
            && self.summaries[0].nodes.len() == 2
            && self.machines[..2].iter().any(joins)
    }

    pub(super) fn changes_something(&self) -> bool {
        self.machines.iter().any(|machine| !machine.steps().is_empty())
    }

    pub(super) fn show(&self) -> Result<(), String> {
        if !self.changes_something() {
            say(msg!(pair_complete));
            return Ok(());
        }
        match self.source.map(|source| self.machines[source].machine) {
            None => {
                let text = self.config.text();
                let shown = latido_config::FileSecrets::of(&text).hide(&text);
                progress(format_args!("\n{LATIDO_TOML}:\n\n{shown}"));
            }
            Some(member) => {
                let diff = member.diff(LATIDO_TOML, &self.config)?;
                say(msg!(pair_using_file, file = LATIDO_TOML, node = member.name, diff));
            }
        }
        for plan in self.machines.iter().filter(|plan| !plan.steps().is_empty()) {
            let steps = plan.steps().join("\n  ");
            say(msg!(deploy_planned, node = plan.machine.name, steps));
        }
        if self.sets_up_sync() {
            say(msg!(pair_then_sync));
        }
        if self.tests_switchover() {
            say(msg!(pair_then_switchover));
        }
        Ok(())
    }
}

/// The error for a floating address that a machine already has.
fn address_in_use(machine: &AgentSession) -> Result<String, String> {
    for name in [OldProgram::Keepalived, OldProgram::Heartbeat].map(OldProgram::name) {
        if machine.test(&systemd::command_line(&["is-active", "--quiet", name]))?.success {
            return Ok(machine.error(&localized(msg!(pair_address_of_daemon, name))));
        }
    }
    Ok(machine.error(&localized(msg!(pair_address_in_use))))
}

fn new_config(
    machines: &[AgentSession],
    surveys: &[Survey],
    args: &PairOptions,
) -> Result<FileContents, String> {
    if let Some((machine, _)) = machines.iter().zip(surveys).find(|(_, it)| it.has_address) {
        return Err(address_in_use(machine)?);
    }
    let lan = discovery::lan_ports(machines, surveys)?;
    let mut address = args.address.clone().unwrap_or_default();
    if let Some(prefix) = lan[0].lan_prefix.filter(|_| !address.contains('/')) {
        address += &format!("/{prefix}");
    }
    let mut links = discovery::lan_link(&machines[..2], &lan[..2])?;
    let is_unicast = links.contains("unicast");
    let cables = discovery::cable_links(machines, &surveys[..2], &lan, &[])?;
    links += &cables;
    links += &super::second_card::tables(machines, (&surveys[..2], &lan), cables.is_empty())?;
    if machines.len() == 3 {
        let (table, port) = discovery::witness_link(machines, &lan, is_unicast)?;
        discovery::probe_witness(machines, &lan, port)?;
        links += &table;
    }
    let nodes = [machines[0].name.as_str(), &machines[1].name];
    let template = ConfigTemplate {
        cluster: &args.cluster.clone().unwrap_or_else(|| nodes.join("-")),
        nodes,
        witness: machines.get(2).map(|witness| witness.name.as_str()),
        keys: KEYS_FILE,
        links: &links,
        address: &address,
        interface: &discovery::for_both(machines, [&lan[0].name, &lan[1].name]),
        page: cfg!(feature = "web"),
    };
    Ok(FileContents::new(&template.text(), 0o600))
}
