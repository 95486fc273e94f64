//! The report of statements that the conversion has not read, so that none is dropped silently.
//!
//! The entries of `LOSSES`, `WARNINGS` and `UNNEEDED` are patterns for [`matches_any`].
use super::arguments;
use super::host::KeepalivedHost;
use super::syntax::{ConfStatement, StatementUse, opens_block};
use super::version::KeepalivedVersion;

/// Unconverted keywords that affect group ownership or clients, with advice.
const LOSSES: &[(&[&str], &str)] = &[
    (
        &["static_ipaddress", "static_routes", "static_rules"],
        "move it to the network configuration of the machine",
    ),
    (&["virtual_rules"], "add the rules with a `script` resource, or permanently"),
    (&["track_bfd", "track_group", "track_src_ip"], "add a check to the group's `track`"),
    (&["dont_track_primary"], "Latido gives up an address whose interface is down"),
    (&["UDP_CHECK", "FILE_CHECK", "BFD_CHECK", "digest"], "add a `check`: see docs/checks.md"),
    (&["misc_dynamic"], "weights are fixed, and any exit code but 0 fails the server"),
    (
        &[
            "notify_up",
            "notify_down",
            "quorum_up",
            "quorum_down",
            "notify_master_rx_lower_pri",
            "*notify_fifo",
            "*notify_fifo_script",
            "startup_script",
            "shutdown_script",
        ],
        "use the group's `notify`, or a hook: see docs/hooks.md",
    ),
    (&["lvs_timeouts", "lvs_sync_daemon*"], "set it up with ipvsadm at boot"),
    (
        &[
            "quorum",
            "quorum_max",
            "hysteresis",
            "persistence_engine",
            "bindto",
            "bind_if",
            "bind_port",
            "fwmark",
            "SSL",
            "use_ipvlan",
            "vrf",
            "net_namespace",
            "net_namespace_ipvs",
        ],
        "Latido has no equivalent; make sure that you can do without it",
    ),
];

/// Unconverted keywords that do not affect clients, with advice.
const WARNINGS: &[(&[&str], &str)] = &[
    (&["enable_snmp*", "enable_traps", "enable_dbus"], "use the metrics: see docs/metrics.md"),
    (&["init_file"], "create the file yourself; a missing file counts as 0"),
    (
        &[
            "*down_timer_adverts",
            "vrrp_startup_delay",
            "vrrp_delay_after_boot",
            "interface_up_down_delays",
        ],
        "review [timing]",
    ),
    (
        &["notify_deleted", "*notify_priority_changes"],
        "Latido calls only master, backup, fault and stop",
    ),
    (&["mcast_dst_ip", "vrrp_mcast_group*"], "set `group` in [[link]] if your network needs it"),
];

/// Blocks that have no effect unless another refers to them.
const DEFINITIONS: &[&str] = &[
    "vrrp_script",
    "vrrp_track_process",
    "vrrp_track_file",
    "track_file",
    "vrrp_sync_group",
    "virtual_server_group",
    "bfd_instance",
];

/// Keywords that tune VRRP or keepalived itself, or that have no effect in this configuration.
const UNNEEDED: &[&str] = &[
    "router_id",
    "lvs_id",
    "version",
    "vrrp_version",
    "native_ipv6",
    "debug",
    "instance",
    "garp_*",
    "vrrp_garp_*",
    "vrrp_gna_interval",
    "vrrp_min_garp",
    "vmac_*",
    "vrrp_vmac_*",
    "use_vmac_addr",
    "linkbeat_*",
    "*skip_check_adv_addr",
    "*check_unicast_src",
    "old_unicast_checksum",
    "v3_checksum_as_v2",
    "no_virtual_ipaddress",
    "unicast_ttl",
    "unicast_fault_no_peer",
    "*_prio_no_advert",
    "*_prio_send_advert",
    "promote_secondaries",
    "dynamic_interfaces",
    "default_interface",
    "disable_local_igmp",
    "log_unknown_vrids",
    "vrrp_iptables",
    "*_ipsets",
    "nftables*",
    "script_user",
    "enable_script_security",
    "init_fail",
    "global_tracking",
    "sync_group_tracking_weight",
    "*_script_timeout",
    "notification_email*",
    "smtp_*",
    "no_email_faults",
    "no_checker_emails",
    "snmp_*",
    "dbus_*",
    "process_names",
    "*process_name",
    "*_priority",
    "min_auto_priority_delay",
    "*_no_swap",
    "*_cpu_affinity",
    "*_rlimit_rttime",
    "*_rlimit_rtime",
    "*_rcv_bufs",
    "*_rcv_bufs_force",
    "vrrp_rx_bufs_*",
    "kernel_rx_buf_size",
    "*_dump_file",
    "json_version",
    "umask",
    "random_seed",
    "reload_*",
    "*_on_reload",
    "include_check",
    "config_save_dir",
    "tmp_config_directory",
    "data_use_instance",
    "use_pid_dir",
    "child_wait_time",
    "lvs_flush*",
    "rs_init_notifies",
    "*log_all_failures",
    "alpha",
    "omega",
    "warmup",
    "ha_suspend",
    "hashed",
    "sh-*",
    "mh-*",
    "flag-*",
    "sorry_server_*",
    "nat_mask",
    "helo_name",
    "http_protocol",
    "enable_sni",
    "fast_recovery",
];

/// Whether a keyword matches one of the patterns: `prefix*`, `*suffix`, or a whole keyword.
fn matches_any(keyword: &str, patterns: &[&str]) -> bool {
    patterns.iter().any(|&pattern| {
        if let Some(prefix) = pattern.strip_suffix('*') {
            keyword.starts_with(prefix)
        } else if let Some(suffix) = pattern.strip_prefix('*') {
            keyword.ends_with(suffix)
        } else {
            keyword == pattern
        }
    })
}

pub(super) fn report(host: &KeepalivedHost, block: &ConfStatement) {
    let notes = host.notes;
    for line in block.body.iter().filter(|line| line.used.get() != StatementUse::Whole) {
        let was_read = line.used.get() == StatementUse::Keyword;
        let keyword = line.word(0);
        let advice = |table: &[(&[&str], &'static str)]| {
            table.iter().find(|row| matches_any(keyword, row.0)).map(|row| row.1)
        };
        let is_default = matches!((keyword, line.word(1)), ("quorum", "1") | ("hysteresis", "0"));
        if line.is("authentication") && was_read {
            notes.unneeded(keyword);
            // Never show this block's lines, because any of them may be the password.
            if line.body.iter().any(|inner| !inner.is(["auth_type", "auth_pass"])) {
                let problem = "only `auth_type` and `auth_pass` are understood in this block";
                notes.loss(line.at, problem, "check its spelling and braces");
            }
        } else if was_read {
            if let Some(word) = arguments::unknown_word(line, opens_block(line, Some(block))) {
                host.unknown_word(line, word);
            }
            report(host, line);
        } else if is_default
            || (line.is("auth_hmac") && host.version >= Some(KeepalivedVersion::HMAC))
            || matches_any(keyword, UNNEEDED)
        {
            notes.unneeded(keyword);
        } else if let Some(advice) = advice(LOSSES) {
            notes.loss(line.at, format!("`{keyword}` is not converted"), advice);
        } else if let Some(advice) = advice(WARNINGS) {
            notes.warn(line.at, format!("`{keyword}` is not converted"), advice);
        } else if line.is(DEFINITIONS) && !line.body.is_empty() {
            let problem = format!("`{}` is not used, so it is not converted", line.text);
            notes.warn(line.at, problem, "remove it, or refer to it");
        } else {
            let problem = format!("`{keyword}` is not understood here, so it is not converted");
            notes.loss(line.at, problem, "check its spelling and the block that it is in");
        }
    }
}
