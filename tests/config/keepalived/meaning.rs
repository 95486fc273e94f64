//! The conversion of each keyword.
use super::*;

#[test]
fn instances_become_groups() {
    assert_cases(
        r#"
    - | @b interface ens3 | "10.0.0.20/24", interface = { a = "eth0", b = "ens3" } | !warning
    - | @a unicast_peer { 10.0.0.2 };@b unicast_peer { 10.0.0.1 } | ["10.0.0.1", "10.0.0.2"]
    - | unicast_src_ip 10.0.0.1/24;unicast_peer { 10.0.0.2/24 } | "10.0.0.1", "10.0.0.2" | !warning
    - | unicast_peer { 10.0.0.1;10.0.0.2;10.0.0.3 } | # Warning: V should have one unicast
    - | advert_int 0.1;preempt_delay 9 | interval = "30ms" | failback_delay = "9s"
    - | @b virtual_router_id 8 | disagree on `virtual_router_id` | prefer = ["a", "b"]
    - | @b virtual_ipaddress { 10.0.0.9 } | # Warning: 10.0.0.9 is configured only on b
    - | virtual_ipaddress { 10.1.0.9/16 brd + dev e1 label e1:x } | "10.1.255.255", label = "e1:x"
    - | virtual_ipaddress { 10.0.0.9 scope host } | # Warning: 10.0.0.9 is converted without
    - | use_vmac;garp_master_refresh 5 | "00:00:5e:00:01:07", reannounce = "5s"
    - | use_vmac v 02:11:22:33:44:55;virtual_ipaddress { 10.0.0.9 dev v }
        | "10.0.0.9/32", interface = "eth0", virtual_mac = "02:11:22:33:44:55" | !00:00:5e
    - | use_vmac 2:11:22:33:44 | virtual_mac = "02:11:22:33:44:07"
    - | use_vmac 2:11:22:33:44: v | virtual_mac = "02:11:22:33:44:07"
    - | virtual_ipaddress { fd00::9 } | the other IP version | !fd00::9/128
    - | virtual_ipaddress_excluded { fd00::9 } | "fd00::9/128" | !warning
    - | virtual_routes { src 10.0.0.20 to 10.8.0.0/24 gw 10.0.0.1;blackhole 10.9.0.0/24 }
        | "10.8.0.0/24 via 10.0.0.1 src 10.0.0.20" | "blackhole 10.9.0.0/24"
    - | virtual_routes { default via 10.0.0.1 or 10.0.0.2 } | # Warning: the route
    - | virtual_routes { 0.0.0.0/0 gw 10.0.0.1;::/0 via fd00::1 } | "default via 10.0.0.1"
        | "default via fd00::1"
    static_ipaddress { 10.0.0.9 } | - | # Warning: `static_ipaddress`
    global_defs { vrrp_strict;router_id x } | - | # Warning: with `vrrp_strict` | needed: router_id
    global_defs { notification_email { x@example.org };smtp_server ::1 } | smtp_alert
        | mail = ["x@example.org"] | server = "[::1]:25"
    global_defs { notification_email { x@example.org };smtp_server ::1 } | - | ![[notify]]
    vrrp_instance W { interface e1;virtual_router_id 7;notify /n } | - | resources = []
        | { interface = "e1", required = true } | name = "V"
    vrrp_instance W { interface e1;virtual_router_id 7;use_vmac;virtual_ipaddress { fd00::1 } }
        | - | "fd00::1/128" | ff02::12 | 00:00:5e:00:02:07
    vrrp_sync_group G { group { V };notify /g } | notify /v | type = "GROUP", priority = 0
        | name = "V", priority = { a = 110, b = 100 }
    vrrp_sync_group G { group { V W } };vrrp_instance W { interface e1;virtual_router_id 8 } | -
        | # Warning: W and V differ
    "#,
    );
}

#[test]
fn trackers_are_mapped_by_their_outcome() {
    assert_cases(
        r#"
    vrrp_script s { script /s;interval 3;rise 2 };global_defs { script_user ana }
        | @b track_script { s } | user = "ana", every = "3s", timeout = "3s", fall = 1, rise = 2
        | required = true, nodes = ["b"]
    vrrp_script s { script /s;weight -9 } | track_script { s } | never moved | !track =
    vrrp_script s { script /s;weight -9 } | track_script { s weight 11 } | track = | !required
    vrrp_script s { script /s;weight -60;interval 2 } | preempt_delay 300;track_script { s }
        | fall = 151 | failback_delay = "
    track_file f { file /k/main } | track_file { f weight 0 } | # Warning: /k/main contains no plain
    vrrp_script s { script /s;weight -300 } | track_script { s } | !required | # Warning
    vrrp_script s { script /s;weight 50 } | nopreempt;track_script { s } | with `nopreempt`
    vrrp_sync_group G { group { V } };vrrp_script s { script /s;weight 50 } | track_script { s }
        | member of a sync group | !track =
    vrrp_script s { script /s;weight 50 };vrrp_sync_group G { group { V };track_script { s } }
        | - | track = | !warning
    - | track_interface { e1 weight -6;e2 weight -6 } | # Warning: if a owns V, with e1 failing on
        a (priority 104) and nothing failing on b (priority 100), keepalived chooses a but Latido
        chooses b
    vrrp_track_process p { process nginx;delay 2 } | track_process { p }
        | process = "nginx", fall = 3, rise = 3, required = true
    vrrp_track_process p { process /bin/x a.b } | track_process { p } | "^/bin/x a\\.b$"
    track_file f { file /f } | track_file { f weight 0 reverse } | invert = true, required = true
    track_file f { file /f } | track_file { f } | # Warning: track_file f is converted as if
    "#,
    );
}

#[test]
fn a_script_that_stops_keepalived_is_a_loss() {
    let main = instance("vrrp_script s { script /s }", "track_script { s }");
    for (script, losses) in [
        ("pidof nginx || systemctl stop keepalived", 1),
        ("kill $(cat /run/keepalived.pid)", 1),
        ("killall -0 nginx >/etc/keepalived/log # for keepalived", 0),
    ] {
        let result = convert_files(&["a", "b"], &[("/k", &main), ("/s", script)]);
        assert_eq!(result.losses.len(), losses, "{}", shown(&result));
    }
}

#[test]
fn virtual_servers_become_balance_tables() {
    assert_cases(
        r#"
    virtual_server 10.0.0.20 80 { real_server 10.0.0.31 81 {} } | - | method = "nat"
        | servers = ["10.0.0.31:81"] | check = false | sync = false | !warning
    virtual_server 10.0.0.20 80 { lb_kind DR;delay_loop 5;real_server 10.0.0.31 81 { weight 2;
        TCP_CHECK {} };sorry_server 127.0.0.1 80;persistence_timeout;inhibit_on_failure } | -
        | { tcp = "{host}:81", every = "3s", timeout = "5s" } | fallback = "127.0.0.1"
        | { address = "10.0.0.31", weight = 2 } | persistence = "6m" | quiescent = true
    virtual_server 10.0.0.20 443 { virtualhost w;real_server 10.0.0.31 443 { SSL_GET { url {
        path /x;status_code 204;regex "o k" } url { digest 0 } } } } | - | # Warning: `digest`
        | "https://{host}:{port}/x", verify = false, status = 204, matches = "o k", host = "w"
    virtual_server fwmark 3 { lb_algo sh;sh-port;real_server fd00::1 { PING_CHECK {} }
        real_server fd00::2 { MISC_CHECK { misc_path "/m fd00::2" } } } | - | fwmark6 = 3
        | icmp = "{host}" | ["/m", "{host}"], user = "root", strict = true | "sh-port"]
    virtual_server_group g { 10.0.0.20-21 53 };virtual_server group g { protocol UDP;ops;
        real_server 10.0.0.31 53 { DNS_CHECK { type A;name x } } } | - | one_packet = true
        | listen = "10.0.0.21:53" | dns = "{host}:{port}", name = "x" | # Warning | group = "V"
    global_defs { lvs_sync_daemon e1 V };virtual_server 10.0.0.20 25 { real_server 10.0.0.31 25 {
        SMTP_CHECK { host { connect_port 26 } } } } | - | smtp = "{host}:26" | sync = "e1"
    virtual_server 10.0.0.20 80 {;@a real_server 10.0.0.1 80 {};@b real_server 10.0.0.2 80 {};}
        | - | # Warning | differing definitions
    global_defs { lvs_timeouts tcp 7200 udp 9 };virtual_server 10.0.0.20 80 {
        real_server 10.0.0.31 80 {} } | - | tcp_timeout = "2h" | udp_timeout = "9s" | !warning
    virtual_server 10.0.0.20 80 { protocol SCTP } | - | # Warning | ![[balance]]
    "#,
    );
}
