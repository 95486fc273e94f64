//! The calls of the engine's own threads that wait for an answer.
use crate::state::engine_channel::{Wakeups, ring};
use latido_api::protocol::{ControlReply, ControlRequest};
use latido_api::report::Report;
use latido_driver::state::{EngineCall, EngineHandle};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, SyncSender, channel};
use std::time::{Duration, Instant};

/// The server's end of an [`EngineHandle`]. A call whose channel is dropped fails at once.
pub(super) struct OwnCalls {
    new: Receiver<EngineCall>,
    statuses: Vec<(Instant, SyncSender<Arc<Report>>)>,
    orders: Vec<(Instant, u32, SyncSender<ControlReply>)>,
}

impl OwnCalls {
    pub(super) fn of(handle: &EngineHandle, wakeups: Arc<Wakeups>) -> OwnCalls {
        let (sender, new) = channel();
        handle.connect(move |call| {
            if sender.send(call).is_ok() {
                ring(&wakeups.server);
            }
        });
        OwnCalls { new, statuses: Vec::new(), orders: Vec::new() }
    }

    /// Takes the new calls, and returns the orders among them. Calls `ask` if a status is wanted.
    pub(super) fn admit(
        &mut self,
        ask: impl Fn(),
    ) -> Vec<(Box<ControlRequest>, SyncSender<ControlReply>)> {
        let mut orders = Vec::new();
        for call in self.new.try_iter() {
            match call {
                EngineCall::Order(request, answer) => orders.push((request, answer)),
                EngineCall::Status(answer) => {
                    self.statuses.push((Instant::now(), answer));
                    ask();
                }
            }
        }
        orders
    }

    pub(super) fn await_reply(&mut self, id: u32, answer: SyncSender<ControlReply>) {
        self.orders.push((Instant::now(), id, answer));
    }

    pub(super) fn is_empty(&self) -> bool {
        self.statuses.is_empty() && self.orders.is_empty()
    }

    pub(super) fn send_status(&mut self, report: &Arc<Report>) {
        self.statuses.drain(..).for_each(|(_, answer)| _ = answer.try_send(report.clone()));
    }

    pub(super) fn send_reply(&mut self, id: u32, reply: &ControlReply) {
        for (.., answer) in self.orders.extract_if(.., |call| call.1 == id) {
            let _ = answer.try_send(reply.clone());
        }
    }

    /// Fails the calls that are older than `limit`. Returns the ids of the orders among them.
    pub(super) fn expire(&mut self, limit: Duration) -> Vec<u32> {
        self.statuses.retain(|(since, _)| since.elapsed() <= limit);
        self.orders.extract_if(.., |call| call.0.elapsed() > limit).map(|call| call.1).collect()
    }
}
