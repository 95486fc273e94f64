//! The state of the fence devices, for `latido status`. The fencing threads write it and the
//! control thread reads it; the engine's thread never locks it.
use latido_config::NodeConfig;
use latido_core::id::NodeId;
use latido_core::time::Instant;
use latido_messages::{Message, MessageTable};
use latido_platform::clock;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The shared status of every node's fence devices.
#[derive(Clone, Debug, Default)]
pub struct FenceStatus(Arc<Mutex<Vec<NodeFencing>>>);

/// The fencing state of one node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeFencing {
    /// The node's fence devices, in the order in which they are tried.
    pub devices: Vec<DeviceState>,
    /// The most recent fence operation.
    pub last: Option<LastFence>,
    /// The number of finished fence operations since the engine started.
    pub count: u32,
    /// The start of the running fence operation.
    pub since: Option<Instant>,
}

/// The state of one device.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DeviceState {
    /// Its display name.
    pub name: String,
    /// The latest self-test.
    pub test: Test,
    /// The time of that test.
    pub tested: Option<Instant>,
    /// Whether the node has power, if the device reports it.
    pub power: Option<bool>,
    /// The translatable message behind a failed `test`.
    pub messages: MessageTable,
}

/// The result of a self-test.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Test {
    /// No self-test has finished yet.
    #[default]
    Pending,
    /// The device works.
    Good,
    /// The test failed for this reason.
    Failed(String),
}

/// The result of a fence operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LastFence {
    /// When the fence operation finished.
    pub at: Instant,
    /// The device that confirmed it, or the last device's error.
    pub outcome: Result<String, String>,
    /// Why the node could not be switched on again.
    pub dark: Option<String>,
    /// The translatable messages behind the texts in `outcome` and `dark`.
    pub messages: MessageTable,
}

impl FenceStatus {
    pub(super) fn new(config: &NodeConfig, me: usize) -> FenceStatus {
        let of = |index: usize| {
            let devices = config.devices_of(index).filter(|_| index != me);
            let state = |name| DeviceState { name, ..DeviceState::default() };
            let devices = devices.map(|device| state(device.name())).collect();
            NodeFencing { devices, ..NodeFencing::default() }
        };
        FenceStatus(Arc::new(Mutex::new((0..config.nodes.len()).map(of).collect())))
    }

    /// The fencing state of a node.
    pub fn of(&self, node: NodeId) -> NodeFencing {
        self.lock().get(node.index()).cloned().unwrap_or_default()
    }

    fn lock(&self) -> MutexGuard<'_, Vec<NodeFencing>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records a self-test, and returns the previous result.
    pub(super) fn tested(
        &self,
        node: NodeId,
        device: usize,
        result: Result<Option<bool>, Message>,
    ) -> Test {
        let mut nodes = self.lock();
        let device = nodes.get_mut(node.index()).and_then(|node| node.devices.get_mut(device));
        let Some(device) = device else { return Test::Pending };
        device.tested = Some(clock::now());
        device.messages = MessageTable::default();
        let test = match result {
            Ok(power) => {
                device.power = power;
                Test::Good
            }
            Err(why) => Test::Failed(device.messages.add(&why)),
        };
        std::mem::replace(&mut device.test, test)
    }

    pub(super) fn begun(&self, node: NodeId) {
        if let Some(node) = self.lock().get_mut(node.index()) {
            node.since = Some(clock::now());
        }
    }

    pub(super) fn ended(&self, node: NodeId, outcome: Result<String, Message>) {
        let mut messages = MessageTable::default();
        let outcome = outcome.map_err(|why| messages.add(&why));
        if let Some(node) = self.lock().get_mut(node.index()) {
            node.since = None;
            node.count = node.count.saturating_add(1);
            node.last = Some(LastFence { at: clock::now(), outcome, dark: None, messages });
        }
    }

    pub(super) fn dark(&self, node: NodeId, why: &Message) {
        if let Some(last) = self.lock().get_mut(node.index()).and_then(|node| node.last.as_mut()) {
            last.dark = Some(last.messages.add(why));
        }
    }
}
