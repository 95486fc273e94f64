//! Secrets in the diagnostics of valid and broken files, and in the names of resources.
use super::*;
use latido_config::monitor::read_mon_cf;
use latido_config::{describe, identity, subject};

#[track_caller]
fn assert_hidden(diagnostics: &[Diagnostic], input: &str) {
    let shown = |one: &Diagnostic| format!("{}\n{one}\n{}\n", one.render(false), one.json());
    let shown = String::from_iter(diagnostics.iter().map(shown));
    assert!(shown.contains("***"), "nothing is quoted of {input}:\n{shown}");
    assert!(!shown.contains("SECRET") && !shown.contains("raspberry"), "{shown}");
}

#[test]
fn a_diagnostic_of_latido_toml_quotes_no_secret() {
    for resource in [
        r#"{ service = "a", check = { http = "ftp://ana:raspberry@nas/SECRET1?x=SECRET2" } }"#,
        r#"{ service = "a", check = { http = "ana:raspberry@nas/ SECRET1" } }"#,
        r#"{ service = "a", check = { tcp = "nas:1", send = "AUTH raspberry\r\n", x = 1 } }"#,
        r#"{ service = "a", check = { exec = ["db", "raspberry", "-pSECRET1"], x = 1 } }"#,
        r#"{ run = ["/bin/db", "raspberry"], env = { A = "SECRET1" }, x = 1 }"#,
        r#"{ script = "/bin/db", args = ["raspberry"], x = 1 }"#,
        r#"{ ocf = "a:b:c", passwd = "raspberry", other = "SECRET1", params = { a = "SECRET2" } }"#,
        r#"{ mount = "a", device = "//nas/a", options = "user=ana,password=raspberry" }"#,
        r#"{ run = ["/bin/db", "--password", "raspberry" "SECRET1"] }"#,
        r#"{ run = [“/bin/db”, “SECRET1”] }"#,
    ] {
        let (_dir, loaded) = Dir::toml(&TOML.replace(r#"{ service = "vsftpd" }"#, resource));
        assert_hidden(&loaded.diagnostics, resource);
    }
    for table in [
        "[[notify]]\nwebhook = \"ntfy.sh/raspberry\"",
        "[[notify]]\nwebhook = https://ntfy.sh/raspberry",
        "[[notify]]\nwebhook = \"https://ntfy.sh/raspberry",
        "[[notify]]\nping = \"https://nas/a#SECRET1\"",
        "[[notify]]\nmqtt = \"tcp://ana:raspberry@nas\"",
        "[[notify]]\nmqtt = \"nas\"\npassword = \"raspberry\"",
        "[[notify]]\nmqtt = \"nas\"\npassword = raspberry",
        "[[watch]]\nname = \"a\"\nhosts = [\"a\"]\nmonitor = \"x.monitor -c raspberry 'open\"",
        "[environment]\nTOKEN = \"SECRET1\"\nTOKEN = \"SECRET1\"",
    ] {
        let (_dir, loaded) = Dir::toml(&format!("{TOML}{table}\n"));
        assert_hidden(&loaded.diagnostics, table);
    }
}

#[test]
fn a_diagnostic_of_another_programs_file_quotes_no_secret() {
    let haresources = "alpha 10.1.1.5/24/eth0 missing::ana::SECRET1\n";
    assert_hidden(&Dir::heartbeat(None, Some(haresources), None).load().diagnostics, haresources);
    let hacf = format!("{HA_CF}respawn nobody missing --token SECRET1\n");
    assert_hidden(&Dir::heartbeat(Some(&hacf), None, None).load().diagnostics, &hacf);
    let dir = Dir::new();
    let mon_cf = "watch a\n service b\n  interval 1m\n  monitor none.monitor -c raspberry\n  \
                  period\n   alert none.alert SECRET1\n";
    assert_hidden(&read_mon_cf(&dir.write("mon.cf", mon_cf)).1, mon_cf);
}

#[test]
fn a_resource_is_shown_without_its_secrets_but_identified_with_them() {
    let haresources = "alpha 10.1.1.5/24/eth0 shop::ana::raspberry \
                       Filesystem:://nas/a::/a::cifs::user=ana,password=raspberry\n";
    let loaded = Dir::heartbeat(None, Some(haresources), None).load();
    let [_, script, mount] = &good(&loaded).groups[0].resources[..] else { panic!("three") };
    assert_eq!(script.name, "shop::ana::***");
    assert_eq!(mount.name, "Filesystem:://nas/a::/a::cifs::user=ana,password=***");
    for resource in [script, mount] {
        assert!(!describe(resource).contains("raspberry"));
        let identities = [subject(resource), identity(resource), resource.full_name()];
        assert!(identities.iter().all(|it| it.contains("raspberry")), "{identities:?}");
    }
}
