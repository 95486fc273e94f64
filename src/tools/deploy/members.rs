//! The machines of an installed cluster: its nodes and witnesses.
use crate::console::{localized, say};
use crate::init_system::{InitAction, LatidoService};
use crate::remote::{AgentSession, ConfigDraft, KnownHosts, SshTarget};
use latido_api::report::Report;
use latido_api::witness::WitnessReport;
use latido_config::{LATIDO_TOML, position_of};
use latido_messages::msg;

pub(crate) const WITNESS_TOML: &str = "/etc/latido/witness.toml";

/// What a machine does in the cluster.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum MemberRole {
    Node,
    Witness,
}

/// A node or witness, as it was before a command changed anything.
pub(crate) struct ClusterMember<'a> {
    pub(crate) machine: &'a AgentSession,
    pub(crate) role: MemberRole,
    pub(crate) service: LatidoService<'a>,
    /// The status of a running node.
    pub(crate) status: Option<Report>,
    /// The main process of its service, if that is running.
    pub(crate) main_pid: Option<u32>,
}

impl<'a> ClusterMember<'a> {
    pub(crate) fn read(machine: &'a AgentSession) -> Result<Self, String> {
        let status = machine.status()?;
        let is_witness = status.is_none() && witness_name(machine)?.is_some();
        let role = if is_witness { MemberRole::Witness } else { MemberRole::Node };
        let service = LatidoService::on(machine, is_witness)?;
        let mut member = ClusterMember { machine, role, service, status, main_pid: None };
        member.main_pid = member.present_main_pid()?;
        let is_outside_unit = match &member.status {
            Some(status) => status.supervisor != member.main_pid,
            None => member.main_pid.is_none() && member.witness_report()?.is_some(),
        };
        if is_outside_unit {
            return Err(machine.error(&localized(msg!(members_no_unit))));
        }
        Ok(member)
    }

    pub(crate) fn name(&self) -> &'a String {
        &self.machine.name
    }

    pub(crate) fn present_main_pid(&self) -> Result<Option<u32>, String> {
        let pid = self.service.run(InitAction::MainPid)?;
        Ok(pid.parse().ok().filter(|pid| *pid != 0))
    }

    pub(crate) fn witness_report(&self) -> Result<Option<WitnessReport>, String> {
        let output = self.machine.test(&["latido", "witness", "status", "--json"])?;
        Ok(serde_json::from_slice(output.text.as_bytes()).ok())
    }

    /// The names of the groups that it owned.
    pub(crate) fn groups(&self) -> Vec<&String> {
        let all = self.status.iter().flat_map(|status| &status.groups);
        all.filter(|it| it.owner.as_ref() == Some(self.name())).map(|it| &it.name).collect()
    }
}

pub(crate) fn owns_a_group(status: &Report) -> bool {
    status.groups.iter().any(|group| group.owner.as_ref() == Some(&status.node))
}

/// A node's `latido.toml`, as its daemon has loaded it or would load it.
pub(crate) fn config_of(machine: &AgentSession) -> Result<Option<ConfigDraft>, String> {
    let file = machine.loaded_config()?.or(machine.read(LATIDO_TOML)?);
    Ok(file.map(|file| ConfigDraft { path: LATIDO_TOML.into(), file, node: machine.name.clone() }))
}

fn witness_name(machine: &AgentSession) -> Result<Option<String>, String> {
    let table = machine.read(WITNESS_TOML)?.and_then(|it| it.text().parse::<toml::Table>().ok());
    Ok(table.and_then(|table| Some(table.get("name")?.as_str()?.to_owned())))
}

/// Gives a session the name that its machine has in the cluster.
pub(crate) fn named(mut machine: AgentSession) -> Result<AgentSession, String> {
    if let Some(name) = machine.status()?.map(|it| it.node).or(witness_name(&machine)?) {
        machine.name = name;
    }
    Ok(machine)
}

/// Returns the names of all voters, and of those that `connect` skips by default: witnesses that
/// run on a microcontroller, or have a vote-only key and may be somebody else's.
fn voters(local: &AgentSession) -> Result<(Vec<String>, Vec<String>), String> {
    let summary = config_of(local)?.map(|draft| local.summarise(&draft)).transpose()?;
    let (mut all, mut foreign) =
        summary.map(|it| ([it.nodes, it.witnesses].concat(), it.vote_only)).unwrap_or_default();
    if let Some(Report { nodes, witnesses, .. }) = local.status()? {
        all = nodes.iter().chain(&witnesses).map(|it| it.name.clone()).collect();
        foreign.extend(witnesses.into_iter().filter(|it| it.board.is_some()).map(|it| it.name));
    }
    Ok((all, foreign))
}

/// Opens sessions to this machine, to `hosts`, and to the other voters that are not in `without`.
pub(crate) fn connect(
    hosts: &[SshTarget],
    without: &[String],
    open: impl Fn(Option<&SshTarget>) -> Result<AgentSession, String>,
) -> Result<Vec<AgentSession>, String> {
    let local = named(open(None)?)?;
    let (status, known) = (local.status()?, KnownHosts::read(&local)?);
    let (mut wanted, mut foreign) = voters(&local)?;
    // `latido pair` has set these up, so they are this administrator's.
    foreign.retain(|name| known.get(name).is_none());
    position_of(&wanted, &local.name).map(|own| wanted.remove(own));
    if let Some(name) = without.iter().find(|name| !wanted.contains(name)) {
        return Err(localized(msg!(members_unknown, name)));
    }
    wanted.retain(|name| !without.contains(name));
    let (mut machines, mut given) = (vec![local], hosts.iter().cloned());
    loop {
        let target = match (given.next(), wanted.iter().find(|name| !foreign.contains(name))) {
            (Some(target), _) => target,
            (None, Some(name)) => known.get_or_guess(name, status.as_ref())?,
            (None, None) => break,
        };
        let destination = target.to_string();
        say(msg!(deploy_connecting, destination));
        let machine = open(Some(&target))
            .and_then(named)
            .map_err(|why| localized(msg!(members_unreachable, why)))?;
        let Some(index) = position_of(&wanted, &machine.name) else {
            return Err(localized(msg!(members_wrong_machine, destination, name = machine.name)));
        };
        wanted.remove(index);
        machines.push(machine);
    }
    for name in wanted {
        say(msg!(members_skipped, name));
    }
    Ok(machines)
}
