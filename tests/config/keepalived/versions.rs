//! Files whose meaning depends on the version of keepalived.
use super::*;

/// The conversion for nodes on which `keepalived --version` prints this.
fn under(output: &str) -> impl Fn(&str) -> KeepalivedConversion {
    let version = KeepalivedVersion::printed_in(output);
    move |text| {
        let text = text.replace(';', "\n");
        let files = MemoryFiles(&[("/k", &text)]);
        let nodes = ["a", "b"].map(|name| KeepalivedNode { version, ..node(name, &files) });
        convert_keepalived(&nodes, Path::new("keys"))
    }
}

#[test]
fn a_newer_keepalived_has_more_syntax_and_unknown_quirks() {
    assert_cases_with(
        under("Keepalived v2.4.1 (07/01,2026)"),
        r#"
    - | - | !warning
    vrrp_script s { script /s;interval 0.5;timeout 10.5 } | track_script { s }
        | every = "500ms", timeout = "10.5s" | !warning
    - | auth_hmac {;key 1 hunter;};notify_master /n | ["/n"] | !hunter | !warning
    - | novel {;inner {;hunter;};};notify_master /n | # Warning: the block | ["/n"] | !hunter
    - | state MASTER;nopreempt | # Warning: if version 2.4.1 behaves like 2.2.7: `nopreempt`
    - | use_vmac name v netlink_notify_msg;virtual_ipaddress { 10.0.0.9 dev v } | !"v"
    "#,
    );
}

#[test]
fn newer_syntax_is_a_loss_under_an_older_or_unknown_keepalived() {
    let cases = r#"
    - | - | !warning
    vrrp_script s { script /s;timeout 10.5 } | track_script { s } | # Warning: `timeout 10.5`
    - | auth_hmac {;key 1 hunter;};notify_master /n | # Warning: `auth_hmac` | ["/n"] | !hunter
    "#;
    assert_cases(cases);
    assert_cases_with(under(""), cases);
    assert_cases_with(under(""), "- | notify /n;notify /m | # Warning: if your version behaves");
}
