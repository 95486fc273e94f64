//! The released client, which returns released types.
use super::report::Report;
use super::watched::MonitorSettings;
use super::{
    ChecksReport, ClientError, ControlReply, ControlRequest, DeskReport, EventsReport,
    MeasuredReport, Order, SyncSettings, UplinkSettings,
};
use crate::released::config::NewKey;
use latido_api::balance::BalanceReport;
use latido_api::checks::CompanionChecks;
use latido_messages::Message;
use std::fmt;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::time::Duration;

/// A connection to the daemon of one runtime directory.
///
/// A request fails with [`ClientError::Refused`] or [`ClientError::Lost`].
pub struct Client(latido_api::Client);

impl fmt::Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Client {
    fn inner(&mut self) -> &mut latido_api::Client {
        &mut self.0
    }

    /// Connects to the daemon of this runtime directory.
    ///
    /// # Errors
    /// [`ClientError::NotRunning`] or [`ClientError::NotPermitted`].
    pub fn connect(runtime_dir: &Path) -> Result<Client, ClientError> {
        latido_api::Client::connect(runtime_dir).map(Client)
    }

    /// Uses a connection that another process has opened.
    pub fn inherited(stream: UnixStream) -> Client {
        Client(latido_api::Client::inherited(stream))
    }

    /// Returns the underlying stream. No reply may be outstanding.
    pub fn into_stream(self) -> UnixStream {
        self.0.into_stream()
    }

    /// Restricts the connection for a network-facing process: it can then do little more than list
    /// checks and report their results.
    pub fn restricted(self) -> Result<OwnedFd, ClientError> {
        self.0.restricted()
    }

    /// Restricts the connection to what the status page needs.
    pub fn restricted_to_desk(self) -> Result<OwnedFd, ClientError> {
        self.0.restricted_to_desk()
    }

    /// Restricts the connection to what the named companion, such as `sync`, needs.
    pub fn restricted_to(self, companion: &str) -> Result<OwnedFd, ClientError> {
        self.0.restricted_to(companion)
    }

    /// The settings of the companion `sync`, without those that the released type cannot hold.
    pub fn sync_settings(&mut self) -> Result<SyncSettings, ClientError> {
        let mut settings = self.0.sync_settings()?;
        settings.syncs.iter_mut().for_each(|sync| sync.no_warn.clear());
        SyncSettings::try_from(settings)
            .map_err(|new| ClientError::Refused(ControlReply::no(new.to_string(), NewKey::CURE)))
    }

    /// Sends a command. The reply only confirms that the command has started. The status shows
    /// the outcome.
    pub fn order(&mut self, order: Order, groups: &[String]) -> Result<ControlReply, ClientError> {
        self.0.order(order.into(), groups)
    }

    /// Sends a command about a node. Without `sure`, the reply only describes what it would do.
    pub fn order_node(
        &mut self,
        order: Order,
        node: &str,
        sure: bool,
    ) -> Result<ControlReply, ClientError> {
        self.0.order_node(order.into(), node, sure)
    }

    /// Sends a command about this machine. Without `sure`, the reply only describes what it
    /// would do.
    pub fn order_meant(&mut self, order: Order, sure: bool) -> Result<ControlReply, ClientError> {
        self.0.order_meant(order.into(), sure)
    }

    /// Sends a request.
    pub fn send(&mut self, request: &ControlRequest) -> Result<ControlReply, ClientError> {
        self.0.send(&request.inner())
    }

    /// Sends a request with a custom timeout; `None` waits until the daemon replies.
    pub fn send_within(
        &mut self,
        request: &ControlRequest,
        patience: Option<Duration>,
    ) -> Result<ControlReply, ClientError> {
        self.0.send_within(&request.inner(), patience)
    }

    /// The status.
    pub fn status(&mut self) -> Result<Report, ClientError> {
        self.0.status().map(|it| Report::of(&it))
    }

    /// Returns the status once the state of every link is known. This takes a few heartbeats
    /// after the nodes first make contact.
    pub fn settled_status(&mut self) -> Result<Report, ClientError> {
        self.0.settled_status().map(|it| Report::of(&it))
    }

    /// Returns the events after number `since`, and whether more are available.
    pub fn events(&mut self, since: u64, follow: bool) -> Result<EventsReport, ClientError> {
        self.inner().events(since, follow).map(|events| super::recast(&events))
    }

    /// Returns the next events on a connection that is subscribed to events. An empty list is a
    /// keep-alive.
    pub fn next_events(&mut self) -> Result<EventsReport, ClientError> {
        self.inner().next_events().map(|events| super::recast(&events))
    }

    forward! {
        /// The settings of the web companion.
        fn desk(&mut self) -> Result<DeskReport, ClientError>;
        /// The settings of the companion `uplink`.
        fn uplink_settings(&mut self) -> Result<UplinkSettings, ClientError>;
        /// The settings of the companion `monitor`.
        fn monitor_settings(&mut self) -> Result<MonitorSettings, ClientError>;
        /// The checks, and which of them should run now.
        fn checks(&mut self) -> Result<ChecksReport, ClientError>;
        /// Shows a problem in the status. Call this every second for as long as the problem lasts.
        fn warn(&mut self, problem: &Message) -> Result<(), ClientError>;
        /// Like [`checks`](Self::checks), with the checks of real servers.
        fn all_checks(&mut self) -> Result<ChecksReport, ClientError>;
        /// Like `all_checks`, including the checks that a standby repeats.
        fn companion_checks(&mut self) -> Result<CompanionChecks, ClientError>;
        /// The virtual services and their real servers.
        fn balance(&mut self) -> Result<BalanceReport, ClientError>;
        /// Reloads the configuration. `sure` means that the caller has verified that the peers
        /// accept a key change.
        fn reload(&mut self, sure: bool) -> Result<ControlReply, ClientError>;
        /// Like `reload`, with a longer timeout: removed resources may take `patience` to stop.
        fn reload_within(&mut self, sure: bool, patience: Duration)
            -> Result<ControlReply, ClientError>;
        /// Sends trial frames with this key to see which nodes accept it. The status shows the
        /// result.
        fn try_key(&mut self, key: u8) -> Result<ControlReply, ClientError>;
        /// Runs a key trial and returns the nodes that accept `key`, or `None` on timeout.
        fn who_accepts(&mut self, key: u8) -> Result<Option<Vec<String>>, ClientError>;
        /// The daemon's unparsed status, as one line of JSON.
        fn status_line(&mut self) -> Result<String, ClientError>;
        /// The heartbeat statistics.
        fn measured(&mut self) -> Result<MeasuredReport, ClientError>;
    }
}
