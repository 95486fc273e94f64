//! Lookup of the groups in a report that use a DRBD resource.
use super::report::{GroupReport, Report};
use latido_config::drbd_condition;

/// The groups that use a DRBD resource, recognised by needing the condition for its data.
pub fn groups_with<'a>(
    report: &'a Report,
    resource: &str,
) -> impl Iterator<Item = &'a GroupReport> {
    let name = drbd_condition(resource);
    let needed = report.conditions.iter().filter(move |condition| condition.name == name);
    let names = needed.flat_map(|condition| &condition.needed_by);
    names.filter_map(|name| report.groups.iter().find(|group| group.name == *name))
}
