//! The settings of a DRBD resource on which the safety of its data depends.
use latido_config::Rule;
use latido_messages::{Message, msg};
use latido_platform::process::printed_by;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

const LIMIT: Duration = Duration::from_secs(5);

/// The text of a resource's settings. The last value of a key counts.
pub struct DrbdSettings(String);

impl DrbdSettings {
    /// The settings in the files, overridden by the kernel's. `None` if DRBD does not know it.
    pub fn read(name: &str) -> Option<DrbdSettings> {
        let printed = |program: &str, args: &[&str]| {
            let mut command = Command::new(program);
            command.args(args).env("DRBD_DONT_WARN_ON_VERSION_MISMATCH", "1");
            printed_by(command, LIMIT)
        };
        let mut text = printed("drbdadm", &["dump", name])?;
        if super::is_loaded() {
            text.extend(printed("drbdsetup", &["show", name, "--show-defaults"]));
        }
        Some(DrbdSettings(text))
    }

    fn value(&self, keys: &[&str]) -> Option<&str> {
        let pairs = self.0.lines().filter_map(|line| line.trim().split_once(char::is_whitespace));
        let (_, value) = pairs.rev().find(|(key, _)| keys.contains(key))?;
        Some(value.rsplit_once(';')?.0.trim().trim_matches('"'))
    }

    /// Whether a fencing policy is set. A disk is then `UpToDate` only after a comparison with its
    /// peer.
    pub(super) fn has_policy(&self) -> bool {
        self.value(&["fencing"]).is_some_and(|policy| policy != "dont-care")
    }

    /// Whether DRBD 9's own quorum keeps stale copies from being promoted.
    pub fn has_quorum(&self) -> bool {
        self.value(&["quorum"]).is_some_and(|quorum| quorum != "off")
    }

    /// Why acknowledged writes can be lost although the quorum rule could prevent that.
    pub fn flaw(&self, rule: Rule) -> Option<Message> {
        let Some(handler) = self.value(&["fence-peer", "outdate-peer"]) else {
            return Some(msg!(drbd_no_handler));
        };
        // A symlink to Latido with the name of Heartbeat's handler also works.
        let first = Path::new(handler.split_whitespace().next().unwrap_or_default());
        let is_latido =
            |to: &Path| to.ends_with("latido") || std::env::current_exe().is_ok_and(|it| it == to);
        let is_linked = first.ends_with("drbd-peer-outdater")
            && first.canonicalize().is_ok_and(|to| is_latido(&to));
        if !is_linked && !handler.contains(" drbd fence-peer") {
            Some(msg!(drbd_other_handler, handler))
        } else if !self.has_policy() {
            Some(msg!(drbd_no_policy))
        } else if rule == Rule::AssumeDead || self.has_quorum() {
            None
        } else if self.0.lines().filter(|line| line.trim().starts_with("on ")).count() > 2 {
            Some(msg!(drbd_needs_quorum))
        } else if self.value(&["fencing"]) != Some("resource-and-stonith") {
            Some(msg!(drbd_weak_policy))
        } else {
            let protocol = self.value(&["protocol"]).filter(|protocol| *protocol != "C")?;
            Some(msg!(drbd_weak_protocol, protocol))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_latidos_handler_with_a_strong_enough_policy_is_accepted() {
        let flaw = |rule, policy: &str, handler: &str| {
            let text = format!("resource r0 {{\n disk {{\n {policy}\n }}\n {handler}\n}}\n");
            DrbdSettings(text).flaw(rule).map(String::from).unwrap_or_default()
        };
        let (weak, strong) = ("fencing   resource-only;", "fencing\tresource-and-stonith;");
        let ours = "fence-peer  \"/usr/bin/latido drbd fence-peer\";";
        assert_eq!(flaw(Rule::AssumeDead, weak, ours), "");
        assert_eq!(flaw(Rule::Majority, strong, ours), "");
        for (policy, handler, expected) in [
            ("", ours, "no `fencing`"),
            (&format!("{strong}\nfencing dont-care; # default"), ours, "no `fencing`"),
            (weak, ours, "`fencing resource-only`"),
            (&format!("{strong}\nprotocol A;"), ours, "`protocol A`"),
            (strong, "", "no fence-peer"),
            (strong, "fence-peer \"exit 5\";", "`exit 5`"),
            (strong, "outdate-peer \"/nowhere/drbd-peer-outdater -t 5\";", "does not call Latido"),
        ] {
            assert!(flaw(Rule::Fencing, policy, handler).contains(expected), "{policy} {handler}");
        }
    }
}
