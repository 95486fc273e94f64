//! An accepted order, followed until its groups are served or it has failed.
use super::outcome::{Destination, GroupOutcome, OrderedGroup};
use crate::placement::rank_of;
use crate::report::{GroupReport, Report};
use crate::{ControlRequest, Order};
use latido_core::io::NodeState;
use latido_messages::{Message, msg};
use std::time::Duration;

/// The default time limit of an order. It is extended while files are being copied.
pub const DEFAULT_WAIT: Duration = Duration::from_secs(60);
/// An order without progress for this long has failed: a node decides within milliseconds.
const STUCK: Duration = Duration::from_secs(3);
/// The same while a target has just started: under `majority` it cannot vote for ten seconds.
const STUCK_AT_START: Duration = Duration::from_secs(15);
/// How long a standby may take to confirm that the new owner answers.
const CONFIRMED: Duration = Duration::from_secs(10);
/// How long past its limit a move that is under way is still followed.
const OVERTIME: Duration = Duration::from_secs(600);

/// The progress of an order.
#[derive(Clone, Debug, PartialEq)]
pub enum OrderState {
    /// It is not complete.
    Pending,
    /// Its groups are served where they were sent.
    Done(String),
    /// Its time is up, but it is under way and cannot be cancelled. Reported once.
    Overdue(String),
    /// The order has failed: the reasons, and the requests to send in order to cancel it.
    Failed(Vec<Message>, Vec<ControlRequest>),
}

/// An order in progress. Times count from its acceptance.
#[derive(Clone, Debug)]
pub struct PendingOrder {
    order: Order,
    groups: Vec<OrderedGroup>,
    /// It has put this node in standby.
    began_standby: bool,
    limit: Option<Duration>,
    deadline: Duration,
    is_overdue: bool,
    /// When each group last changed its state.
    changed: Duration,
    /// When all groups were first served by their own checks.
    served: Option<Duration>,
    states: Vec<(std::mem::Discriminant<GroupOutcome>, u32)>,
}

impl PendingOrder {
    /// Whether an order is followed until it has a result.
    pub fn applies_to(order: Order) -> bool {
        Self::is_move(order) || matches!(order, Order::StopGroup | Order::StartGroup)
    }

    /// Whether an order can be cancelled.
    pub fn is_move(order: Order) -> bool {
        matches!(order, Order::Standby | Order::Takeover | Order::Failback)
    }

    /// Starts following an order. `before`: the last report before the request.
    pub fn new(request: &ControlRequest, before: &Report) -> PendingOrder {
        let (order, names) = (request.command, &request.groups);
        let is_concerned = |group: &&GroupReport| {
            let is_named =
                names.is_empty() && !group.stopped_by_hand || names.contains(&group.name);
            is_named && (order != Order::Standby || group.owner.as_ref() == Some(&before.node))
        };
        let ordered = |group: &GroupReport| OrderedGroup {
            before: group.clone(),
            to: destination(order, group, &before.node),
        };
        let was_standby = before.nodes.iter().any(|node| node.me && node.standby);
        let limit = request.for_ms.map(Duration::from_millis);
        PendingOrder {
            order,
            groups: before.groups.iter().filter(is_concerned).map(ordered).collect(),
            began_standby: order == Order::Standby && names.is_empty() && !was_standby,
            limit,
            deadline: limit.unwrap_or(DEFAULT_WAIT),
            is_overdue: false,
            changed: Duration::ZERO,
            served: None,
            states: Vec::new(),
        }
    }

    /// Whether the two orders have a group in common.
    pub fn overlaps(&self, other: &PendingOrder) -> bool {
        self.groups
            .iter()
            .any(|own| other.groups.iter().any(|it| it.before.name == own.before.name))
    }

    /// Updates the order from a report made `elapsed` after its acceptance.
    pub fn look(&mut self, now: &Report, elapsed: Duration) -> OrderState {
        use GroupOutcome::{Copying, Done, Failed, Unconfirmed, UnderWay, Waiting};
        if self.groups.is_empty() {
            return OrderState::Done("nothing to move from this node; accepted".into());
        }
        let outcomes: Vec<GroupOutcome> = self.groups.iter().map(|it| it.outcome(now)).collect();
        self.note_progress(&outcomes, now, elapsed);
        let texts = |wanted: fn(&GroupOutcome) -> Option<&Message>| {
            let found = Vec::from_iter(outcomes.iter().filter_map(wanted));
            (!found.is_empty()).then(|| Message::join(found, ", "))
        };
        let failed = texts(|it| if let Failed(text) = it { Some(text) } else { None });
        let moving = texts(|it| if let UnderWay(text) = it { Some(text) } else { None });
        let copying = texts(|it| if let Copying(text) = it { Some(text) } else { None });
        let waiting = texts(|it| if let Waiting(text) = it { Some(text) } else { None });
        let unconfirmed = texts(|it| if let Unconfirmed(text) = it { Some(text) } else { None });
        let done = outcomes
            .iter()
            .filter_map(|it| if let Done(text) = it { Some(text.as_str()) } else { None });
        if copying.is_some() && self.limit.is_none() {
            self.deadline = elapsed + DEFAULT_WAIT;
        }
        let (is_late, idle) = (elapsed >= self.deadline, elapsed.saturating_sub(self.changed));
        let timed_out =
            msg!(order_timed_out, seconds = self.limit.unwrap_or(DEFAULT_WAIT).as_secs());
        if let Some(why) = failed {
            return self.fail(why, now);
        }
        if let Some(state) = moving {
            let why = msg!(order_continues, timed_out, state);
            return match is_late {
                true if !std::mem::replace(&mut self.is_overdue, true) => {
                    OrderState::Overdue(why.into())
                }
                true if elapsed >= self.deadline + OVERTIME => self.fail(why, now),
                _ => OrderState::Pending,
            };
        }
        // A late node may soon be declared dead, which frees its groups.
        let may_change =
            copying.is_some() || now.nodes.iter().any(|it| it.state == NodeState::Late);
        let stuck =
            if self.groups.iter().any(|it| it.awaits_start(now)) { STUCK_AT_START } else { STUCK };
        match (copying.or(waiting), unconfirmed) {
            (Some(why), _) if idle >= stuck && !may_change => self.fail(why, now),
            (Some(why), _) if is_late && !self.is_overdue => {
                self.fail(msg!(labelled, label = timed_out, text = why), now)
            }
            (Some(why), _) if elapsed >= self.deadline + OVERTIME => self.fail(why, now),
            (Some(_), _) => OrderState::Pending,
            (None, unconfirmed) => {
                let served = *self.served.get_or_insert(elapsed);
                match unconfirmed {
                    Some(why) if elapsed >= served + CONFIRMED => self.fail(why, now),
                    Some(_) => OrderState::Pending,
                    None => OrderState::Done(format!(
                        "{} in {:.2} s",
                        Vec::from_iter(done).join(", "),
                        served.as_secs_f64()
                    )),
                }
            }
        }
    }

    fn note_progress(&mut self, outcomes: &[GroupOutcome], now: &Report, elapsed: Duration) {
        let term = |it: &OrderedGroup| {
            now.groups
                .iter()
                .find(|group| group.name == it.before.name)
                .map_or(0, |it| it.term.count)
        };
        let states = outcomes.iter().map(std::mem::discriminant).zip(self.groups.iter().map(term));
        let states: Vec<_> = states.collect();
        if states != self.states {
            (self.states, self.changed) = (states, elapsed);
        }
    }

    /// Fails the order, with requests that cancel its unfinished moves.
    fn fail(&self, why: Message, now: &Report) -> OrderState {
        let left = self.groups.iter().filter(|group| !group.has_arrived(now));
        let names = left.map(|group| group.before.name.clone());
        let groups: Vec<_> =
            names.filter(|name| now.groups.iter().any(|it| it.name == *name)).collect();
        let (mut why, mut undo) = (vec![why], Vec::new());
        if Self::is_move(self.order) && !groups.is_empty() {
            undo.push(ControlRequest { groups, ..ControlRequest::of(Order::CallOff) });
            undo.extend(self.began_standby.then(|| ControlRequest::of(Order::Fit)));
            why.push(match self.began_standby {
                true => msg!(order_standby_cancelled),
                false => msg!(order_cancelled),
            });
        }
        OrderState::Failed(why, undo)
    }
}

fn destination(order: Order, group: &GroupReport, me: &String) -> Destination {
    match order {
        Order::Standby => Destination::Elsewhere,
        Order::Takeover => Destination::Node(me.clone()),
        Order::StopGroup => Destination::Stopped,
        Order::Failback => {
            let may_take = |node: &&String| match rank_of(group, node) {
                Some(rank) => rank.failback_objection().is_none(),
                None => *node == me || group.candidates.contains(node),
            };
            let preferred = group.prefer.first().filter(may_take);
            preferred.cloned().map_or(Destination::Anywhere, Destination::Node)
        }
        _ => Destination::Anywhere,
    }
}
