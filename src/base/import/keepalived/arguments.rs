//! The words that may follow each converted keyword, so that no other is dropped silently.
use super::syntax::ConfStatement;

/// The number of words after these keywords. All other keywords have one.
const COUNTS: &[(usize, &[&str])] = &[
    (0, &["preempt", "nopreempt", "accept", "no_accept", "vrrp_strict", "dont_track_primary"]),
    (0, &["use_vmac_addr", "sync_group_tracking_weight", "global_tracking", "full_command"]),
    (0, &["ops", "sh-port", "mh-port", "flag-2"]),
    (2, &["weight", "user", "script_user", "smtp_server"]),
    (2, &["virtual_server", "real_server", "sorry_server"]),
    (3, &["lb_kind", "lvs_method", "sorry_server_lvs_method"]),
    // No limit: the code that converts these keywords checks each word itself.
    (usize::MAX, &["script", "misc_path", "process", "use_vmac", "status_code", "regex"]),
    (usize::MAX, &["notify", "notify_master", "notify_backup", "notify_fault", "notify_stop"]),
    (usize::MAX, &["lvs_sync_daemon", "lvs_sync_daemon_interface", "lvs_timeouts"]),
];

const SWITCH: &[&str] = &["on", "true", "yes", "off", "false", "no"];

/// Keywords, the index of one of their words, and its possible values.
const CHOICES: &[(&[&str], usize, &[&str])] = &[
    (&["strict_mode", "inhibit_on_failure"], 1, SWITCH),
    (&["smtp_alert", "smtp_alert_vrrp", "smtp_alert_checker"], 1, SWITCH),
    (&["param_match"], 1, &["initial", "partial"]),
    (&["ip_family"], 1, &["inet", "inet6"]),
    (&["weight"], 2, &["reverse", "noreverse"]),
    (&["lb_kind", "lvs_method", "sorry_server_lvs_method"], 2, &["type"]),
];

/// The first word of a statement that its keyword does not take. `is_list`: it opens a block that
/// has no name.
pub(super) fn unknown_word(line: &ConfStatement, is_list: bool) -> Option<&str> {
    let count = COUNTS.iter().find(|row| line.is(row.1)).map_or(usize::from(!is_list), |row| row.0);
    let is_unknown = |&(index, word): &(usize, &str)| {
        index > count
            || CHOICES.iter().any(|row| line.is(row.0) && row.1 == index && !row.2.contains(&word))
    };
    line.words.iter().map(String::as_str).enumerate().find(is_unknown).map(|(_, word)| word)
}
