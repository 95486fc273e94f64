//! Commands that change something: they wait for the outcome and report it.
use super::{DaemonArgs, final_copy};
use crate::cli::durations;
use crate::setup::doctor::gate;
use latido_api::report::{GroupReport, NodeReport, Report};
use latido_api::states::StateWord;
use latido_api::{Client, ClientError, Order, group_problem};
use latido_core::io::{NodeState, Phase};
use latido_engine::remove_left_ways;
use latido_platform::gate::Tag;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fd::OwnedFd;
use rustix::process::{Pid, PidfdFlags, Signal, pidfd_open, pidfd_send_signal};
use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// Interval between status polls.
const LOOK: Duration = Duration::from_millis(10);
/// A command without progress for this long is stuck: a node decides within milliseconds.
const STUCK: Duration = Duration::from_secs(3);
/// A takeover that did not complete may still happen.
const STAYS_ACTIVE: &str = "The request stays active for two minutes";

const STANDBY: &str = "\
Without --group, all groups move off this node. Until `latido failback`, it takes a group only if
no other node can. With --group, only the named groups move; they stay on their new owner until
`latido failback --group NAME`.

With [[sync]], files are copied first, while the group is still running. If that fails, the group
does not move.

Example:  latido standby --group ftp    ->  standby: ftp moved to debian in 0.21 s

Exit codes: 0 moved, 1 refused (no node can take the group; nothing changed) or failed (no other
node could start it; it is back here, and this node stays in standby), 3 no daemon is running";
const TAKEOVER: &str = "\
The owner stops and releases the groups, then this node starts them. They stay here until
`latido failback`. Without --group, all groups move.

Exit codes: 0 the groups are running here, 1 refused or failed, 3 no daemon is running";
const FAILBACK: &str = "\
Takes this node out of standby, clears its failed starts, and returns each group to the first
eligible node in its list. Without --group, this applies to all groups.

Exit codes: 0 the groups are running there, 1 refused or failed, 3 no daemon is running";
const STOP: &str = "\
Without --group, stops the daemon on this node. Groups move to another node if one can take them,
and are stopped otherwise. No address or process is left behind. SIGTERM does the same.

With --group, stops the named groups wherever they run. They stay stopped on all nodes, even after
crashes and reboots, until you run `latido start --group NAME` on any node. The daemons keep
running. An unreachable node is updated when it returns.

Example:  latido stop --group ftp    ->  stop: ftp is stopped in 0.13 s

Exit codes: 0 stopped, or nothing was running; 1 refused or failed, or a group could not be stopped;
3 no daemon is running (with --group only)";
const START: &str = "\
Undoes `latido stop --group`, whichever node it was run on. To start the daemon, use `latido run`.

Exit codes: 0 the groups are running, 1 refused or failed, 3 no daemon is running";

/// The daemon to connect to, and the timeout.
#[derive(clap::Args, Clone, Debug)]
pub(super) struct WaitArgs {
    /// Maximum time to wait for the result [default: 60s, extended while files are being copied]
    #[arg(long, value_name = "TIME", value_parser = durations::seconds)]
    wait: Option<u32>,
    #[command(flatten)]
    pub(super) place: DaemonArgs,
}

impl WaitArgs {
    fn seconds(&self) -> u32 {
        self.wait.unwrap_or(60)
    }

    fn limit(&self) -> Duration {
        Duration::from_secs(self.seconds().into())
    }
}

/// The groups to act on.
#[derive(clap::Args, Clone, Debug)]
pub(super) struct GroupArgs {
    /// Act only on these groups.
    #[arg(value_name = "GROUP")]
    groups: Vec<String>,
    /// The same as GROUP; can be repeated.
    #[arg(long = "group", value_name = "NAME")]
    names: Vec<String>,
}

impl GroupArgs {
    pub(super) fn names(&self) -> Vec<String> {
        [&self.groups[..], &self.names[..]].concat()
    }
}

macro_rules! moving {
    ($name:ident, $help:expr, $run:ident, $order:expr) => {
        #[derive(clap::Args, Clone, Debug)]
        #[command(after_help = $help)]
        pub(super) struct $name {
            #[command(flatten)]
            groups: GroupArgs,
            /// Move the groups even if files cannot be copied, or real servers reached.
            #[arg(long)]
            force: bool,
            #[command(flatten)]
            patience: WaitArgs,
        }

        pub(super) fn $run(args: &$name) -> ExitCode {
            let (names, patience) = (&args.groups.names(), &args.patience);
            let allowed = allow($order, names, args.force, patience);
            conclude($order, allowed.and_then(|()| move_groups($order, names, patience)))
        }
    };
}
moving!(StandbyArgs, STANDBY, standby, Order::Standby);
moving!(TakeoverArgs, TAKEOVER, takeover, Order::Takeover);
moving!(FailbackArgs, FAILBACK, failback, Order::Failback);

#[derive(clap::Args, Clone, Debug)]
#[command(after_help = STOP)]
pub(super) struct StopArgs {
    #[command(flatten)]
    groups: GroupArgs,
    #[command(flatten)]
    patience: WaitArgs,
}

#[derive(clap::Args, Clone, Debug)]
#[command(after_help = START, mut_group("GroupArgs", |group| group.required(true)))]
pub(super) struct StartArgs {
    #[command(flatten)]
    groups: GroupArgs,
    #[command(flatten)]
    patience: WaitArgs,
}

/// Checks that a move is harmless, or with `force` lets the daemon skip its own checks.
pub(super) fn allow(
    order: Order,
    names: &[String],
    force: bool,
    patience: &WaitArgs,
) -> Result<(), CommandError> {
    if !force {
        return super::balance::preflight::refuse_move(order, names, &patience.place.runtime_dir);
    }
    Client::connect(&patience.place.runtime_dir)?.order(Order::Force, names)?;
    Ok(())
}

pub(super) fn start(args: &StartArgs) -> ExitCode {
    conclude(
        Order::StartGroup,
        move_groups(Order::StartGroup, &args.groups.names(), &args.patience),
    )
}

pub(super) fn stop(args: &StopArgs) -> ExitCode {
    let groups = &args.groups.names();
    if !groups.is_empty() {
        let outcome = move_groups(Order::StopGroup, groups, &args.patience);
        final_copy::report_uncopied(&args.patience.place.runtime_dir, groups);
        return conclude(Order::StopGroup, outcome);
    }
    // The runtime directory may be removed when the daemon exits.
    let gate = Tag::of_directory(&args.patience.place.runtime_dir);
    let outcome = match end_daemon(&args.patience) {
        Err(CommandError::Client(ClientError::NotRunning(path))) => {
            match latido_node::run_dir::supervisor(&args.patience.place.runtime_dir) {
                Some((pid, process)) => end_supervisor(pid, &process, args.patience.seconds()),
                None => Ok(nothing_runs(&path, &args.patience.place.runtime_dir)),
            }
        }
        outcome => outcome,
    };
    let outcome = outcome.map(|text| with_gate(text, &gate::left_by(gate)));
    conclude(Order::Stop, outcome)
}

/// Removes the routes and uplink rules that a killed daemon left behind.
fn nothing_runs(path: &Path, runtime: &Path) -> String {
    let none = format!("no daemon is running at {}", path.display());
    let stale = latido_node::resource::remove_stale_routes();
    match remove_left_ways(runtime) {
        false if stale => format!("{none}; removed its routes with stale source addresses"),
        true => format!(
            "{none}; removed the routing rules of its uplinks: the main routing table applies \
             again"
        ),
        false => format!("nothing to do: {none}"),
    }
}

/// Appends a warning if the node's lease gate is still attached and blocks its groups' addresses.
fn with_gate(text: String, places: &[String]) -> String {
    if places.is_empty() {
        return text;
    }
    format!(
        "{text}; but its lease gate is still on {}, and blocks the addresses of its groups on \
         this machine. {}",
        places.join(", "),
        gate::CURE
    )
}

/// The reason a command did not complete.
#[derive(Debug)]
pub(super) enum CommandError {
    Client(ClientError),
    Failed(String),
}

impl std::fmt::Display for CommandError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            CommandError::Client(error) => error.fmt(f),
            CommandError::Failed(why) => why.fmt(f),
        }
    }
}

impl From<ClientError> for CommandError {
    fn from(error: ClientError) -> Self {
        CommandError::Client(error)
    }
}

pub(super) fn conclude(order: Order, outcome: Result<String, CommandError>) -> ExitCode {
    conclude_as(order.word(), outcome)
}

/// Like [`conclude`], for a command whose name differs from that of its order.
pub(super) fn conclude_as(word: &str, outcome: Result<String, CommandError>) -> ExitCode {
    let (text, code) = match outcome {
        Ok(text) => {
            super::show(&format!("{word}: {text}\n"));
            return ExitCode::from(super::DONE);
        }
        Err(CommandError::Client(ClientError::Refused(answer))) => {
            (format!("refused: {}", ClientError::Refused(answer)), super::FAILED)
        }
        Err(CommandError::Client(ClientError::NotRunning(path))) => {
            (ClientError::NotRunning(path).to_string(), super::NOT_RUNNING)
        }
        Err(CommandError::Client(error)) => (error.to_string(), super::FAILED),
        Err(CommandError::Failed(why)) => (why, super::FAILED),
    };
    super::complain(format_args!("{word}: {text}"));
    ExitCode::from(code)
}

/// Sends an order for groups and waits up to `wait` seconds for the result.
pub(super) fn carry_out(
    order: Order,
    groups: &[String],
    wait: u32,
    place: &DaemonArgs,
) -> Result<String, CommandError> {
    move_groups(order, groups, &WaitArgs { wait: Some(wait), place: place.clone() })
}

pub(super) fn move_groups(
    order: Order,
    names: &[String],
    patience: &WaitArgs,
) -> Result<String, CommandError> {
    let mut client = Client::connect(&patience.place.runtime_dir)?;
    let before = client.status()?;
    let mut course = PendingCommand::new(order, before.clone(), names);
    if let Err(error) = client.order(order, names) {
        let lacking = final_copy::lacking(&before, names);
        return Err(match (error, lacking) {
            (error @ ClientError::Refused(_), Some(why)) => {
                CommandError::Failed(format!("refused: {error}\n{why}"))
            }
            (error, _) => error.into(),
        });
    }
    let started = Instant::now();
    let mut deadline = started + patience.limit();
    let mut copying = false;
    let mut last: Option<String> = None;
    let mut moved = started;
    loop {
        let report = client.status();
        if let Ok(report) = &report {
            if let Some(why) = final_copy::refusal(&before, report, &course.names()) {
                final_copy::call_off(&mut client, order, &before, names);
                return Err(CommandError::Failed(why));
            }
            copying = report.groups.iter().any(final_copy::is_copying);
            if copying && patience.wait.is_none() {
                deadline = Instant::now() + patience.limit();
            }
        }
        match report {
            Ok(report) => match course.look(&report) {
                CommandState::Done(text) => return Ok(timed(&text, started)),
                CommandState::Failed(text) => return Err(CommandError::Failed(text)),
                CommandState::Pending(text) => {
                    if last.replace(text.clone()).is_some_and(|before| before != text) {
                        moved = Instant::now();
                    }
                    if moved.elapsed() >= STUCK
                        && let Some(why) = course.stuck(&report)
                    {
                        return Err(CommandError::Failed(why));
                    }
                }
            },
            // The engine may have restarted, which takes milliseconds.
            Err(_) => {
                if let Ok(again) = Client::connect(&patience.place.runtime_dir) {
                    client = again;
                }
            }
        }
        if Instant::now() >= deadline {
            let mut state = last.unwrap_or_else(|| "the daemon is not responding".into());
            if copying {
                final_copy::call_off(&mut client, order, &before, names);
                state += "; files were still being copied, so the switchover was cancelled";
            } else {
                state += "; the request was not cancelled";
            }
            return Err(CommandError::Failed(format!(
                "timed out after {} s: {state}; see `latido status`",
                patience.seconds()
            )));
        }
        std::thread::sleep(LOOK);
    }
}

pub(super) fn timed(text: &str, started: Instant) -> String {
    format!("{text} in {:.2} s", started.elapsed().as_secs_f64())
}

/// The progress of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
enum CommandState {
    Pending(String),
    Done(String),
    Failed(String),
}

/// A command in progress.
struct PendingCommand {
    order: Order,
    /// For each affected group: its name, its initial term, and whether it has left this node.
    groups: Vec<(String, u32, bool)>,
}

impl PendingCommand {
    fn new(order: Order, before: Report, names: &[String]) -> PendingCommand {
        let mine = |group: &GroupReport| group.owner.as_deref() == Some(before.node.as_str());
        let concerned = |group: &&GroupReport| {
            // `all` excludes groups that the administrator stopped.
            let all = names.is_empty() && !group.stopped_by_hand;
            let named = all || names.contains(&group.name);
            // Standby moves only the groups that this node owns.
            named && (order != Order::Standby || mine(group))
        };
        let groups = before
            .groups
            .iter()
            .filter(concerned)
            .map(|group| (group.name.clone(), group.term.count, !mine(group)))
            .collect();
        PendingCommand { order, groups }
    }

    fn look(&mut self, now: &Report) -> CommandState {
        if self.groups.is_empty() {
            return CommandState::Done("nothing to move from this node; accepted".into());
        }
        let (mut done, mut pending) = (Vec::new(), Vec::new());
        for (name, term, left) in &mut self.groups {
            let Some(group) = now.groups.iter().find(|group| group.name == *name) else {
                return CommandState::Failed(format!("{name} is no longer configured"));
            };
            // The group may have left this node and returned between two polls.
            let moved = group.term.count != *term;
            *left |= moved;
            let verdict = match self.order {
                Order::StopGroup => stopped(group, now),
                _ if group.stopped_by_hand => {
                    CommandState::Failed(format!("{name} was stopped manually in the meantime"))
                }
                Order::StartGroup => started(group, now),
                Order::Standby => handed_over(group, now, left),
                Order::Failback if !moved => {
                    between_others(group, now).unwrap_or_else(|| arrived(self.order, group, now))
                }
                // It failed here and returned to its previous owner.
                Order::Failback if group.failed_here => CommandState::Failed(failed_here(name)),
                _ => arrived(self.order, group, now),
            };
            match verdict {
                CommandState::Done(text) => done.push(text),
                CommandState::Pending(text) => pending.push(text),
                CommandState::Failed(text) => return CommandState::Failed(text),
            }
        }
        if pending.is_empty() {
            CommandState::Done(done.join(", "))
        } else {
            CommandState::Pending(pending.join(", "))
        }
    }
}

impl PendingCommand {
    fn names(&self) -> Vec<&str> {
        self.groups.iter().map(|group| group.0.as_str()).collect()
    }

    /// The reason the command is stuck, or `None` if it can still make progress.
    fn stuck(&self, now: &Report) -> Option<String> {
        let busy = |state: &StateWord<Phase>| state.known().is_some_and(is_under_way);
        let groups = || {
            let ours = |group: &&GroupReport| self.groups.iter().any(|it| it.0 == group.name);
            now.groups.iter().filter(ours)
        };
        // A late node may soon be declared dead, which frees its groups.
        let late = now.nodes.iter().any(|node| node.state == NodeState::Late);
        let moves = |group: &GroupReport| busy(&group.state) || busy(&group.local);
        if late || groups().any(|group| moves(group) || final_copy::is_copying(group)) {
            return None;
        }
        let me = Some(now.node.as_str());
        groups().find_map(|group| {
            let name = &group.name;
            match group.owner.as_deref() {
                None if self.order == Order::Takeover => {
                    group_problem(group, now).map(|why| format!("{why}\n{STAYS_ACTIVE}"))
                }
                None => group_problem(group, now),
                owner if owner == me && matches!(self.order, Order::Standby | Order::Failback) => {
                    Some(format!(
                        "{name} is still running here and will move as soon as another node can \
                         take it; see `latido status`"
                    ))
                }
                Some(owner) if Some(owner) != me && self.order == Order::Takeover => Some(format!(
                    "{name} has not been released by {owner}; `latido status` there may show \
                     why. {STAYS_ACTIVE}"
                )),
                Some(_) => None,
            }
        })
    }
}

/// Starting, stopping, or not yet probed.
pub(super) fn is_under_way(phase: Phase) -> bool {
    matches!(phase, Phase::Unknown | Phase::Starting | Phase::Stopping)
}

/// Done once the group is stopped on all nodes, as far as this node knows.
fn stopped(group: &GroupReport, now: &Report) -> CommandState {
    let name = &group.name;
    if group.state == Phase::Blocked || group.local == Phase::Blocked {
        return CommandState::Failed(blocked(name, group.owner.as_deref().unwrap_or(&now.node)));
    }
    if !group.may_still_run_on.is_empty() {
        let why = group_problem(group, now).unwrap_or_else(|| state(group));
        return CommandState::Failed(why);
    }
    if !group.stopped_by_hand || group.owner.is_some() || group.local != Phase::Stopped {
        return CommandState::Pending(state(group));
    }
    let away = |node: &&NodeReport| {
        let there = node.me || node.is_accounted_for();
        !there && group.prefer.contains(&node.name)
    };
    let away: Vec<&str> = now.nodes.iter().filter(away).map(|node| node.name.as_str()).collect();
    CommandState::Done(match away.is_empty() {
        true => format!("{name} is stopped"),
        false => format!(
            "{name} is stopped here ({}: unreachable, will be updated on return)",
            away.join(" and ")
        ),
    })
}

/// Done once the group is running on any node.
fn started(group: &GroupReport, now: &Report) -> CommandState {
    let name = &group.name;
    match group.owner.as_deref() {
        Some(owner) if group.state == Phase::Blocked => CommandState::Failed(blocked(name, owner)),
        Some(owner) if group.state == Phase::Running => {
            CommandState::Done(format!("{name} runs on {owner}"))
        }
        None if group.failed_here && group.candidates.is_empty() => {
            CommandState::Failed(group_problem(group, now).unwrap_or_else(|| state(group)))
        }
        _ => CommandState::Pending(state(group)),
    }
}

fn handed_over(group: &GroupReport, now: &Report, left: &mut bool) -> CommandState {
    let name = &group.name;
    if group.local == Phase::Blocked {
        return CommandState::Failed(blocked(name, &now.node));
    }
    if group.may_still_run_on.contains(&now.node) {
        let owner = group.owner.as_deref().filter(|owner| *owner != now.node);
        // The group moves anyway; wait until the new owner is known.
        return match owner.filter(|_| group.state == Phase::Running) {
            None => CommandState::Pending(state(group)),
            Some(owner) => CommandState::Failed(format!(
                "{name} runs on {owner} now, but a resource failed to stop here and may be \
                 running twice. Stop it manually (see the daemon's log), then run `latido \
                 failback --group {name}`"
            )),
        };
    }
    // It was running here before the command, so it must have left and returned.
    if group.failed_here && group.owner.is_none() {
        return CommandState::Failed(format!(
            "{name} is not running on any node: the peer released it, then it failed to start \
             here. Fix the resource named in both logs, then run `latido failback --group {name}`"
        ));
    }
    match group.owner.as_deref() {
        Some(owner) if owner != now.node => {
            *left = true;
            if group.state == Phase::Running && group.local == Phase::Stopped {
                return CommandState::Done(format!("{name} moved to {owner}"));
            }
        }
        Some(_) if *left && group.state == Phase::Running => {
            return CommandState::Failed(format!(
                "{name} came back to {}: the other node failed to run it, or died; see its log",
                now.node
            ));
        }
        Some(_) => {}
        None => *left = true,
    }
    CommandState::Pending(state(group))
}

/// The target of a group's failback.
fn home<'a>(group: &'a GroupReport, now: &'a Report) -> &'a String {
    let able = group.prefer.iter().find(|node| group.candidates.contains(node));
    able.or(group.prefer.first()).unwrap_or(&now.node)
}

/// A node that is neither the owner nor the failback target cannot move the group: it only clears
/// its own failure.
fn between_others(group: &GroupReport, now: &Report) -> Option<CommandState> {
    let (name, owner, home) = (&group.name, group.owner.as_ref()?, home(group, now));
    let third = *owner != now.node && *home != now.node && owner != home;
    third.then(|| {
        CommandState::Done(format!(
            "{name} may run here again; it runs on {owner}. To move it to {home}, run this \
             command there"
        ))
    })
}

fn arrived(order: Order, group: &GroupReport, now: &Report) -> CommandState {
    let name = &group.name;
    let target = if order == Order::Takeover { &now.node } else { home(group, now) };
    if group.state == Phase::Blocked || group.local == Phase::Blocked {
        return CommandState::Failed(blocked(name, group.owner.as_deref().unwrap_or(&now.node)));
    }
    if group.failed_here && *target == now.node {
        return CommandState::Failed(failed_here(name));
    }
    if group.owner.as_ref() == Some(target) && group.state == Phase::Running {
        return CommandState::Done(format!("{name} runs on {target}"));
    }
    CommandState::Pending(state(group))
}

fn failed_here(name: &str) -> String {
    format!(
        "{name} failed to start here. Fix the resource named in the daemon's log, then run \
         `latido failback --group {name}`"
    )
}

fn blocked(name: &str, node: &str) -> String {
    format!(
        "{name} is blocked on {node}: a resource failed to stop. On that node, stop it manually, \
         then run `latido failback --group {name}`"
    )
}

pub(super) fn state(group: &GroupReport) -> String {
    let owner = group.owner.as_deref().unwrap_or("none");
    format!("{} is {} (owner: {owner})", group.name, group.state)
}

fn end_daemon(patience: &WaitArgs) -> Result<String, CommandError> {
    let mut client = Client::connect(&patience.place.runtime_dir)?;
    let before = client.status()?;
    // Open the pidfds while the processes are still running: the kernel reuses PIDs.
    let pids = [Some(before.pid), before.supervisor];
    let processes: Vec<OwnedFd> = pids.into_iter().flatten().filter_map(watch).collect();
    client.order(Order::Stop, &[])?;
    let started = Instant::now();
    let mut deadline = started + patience.limit();
    let owned = before.groups.iter().filter(|group| group.local != Phase::Stopped);
    let owned: Vec<String> = owned.map(|group| group.name.clone()).collect();
    let mut last = before;
    for process in &processes {
        while !ended(process) {
            if let Ok(report) = client.status() {
                last = report;
            }
            if patience.wait.is_none() && last.groups.iter().any(final_copy::is_copying) {
                deadline = Instant::now() + patience.limit();
            }
            if Instant::now() >= deadline {
                let runs = |group: &&GroupReport| group.local != Phase::Stopped;
                let busy = last.groups.iter().filter(runs).map(state);
                return Err(CommandError::Failed(format!(
                    "timed out after {} s: {}; the shutdown continues, see the log",
                    patience.seconds(),
                    busy.collect::<Vec<_>>().join(", ")
                )));
            }
        }
    }
    let runtime = &patience.place.runtime_dir;
    final_copy::report_uncopied(runtime, &owned);
    outcome_of_end(&last.node, &latido_node::run_dir::not_stopped(runtime), started)
}

fn outcome_of_end(
    node: &str,
    not_stopped: &[String],
    started: Instant,
) -> Result<String, CommandError> {
    if not_stopped.is_empty() {
        return Ok(timed(&format!("{node} has stopped"), started));
    }
    Err(CommandError::Failed(format!(
        "{node} has stopped, but {}; manually stop the resource named in the log",
        not_stopped.join(", ")
    )))
}

/// Stops a supervisor whose engine keeps exiting.
fn end_supervisor(pid: u32, process: &OwnedFd, wait: u32) -> Result<String, CommandError> {
    let started = Instant::now();
    match pidfd_send_signal(process, Signal::TERM) {
        // It may have exited already.
        Ok(()) | Err(rustix::io::Errno::SRCH) => {}
        Err(error) => {
            let why = format!("cannot stop the supervisor, process {pid}: {error}; run as root");
            return Err(CommandError::Failed(why));
        }
    }
    while !ended(process) {
        if started.elapsed() >= Duration::from_secs(wait.into()) {
            let why = format!("the supervisor, process {pid}, has not exited after {wait} s");
            return Err(CommandError::Failed(format!("{why}; see its log")));
        }
    }
    let text = "the engine kept exiting, so check for services still running here, and see the \
                log; the supervisor has stopped";
    Ok(timed(text, started))
}

fn watch(pid: u32) -> Option<OwnedFd> {
    let pid = i32::try_from(pid).ok().and_then(Pid::from_raw)?;
    pidfd_open(pid, PidfdFlags::empty()).ok()
}

fn ended(process: &OwnedFd) -> bool {
    let limit = Timespec::try_from(LOOK).unwrap_or_default();
    let mut fds = [PollFd::new(process, PollFlags::IN)];
    matches!(poll(&mut fds, Some(&limit)), Ok(1..))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A report of `pi` with groups given as (name, owner, state, local).
    fn report(groups: &[(&str, &str, &str, &str)]) -> Report {
        let groups = groups
            .iter()
            .map(|(name, owner, state, local)| GroupReport {
                name: (*name).into(),
                owner: (!owner.is_empty()).then(|| (*owner).into()),
                state: (*state).into(),
                local: (*local).into(),
                prefer: vec!["debian".into(), "pi".into()],
                candidates: vec!["debian".into(), "pi".into()],
                ..GroupReport::default()
            })
            .collect();
        Report { node: "pi".into(), groups, ..Report::default() }
    }

    fn done(text: &str) -> CommandState {
        CommandState::Done(text.into())
    }

    #[test]
    fn standby_is_done_when_the_other_node_runs_it() {
        let before =
            report(&[("ftp", "pi", "running", "running"), ("web", "debian", "running", "stopped")]);
        let mut course = PendingCommand::new(Order::Standby, before, &[]);
        for (owner, state, local) in [
            ("pi", "running", "running"),
            ("pi", "stopping", "stopping"),
            ("", "stopped", "stopped"),
            ("debian", "starting", "stopped"),
        ] {
            let look = course.look(&report(&[("ftp", owner, state, local)]));
            assert!(matches!(look, CommandState::Pending(_)), "{owner} {state}: {look:?}");
        }
        let look = course.look(&report(&[("ftp", "debian", "running", "stopped")]));
        assert_eq!(look, done("ftp moved to debian"));
    }

    #[test]
    fn standby_that_comes_back_or_blocks_has_failed() {
        let before = || report(&[("ftp", "pi", "running", "running")]);
        let mut course = PendingCommand::new(Order::Standby, before(), &[]);
        assert!(matches!(course.look(&before()), CommandState::Pending(_)));
        let mut again = before();
        again.groups[0].term.count += 2;
        let look = PendingCommand::new(Order::Standby, before(), &[]).look(&again);
        assert!(matches!(look, CommandState::Failed(_)), "between two polls: {look:?}");
        let mut nowhere = report(&[("ftp", "", "stopped", "stopped")]);
        nowhere.groups[0].failed_here = true;
        let look = PendingCommand::new(Order::Standby, before(), &[]).look(&nowhere);
        assert!(
            matches!(look, CommandState::Failed(ref text) if text.contains("on any node")),
            "{look:?}"
        );
        course.look(&report(&[("ftp", "debian", "starting", "stopped")]));
        let look = course.look(&before());
        assert!(
            matches!(look, CommandState::Failed(ref text) if text.contains("came back")),
            "{look:?}"
        );
        let mut course = PendingCommand::new(Order::Standby, before(), &[]);
        let look = course.look(&report(&[("ftp", "pi", "blocked", "blocked")]));
        assert!(
            matches!(look, CommandState::Failed(ref text) if text.contains("manually")),
            "{look:?}"
        );
    }

    #[test]
    fn takeover_and_failback_are_done_at_their_targets() {
        let before = || report(&[("ftp", "debian", "running", "stopped")]);
        let mut course = PendingCommand::new(Order::Takeover, before(), &["ftp".into()]);
        assert!(matches!(course.look(&before()), CommandState::Pending(_)));
        let here = report(&[("ftp", "pi", "running", "running")]);
        assert_eq!(course.look(&here), done("ftp runs on pi"));
        let mut failed = before();
        failed.groups[0].failed_here = true;
        assert!(matches!(course.look(&failed), CommandState::Failed(_)));

        let mut course = PendingCommand::new(Order::Failback, here, &[]);
        assert_eq!(course.look(&before()), done("ftp runs on debian"));
        // The first node in the list is down, so the next one is the target.
        let mut alone = report(&[("ftp", "pi", "running", "running")]);
        alone.groups[0].candidates = vec!["pi".into()];
        assert_eq!(course.look(&alone), done("ftp runs on pi"));

        // It moved here, failed to start, and moved back.
        let mut course = PendingCommand::new(Order::Failback, before(), &[]);
        let mut again = failed;
        again.groups[0].term.count += 2;
        again.groups[0].candidates = vec!["debian".into()];
        assert!(matches!(course.look(&again), CommandState::Failed(_)));
    }

    #[test]
    fn a_third_node_says_who_can_move_it() {
        let mut before = report(&[("ftp", "pc", "running", "stopped")]);
        before.groups[0].candidates.push("pc".into());
        let look = PendingCommand::new(Order::Failback, before.clone(), &[]).look(&before);
        assert!(
            matches!(look, CommandState::Done(ref text) if text.contains("to debian")),
            "{look:?}"
        );
        // A group that this node owned may pass through any other node.
        let ours = report(&[("ftp", "pi", "running", "running")]);
        before.groups[0].term.count += 1;
        let look = PendingCommand::new(Order::Failback, ours, &[]).look(&before);
        assert!(matches!(look, CommandState::Pending(_)), "{look:?}");
    }

    #[test]
    fn nothing_to_hand_over_is_said() {
        let before = report(&[("ftp", "debian", "running", "stopped")]);
        let mut course = PendingCommand::new(Order::Standby, before.clone(), &["ftp".into()]);
        assert!(
            matches!(course.look(&before), CommandState::Done(text) if text.contains("nothing"))
        );
    }

    #[test]
    fn an_end_that_left_a_group_running_has_failed() {
        assert!(outcome_of_end("pi", &[], Instant::now()).is_ok());
        let left = ["group ftp could not be stopped here and is blocked".to_owned()];
        let text = match outcome_of_end("pi", &left, Instant::now()) {
            Err(CommandError::Failed(text)) => text,
            other => panic!("{other:?}"),
        };
        assert!(text.contains("group ftp") && text.contains("manually"), "{text}");
    }

    #[test]
    fn a_gate_that_stays_is_told() {
        let text = with_gate("pi has stopped in 0.10 s".into(), &[]);
        assert_eq!(text, "pi has stopped in 0.10 s");
        let text = with_gate(text, &["eth0".into(), "eth1".into()]);
        assert!(text.contains("its lease gate is still on eth0, eth1, and blocks"), "{text}");
        assert!(text.contains("start Latido"), "{text}");
    }

    #[test]
    fn the_end_of_a_process_is_noticed() {
        let mut child = std::process::Command::new("cat")
            .stdin(std::process::Stdio::piped())
            .spawn()
            .expect("cat");
        let process = watch(child.id()).expect("pidfd");
        assert!(!ended(&process));
        drop(child.stdin.take());
        let deadline = Instant::now() + Duration::from_secs(10);
        while !ended(&process) {
            assert!(Instant::now() < deadline);
        }
        child.wait().expect("reaped");
    }
}
