//! The entries `ldirectord` and `LVSSyncDaemonSwap` in haresources.
use super::ldirectord::{WEB, fixture, latido, sorted};
use super::written::is_written_whole;
use super::*;
use latido_config::{identity, subject};
use latido_import::for_reload;
use proptest::prelude::*;
use proptest::sample::select;

fn cluster(haresources: &str, cf: &str) -> Dir {
    let dir = Dir::heartbeat(None, Some(haresources), None);
    dir.write("ldirectord.cf", cf);
    dir
}

fn opt_in(dir: &Dir) -> Loaded {
    dir.write("ha.cf", format!("{HA_CF}env LATIDO_LDIRECTORD=builtin\n"));
    dir.load()
}

#[test]
fn installed_scripts_run_until_the_opt_in_which_peers_do_not_notice() {
    for name in ["dns-pair", "mail-masq", "web-gate"] {
        let line = fixture(name, "haresources").replace("norte", "alpha");
        let dir = cluster(&line, &fixture(name, "ldirectord.cf"));
        fs::create_dir(dir.0.join("resource.d")).unwrap();
        dir.write("resource.d/ldirectord", "");
        dir.write("resource.d/LVSSyncDaemonSwap", "");
        let old = good(&dir.load()).clone();
        assert!(!old.balance.is_used());
        assert!(latido("migrate --ha-dir", &dir.0).2.contains("env LATIDO_LDIRECTORD=builtin"));

        let loaded = opt_in(&dir);
        let new = good(&loaded);
        assert_eq!(sorted(&new.balance.rules()), sorted(&fixture(name, "EXPECT")));
        assert_eq!(new.balance.sync.is_some(), line.contains("LVSSync"));
        assert_eq!(new.balance.sync.is_none(), said(&loaded).contains("no connection sync"));
        assert_eq!((old.digest(), differences(&old, new)), (new.digest(), Vec::new()));
        for (old, new) in old.groups[0].resources.iter().zip(&new.groups[0].resources) {
            assert_eq!((identity(old), subject(old)), (identity(new), subject(new)));
        }
        is_written_whole(&dir, &loaded);
        let preferred = load(&ConfigSource::HeartbeatScripts(dir.0.to_path_buf()));
        assert!(!good(&preferred).balance.is_used());
    }
}

#[test]
fn each_group_has_its_file() {
    let lines = "alpha 10.1.1.5 ldirectord LVSSyncDaemonSwap::master::eth1::7\n\
                 beta 10.1.1.6 ldirectord::b.cf\n";
    let dir = cluster(lines, WEB);
    only_error(&opt_in(&dir), 0, "does not exist", "each node needs a copy");
    fs::create_dir(dir.0.join("conf")).unwrap();
    dir.write("conf/b.cf", WEB.replace("10.1.1.5", "10.1.1.6"));
    let loaded = dir.load();
    let balance = &good(&loaded).balance;
    assert!(balance.services.iter().map(|it| &it.group).eq(["10.1.1.5", "10.1.1.6"]));
    assert_eq!(balance.sync.as_ref().map(|it| (&*it.interface, it.id)), Some(("eth1", 7)));
    assert!(!said(&loaded).contains("not on this machine"), "{}", said(&loaded));
}

#[test]
fn without_ldirectord_a_bad_file_allows_a_start_but_no_reload() {
    let dir = cluster("alpha 10.1.1.5 ldirectord::ldirectord.cf\n", WEB);
    let active = good(&dir.load()).clone();
    assert!(active.balance.is_used(), "this test requires that ldirectord is not installed");
    assert_eq!(good(&for_reload(dir.load(), &active)), &active);

    let file = dir.write("ldirectord.cf", format!("{WEB} sheduler=rr"));
    assert!(!good(&dir.load()).balance.is_used() && find(&dir.load(), "sheduler").stops_group);
    only_error(&for_reload(dir.load(), &active), 3, "unknown directive", "`scheduler`");

    fs::remove_file(file).unwrap();
    assert!(!good(&dir.load()).balance.is_used());
    only_error(&for_reload(dir.load(), &active), 1, "missing or invalid", "ldirectord.cf");
}

const HEADS: &[&str] = &[
    "virtual=10.1.1.5:80\n real=10.1.1.31->10.1.1.33 gate\n real=127.0.0.1:81 masq 0 l:1 u:2",
    "virtual=10.1.1.5:53\n real=10.1.1.31:54 ipip\n real=10.1.1.32 masq \"a\", \"b\"",
    "virtual=10.1.1.5:0\n persistent=9\n netmask=0.0.0.0\n real=10.1.1.31:80 gate",
    "virtual=7\n real=10.1.1.31:80 gate\n fallback=10.1.1.40:81 masq",
    "virtual6=[fd00::5]:443\n real6=[fd00::31] gate\n netmask=64",
    "virtual6=7",
];
const LINE: &str = concat!(
    "service=(https?|dns|smtp|ftp|simpletcp|sip|none)|checktype=(connect|ping|external|on|off|3)|",
    r#"request="[ -"$-~ñ“\x{a0}]{0,9}"|receive="[a-c"'{. ñ]{0,6}"|checkcommand=/[a{} ]{0,4}|"#,
    "(checkport|checktimeout|checkinterval|failurecount|persistent)=[1-9][0-9]{0,2}|",
    "(ops|quiescent)=yes|scheduler=(sh|mh|rr)|schedflags=flag-[1-3]|httpmethod=HEAD|virtualhost=a?",
);

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 200, failure_persistence: None, ..ProptestConfig::default()
    })]

    #[test]
    fn a_saved_configuration_is_equal(
        globals in "(fallback=127\\.0\\.0\\.1\n)?(fallback6=\\[::1\\]\n)?(maintenancedir=/a\n)?",
        head in select(HEADS),
        lines in prop::collection::vec(LINE, 0..14),
        entries in "ldirectord(::ldirectord\\.cf)?( LVSSyncDaemonSwap::master)?",
    ) {
        let text = format!("{globals}{head}\n {}", lines.join("\n "));
        let dir = cluster(&format!("alpha 10.1.1.5 {entries}"), &text);
        is_written_whole(&dir, &opt_in(&dir));
    }
}
