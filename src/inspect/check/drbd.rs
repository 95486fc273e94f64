//! A check that DRBD is configured to call Latido before it writes without its peer.
use super::local_machine::HostFinding;
use latido_config::{NodeConfig, ResourceSpec};
use latido_platform::process::printed_by;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

const LIMIT: Duration = Duration::from_secs(5);

/// A warning for each DRBD resource of this machine that lacks the handler.
pub(super) fn look(config: &NodeConfig) -> Vec<HostFinding> {
    let program = std::env::current_exe().ok().filter(|path| path.exists());
    let program = program.unwrap_or_else(|| crate::PROGRAM.into());
    let resources = config.groups.iter().flat_map(|group| &group.resources);
    let found = resources.filter_map(|resource| {
        let ResourceSpec::Drbd(name) = &resource.kind else { return None };
        let mut command = Command::new("drbdadm");
        command.args(["dump", name]).env("DRBD_DONT_WARN_ON_VERSION_MISMATCH", "1");
        let why = flaw(&printed_by(command, LIMIT)?, &program)?;
        let message = format!(
            "DRBD resource {name} {why}: a node whose disk has missed writes may be promoted"
        );
        let cure = format!(
            "on every node add `fencing resource-only;` (DRBD 8.4: in `disk`, DRBD 9: in `net`) \
             and `handlers {{ fence-peer \"{} drbd fence-peer\"; }}` to the resource, then run \
             `drbdadm adjust {name}`; see docs/drbd.md",
            program.display()
        );
        Some(HostFinding::warning(name, message, cure))
    });
    found.collect()
}

/// What is wrong in the output of `drbdadm dump`, which includes what `common` sets.
fn flaw(dump: &str, program: &Path) -> Option<String> {
    let value = |keys: &[&str]| {
        let pairs = dump.lines().filter_map(|line| line.trim().split_once(char::is_whitespace));
        let (_, value) = pairs.rev().find(|(key, _)| keys.contains(key))?;
        Some(value.trim().trim_end_matches(';').trim_matches('"'))
    };
    let Some(handler) = value(&["fence-peer", "outdate-peer"]) else {
        return Some("has no fence-peer handler".to_owned());
    };
    // A symlink to Latido with the name of Heartbeat's handler also works.
    let first = Path::new(handler.split_whitespace().next().unwrap_or_default());
    let linked = first.ends_with("drbd-peer-outdater")
        && first.canonicalize().is_ok_and(|to| to == program || to.ends_with("latido"));
    if !linked && !handler.contains(" drbd fence-peer") {
        return Some(format!("has the fence-peer handler `{handler}`, which does not call Latido"));
    }
    let off = value(&["fencing"]).is_none_or(|policy| policy == "dont-care");
    off.then(|| "has no `fencing` policy, so DRBD never calls its fence-peer handler".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_latidos_handler_with_a_policy_is_enough() {
        let flaw = |policy: &str, handler: &str| {
            let dump = format!(
                "resource r0 {{\n    disk {{\n        {policy}\n    }}\n    handlers {{\n        \
                 {handler}\n    }}\n}}\n"
            );
            flaw(&dump, Path::new("/usr/bin/latido")).unwrap_or_default()
        };
        let (on, ours) =
            ("fencing   resource-only;", "fence-peer  \"/usr/bin/latido drbd fence-peer\";");
        assert_eq!(flaw(on, ours), "");
        assert!(flaw("", ours).contains("no `fencing`"));
        assert!(flaw("fencing dont-care;", ours).contains("no `fencing`"));
        assert!(flaw(on, "").contains("no fence-peer"));
        assert!(flaw(on, "fence-peer \"exit 5\";").contains("`exit 5`"));
        let old = "outdate-peer \"/nowhere/drbd-peer-outdater -t 5\";";
        assert!(flaw(on, old).contains("does not call Latido"));
    }
}
