//! The handle through which the engine's own threads read the status and give orders.
use latido_api::protocol::{ControlReply, ControlRequest, Order};
use latido_api::report::Report;
use latido_messages::{Message, msg};
use std::fmt;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// How long a caller waits. The server gives up earlier if the event loop hangs.
const TIMEOUT: Duration = Duration::from_secs(5);

/// A call of an [`EngineHandle`], with the channel for its answer.
pub enum EngineCall {
    /// A request for a new status.
    Status(SyncSender<Arc<Report>>),
    /// An order for the core, or a drill.
    Order(Box<ControlRequest>, SyncSender<ControlReply>),
}

type CallReceiver = Box<dyn Fn(EngineCall) + Send + Sync>;

/// The way to the control socket's server from inside its process. The calls block, so neither
/// that server nor the event loop may make them.
#[derive(Clone, Default)]
pub struct EngineHandle(Arc<OnceLock<CallReceiver>>);

impl fmt::Debug for EngineHandle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("EngineHandle").finish_non_exhaustive()
    }
}

impl EngineHandle {
    /// Passes all further calls to `server`. Until then they fail at once.
    pub fn connect(&self, server: impl Fn(EngineCall) + Send + Sync + 'static) {
        let _ = self.0.set(Box::new(server));
    }

    fn call<T>(&self, call: impl FnOnce(SyncSender<T>) -> EngineCall) -> Option<T> {
        let (sender, answer) = sync_channel(1);
        self.0.get()?(call(sender));
        answer.recv_timeout(TIMEOUT).ok()
    }

    /// A new status. `None`: the engine is still starting, is exiting, or hangs.
    pub fn status(&self) -> Option<Arc<Report>> {
        self.call(EngineCall::Status)
    }

    /// Gives an order about groups, and returns when the core has accepted it.
    ///
    /// # Errors
    /// The reason for a refusal, with its fix.
    pub fn order(&self, order: Order, groups: &[String]) -> Result<(), Message> {
        self.send(ControlRequest { groups: groups.to_vec(), ..ControlRequest::of(order) })
    }

    /// Like [`order`](Self::order), for an order with other arguments.
    ///
    /// # Errors
    /// The reason for a refusal, with its fix.
    pub fn send(&self, request: ControlRequest) -> Result<(), Message> {
        match self.call(|answer| EngineCall::Order(Box::new(request), answer)) {
            Some(reply) if reply.ok => Ok(()),
            Some(reply) => Err(reply.refusal()),
            None => Err(EngineHandle::silence()),
        }
    }

    /// The reason why a call has no answer.
    pub fn silence() -> Message {
        msg!(refusal_engine_silent, seconds = TIMEOUT.as_secs())
    }
}
