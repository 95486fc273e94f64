//! The node's half of fencing through a witness: it asks in its frames, and hears what comes of it.
//! The rules are the witness's ([`witness::power`](super::witness::power)).
use super::cluster::Cluster;
use super::io::Output;
use super::wire::Header;
use super::witness::health::HealthAndRest;
use super::witness::power::{SwitchAnswer, SwitchOutcome, SwitchRequest};

/// What is asked of a witness.
#[derive(Clone, Copy, Debug, Default, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct PowerRequest {
    /// In every frame as long as it stands.
    pub(super) request: Option<SwitchRequest>,
    outcome: Option<SwitchOutcome>,
    untold: bool,
}

impl Cluster {
    /// From now on this is asked, or nothing.
    pub(super) fn ask_witness(&mut self, request: Option<SwitchRequest>) {
        if self.power_request.request != request {
            self.power_request = PowerRequest { request, ..PowerRequest::default() };
            self.outbox.urgent = true;
        }
    }

    /// What a frame says of its sender's board, and answers, if it is the newest.
    pub(super) fn take_board(&mut self, header: &Header, board: Option<HealthAndRest<'_>>) {
        let witness = header.node;
        let health = board.map(|(health, _)| health);
        let newest = self.peers[witness.index()].tell_board(header, health);
        let behind = board.filter(|_| newest).map(|(_, behind)| behind).unwrap_or_default();
        let Some(answer) = SwitchAnswer::to(self.config.me, behind) else { return };
        let asking = &mut self.power_request;
        let ours =
            |request: SwitchRequest| (request.witness, request.number) == (witness, answer.number);
        if asking.request.is_some_and(ours) && asking.outcome != Some(answer.outcome) {
            asking.outcome = Some(answer.outcome);
            asking.untold = true;
        }
    }

    /// What has come of the request, if that is news.
    pub(super) fn power_news(&mut self) -> Option<Output> {
        let news = core::mem::take(&mut self.power_request.untold);
        let PowerRequest { request, outcome, .. } = self.power_request;
        let number = request.filter(|_| news)?.number;
        Some(Output::Power { number, outcome: outcome? })
    }
}
