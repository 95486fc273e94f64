//! `latido apply`: copies this node's configuration file and its services' changed files to all
//! nodes, and reloads them.
mod drill;
mod members;
mod phases;
mod preflight;
mod replication;
mod rollout;
mod syntax;

use crate::console::{console, localized, say};
use crate::executor::{Consent, Plan};
use crate::file_plan::{FileChoice, FilePlan};
use crate::remote::{
    AgentSession, ConfigDraft, FileContents, KnownHosts, SshTarget, lock_all, test_ports,
};
use latido_api::history::Record;
use latido_api::report::Report;
use latido_config::LATIDO_TOML;
use latido_inspect::guards::{GuardOccasion, owned_sync_paths};
use latido_messages::msg;
use latido_platform::user::User;
pub use members::{add_node, remove_node};
pub(crate) use phases::{connect_all, review, roll_out};
use rollout::{Rollout, RolloutCommand};
use std::path::PathBuf;

/// The list of nodes that `--without` skipped, one per line.
const SKIPPED: &str = "/var/lib/latido/skipped-nodes";

/// The options of [`run`].
pub struct ApplyOptions {
    /// The ssh destinations of the other nodes.
    pub hosts: Vec<SshTarget>,
    /// Apply this file instead of this node's configuration file.
    pub file: Option<PathBuf>,
    /// Copy these services' files, or those in these directories, whoever has changed them.
    pub copy: Vec<PathBuf>,
    /// Skip this node because it is down; repeat the command when it is back.
    pub without: Vec<String>,
    /// For a new node: Latido for other processors, or directories to search.
    pub program: Vec<PathBuf>,
    /// Show the changes and check them, but change nothing.
    pub dry_run: bool,
    /// Do not ask for confirmation.
    pub yes: bool,
    /// Ignore problems found on a node, overwrite other changes, and do not wait for new groups.
    pub force: bool,
    /// Try the groups that have changed on their standbys afterwards, without asking.
    pub drill: bool,
    /// How long to wait for each reload, and for the groups to serve after it.
    pub wait: u32,
    /// The runtime directory of the daemons.
    pub runtime_dir: PathBuf,
}

/// A node before the change.
struct ApplyTarget<'a> {
    machine: &'a AgentSession,
    /// The daemon's status, or `None` if no daemon is running.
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
            return Err(machine.error(&localized(msg!(apply_heartbeat))));
        }
        let path = status.as_ref().map_or(LATIDO_TOML, |status| &status.config.source).to_owned();
        let missing = || machine.error(&localized(msg!(apply_not_paired, path)));
        let on_disk = machine.read(&path)?.ok_or_else(missing)?.private();
        let loaded = if status.is_some() { machine.loaded_config()? } else { None };
        let loaded = loaded.map(|file| FileContents { mode: on_disk.mode, ..file });
        Ok(ApplyTarget { machine, status, path, on_disk, loaded })
    }

    fn draft(&self, file: &FileContents) -> ConfigDraft {
        let node = self.machine.name.clone();
        ConfigDraft { path: self.path.clone(), file: file.clone(), node }
    }

    /// The new file with the stricter permissions, because it may contain passwords.
    fn own_copy(&self, new: &FileContents) -> FileContents {
        FileContents { mode: new.mode & self.on_disk.mode, ..new.clone() }
    }

    /// The file to apply.
    fn new_file(&self, args: &ApplyOptions) -> Result<ConfigDraft, String> {
        let Some(path) = &args.file else { return Ok(self.draft(&self.on_disk)) };
        let path = std::path::absolute(path).unwrap_or_default().display().to_string();
        let file = self.machine.read(&path)?.ok_or_else(|| localized(msg!(apply_no_file, path)))?;
        // Use the stricter permissions for group and others, and keep the owner's.
        let mode = self.on_disk.mode & (file.mode | 0o700);
        Ok(ConfigDraft { path, ..self.draft(&FileContents { mode, ..file }) })
    }

    fn is_current(&self, new: &FileContents) -> bool {
        let loaded = self.loaded.as_ref().map_or(self.status.is_none(), |it| it.bytes == new.bytes);
        loaded && self.on_disk.bytes == new.bytes
    }

    /// The file that the daemon has loaded or, if that is unknown, the file on disk.
    fn old_file(&self) -> &FileContents {
        self.loaded.as_ref().unwrap_or(&self.on_disk)
    }

    /// Whether it owns the group now: that may have changed since `status` was read.
    fn owns(&self, group: &str) -> bool {
        let Ok(Some(Report { node, groups, .. })) = self.machine.status() else { return false };
        groups.iter().any(|it| it.name == group && it.owner.as_ref() == Some(&node))
    }

    /// Whether this node's last update skipped `other`.
    fn has_skipped(&self, other: &ApplyTarget<'_>) -> Result<bool, String> {
        let list = self.machine.read(SKIPPED)?.unwrap_or_default().text();
        let nodes: Vec<String> = list.lines().map(str::to_owned).collect();
        Ok(latido_config::position_of(&nodes, &other.machine.name).is_some())
    }

    /// Where an edited file is saved until all nodes have accepted it.
    fn edited_path(&self) -> String {
        format!("{}.edited", self.path)
    }
}

/// The result of [`run`].
pub struct ApplyOutcome {
    /// The closing message.
    pub text: String,
    /// The files that it has changed on some node, or would have without `dry_run`.
    pub files: Vec<String>,
}

/// Updates all nodes.
///
/// # Errors
/// It was refused or has failed; the message says what was changed.
pub fn run(args: &ApplyOptions) -> Result<ApplyOutcome, String> {
    let local = open(None, args)?;
    let target = ApplyTarget::read(&local)?;
    members::refuse_other_lists(&target).map_err(unchanged)?;
    let new = target.new_file(args)?;
    let summary = match local.summarise(&new) {
        Ok(summary) => summary,
        Err(why) => {
            lock_all(std::slice::from_ref(&local))?;
            return Err(rollout::reject(&ApplyTarget::read(&local)?, &why, args));
        }
    };
    if members::is_changed(&target, &new) {
        return members::change(vec![local], &new, args);
    }
    let (machines, names) =
        connect(vec![local], &summary.nodes, args, unreachable).map_err(unchanged)?;
    let targets = machines.iter().map(ApplyTarget::read).collect::<Result<Vec<_>, _>>()?;
    if targets[0].new_file(args)?.file.bytes != new.file.bytes {
        return Err(unchanged(localized(msg!(apply_modified, path = new.path))));
    }
    let chosen = Vec::from_iter(args.copy.iter().filter_map(|it| std::path::absolute(it).ok()));
    let nodes = targets.iter().map(|target| (target.machine, target.draft(&new.file))).collect();
    let files = FilePlan::new(nodes, FileChoice::Paths(&chosen)).map_err(unchanged)?;
    let is_new = !targets.iter().all(|target| target.is_current(&new.file));
    let changed = is_new.then(|| targets[0].path.clone()).into_iter().chain(files.paths());
    let changed = Vec::from_iter(changed);
    if changed.is_empty() {
        let text = up_to_date(&targets, &files, args)?;
        if !args.dry_run {
            drill::offer(&targets[0], &[], args)?;
        }
        return Ok(ApplyOutcome { text, files: changed });
    }
    preflight::show_changes(&targets, &new.file)?;
    let (rollout, by) = (Rollout::new(&targets, &new.file, args), RolloutCommand::Apply);
    let mut plan = Plan::new(rollout.order(by).iter().map(|it| it.machine)).carrying(&files);
    if !args.force {
        plan.run(|| syntax::test_files(&targets, &files));
    }
    // The guards would miss the files that are yet to be copied.
    let checks_later = is_new && files.supplies_named();
    if checks_later {
        plan.run(|| check(&targets, &new, GuardOccasion::Apply, args));
    }
    if is_new {
        rollout.prepare(&mut plan);
        rollout.reload(&mut plan, &summary, by);
    }
    plan.show();
    if is_new && !checks_later {
        check(&targets, &new, GuardOccasion::Apply, args)?;
    }
    let diverged = preflight::warn_if_diverged(&targets, &new.file)?;
    let asks = console().is_some_and(|it| it.is_interactive()) || diverged && !args.force;
    if !rollout.execute(&plan, Consent::of(args.dry_run, args.yes || !asks), by)? {
        checks_later.then(|| say(msg!(files_unchecked)));
        return Ok(ApplyOutcome { text: localized(msg!(deploy_dry_run)), files: changed });
    }
    drop(plan);
    record(&targets, &changed);
    complete(&targets, (&new, is_new), files, args)?;
    Ok(ApplyOutcome { text: localized(msg!(apply_done, nodes = names.join(", "))), files: changed })
}

fn unchanged(why: String) -> String {
    localized(msg!(deploy_unchanged, why))
}

fn unreachable(why: String) -> String {
    localized(msg!(apply_unreachable, why))
}

/// The steps after all nodes have the files: replication, and the drill.
fn complete(
    targets: &[ApplyTarget<'_>],
    (new, is_new): (&ConfigDraft, bool),
    mut files: FilePlan<'_>,
    args: &ApplyOptions,
) -> Result<(), String> {
    targets.iter().for_each(|target| warn_of_missing_paths(target.machine, new));
    for node in &args.without {
        say(msg!(apply_skipped, node));
    }
    let running = targets.iter().filter(|it| it.status.is_some()).map(|it| it.machine);
    replication::set_up(&targets[0], running.collect(), new, args)?;
    for target in targets {
        let (node, mut groups) = (&target.machine.name, files.groups_for(&target.machine.name));
        groups.retain(|group| target.owns(group));
        if !groups.is_empty() {
            say(msg!(files_not_loaded, node, groups = Vec::from_iter(groups)));
        }
    }
    let mut groups = files.groups();
    groups.extend(drill::changed_groups(&targets[0], new));
    drill::offer(&targets[0], &Vec::from_iter(groups), args)
        .map_err(|why| files.take_back_for_groups(why, is_new))?;
    // The daemons do the same, a little later.
    if let Err(why) = files.settle(!args.without.is_empty()) {
        say(msg!(files_refused, why));
    }
    Ok(())
}

/// Checks the new file on all nodes, and tests their firewalls.
fn check(
    targets: &[ApplyTarget<'_>],
    new: &ConfigDraft,
    occasion: GuardOccasion,
    args: &ApplyOptions,
) -> Result<(), String> {
    if preflight::has_problems(targets, &new.file, occasion, args).map_err(unchanged)? {
        return Err(rollout::reject(&targets[0], &localized(msg!(deploy_fix_or_force)), args));
    }
    test_ports(&Vec::from_iter(targets.iter().map(|it| it.machine)), new).map_err(unchanged)
}

/// Adds the change and its user to the history of the first node that runs.
fn record(targets: &[ApplyTarget<'_>], files: &[String]) {
    let own = User::local(&rustix::process::getuid().as_raw().to_string()).map(|it| it.name);
    let user = std::env::var("SUDO_USER").ok().or(own).unwrap_or_default();
    let text = msg!(apply_event, user, files);
    let (cause, by) = (Some("apply".to_owned()), Some(user));
    let event = Record { cause, by, ..Record::saying("command", "info", &text) };
    let running = targets.iter().find(|target| target.status.is_some());
    if let Some(Err(why)) = running.map(|target| target.machine.record(event)) {
        say(msg!(files_refused, why));
    }
}

/// Warns of `[[sync]]` paths that their owner lacks. This follows the reload, because a new service
/// may create its directory.
fn warn_of_missing_paths(machine: &AgentSession, new: &ConfigDraft) {
    let (Ok((config, _)), Ok(Some(status))) = (new.load(), machine.status()) else { return };
    for (group, path) in owned_sync_paths(&config, &status) {
        if machine.has(&path.to_string_lossy()) == Ok(false) {
            let (what, fix) = (msg!(guard_sync_path, path, group), msg!(guard_sync_path_fix));
            say(msg!(deploy_finding, node = machine.name, serious = false, what, fix));
        }
    }
}

fn up_to_date(
    targets: &[ApplyTarget<'_>],
    files: &FilePlan<'_>,
    args: &ApplyOptions,
) -> Result<String, String> {
    // A drill is wanted all the same: it shows what the differences do.
    if args.drill {
        files.show();
    } else if !files.refused.is_empty() {
        return Err(localized(latido_messages::Message::join(&files.refused, "\n")));
    }
    for target in targets.iter().filter(|target| target.status.is_none()) {
        say(msg!(apply_not_running, node = target.machine.name));
    }
    args.without.iter().for_each(|node| say(msg!(apply_skipped, node)));
    let edited = targets[0].edited_path();
    if args.file.is_none() && targets[0].machine.read(&edited)?.is_some() {
        return Err(localized(msg!(apply_earlier_edits, edited)));
    }
    Ok(localized(msg!(apply_up_to_date)))
}

fn open(destination: Option<&SshTarget>, args: &ApplyOptions) -> Result<AgentSession, String> {
    let mut machine = AgentSession::open(destination, &args.program)?;
    machine.runtime_dir = args.runtime_dir.display().to_string();
    // Use the running daemon's name, which `--node` may have set.
    if let Some(status) = machine.status()? {
        machine.name = status.node;
    }
    Ok(machine)
}

/// Adds an agent on each other one of `nodes` to `machines`, which begin with this node, and locks
/// them all. Also returns their names in the file.
fn connect(
    mut machines: Vec<AgentSession>,
    nodes: &[String],
    args: &ApplyOptions,
    unreachable: fn(String) -> String,
) -> Result<(Vec<AgentSession>, Vec<String>), String> {
    let (status, known) = (machines[0].status()?, KnownHosts::read(&machines[0])?);
    if let Some(node) = args.without.iter().find(|node| !nodes.contains(node)) {
        return Err(localized(msg!(apply_unknown_node, node, nodes = nodes.join(", "))));
    }
    let name_of = |it: &AgentSession| Some(&nodes[latido_config::position_of(nodes, &it.name)?]);
    let mut names = Vec::from_iter(machines.iter().filter_map(name_of).cloned());
    let mut given = args.hosts.iter().cloned();
    loop {
        let wanted = |node: &&String| !names.contains(node) && !args.without.contains(node);
        let destination = match (given.next(), nodes.iter().find(wanted)) {
            (Some(destination), _) => destination,
            (None, Some(node)) => known.get_or_guess(node, status.as_ref())?,
            (None, None) => break,
        };
        let machine = open(Some(&destination), args).map_err(unreachable)?;
        let Some(node) = name_of(&machine).filter(wanted).cloned() else {
            let (destination, name) = (destination.to_string(), &machine.name);
            return Err(localized(msg!(apply_wrong_machine, destination, name)));
        };
        machines.push(machine);
        names.push(node);
    }
    lock_all(&machines)?;
    for (machine, node) in machines.iter().zip(&names).filter(|_| !args.dry_run) {
        KnownHosts::remember(&machines[0], node, machine);
    }
    Ok((machines, names))
}
