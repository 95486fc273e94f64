//! The list of checks that the checks companion is to run.
use latido_api::checks::{CheckId, PlacedCheck};
use latido_config::NodeConfig;
use latido_core::id::GroupId;
use latido_resource::ResourceTable;
use std::time::Duration;

/// All configured checks of resources.
pub(super) fn placed(config: &NodeConfig) -> Vec<PlacedCheck> {
    let mut checks = Vec::new();
    for (group, known) in config.groups.iter().enumerate() {
        for (resource, one) in known.resources.iter().enumerate() {
            checks.extend(one.checks.iter().enumerate().map(|(number, check)| PlacedCheck {
                group: known.name.clone(),
                resource: one.name.clone(),
                place: CheckId(group, resource, number),
                check: check.clone(),
                patience: one.start_timeout,
                active: false,
                run: 0,
            }));
        }
    }
    checks
}

/// The checks with their current state: whether each is active, and for which resource start.
pub(crate) fn current(checks: &[PlacedCheck], board: &ResourceTable) -> Vec<PlacedCheck> {
    let one = |check: &PlacedCheck| {
        let known = board.of(check.place.0).into_iter().nth(check.place.1).unwrap_or_default();
        let timeout = known.checks_patience.map(|it| Duration::from_micros(it.micros()));
        let (active, timeout) = (timeout.is_some(), timeout.unwrap_or(check.patience));
        PlacedCheck { active, patience: timeout, run: known.run, ..check.clone() }
    };
    checks.iter().map(one).collect()
}

/// The id of a check's group, unless it is out of range.
pub(crate) fn group_of(place: CheckId) -> Option<GroupId> {
    GroupId::new(place.0)
}
