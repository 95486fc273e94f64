//! The survey of `latido pair`: the difference between what each machine has and what it needs.
use super::discovery::{self, Newcomer};
use super::network_managers::CableSettings;
use super::{PairOptions, install, wiring_advice};
use crate::console::{localized, say};
use crate::file_plan::{FileChoice, FilePlan};
use crate::initial_config::{ConfigTemplate, SPLIT_BRAIN};
use crate::machine_setup::MachineSetup;
use crate::members::WITNESS_TOML;
use crate::remote::{
    AgentSession, ConfigDraft, ConfigSummary, FileContents, LinkEnd, NetworkPort, Survey, progress,
};
use latido_config::{KEYS_FILE, LATIDO_TOML, Medium, Rule, keys, position_of, toml_string};
use latido_inspect::old_daemons::OldProgram;
use latido_messages::msg;
use latido_platform::systemd;

impl MachineSetup<'_> {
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
}

/// Everything that `latido pair` will do.
pub(super) struct PairPlan<'a> {
    /// This node, its peer, and the witness if there is one.
    pub(super) machines: Vec<MachineSetup<'a>>,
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
            machines.push(MachineSetup::read(machine, index == 2)?);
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
        plan.refuse_stranger()?;
        let address = plan.floating_address(args)?;
        let is_complete = matches!(&plan.machines[..], [one, other] if one.running && other.running)
            && plan.summaries.first().is_some_and(|it| it.nodes.len() == 2);
        let mut surveys = Vec::new();
        for (index, MachineSetup { machine, running, down, .. }) in
            plan.machines.iter_mut().enumerate()
        {
            let mut survey = machine.survey(&address)?;
            if is_complete || !*running && index < 2 {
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
            plan.add_first_witness(sessions, &surveys)?;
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

    /// Refuses a machine that is none of a running cluster's nodes.
    fn refuse_stranger(&self) -> Result<(), String> {
        let (Some(status), other) = (self.machines[0].machine.status()?, self.machines[1].machine)
        else {
            return Ok(());
        };
        let nodes = Vec::from_iter(status.nodes.into_iter().map(|node| node.name));
        if position_of(&nodes, &other.name).is_some() {
            return Ok(());
        }
        let host = other.destination.as_ref().map(ToString::to_string);
        Err(localized(msg!(pair_stranger, name = other.name, nodes, host)))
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
                let text = latido_config::rename_ports(&self.config.text(), node, &renamed)?;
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
            let keys = Vec::from_iter(self.summaries.iter().flat_map(|it| &it.key_file));
            let (member, joiner) = (self.machines[source].machine, &mut self.machines[1 - source]);
            let count = joiner.files.len();
            joiner.needs_files_of(member, &keys, &mut self.config)?;
            self.copies_other_files = joiner.files.len() > count;
        }
        if let Some(source) = self.survivor() {
            self.machines[1 - source].needs_trial(&self.summaries[source])?;
        }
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
            // A running node gets a witness only when that has started.
            if !(self.adds_witness && node.running) {
                node.needs(LATIDO_TOML, &self.config)?;
            }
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

    /// The key that a node already has, or a new one.
    fn key(&self, source: usize) -> Result<FileContents, String> {
        let mut keys = Vec::new();
        for node in [source, 1 - source] {
            let MachineSetup { machine, running, .. } = &self.machines[node];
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

    /// Adds the witness, which the last of `surveys` describes, to an existing configuration.
    fn add_first_witness(
        &mut self,
        sessions: &[AgentSession],
        surveys: &[Survey],
    ) -> Result<(), String> {
        let (config, _) = self.draft(0).load()?;
        if self.machines[0].running != self.machines[1].running {
            return Err(localized(msg!(pair_one_node)));
        }
        if config.rule != Rule::AssumeDead || config.nodes.len() != 2 {
            return Err(localized(msg!(pair_witness_rule)));
        }
        let is_unicast = config.links.iter().any(|it| matches!(it.medium, Medium::Unicast { .. }));
        let lan = discovery::lan_ports(sessions, surveys)?;
        let link = discovery::witness_link(sessions, &lan, is_unicast)?.0;
        let text = self.config.text().replace(SPLIT_BRAIN, "");
        self.config.bytes = latido_config::add_witness(&text, &sessions[2].name, &link)?.into();
        self.adds_witness = true;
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
    pub(super) fn start_order(&self) -> Vec<&MachineSetup<'a>> {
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
        let joins = |node: &MachineSetup<'_>| !node.running || !node.enabled;
        self.summaries[0].syncs_files()
            && self.summaries[0].nodes.len() == 2
            && self.machines[..2].iter().any(joins)
    }

    /// Shows the new file, or its changes.
    pub(super) fn show_config(&self) -> Result<(), String> {
        match self.source.map(|source| self.machines[source].machine) {
            None => {
                let text = self.config.text();
                let shown = latido_config::FileSecrets::of(&text).hide(&text);
                progress(format_args!("\n{LATIDO_TOML}:\n\n{shown}"));
                text.contains("\n[drill]").then(|| say(msg!(pair_nightly_drill)));
            }
            Some(member) => {
                let diff = member.diff(LATIDO_TOML, &self.config)?;
                say(msg!(pair_using_file, file = LATIDO_TOML, node = member.name, diff));
            }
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
        drill: !args.no_drill,
    };
    Ok(FileContents::new(&template.text(), 0o600))
}
