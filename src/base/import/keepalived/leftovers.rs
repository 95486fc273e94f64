//! The report of statements that the conversion has not read, so that none is dropped silently.
//!
//! Every keyword is spelt out, so that a typo or a newer keyword counts as not understood.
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
            "lvs_notify_fifo",
            "notify_fifo",
            "vrrp_notify_fifo",
            "lvs_notify_fifo_script",
            "notify_fifo_script",
            "vrrp_notify_fifo_script",
            "startup_script",
            "shutdown_script",
        ],
        "use the group's `notify`, or a hook: see docs/hooks.md",
    ),
    (
        &["lvs_timeouts", "lvs_sync_daemon", "lvs_sync_daemon_interface"],
        "set it up with ipvsadm at boot",
    ),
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
    (
        &[
            "enable_snmp_checker",
            "enable_snmp_keepalived",
            "enable_snmp_rfc",
            "enable_snmp_rfcv2",
            "enable_snmp_rfcv3",
            "enable_snmp_vrrp",
            "enable_traps",
            "enable_dbus",
        ],
        "use the metrics: see docs/metrics.md",
    ),
    (&["init_file"], "create the file yourself; a missing file counts as 0"),
    (
        &[
            "down_timer_adverts",
            "vrrp_down_timer_adverts",
            "vrrp_startup_delay",
            "vrrp_delay_after_boot",
            "interface_up_down_delays",
        ],
        "review [timing]",
    ),
    (
        &["notify_deleted", "notify_priority_changes", "vrrp_notify_priority_changes"],
        "Latido calls only master, backup, fault and stop",
    ),
    (
        &["mcast_dst_ip", "vrrp_mcast_group4", "vrrp_mcast_group6"],
        "set `group` in [[link]] if your network needs it",
    ),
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
const UNNEEDED: &str = "
    alpha bfd_cpu_affinity bfd_no_swap bfd_priority bfd_process_name bfd_rlimit_rtime
    bfd_rlimit_rttime bfd_rt_priority check_unicast_src checker_cpu_affinity
    checker_log_all_failures checker_no_swap checker_priority checker_process_name
    checker_rlimit_rtime checker_rlimit_rttime checker_rt_priority child_wait_time
    config_save_dir data_use_instance dbus_no_interface_name dbus_service_name debug
    default_interface disable_local_igmp dynamic_interfaces enable_script_security enable_sni
    fast_recovery fifo_write_vrrp_states_on_reload flag-1 flag-2 flag-3 garp_extra_if garp_group
    garp_interval garp_lower_prio_delay garp_lower_prio_repeat garp_master_delay
    garp_master_refresh garp_master_refresh_repeat garp_master_repeat global_tracking ha_suspend
    hashed helo_name higher_prio_send_advert http_protocol include_check init_fail instance
    json_dump_file json_version kernel_rx_buf_size linkbeat_interfaces linkbeat_use_polling
    log_all_failures log_unknown_vrids lower_prio_no_advert lvs_flush lvs_flush_on_stop
    lvs_flush_onstop lvs_id lvs_netlink_cmd_rcv_bufs lvs_netlink_cmd_rcv_bufs_force
    lvs_netlink_monitor_rcv_bufs lvs_netlink_monitor_rcv_bufs_force lvs_process_name
    max_auto_priority mh-fallback mh-port min_auto_priority_delay namespace_with_ipsets nat_mask
    native_ipv6 nftables nftables_counters nftables_ifindex nftables_ipvs nftables_ipvs_priority
    nftables_ipvs_start_fwmark nftables_priority no_checker_emails no_email_faults
    no_virtual_ipaddress notification_email notification_email_from old_unicast_checksum omega
    process_monitor_rcv_bufs process_monitor_rcv_bufs_force process_name process_names
    promote_secondaries random_seed reload_check_config reload_file reload_repeat
    reload_time_file router_id rs_init_notifies script_user sh-fallback sh-port
    shutdown_script_timeout skip_check_adv_addr smtp_alert smtp_alert_checker smtp_alert_vrrp
    smtp_connect_timeout smtp_helo_name smtp_server snmp_name snmp_rs_stats_update_interval
    snmp_socket snmp_vs_stats_update_interval sorry_server_inhibit sorry_server_lvs_method
    startup_script_timeout state_dump_file stats_dump_file sync_group_tracking_weight
    tmp_config_directory umask unicast_fault_no_peer unicast_ttl use_pid_dir use_vmac_addr
    v3_checksum_as_v2 version vmac_addr_prefix vmac_garp_intvl vmac_prefix vmac_xmit_base
    vrrp_check_unicast_src vrrp_cpu_affinity vrrp_garp_extra_if vrrp_garp_interval
    vrrp_garp_lower_prio_delay vrrp_garp_lower_prio_repeat vrrp_garp_master_delay
    vrrp_garp_master_refresh vrrp_garp_master_refresh_repeat vrrp_garp_master_repeat
    vrrp_gna_interval vrrp_higher_prio_send_advert vrrp_ipsets vrrp_iptables
    vrrp_lower_prio_no_advert vrrp_min_garp vrrp_netlink_cmd_rcv_bufs
    vrrp_netlink_cmd_rcv_bufs_force vrrp_netlink_monitor_rcv_bufs
    vrrp_netlink_monitor_rcv_bufs_force vrrp_no_swap vrrp_priority vrrp_process_name
    vrrp_rlimit_rtime vrrp_rlimit_rttime vrrp_rt_priority vrrp_rx_bufs_multiplier
    vrrp_rx_bufs_policy vrrp_skip_check_adv_addr vrrp_version vrrp_vmac_garp_intvl warmup";

pub(super) fn report(host: &KeepalivedHost, block: &ConfStatement) {
    let notes = host.notes;
    for line in block.body.iter().filter(|line| line.used.get() != StatementUse::Whole) {
        let was_read = line.used.get() == StatementUse::Keyword;
        let keyword = line.word(0);
        let advice = |table: &[(&[&str], &'static str)]| {
            table.iter().find(|row| row.0.contains(&keyword)).map(|row| row.1)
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
            || UNNEEDED.split_whitespace().any(|known| known == keyword)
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
