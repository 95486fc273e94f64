//! Builder of the report on the copies of a group's files.
use latido_api::Names;
use latido_api::copies::CopyReport;
use latido_core::id::NodeId;
use latido_core::{Bar, CopiesStatus, CopyStatus};

/// The copies whose state is known.
pub(super) fn report(status: &CopiesStatus, names: &Names) -> Vec<CopyReport> {
    let report = |(node, copy): (NodeId, &Option<CopyStatus>)| {
        let copy = copy.as_ref()?;
        Some(CopyReport {
            node: names.node(node).to_owned(),
            state: copy.integrity.into(),
            relation: copy.relation.into(),
            barred: copy.bar.is_some(),
            better: match copy.bar {
                Some(Bar::Better(node)) => Some(names.node(node).to_owned()),
                Some(Bar::NotWhole | Bar::Unsure) | None => None,
            },
            sure: copy.sure,
            replicated: copy.replicated,
            yields: copy.yields,
            conflicts: copy.conflicts,
            copying: copy.copying,
            refusals: copy.refusals,
            decisions: copy.decisions,
        })
    };
    NodeId::all().zip(&status.nodes).filter_map(report).collect()
}
