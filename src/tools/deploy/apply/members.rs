//! A node joins or leaves a running cluster: `latido node`, or `apply` with other `nodes`.
//!
//! Nodes with different lists of voters do not vote for each other. So all are stopped, and started
//! with the new list. Only a pair's third node comes with a reload: see `third_voter`.
use super::rollout::{Rollout, RolloutCommand, reject};
use super::{ApplyOptions, ApplyOutcome, ApplyTarget, preflight, replication};
use super::{check, connect, open, record, unchanged, unreachable};
use crate::console::{localized, problem_lines};
use crate::executor::{Consent, Demand, Goal, Plan};
use crate::file_plan::{FileChoice, FilePlan};
use crate::init_system::{InitAction, LatidoService};
use crate::initial_config::SPLIT_BRAIN;
use crate::machine_setup::MachineSetup;
use crate::members::owns_a_group;
use crate::remote::{AgentSession, ConfigDraft, InspectionOptions, SshTarget, UNDO_SECONDS};
use crate::remote::{test_heartbeats, test_ports};
use crate::third_voter;
use latido_api::report::Report;
use latido_config::membership::gains_third_voter;
use latido_config::{LATIDO_TOML, NewNode, NodeConfig, Rule, position_of, rule_name};
use latido_inspect::guards::GuardOccasion;
use latido_messages::msg;
use latido_node::run_dir::STATE_DIR;

/// This node, which must be running: its status, and its file with the configuration in it.
fn own_file(local: &AgentSession) -> Result<(Report, ConfigDraft, NodeConfig), String> {
    let target = ApplyTarget::read(local)?;
    let draft = target.draft(&target.on_disk);
    refuse_other_lists(&target)?;
    let status = target.status.ok_or_else(|| localized(msg!(node_not_running)))?;
    let config = draft.load()?.0;
    Ok((status, draft, config))
}

/// Frames name nodes by their place in `nodes`. While the lists differ, the status mixes them up.
pub(super) fn refuse_other_lists(local: &ApplyTarget<'_>) -> Result<(), String> {
    let mut nodes = local.status.iter().flat_map(|status| &status.nodes);
    match nodes.any(|node| node.other_voters && node.is_heard()) {
        true => Err(localized(msg!(node_lists_differ, path = local.path))),
        false => Ok(()),
    }
}

fn nothing_to_do(text: latido_messages::Message) -> Result<ApplyOutcome, String> {
    Ok(ApplyOutcome { text: localized(text), files: Vec::new() })
}

/// Makes the machine at `host` a further node.
///
/// # Errors
/// It was refused or has failed; the message says what was changed.
pub fn add_node(host: &SshTarget, args: &ApplyOptions) -> Result<ApplyOutcome, String> {
    let local = open(None, args)?;
    let (status, mut draft, config) = own_file(&local).map_err(unchanged)?;
    let machine = open(Some(host), args).map_err(unchanged)?;
    let name = &machine.name;
    match status.nodes.iter().find(|it| position_of(std::slice::from_ref(&it.name), name).is_some())
    {
        Some(node) if node.me || node.is_heard() => return nothing_to_do(msg!(node_present, name)),
        Some(_) => return Err(localized(msg!(node_replace, name, host = host.to_string()))),
        None => {}
    }
    // The administrator may have entered it already.
    if position_of(&config.nodes, name).is_none() {
        let address = config.addresses().next().map(|it| it.address.to_string());
        let address = address.ok_or_else(|| localized(msg!(node_no_lan)))?;
        let surveys = [local.survey(&address)?, machine.survey(&address)?];
        let own = crate::pair::lan_port(&local, &surveys[0], true)?;
        let port = crate::pair::lan_port(&machine, &surveys[1], false)?;
        let (interface, model) = (&*port.name, (&*local.name, &*own.name));
        let new =
            NewNode { name, interface, address: port.address.as_deref().unwrap_or(""), model };
        let text = draft.file.text().replace(SPLIT_BRAIN, "");
        draft.file.bytes = latido_config::add_node(&text, &config, &new)?.into();
    }
    change(vec![local, machine], &draft, args)
}

/// Takes the node `name` out of the cluster. It may be dead.
///
/// # Errors
/// It was refused or has failed; the message says what was changed.
pub fn remove_node(name: &str, args: &ApplyOptions) -> Result<ApplyOutcome, String> {
    let local = open(None, args)?;
    let (status, mut draft, config) = own_file(&local).map_err(unchanged)?;
    let nodes = Vec::from_iter(status.nodes.iter().map(|it| it.name.clone()));
    let Some(node) = position_of(&nodes, name).map(|it| &status.nodes[it]) else {
        return Err(localized(msg!(node_unknown, name, nodes)));
    };
    if node.me || nodes.len() == 2 {
        return Err(localized(if nodes.len() == 2 {
            msg!(node_last_two)
        } else {
            msg!(node_self)
        }));
    }
    if let Some(index) = position_of(&config.nodes, name) {
        let addresses = Vec::from_iter(node.paths.iter().map(|it| it.address.clone()));
        let text = latido_config::remove_node(&draft.file.text(), &config, (index, &addresses))?;
        draft.file.bytes = text.into();
    }
    change(vec![local], &draft, args)
}

/// The running configuration and the `new` one, if they differ by one node.
fn configs(local: &ApplyTarget<'_>, new: &ConfigDraft) -> Option<(NodeConfig, NodeConfig)> {
    let (old, new) = (local.draft(local.loaded.as_ref()?).load().ok()?.0, new.load().ok()?.0);
    let keeps_rest = (&old.cluster, &old.witnesses) == (&new.cluster, &new.witnesses);
    (keeps_rest && old.voters_apart(&new) == 1).then_some((old, new))
}

/// Whether `new` adds or removes one node of a running cluster.
pub(super) fn is_changed(local: &ApplyTarget<'_>, new: &ConfigDraft) -> bool {
    configs(local, new).is_some()
}

/// Gives the cluster the file `new`. `machines` has this node, and perhaps the new one.
pub(super) fn change(
    machines: Vec<AgentSession>,
    new: &ConfigDraft,
    args: &ApplyOptions,
) -> Result<ApplyOutcome, String> {
    let config = new.load().map_err(unchanged)?.0;
    let one_at_a_time = || unchanged(localized(msg!(node_one_at_a_time)));
    let (old, _) = configs(&ApplyTarget::read(&machines[0])?, new).ok_or_else(one_at_a_time)?;
    let is_added = config.nodes.len() > old.nodes.len();
    let (all, staying) = if is_added { (&config, &old) } else { (&old, &config) };
    let name = all.nodes.iter().find(|it| !staying.nodes.contains(it)).ok_or_else(one_at_a_time)?;
    let status = machines[0].report()?;
    let is_silent =
        |node: &String| status.nodes.iter().any(|it| it.name == *node && !it.me && !it.is_heard());
    if let Some(node) = staying.nodes.iter().find(|it| is_silent(it) || args.without.contains(it)) {
        return Err(unchanged(localized(msg!(node_needs_all, node))));
    }
    let reached = if is_silent(name) { &staying.nodes } else { &all.nodes };
    let (machines, names) = connect(machines, reached, args, unreachable).map_err(unchanged)?;
    let other = names.iter().position(|it| it == name).map(|index| &machines[index]);
    let stayers = machines.iter().zip(&names).filter(|(_, it)| *it != name);
    let mut targets = stayers.map(|it| ApplyTarget::read(it.0)).collect::<Result<Vec<_>, _>>()?;
    preflight::show_changes(&targets, &new.file)?;
    let local = &mut targets[0];
    if args.file.is_none() && local.on_disk.bytes != local.old_file().bytes {
        // `new` was made from this node's file, so it has all its edits.
        local.on_disk.bytes.clone_from(&new.file.bytes);
    }
    check(&targets, new, GuardOccasion::Members, args)?;
    let change = MemberChange { targets: &targets, new, old: &old, config: &config, args };
    let is_done = match other.filter(|_| is_added) {
        Some(machine) => change.add(machine)?,
        None => change.remove(name, other)?,
    };
    let files = vec![targets[0].path.clone()];
    if !is_done {
        return Ok(ApplyOutcome { text: localized(msg!(deploy_dry_run)), files });
    }
    record(&targets, &files);
    let nodes = machines.iter().filter(|it| position_of(&config.nodes, &it.name).is_some());
    replication::set_up(&targets[0], nodes.collect(), new, args)?;
    let closing = match is_added {
        true => msg!(node_added, name),
        false => msg!(node_removed, name, reached = other.is_some()),
    };
    let text = format!("{}\n{}", localized(closing), problem_lines(&machines[0].report()?));
    Ok(ApplyOutcome { text: text.trim_end().to_owned(), files })
}

struct MemberChange<'a> {
    /// The nodes that stay, this one first.
    targets: &'a [ApplyTarget<'a>],
    new: &'a ConfigDraft,
    old: &'a NodeConfig,
    config: &'a NodeConfig,
    args: &'a ApplyOptions,
}

impl MemberChange<'_> {
    fn add(&self, machine: &AgentSession) -> Result<bool, String> {
        let (local, node) = (self.targets[0].machine, machine.name.clone());
        let mut draft = ConfigDraft { path: LATIDO_TOML.into(), file: self.new.file.clone(), node };
        let (own, summary) = (local.summarise(self.new)?, local.summarise(&draft)?);
        crate::uninstall::refuse_standalone(machine)?;
        let mut setup = MachineSetup::read(machine, false)?;
        if setup.running || setup.enabled {
            return Err(unchanged(machine.error(&localized(msg!(node_in_use)))));
        }
        setup.needs_files_of(local, &Vec::from_iter(&own.key_file), &mut draft.file)?;
        if let Some((from, to)) = own.key_file.as_ref().zip(summary.key_file.as_ref()) {
            let key =
                local.read(from)?.ok_or_else(|| localized(msg!(pair_missing, path = from)))?;
            setup.needs(to, &key.private())?;
        }
        setup.needs_trial(&summary)?;
        setup.needs(LATIDO_TOML, &draft.file)?;
        let nodes = vec![(local, self.new.clone()), (machine, draft.clone())];
        let files = FilePlan::new(nodes, FileChoice::NewMachine).map_err(unchanged)?;
        let rollout = Rollout::new(self.targets, &self.new.file, self.args);
        let stayers = Vec::from_iter(self.targets.iter().map(|it| it.machine));
        // Otherwise this would show only after the restart, and the rollback would be a second one.
        if let Err(why) = test_heartbeats(machine, &stayers, self.config)
            && !self.args.force
        {
            return Err(reject(&self.targets[0], &why, self.args));
        }
        // The new node rolls back first.
        let mut plan = Plan::new(stayers.into_iter().chain([machine])).carrying(&files);
        setup.install(&mut plan);
        plan.run(|| {
            let owned = summary.addresses.clone();
            let how = InspectionOptions { doctor: true, owned, adopting: false };
            match machine.examine(&draft, &how)? > 0 && !self.args.force {
                true => Err(localized(msg!(deploy_fix_or_force))),
                false => test_ports(&[local, machine], &draft),
            }
        });
        rollout.prepare(&mut plan);
        if gains_third_voter(self.old, self.config) {
            // Alone with its list of voters, it claims nothing.
            plan.start(setup.service);
            third_voter::reload(&mut plan, self.services()?, self.config)?;
            plan.note(msg!(node_no_outage));
        } else {
            self.restart(&mut plan, None, Some(setup.service))?;
        }
        plan.wait(
            machine,
            Goal::new([Demand::Heard]).among(self.config.nodes.clone()),
            self.args.wait,
        );
        plan.enable(setup.service);
        self.execute(&rollout, plan)
    }

    /// `machine`: the node that leaves, unless it is dead.
    fn remove(&self, name: &str, machine: Option<&AgentSession>) -> Result<bool, String> {
        let voters = format!("{STATE_DIR}/voters-{}-{name}", self.old.cluster);
        let rollout = Rollout::new(self.targets, &self.new.file, self.args);
        let mut plan = Plan::new(self.targets.iter().map(|it| it.machine).chain(machine));
        let service = machine.map(|it| LatidoService::on(it, false)).transpose()?;
        rollout.prepare(&mut plan);
        self.restart(&mut plan, service, None)?;
        if let Some(service) = service {
            let (machine, voters) = (service.machine, &voters);
            plan.on(machine, msg!(node_step_disable, unit = service.title())).run(move || {
                service.on_rollback(InitAction::Enable)?;
                service.run(InitAction::Disable)?;
                // If it is added again, it must wait for the others to announce the list.
                machine.run(&["rm", "-f", "--", voters]).and(machine.run(&["sync"])).map(drop)
            });
        }
        if self.config.rule != Rule::Majority {
            plan.note(msg!(node_two_voters, rule = rule_name(self.config.rule)));
        }
        self.execute(&rollout, plan)
    }

    fn services(&self) -> Result<Vec<third_voter::ReloadedNode<'_>>, String> {
        let node = |it: &'_ ApplyTarget<'_>| (it.path.clone(), it.own_copy(&self.new.file));
        let all = self.targets.iter().map(|it| (LatidoService::on(it.machine, false), node(it)));
        all.map(|(service, (path, file))| Ok((service?, path, file))).collect()
    }

    /// Plans to stop all nodes, and to start those that stay with the new file. A `joining`
    /// node must not run before: its number in the frames may still be that of another node.
    fn restart<'p>(
        &'p self,
        plan: &mut Plan<'p>,
        leaving: Option<LatidoService<'p>>,
        joining: Option<LatidoService<'p>>,
    ) -> Result<(), String> {
        let nodes = self.services()?;
        let staying = Vec::from_iter(nodes.iter().map(|it| it.0));
        let all = Vec::from_iter(staying.iter().copied().chain(leaving));
        for service in &all {
            plan.on(service.machine, msg!(node_step_stop, unit = service.title()));
        }
        plan.run(move || {
            let (mut owners, mut standbys) = (Vec::new(), Vec::new());
            for service in &all {
                service.on_rollback(InitAction::Start)?;
                let owns = owns_a_group(&service.machine.report()?);
                if owns { &mut owners } else { &mut standbys }.push(*service);
            }
            // Standbys first, or they would take the groups over.
            at_once(&standbys, InitAction::Stop).and_then(|()| at_once(&owners, InitAction::Stop))
        });
        for (service, path, file) in &nodes {
            plan.write(service.machine, path, file);
            plan.on(service.machine, msg!(pair_step_start, unit = service.title()));
        }
        joining.into_iter().for_each(|service| plan.start(service));
        plan.run(move || {
            staying.iter().try_for_each(|it| it.on_rollback(InitAction::Stop))?;
            at_once(&staying, InitAction::Start)
        });
        // Voters with a new list cannot use their saved grants, and wait for them to expire.
        plan.note(msg!(node_outage, waits = self.config.rule == Rule::Majority));
        Ok(())
    }

    /// Adds the waits for all that worked before, and executes the plan.
    fn execute<'p>(&'p self, rollout: &Rollout<'_>, mut plan: Plan<'p>) -> Result<bool, String> {
        for target in self.targets {
            let goal = Goal::new([Demand::Heard]).among(self.config.nodes.clone());
            plan.wait(target.machine, goal, self.args.wait);
            let goal = Goal::new([Demand::Heard, Demand::Serving, Demand::Votes]);
            let goal = target.status.as_ref().map(|before| goal.compared_with(before));
            goal.into_iter().for_each(|goal| plan.wait(target.machine, goal, self.args.wait));
        }
        plan.show();
        rollout.execute(&plan, Consent::of(self.args.dry_run, self.args.yes), RolloutCommand::Apply)
    }
}

/// Does something to the services of several machines at the same time.
fn at_once(services: &[LatidoService<'_>], action: InitAction) -> Result<(), String> {
    for service in services {
        service.machine.start(&["sh", "-c", &service.line(action)], UNDO_SECONDS)?;
    }
    services.iter().try_for_each(|service| service.machine.wait().map(drop))
}
