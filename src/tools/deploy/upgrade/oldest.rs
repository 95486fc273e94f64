//! The refusal of releases that cannot run beside this one.
use super::plan::MachineUpgrade;
use crate::console::localized;
use crate::members::{ClusterMember, MemberRole};
use latido_api::report::Report;
use latido_messages::msg;

/// The oldest release that a node may come from, or go back to.
const OLDEST: [u8; 3] = [0, 4, 0];

/// Whether a version such as `0.3.0` or `latido 0.3.0` precedes [`OLDEST`]. Other text does not, so
/// that a program that no longer runs can be replaced.
fn is_too_old(version: &str) -> bool {
    let numbers = version.trim_start_matches("latido ").split(['.', '-', '+', ' ']).take(3);
    let numbers: Result<Vec<u8>, _> = numbers.map(str::parse).collect();
    // A node of 0.4.0 reports a peer that sends no version as `older`.
    version == "older" || numbers.is_ok_and(|it| it.len() == 3 && it[..] < OLDEST[..])
}

fn oldest() -> String {
    OLDEST.map(|number| number.to_string()).join(".")
}

/// Refuses a new program of this `version` if it is too old.
pub(super) fn check_program(version: &str) -> Result<(), String> {
    match is_too_old(version) {
        true => Err(localized(msg!(upgrade_program_too_old, version, oldest = oldest()))),
        false => Ok(()),
    }
}

/// Refuses a node that is too old, also a skipped one that the others hear. A witness of any
/// release can vote for this one.
pub(super) fn check_nodes(
    members: &[ClusterMember<'_>],
    steps: &[MachineUpgrade<'_>],
) -> Result<(), String> {
    let nodes = steps.iter().filter(|step| step.member.role == MemberRole::Node);
    let own = nodes.map(|step| (step.member.name(), &step.old_version));
    let heard = members.iter().flat_map(|member| &member.status).flat_map(other_versions);
    refuse_old(own.chain(heard))
}

/// The name and version of each node that is heard, and runs another version.
fn other_versions(status: &Report) -> impl Iterator<Item = (&String, &String)> {
    let is_heard = |name: &str| status.nodes.iter().any(|it| it.name == name && it.is_heard());
    let ranks = status.groups.iter().flat_map(|group| &group.health.ranking);
    let heard = ranks.filter(move |rank| is_heard(&rank.node));
    heard.filter_map(|rank| Some((&rank.node, rank.other_version.as_ref()?)))
}

fn refuse_old<'a>(mut nodes: impl Iterator<Item = (&'a String, &'a String)>) -> Result<(), String> {
    match nodes.find(|(_, version)| is_too_old(version)) {
        Some((node, _)) => Err(localized(msg!(upgrade_node_too_old, node, oldest = oldest()))),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_old_node_is_named_while_it_is_heard() {
        let verdict = |state: &str, version: &str| {
            let ranking = serde_json::json!([{ "node": "pi", "other_version": version }]);
            let status = serde_json::json!({
                "nodes": [{ "name": "pi", "state": state }],
                "groups": [{ "health": { "ranking": ranking } }],
            });
            let status: Report = serde_json::from_value(status).expect("a report");
            refuse_old(other_versions(&status))
        };
        let why = verdict("alive", "0.3.0").expect_err("refused");
        assert!(why.starts_with("pi ") && why.contains("0.4.0"), "{why}");
        assert_eq!([verdict("alive", "0.4.0"), verdict("dead", "0.3.0")], [Ok(()), Ok(())]);
    }

    #[test]
    fn only_releases_before_the_oldest_are_refused() {
        for version in ["latido 0.1.0", "latido 0.3.12", "0.3.0", "0.3.0-rc.1", "older"] {
            let why = check_program(version).expect_err(version);
            assert!(why.contains(version) && why.contains("0.4.0"), "{why}");
        }
        for version in ["latido 0.4.0", "latido 0.10.0", "1.0.0", "", "0", "sh: not found"] {
            assert_eq!(check_program(version), Ok(()), "{version}");
        }
    }
}
