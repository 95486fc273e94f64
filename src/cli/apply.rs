//! `latido apply`: copies this node's configuration file to all nodes and reloads them.
mod rollout;

use super::command::{CommandError, conclude_as};
use super::remote::{
    AgentSession, ConfigDraft, ConfigSummary, Destination, FileContents, KnownHosts, Scrutiny,
    lock_all, progress,
};
use super::{DaemonArgs, durations, prompt};
use latido_api::report::Report;
use latido_config::LATIDO_TOML;
use std::path::PathBuf;
use std::process::ExitCode;

const AFTER: &str = "\
Edit /etc/latido/latido.toml on one node, then run this command there. It connects to the other
nodes with your ssh and uses sudo where needed. It shows the changes, checks the file on every node,
and reloads one node at a time. If a reload fails or a group stops serving, all nodes get their old
file back, and your version is saved as latido.toml.edited.

Without HOST it uses the ssh destination that worked last time, or else the node's name or address.

Examples:
  latido apply
  latido apply ana@pi.local --dry-run
  latido apply --file /etc/latido/latido.toml.edited

Exit codes: 0 all nodes have the file, 1 refused or rolled back, 2 usage error";

#[derive(clap::Args)]
#[command(after_help = AFTER)]
pub(super) struct ApplyArgs {
    /// The ssh destinations of the other nodes
    #[arg(value_name = "[USER@]HOST", value_parser = Destination::parse)]
    hosts: Vec<Destination>,
    /// Apply this file instead of this node's configuration file
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
    /// Skip this node because it is down; repeat the command when it is back
    #[arg(long, value_name = "NODE")]
    without: Vec<String>,
    /// Show the changes and check them, but change nothing
    #[arg(long)]
    dry_run: bool,
    /// Do not ask for confirmation
    #[arg(long, short)]
    yes: bool,
    /// Continue although a node lacks something, and do not wait for new groups to start
    #[arg(long)]
    force: bool,
    /// How long to wait for each reload, and for the groups to serve after it
    #[arg(long, value_name = "TIME", default_value = "60s", value_parser = durations::seconds)]
    wait: u32,
    #[command(flatten)]
    place: DaemonArgs,
}

/// A node before the change.
struct ApplyTarget<'a> {
    machine: &'a AgentSession,
    /// `None`: no daemon is running.
    status: Option<Report>,
    path: String,
    on_disk: FileContents,
    /// The file as the daemon has loaded it, if that is known.
    loaded: Option<FileContents>,
}

impl<'a> ApplyTarget<'a> {
    fn read(machine: &'a AgentSession) -> Result<Self, String> {
        let status = machine.status()?;
        if status.as_ref().is_some_and(|status| status.config.heartbeat) {
            return Err(machine.error("it uses Heartbeat's files: run `latido migrate` first"));
        }
        let path = status.as_ref().map_or(LATIDO_TOML, |status| &status.config.source).to_owned();
        let missing = || machine.error(&format!("{path} does not exist: run `latido pair` first"));
        let on_disk = machine.read(&path)?.ok_or_else(missing)?;
        let loaded = if status.is_some() { machine.loaded_config()? } else { None };
        let loaded = loaded.map(|file| FileContents { mode: on_disk.mode, ..file });
        Ok(ApplyTarget { machine, status, path, on_disk, loaded })
    }

    fn draft(&self, file: &FileContents) -> ConfigDraft {
        let node = self.status.as_ref().map_or(&self.machine.name, |status| &status.node).clone();
        ConfigDraft { path: self.path.clone(), file: file.clone(), node }
    }

    /// The file to apply.
    fn new_file(&self, args: &ApplyArgs) -> Result<ConfigDraft, String> {
        let Some(path) = &args.file else { return Ok(self.draft(&self.on_disk)) };
        let path = std::path::absolute(path).unwrap_or_default().display().to_string();
        let file = self.machine.read(&path)?.ok_or_else(|| format!("{path} does not exist"))?;
        Ok(ConfigDraft { path, ..self.draft(&FileContents { mode: self.on_disk.mode, ..file }) })
    }

    fn is_current(&self, new: &FileContents) -> bool {
        let loaded = self.loaded.as_ref().map_or(self.status.is_none(), |it| it.bytes == new.bytes);
        loaded && self.on_disk.bytes == new.bytes
    }

    /// Where an edited file is saved until all nodes have accepted it.
    fn edited_path(&self) -> String {
        format!("{}.edited", self.path)
    }
}

pub(super) fn run(args: &ApplyArgs) -> ExitCode {
    conclude_as("apply", apply(args).map_err(CommandError::Failed))
}

fn apply(args: &ApplyArgs) -> Result<String, String> {
    let unchanged = |why: String| {
        let edits = " Your edits stay in this node's file, which Latido reads at its next start.";
        format!("{why}\nNothing was changed.{}", if args.file.is_none() { edits } else { "" })
    };
    let (machines, names) = connect(args).map_err(unchanged)?;
    lock_all(&machines)?;
    let mut targets = Vec::new();
    for machine in &machines {
        targets.push(ApplyTarget::read(machine)?);
    }
    let new = targets[0].new_file(args)?;
    let summary = machines[0].summarise(&new)?;
    if !args.dry_run {
        for (peer, node) in machines.iter().zip(&names) {
            KnownHosts::remember(&machines[0], node, peer);
        }
    }
    if targets.iter().all(|target| target.is_current(&new.file)) {
        let edited = targets[0].edited_path();
        if machines[0].read(&edited)?.is_some() {
            progress(format_args!("To retry your last edit: latido apply --file {edited}"));
        }
        return Ok(format!("nothing to do: the file is up to date on {}", names.join(", ")));
    }
    show_changes(&targets, &new.file)?;
    check(&targets, &new.file, &summary, args.force).map_err(unchanged)?;
    if args.dry_run {
        return Ok("dry run, nothing was changed".to_owned());
    }
    if !args.yes && prompt::is_terminal() {
        prompt::ask()?;
    }
    rollout::run(&targets, &new.file, &summary, args)?;
    for node in &args.without {
        progress(format_args!("{node}: skipped; run `latido apply` here again when it is back"));
    }
    Ok(format!("updated {}", names.join(", ")))
}

/// Starts an agent on this node and on all others. Also returns their node names.
fn connect(args: &ApplyArgs) -> Result<(Vec<AgentSession>, Vec<String>), String> {
    let open = |destination: Option<&Destination>| -> Result<AgentSession, String> {
        let mut machine = AgentSession::open(destination, &[])?;
        machine.runtime_dir = args.place.runtime_dir.display().to_string();
        Ok(machine)
    };
    let local = open(None)?;
    let target = ApplyTarget::read(&local)?;
    let (new, status) = (target.new_file(args)?, target.status);
    let (summary, known) = (local.summarise(&new)?, KnownHosts::read(&local)?);
    if let Some(node) = args.without.iter().find(|node| !summary.nodes.contains(node)) {
        return Err(format!("--without {node}: the nodes are {}", summary.nodes.join(", ")));
    }
    let (mut machines, mut names) = (vec![local], vec![summary.node.clone()]);
    let mut given = args.hosts.iter().cloned();
    loop {
        let wanted = |node: &&String| !names.contains(node) && !args.without.contains(node);
        let destination = match (given.next(), summary.nodes.iter().find(wanted)) {
            (Some(destination), _) => destination,
            (None, Some(node)) => {
                known.get(node).map_or_else(|| guess(node, status.as_ref()), Ok)?
            }
            (None, None) => return Ok((machines, names)),
        };
        let machine = open(Some(&destination)).map_err(|why| {
            format!(
                "{why}. To use another destination: `latido apply USER@HOST`. To skip a node that \
                 is down: `latido apply --without NODE`"
            )
        })?;
        let node = machine.summarise(&ApplyTarget::read(&machine)?.draft(&new.file))?.node;
        if !wanted(&&node) {
            return Err(format!("{destination} is {node}: name another node's own address"));
        }
        machines.push(machine);
        names.push(node);
    }
}

/// The node's name if it resolves, or else the address that its heartbeats come from.
fn guess(node: &str, status: Option<&Report>) -> Result<Destination, String> {
    let peer = status.and_then(|status| status.nodes.iter().find(|peer| peer.name == node));
    let address = peer.and_then(|peer| peer.address.as_deref());
    let address = address.filter(|_| latido_platform::host_names::resolve(node, 22).is_err());
    Destination::parse(address.unwrap_or(node))
}

/// Prints each distinct diff once.
fn show_changes(targets: &[ApplyTarget<'_>], new: &FileContents) -> Result<(), String> {
    let mut diffs: Vec<(String, String)> = Vec::new();
    for ApplyTarget { machine, path, on_disk, loaded, .. } in targets {
        let diff = match loaded.is_some() && on_disk.bytes == new.bytes {
            true => machine.diff(&machine.loaded_path(), new)?,
            false => machine.diff(path, new)?,
        };
        match diffs.iter_mut().find(|(_, known)| *known == diff) {
            Some((nodes, _)) => *nodes += &format!(", {}", machine.name),
            None => diffs.push((machine.name.clone(), diff)),
        }
    }
    for (nodes, diff) in diffs.iter().filter(|(_, diff)| !diff.is_empty()) {
        progress(format_args!("Changes on {nodes}:\n{diff}\n"));
    }
    Ok(())
}

fn check(
    targets: &[ApplyTarget<'_>],
    new: &FileContents,
    summary: &ConfigSummary,
    force: bool,
) -> Result<(), String> {
    let mut problems = 0;
    let running = targets.iter().any(|target| target.status.is_some());
    for target in targets {
        let ApplyTarget { machine, on_disk, loaded, .. } = target;
        let old = loaded.as_ref().or(Some(on_disk).filter(|old| old.bytes != new.bytes));
        if let Some(old) = old.and_then(|old| machine.summarise(&target.draft(old)).ok())
            && old.cluster != summary.cluster
            && running
        {
            return Err(machine.error(&format!(
                "it belongs to the cluster {}. To rename a cluster, stop Latido on all nodes first",
                old.cluster
            )));
        }
        match machine.examine(&target.draft(new), old, Scrutiny::Check)? {
            0 => progress(format_args!("{}: check passed", machine.name)),
            found => problems += found,
        }
    }
    match problems > 0 && !force {
        true => Err("fix the problems above, or add --force to ignore them".to_owned()),
        false => Ok(()),
    }
}
