//! The node's side of fencing through a witness: the request in its frames, and the answer. The
//! rules are in [`crate::witness::power`].
use crate::context::Context;
use crate::effects::Effects;
use crate::effects::watched::Urgent;
use crate::fencing::FenceTable;
use crate::id::NodeId;
use crate::io::Output;
use crate::witness::power::{SwitchAnswer, SwitchOutcome, SwitchRequest};

#[derive(Clone, Copy, Debug, Default, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct PowerRequest {
    request: Urgent<Option<SwitchRequest>>,
    outcome: Option<SwitchOutcome>,
    /// The outcome was not output yet.
    is_new: bool,
}

impl FenceTable {
    /// The request that every frame repeats.
    pub(crate) fn power_request(&self) -> Option<SwitchRequest> {
        *self.power_request.request
    }

    pub(crate) fn set_power_request(&mut self, request: Option<SwitchRequest>, fx: &mut Effects) {
        let power = &mut self.power_request;
        if power.request.set(request, fx) {
            (power.outcome, power.is_new) = (None, false);
        }
    }

    /// Reads this node's answer from the `answers` in a witness's newest frame.
    pub(crate) fn read_power_answer(&mut self, cx: &Context<'_>, witness: NodeId, answers: &[u8]) {
        let Some(answer) = SwitchAnswer::to(cx.config.me, answers) else { return };
        let power = &mut self.power_request;
        let is_answered = |it: SwitchRequest| (it.witness, it.number) == (witness, answer.number);
        if power.request.is_some_and(is_answered) && power.outcome != Some(answer.outcome) {
            (power.outcome, power.is_new) = (Some(answer.outcome), true);
        }
    }

    /// The outcome of the request, once for each change.
    pub(crate) fn poll_power(&mut self) -> Option<Output> {
        let is_new = core::mem::take(&mut self.power_request.is_new);
        let PowerRequest { request, outcome, .. } = self.power_request;
        let number = request.filter(|_| is_new)?.number;
        Some(Output::Power { number, outcome: outcome? })
    }
}
