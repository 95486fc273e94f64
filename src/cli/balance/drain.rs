//! `latido balance drain` and `enable`.
use crate::cli::command::CommandError;
use crate::cli::{DaemonArgs, complain, durations, show};
use latido_api::balance::{BalanceReport, RealServerReport, RealServerState};
use latido_api::report::NodeReport;
use latido_api::{Client, ClientError, ControlRequest, Order};
use latido_core::io::NodeState;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

/// Interval between polls of the balance report.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How long the other nodes may take to confirm a command, and the engine to restart.
const TIMEOUT: Duration = Duration::from_secs(20);
/// How long the connection count must stay 0; it can be a second out of date.
const SETTLE: Duration = Duration::from_millis(1500);

#[derive(clap::Args, Debug)]
pub(super) struct ServerArgs {
    /// The server's ADDRESS, for all its services, or ADDRESS:PORT.
    server: String,
    #[command(flatten)]
    place: DaemonArgs,
}

#[derive(clap::Args, Debug)]
pub(super) struct DrainArgs {
    #[command(flatten)]
    target: ServerArgs,
    /// Do not wait for the open connections.
    #[arg(long)]
    no_wait: bool,
    /// Fail if connections remain after this time; the server stays drained [default: no limit]
    #[arg(long, visible_alias = "timeout", value_name = "TIME", value_parser = durations::seconds)]
    wait: Option<u32>,
    /// Drain it even if it is the last available server of a service.
    #[arg(long)]
    force: bool,
}

fn is_absent(node: &NodeReport) -> bool {
    !node.me && !matches!(node.state.known(), Some(NodeState::Alive | NodeState::Late))
}

impl ServerArgs {
    fn entries<'a>(
        &'a self,
        report: &'a BalanceReport,
    ) -> impl Iterator<Item = &'a RealServerReport> {
        let is_named = |it: SocketAddr| {
            self.server.parse() == Ok(it)
                || self.server.trim_matches(['[', ']']).parse() == Ok(it.ip())
        };
        let all = report.services.iter().flat_map(|service| &service.servers);
        let all = all.filter(|it| it.state != RealServerState::Fallback);
        all.filter(move |it| it.address.parse().is_ok_and(is_named))
    }

    /// Fetches the report after one poll interval. Retries while the engine is restarting.
    fn report(&self) -> Result<BalanceReport, ClientError> {
        let began = Instant::now();
        loop {
            std::thread::sleep(POLL_INTERVAL);
            match Client::connect(&self.place.runtime_dir).and_then(|mut it| it.balance()) {
                Err(ClientError::Lost(..) | ClientError::NotRunning(_))
                    if began.elapsed() < TIMEOUT => {}
                outcome => return outcome,
            }
        }
    }

    /// Sends the command, and waits until every running node has applied it.
    fn order(&self, order: Order, sure: bool) -> Result<BalanceReport, CommandError> {
        let request =
            ControlRequest { name: Some(self.server.clone()), sure, ..ControlRequest::of(order) };
        let mut client = Client::connect(&self.place.runtime_dir)?;
        let status = client.status()?;
        client.send(&request)?;
        for node in status.nodes.iter().filter(|it| is_absent(it)) {
            let name = &node.name;
            complain(format_args!(
                "warning: {name} learns this change only when it rejoins the cluster"
            ));
        }
        let began = Instant::now();
        loop {
            let report = self.report()?;
            if report.unconfirmed.is_empty() {
                return Ok(report);
            }
            if began.elapsed() >= TIMEOUT {
                let nodes = report.unconfirmed.join(", ");
                let why = format!("recorded, but not confirmed by {nodes}: see `latido status`");
                return Err(CommandError::Failed(why));
            }
        }
    }
}

pub(super) fn enable(args: &ServerArgs) -> Result<String, CommandError> {
    let (report, server) = (args.order(Order::Enable, false)?, &args.server);
    Ok(match args.entries(&report).find(|it| it.state == RealServerState::Down) {
        Some(down) => format!("{server} is enabled, but {} is down: {}", down.address, down.why),
        None => format!("{server} is enabled"),
    })
}

pub(super) fn drain(args: &DrainArgs) -> Result<String, CommandError> {
    let (target, server) = (&args.target, &args.target.server);
    if target.order(Order::Drain, args.force)?.draining_elsewhere.is_none() {
        let why = "recorded, but a group has no known director to confirm it: see `latido status`";
        return Err(CommandError::Failed(why.to_owned()));
    }
    if args.no_wait {
        return Ok(format!("{server} gets no new connections"));
    }
    let began = Instant::now();
    let (mut busy_at, mut shown) = (began, 0);
    loop {
        let report = target.report()?;
        let is_out = |it: &RealServerReport| {
            it.state == RealServerState::Drained || it.state == RealServerState::Removed
        };
        if !target.entries(&report).all(is_out) {
            return Err(CommandError::Failed(format!("{server} has been enabled again")));
        }
        // The connection count is unknown while a group moves.
        let elsewhere = report.draining_elsewhere;
        let own = target.entries(&report).map(|it| it.active);
        // Half-closed connections cannot be counted, so they only keep the count above zero.
        let is_finishing = target.entries(&report).any(|it| it.finishing);
        let open = elsewhere.map(|n| own.fold(n, u32::saturating_add).max(is_finishing.into()));
        if open == Some(0) {
            if busy_at.elapsed() >= SETTLE {
                return Ok(format!("{server} is drained: its last connection has ended"));
            }
            continue;
        }
        busy_at = Instant::now();
        if let Some(open) = open.filter(|open| std::mem::replace(&mut shown, *open) != *open) {
            show(&format!("{server} gets no new connections; still open: {open}\n"));
        }
        if args.wait.is_some_and(|limit| began.elapsed().as_secs() >= limit.into()) {
            let why =
                format!("{server} still has connections; it stays drained, so try again later");
            return Err(CommandError::Failed(why));
        }
    }
}
