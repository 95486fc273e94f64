//! The group commands in progress. Each is validated against a fresh report, passed to the core,
//! and tracked until its groups are served, whichever client sent it.
use super::drills;
use super::drills::OpenDrill;
use crate::state::facts::Facts;
use latido_api::Level;
use latido_api::orders::{OrderState, PendingOrder, forecast};
use latido_api::protocol::{self, ControlReply, ControlRequest, Order};
use latido_api::report::Report;
use latido_core::io::{Command, Reply};
use latido_core::time::{Duration, Instant};
use latido_messages::{Message, msg};
use latido_platform::backoff::poll_pause;
use latido_platform::clock;

/// The least interval between two reports, while no client waits for a result.
const UNFOLLOWED: Duration = Duration::from_millis(100);
/// The interval between two reports during a drill.
const DRILLED: Duration = Duration::from_millis(25);
/// `force` applies to orders given within this time, as in the core.
const FORCED: Duration = Duration::from_millis(10_000);

/// What the server is to do for an order.
pub(super) enum OrderAction {
    /// Give the core this command, under this id.
    Send(u32, Command),
    /// Answer the client that waits under this id.
    Answer(u32, ControlReply),
    /// Log a result, since the client may have gone.
    Log(Level, Message),
}

enum OrderStage {
    /// It waits for a report.
    Unchecked(Command),
    /// It waits for the core's reply. This is the report that it was checked against.
    Sent(Box<Report>),
    /// It was accepted at that time.
    Accepted(PendingOrder, Instant),
}

struct OpenOrder {
    id: u32,
    request: ControlRequest,
    stage: OrderStage,
}

impl OpenOrder {
    fn poll_interval(&self) -> Duration {
        let waited = match self.stage {
            OrderStage::Accepted(_, since) => clock::now().since(since),
            OrderStage::Unchecked(_) | OrderStage::Sent(_) => Duration::ZERO,
        };
        let pause = poll_pause(std::time::Duration::from_micros(waited.micros()));
        let pause = Duration::from_millis(pause.as_millis() as u64);
        if self.request.follow { pause } else { pause.max(UNFOLLOWED) }
    }
}

/// All orders that are not complete.
#[derive(Default)]
pub(super) struct OpenOrders {
    open: Vec<OpenOrder>,
    drill: Option<OpenDrill>,
    /// The groups of the last `force` (empty means all), and its expiry.
    forced: Option<(Vec<String>, Instant)>,
    /// When a report was last requested.
    polled: Instant,
}

impl OpenOrders {
    /// Starts tracking an order about groups. Returns false for other requests, which the caller
    /// sends to the core directly.
    pub(super) fn begin(&mut self, id: u32, request: &ControlRequest, command: Command) -> bool {
        if request.command == Order::Force {
            self.forced = Some((request.groups.clone(), clock::now() + FORCED));
        }
        let is_followed = PendingOrder::applies_to(request.command);
        if is_followed {
            self.open.push(OpenOrder {
                id,
                request: request.clone(),
                stage: OrderStage::Unchecked(command),
            });
            self.polled = Instant::default();
        }
        is_followed
    }

    /// Begins a drill. Returns the reply, unless the client waits for the result.
    pub(super) fn begin_drill(
        &mut self,
        id: u32,
        request: &ControlRequest,
    ) -> Option<ControlReply> {
        if self.drill.is_some() {
            return Some(drills::busy());
        }
        self.drill = Some(OpenDrill::new(id, request));
        (!request.follow).then(|| ControlReply::done(None))
    }

    /// Ends a drill early, because its client has hung up or was told that it failed.
    pub(super) fn interrupt_drill(&mut self, id: u32) {
        self.drill.iter_mut().filter(|drill| drill.id == id).for_each(OpenDrill::interrupt);
    }

    /// Drops an order that has not reached the core, because its client was told that it failed.
    pub(super) fn withdraw(&mut self, id: u32) {
        self.open.retain(|it| it.id != id || !matches!(it.stage, OrderStage::Unchecked(_)));
        self.interrupt_drill(id);
    }

    /// Drops an order that could not be sent.
    pub(super) fn forget(&mut self, id: u32) {
        self.open.retain(|order| order.id != id);
    }

    pub(super) fn has(&self, id: u32) -> bool {
        self.open.iter().any(|order| order.id == id) || self.drill.iter().any(|it| it.id == id)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.open.is_empty() && self.drill.is_none()
    }

    /// The time until the next report is needed; `None`: there is no order.
    pub(super) fn next_poll(&self) -> Option<std::time::Duration> {
        let interval = self
            .open
            .iter()
            .map(OpenOrder::poll_interval)
            .chain(self.drill.iter().map(|_| DRILLED))
            .min()?;
        Some(std::time::Duration::from_micros(
            (self.polled + interval).since(clock::now()).micros(),
        ))
    }

    /// Whether a report is to be requested now.
    pub(super) fn take_poll(&mut self) -> bool {
        let is_due = self.next_poll().is_some_and(|wait| wait.is_zero());
        if is_due {
            self.polled = clock::now();
        }
        is_due
    }

    /// Handles the core's reply to a command.
    pub(super) fn replied(&mut self, id: u32, reply: Reply, facts: &Facts) -> Vec<OrderAction> {
        let sent = self.open.extract_if(.., |order| order.id == id).next();
        let (request, before) = match (sent, reply) {
            (Some(OpenOrder { request, stage: OrderStage::Sent(before), .. }), Ok(())) => {
                (request, before)
            }
            (Some(OpenOrder { stage: OrderStage::Sent(before), .. }), Err(why)) => {
                let refusal = forecast::explain_refusal(why, &before, &facts.names);
                return vec![OrderAction::Answer(id, refusal)];
            }
            (_, Ok(())) => return vec![OrderAction::Answer(id, ControlReply::done(None))],
            (_, Err(why)) => {
                return vec![OrderAction::Answer(id, protocol::refusal(why, &facts.names))];
            }
        };
        let pending = PendingOrder::new(&request, &before);
        let is_replaced = |old: &mut OpenOrder| match &old.stage {
            OrderStage::Accepted(old, _) => old.overlaps(&pending),
            OrderStage::Unchecked(_) | OrderStage::Sent(_) => false,
        };
        let replaced =
            || failed(format!("replaced by a later `latido {}`", request.command.word()));
        let mut actions: Vec<_> = self
            .open
            .extract_if(.., is_replaced)
            .map(|old| OrderAction::Answer(old.id, replaced()))
            .collect();
        actions
            .extend((!request.follow).then(|| OrderAction::Answer(id, ControlReply::done(None))));
        if request.follow || PendingOrder::is_move(request.command) {
            self.open.push(OpenOrder {
                id,
                request,
                stage: OrderStage::Accepted(pending, clock::now()),
            });
            self.polled = Instant::default();
        }
        actions
    }

    /// Advances all orders, using a report taken at `at`.
    pub(super) fn advance(
        &mut self,
        report: &Report,
        at: Instant,
        facts: &Facts,
    ) -> Vec<OrderAction> {
        let (mut actions, forced) = (Vec::new(), &mut self.forced);
        self.open.retain_mut(|OpenOrder { id, request, stage }| match stage {
            OrderStage::Unchecked(command) => {
                let is_forced = forced.take().is_some_and(|it| it.0 == request.groups && at < it.1);
                let order = (request.command, &request.groups[..]);
                if let Some(refusal) = facts
                    .kinds
                    .iter()
                    .filter(|_| !is_forced)
                    .find_map(|kind| kind.refuse_order(order, report))
                {
                    actions.push(OrderAction::Answer(*id, refusal));
                    return false;
                }
                actions.push(OrderAction::Send(*id, *command));
                *stage = OrderStage::Sent(Box::new(report.clone()));
                true
            }
            OrderStage::Accepted(pending, since) if at > *since => {
                let state = pending
                    .look(report, std::time::Duration::from_micros(at.since(*since).micros()));
                let is_open = matches!(state, OrderState::Pending | OrderState::Overdue(_));
                conclude((*id, request.command), state, facts, &mut actions);
                is_open
            }
            OrderStage::Sent(_) | OrderStage::Accepted(..) => true,
        });
        self.drill.take_if(|drill| drill.advance((report, at), facts, &mut actions));
        actions
    }
}

fn conclude(
    (id, order): (u32, Order),
    state: OrderState,
    facts: &Facts,
    to: &mut Vec<OrderAction>,
) {
    match state {
        OrderState::Pending => {}
        OrderState::Done(text) => to.push(OrderAction::Answer(id, ControlReply::done(Some(text)))),
        OrderState::Overdue(why) => to.push(OrderAction::Answer(id, failed(why))),
        OrderState::Failed(why, undo) => {
            let commands = undo.iter().filter_map(|it| protocol::command(it, &facts.names).ok()?);
            to.extend(
                commands.map(|command| {
                    OrderAction::Send(crate::state::engine_channel::NOBODY, command)
                }),
            );
            let event = msg!(order_failed, order = order.word(), why = Message::join(&why, ". "));
            to.push(OrderAction::Log(Level::Warning, event));
            to.push(OrderAction::Answer(id, failed(Message::join(why, "\n").into())));
        }
    }
}

/// The reply for an order that was accepted and has failed. Unlike a refusal, it has no `fix`.
fn failed(why: String) -> ControlReply {
    ControlReply { why: Some(why), ..ControlReply::default() }
}
