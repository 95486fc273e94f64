//! Builder of the answer to `advise`.
use crate::state::facts::Facts;
use latido_api::measured::MeasuredReport;
use latido_api::report::SCHEMA;
use latido_core::time::Instant;

pub(super) fn report(facts: &Facts, now: Instant) -> MeasuredReport {
    MeasuredReport {
        ok: true,
        schema: SCHEMA,
        node: facts.node.clone(),
        source: facts.source.clone(),
        heartbeat: facts.heartbeat,
        times: facts.times,
        measured: facts.gaps.look(now),
    }
}
