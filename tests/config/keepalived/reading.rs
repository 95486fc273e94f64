//! The syntax of `keepalived.conf` as keepalived 2.2.7 reads it, and the reader's limits.
use super::*;

#[test]
fn odd_files_mean_what_they_mean_to_keepalived() {
    assert_cases(
        r#"
    - | - | prefer = ["a", "b"] | dead = "3s" | !warning | !failback =
    - | @b priority 120#0 | prefer = ["b", "a"]
    - | @^a priority 120!0 | prefer = ["b", "a"]
    - | priority 300 | # Warning: `priority 300` | failback = "manual"
    - | state master;nopreempt | # Warning: `state master` | failback = "manual"
    - | state MASTER;nopreempt | `nopreempt` never worked
    - | virtual_ipaddress{10.0.0.21 10.0.0.22} | "10.0.0.21/32" | # Warning: `10.0.0.22`
    - | virtual_ipaddress;{;10.0.0.21;} | "10.0.0.21/32" | !warning
    - | unicast_peer 10.0.0.2;nopreempt | has no `{` | has no `}` | "multicast" | !manual
        | # Warning: `10.0.0.2` after
    - | typo {;};nopreempt | # Warning: `typo` is not understood | `nopreempt` is not understood
    $A=10.0.0.21 | virtual_ipaddress { ${A}/24;$A/8 } | "10.0.0.21/24" | # Warning: `$A/8`
    $A= \;advert_int $B \;nopreempt;$B=2 | $A | dead = "6s" | manual
    - | notify_stop ${_PWD}/${_INSTANCE} | exec = { a = ["/k/a"], b = ["/k/b"] }
    ~SEQ(i, 2) x | - | error: ~SEQ is not supported
    ~LST(i, a) x | - | error: ~LST is not supported
    - | track_script { s };};vrrp_script s { script /s | never worked | !track =
    vrrp_script s { script /s } | - | `vrrp_script s` is not used
    vrrp_script s { script /s x } | track_script { s } | exec = ["/s"] | unquoted arguments
    vrrp_script s { script "ps 'a #b' && c" } | track_script { s }
        | ["/usr/bin/ps", "a #b", "&&", "c"] | without a shell
    vrrp_script s { script "</dev/tcp/x/80" } | track_script { s } | "-c", "</dev/tcp/x/80"]
    vrrp_script s { script /missing } | track_script { s } | # Warning: /missing is missing
    - | notify_master /n ana staff;notify_master /m | ["/n"], user = "ana", group = "staff"
    - | notify_master /n MASTER | # Warning: `notify_master` is not converted
    include none/* | - | matches no file
    vrrp_instance W { interface eth0 } | - | error: an instance needs
    "#,
    );
}

#[test]
fn every_word_that_is_not_understood_is_a_loss() {
    assert_cases(
        r#"
    - | novel 1 | # Warning: `novel` is not understood | !ignores
    - | garp_master_dleay 1 | # Warning: `garp_master_dleay` is not understood
    global_defs { smtp_sever mail } | - | # Warning: `smtp_sever` is not understood
    - | advert_int 2s | # Warning: `advert_int 2s` is not understood | !ignores
    - | advert_int 2 nopreempt | # Warning: `nopreempt` after `advert_int`
    - | nopreempt off | # Warning: `off` after `nopreempt`
    - | smtp_alert never | # Warning: `never` after `smtp_alert`
    - | unicast_src_ip me | # Warning: `unicast_src_ip me`
    - | virtual_ipaddress { 10.0.0.9/255.0.0.0 } | # Warning: the prefix length `255.0.0.0`
    - | virtual_ipaddress x { 10.0.0.9 } | # Warning: `x` after `virtual_ipaddress`
    - | track_interface { e1 weight 0 inverse } | # Warning: `inverse` after `e1`
    - | notify_stop /n ana staff now | # Warning: `now` after `notify_stop`
    - | @a unicast_peer { 10.0.0.2 min_ttl 9 };@b unicast_peer { 10.0.0.1 } | !warning
    - | use_vmac v group 3 | # Warning: `group` after `use_vmac`
    - | use_vmac v 01:11:22:33:44:55 | # Warning: `01:11:22:33:44:55` after | "00:00:5e:00:01:07"
    global_defs { lvs_sync_daemon e1 V port 9;lvs_timeouts sctp 5 };virtual_server 10.0.0.20 80 {
        real_server 10.0.0.31 80 {} } | - | # Warning: `port` after | # Warning: `sctp` after
    "#,
    );
}

#[test]
fn includes_are_sorted_and_relative_to_the_including_file() {
    let files = [
        ("/k/main", &*instance("", "include d/[0-9]*.conf")),
        ("/k/d/2.conf", "include e/last"),
        ("/k/d/1.conf", "advert_int 2\r\nnopreempt"),
        ("/k/d/3.conf.old", "advert_int 3"),
        ("/k/d/e/last", "\tadvert_int 4"),
    ];
    let text = shown(&convert_files(&["a", "b"], &files));
    assert!(text.contains("dead = \"12s\"") && text.contains("manual"), "{text}");
}

#[test]
fn passwords_are_compared_but_never_shown() {
    assert_cases(
        "
    - | authentication { auth_type PASS;@a auth_pass hunter22a;@b auth_pass hunter22b;} | !warning
    - | authentication { auth_type PASS;@a auth_pass hunter;@b auth_pass x;} | disagree | !hunter
    - | authentication { auth_pas hunter } | # Warning | !hunter
    - | authentication { auth_pass;hunter } | # Warning | !hunter
    - | authentication { auth_pass a}hunter } | warning | !hunter
    - | auth_pass hunter#hunter | # Warning | !hunter
    $P=hunter | unicast_peer x;authentication { auth_type PASS auth_pass $P } | # Warning | !hunter
    ",
    );
}

#[test]
fn limits_are_errors_that_name_the_limit() {
    let each = |count, form: &str| {
        String::from_iter((0..count).map(|it: u32| form.replace('N', &it.to_string())))
    };
    let bomb = (0..7).map(|it| format!("$A{it}={};", format!("${{A{}}}", it + 1).repeat(50)));
    let track = |count, form| instance("", &format!("track_interface {{{}}}", each(count, form)));
    for (text, limit) in [
        ("#".repeat(131_073), "128 KiB"),
        ("include main".into(), "8 levels of `include`"),
        ("include none;".repeat(256), "256 files"),
        ("$A=$A;$A".into(), "8 levels of `$`"),
        (String::from_iter(bomb) + "$A7=;$A0", "1 MiB"),
        (each(257, "$AN=;"), "256 `$` definitions"),
        ("{".repeat(20_001), "20,000 statements"),
        ("x".repeat(2049), "2048 bytes"),
        (each(129, "vrrp_instance N {}"), "1 to 128"),
        (track(33, "ethN;"), "at most 32"),
        (track(9, "ethN weight 1;"), "8 of them"),
        (track(257, "ethN;"), "256 entries"),
        (instance("virtual_server ::1-ffff 80 {}", ""), "256 virtual services"),
    ] {
        let result = convert(&text);
        let is_it = |one: &Diagnostic| one.is_error() && one.message.contains(limit);
        assert!(result.toml.is_none() && result.diagnostics.iter().any(is_it), "{limit}");
    }
    let flooded = convert(&instance(&each(500, "enable_traps N;"), "virtual_rules {}"));
    assert_eq!(flooded.losses, ["`virtual_rules` is not converted"]);
}
