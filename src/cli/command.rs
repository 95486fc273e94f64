//! Commands that move or start groups. The daemon checks and completes each order; these print its
//! result.
use super::DaemonArgs;
use crate::cli::durations;
use latido_api::orders::{DEFAULT_WAIT, OrderState, PendingOrder};
use latido_api::{Client, ClientError, ControlReply, ControlRequest, Order};
use latido_messages::Message;
use latido_platform::backoff::poll_pause;
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// Timeout for a new engine to respond.
pub(super) const ENGINE_BACK: Duration = Duration::from_secs(10);

const STANDBY: &str = "\
Without --group, all groups move off this node. Until `latido failback`, it takes a group only if
no other node would serve it. With --group, only the named groups move, as in `latido switchover`.

With [[sync]], files are copied first, while the group is still running. If that fails, the group
does not move.

Example:  latido standby --group ftp    ->  standby: ftp moved to debian in 0.21 s

Exit codes: 0 the groups are served by another node, 1 refused or failed (the order is cancelled),
3 no daemon is running";
const TAKEOVER: &str = "\
The owner stops and releases the groups, then this node starts them. They stay here until
`latido failback`, unless they fail here. Without --group, all groups move.

Exit codes: 0 the groups are served here, 1 refused or failed (the order is cancelled), 3 no daemon
is running";
const FAILBACK: &str = "\
Takes this node out of standby, clears its failures, ends the effect of switchovers, and returns
each group to the first node in its `prefer`. Without --group, this applies to all groups.

Exit codes: 0 the groups are served, 1 refused or failed, 3 no daemon is running";
const START: &str = "\
Undoes `latido stop --group`, whichever node it was run on. To start the daemon, use `latido run`.

Exit codes: 0 the groups are served, 1 refused or failed, 3 no daemon is running";

/// The daemon to connect to, and the timeout.
#[derive(clap::Args, Clone, Debug)]
pub(super) struct WaitArgs {
    /// Maximum time to wait for the result [default: 60s, extended while files are being copied]
    #[arg(long, value_name = "TIME", value_parser = durations::seconds)]
    pub(super) wait: Option<u32>,
    #[command(flatten)]
    pub(super) place: DaemonArgs,
}

impl WaitArgs {
    pub(super) fn limit(&self) -> Duration {
        self.wait.map_or(DEFAULT_WAIT, |seconds| Duration::from_secs(seconds.into()))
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
            /// Move the groups even if the node is not ready, files cannot be copied, or real
            /// servers cannot be reached.
            #[arg(long)]
            force: bool,
            #[command(flatten)]
            patience: WaitArgs,
        }

        pub(super) fn $run(args: &$name) -> ExitCode {
            let (names, timeout) = (&args.groups.names(), &args.patience);
            let allowed = allow(names, args.force, timeout);
            conclude($order, allowed.and_then(|()| move_groups($order, names, timeout)))
        }
    };
}
moving!(StandbyArgs, STANDBY, standby, Order::Standby);
moving!(TakeoverArgs, TAKEOVER, takeover, Order::Takeover);
moving!(FailbackArgs, FAILBACK, failback, Order::Failback);

#[derive(clap::Args, Clone, Debug)]
#[command(after_help = START, mut_group("GroupArgs", |group| group.required(true)))]
pub(super) struct StartArgs {
    #[command(flatten)]
    groups: GroupArgs,
    #[command(flatten)]
    patience: WaitArgs,
}

/// Gives a repaired standby time to become ready, or with `force` has the daemon skip its checks.
pub(super) fn allow(names: &[String], force: bool, timeout: &WaitArgs) -> Result<(), CommandError> {
    if !force {
        super::readiness::await_inspection(names, &timeout.place.runtime_dir);
        return Ok(());
    }
    Client::connect(&timeout.place.runtime_dir)?.order(Order::Force, names)?;
    Ok(())
}

pub(super) fn start(args: &StartArgs) -> ExitCode {
    conclude(
        Order::StartGroup,
        move_groups(Order::StartGroup, &args.groups.names(), &args.patience),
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

/// Gives an order, and waits for its result.
pub(super) fn move_groups(
    order: Order,
    names: &[String],
    timeout: &WaitArgs,
) -> Result<String, CommandError> {
    let mut client = Client::connect(&timeout.place.runtime_dir)?;
    let (before, begun) = (client.status()?, Instant::now());
    let request = ControlRequest {
        groups: names.to_vec(),
        follow: true,
        for_ms: timeout.wait.map(|seconds| u64::from(seconds) * 1000),
        ..ControlRequest::of(order)
    };
    match client.send_within(&request, None) {
        Ok(ControlReply { note: Some(result), .. }) => Ok(result),
        Err(ClientError::Refused(ControlReply { why: Some(why), fix: None, .. })) => {
            Err(CommandError::Failed(why))
        }
        // Follow the order from here: the engine has restarted, or does not follow it.
        Ok(_) | Err(ClientError::Lost(..)) => {
            follow(PendingOrder::new(&request, &before), begun, timeout)
        }
        Err(error) => Err(error.into()),
    }
}

/// Tracks an order's progress on the client side, if the daemon cannot.
fn follow(
    mut order: PendingOrder,
    begun: Instant,
    timeout: &WaitArgs,
) -> Result<String, CommandError> {
    let mut answered = Instant::now();
    loop {
        let status =
            Client::connect(&timeout.place.runtime_dir).and_then(|mut it| Ok((it.status()?, it)));
        match status.map(|(report, client)| (order.look(&report, begun.elapsed()), client)) {
            Ok((OrderState::Pending, _)) => answered = Instant::now(),
            Ok((OrderState::Done(text), _)) => return Ok(text),
            Ok((OrderState::Overdue(why), _)) => return Err(CommandError::Failed(why)),
            Ok((OrderState::Failed(why, undo), mut client)) => {
                // Ignore errors: a daemon that does not answer has forgotten the order anyway.
                undo.iter().for_each(|request| _ = client.send(request));
                return Err(CommandError::Failed(Message::join(why, "\n").into()));
            }
            Err(error) if answered.elapsed() >= ENGINE_BACK => return Err(error.into()),
            Err(_) => {}
        }
        std::thread::sleep(poll_pause(begun.elapsed()));
    }
}

pub(super) fn timed(text: &str, started: Instant) -> String {
    format!("{text} in {:.2} s", started.elapsed().as_secs_f64())
}
