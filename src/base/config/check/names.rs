//! The names of resources.
use crate::{Redacted, Resource, ResourceSpec};

/// The display name of a resource, which may replace a script.
pub(crate) fn shown_name(kind: &ResourceSpec, replaces: Option<&str>) -> String {
    match (replaces, kind) {
        (Some(script), _) => Redacted::script(script).into(),
        (None, ResourceSpec::Script { .. }) => Redacted::script(&kind.facts().name).into(),
        (None, _) => kind.facts().name,
    }
}

/// Numbers the resources whose names differ only in what is hidden, so that commands can name each.
pub(super) fn number_namesakes(resources: &mut [Resource]) {
    for index in (1..resources.len()).rev() {
        let (earlier, [resource, ..]) = resources.split_at_mut(index) else { continue };
        let namesakes = earlier.iter().filter(|other| other.name == resource.name).count();
        if namesakes > 0 && resource.name != resource.full_name() {
            resource.name += &format!("#{}", namesakes + 1);
        }
    }
}
