//! The servers' own tests of their configuration files. A file that no node can start with would
//! turn the next move, or the drill, into an outage.
use super::ApplyTarget;
use crate::console::localized;
use crate::file_plan::FilePlan;
use latido_messages::msg;

/// The directory of each server, and its test.
const TESTS: [(&str, &str); 5] = [
    ("/etc/apache2/", "apache2ctl -t"),
    ("/etc/bind/", "named-checkconf"),
    ("/etc/haproxy/", "haproxy -c -f /etc/haproxy/haproxy.cfg"),
    ("/etc/nginx/", "nginx -t"),
    ("/etc/unbound/", "unbound-checkconf"),
];

/// Tests the copied files on their group's owner: a standby may lack its addresses and disks.
pub(super) fn test_files(targets: &[ApplyTarget<'_>], files: &FilePlan<'_>) -> Result<(), String> {
    for (directory, command) in TESTS {
        let groups = files.groups_below(directory);
        let is_owner = |target: &&ApplyTarget<'_>| groups.iter().any(|it| target.owns(it));
        let program = command.split(' ').next().unwrap_or_default();
        let line = format!("! command -v {program} >/dev/null || {command}");
        for machine in targets.iter().filter(is_owner).map(|it| it.machine) {
            let answer = machine.test(&["sh", "-c", &line])?;
            if !answer.success {
                let said = answer.text.trim();
                return Err(machine.error(&localized(msg!(files_test_failed, command, said))));
            }
        }
    }
    Ok(())
}
