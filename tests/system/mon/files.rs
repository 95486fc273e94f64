//! Handling of mon's files by `latido check --mon` and `latido migrate --mon`.
use super::scene::{Cluster, Directory};
use crate::world::{PROGRAM, fixture, run};
use latido_config::monitor::read_mon_cf;
use latido_config::plan_of;
use std::path::Path;

fn check(file: &Path) -> (i32, String) {
    let (code, output, errors) = run(&["check", "--mon", &file.to_string_lossy()]);
    (code, output + &errors)
}

#[test]
fn the_founding_clusters_file_works_and_means_the_same_as_toml() {
    let file = fixture("web-mail-dns").join("mon.cf");
    let (code, text) = check(&file);
    assert!(code == 0 && text.contains("watches   4, with 8 services"), "{text}");
    assert!(text.contains("lets anyone who can reach that port disable alerts"), "{text}");
    let (code, tables, _) = run(&["migrate", "--mon", &file.to_string_lossy()]);
    assert_eq!(code, 0);
    assert_eq!(plan_of(&tables), Ok(read_mon_cf(&file).0.standing_alone()), "{tables}");
}

#[test]
fn debians_own_file_works() {
    let (code, text) = check(Path::new("/etc/mon/mon.cf"));
    assert_eq!(code, 0, "{text}");
}

#[test]
fn mon_cf_is_read_however_an_editor_has_saved_it() {
    let text = std::fs::read_to_string(fixture("web-mail-dns").join("mon.cf")).expect("a fixture");
    let text = text.replace("respuesta ping", "conexión");
    let directory = Directory::new();
    let file = directory.write("mon.cf", &text);
    let expected = read_mon_cf(&file).0;
    let latin: Vec<u8> = text.chars().map(|c| c as u8).collect();
    let windows = format!("\u{feff}{}", text.replace('\n', " \r\n")).into_bytes();
    let pasted = text.replace("    ", "\u{a0}\t").trim_end().as_bytes().to_vec();
    for bytes in [latin, windows, pasted] {
        std::fs::write(&file, bytes).expect("written");
        assert_eq!(read_mon_cf(&file).0, expected);
    }
}

#[test]
fn each_error_is_reported_with_its_line_and_the_rest_is_watched() {
    let directory = Directory::new();
    let text = "pidfile = /run/mon.pid\nmaxproc = 5\nwatch a\n service b\n  interval 90\n  monitor nothing.monitor\n  \
                depend a:c a:d\n  period hr {25}\n   alert mail.alert \\\n    root\n   upalertafter 1m\n\n service lost\n";
    let file = directory.write("mon.cf", text);
    let (code, said) = check(&file);
    assert_eq!(code, 1);
    for (line, words) in [
        (1, "has no effect"),
        (2, "unknown variable `maxproc`"),
        (5, "invalid value `90` for `interval`"),
        (6, "program nothing.monitor does not exist"),
        (7, "mon 1.3.6 cannot parse this"),
        (7, "unknown service a:c"),
        (8, "invalid period"),
        (11, "mon 1.3.6 sends it"),
        (13, "to the next empty line is ignored"),
    ] {
        let found = said
            .split("\n\n")
            .any(|part| part.contains(words) && part.contains(&format!("mon.cf:{line}:")));
        assert!(found, "no `{words}` for line {line} in:\n{said}");
    }
    assert!(said.contains("did you mean `maxprocs`?"), "{said}");
    let plan = read_mon_cf(&file).0;
    assert_eq!(
        plan.service("a", "b").expect("it is kept").alerts().collect::<Vec<_>>(),
        ["mail.alert root"]
    );
    assert_eq!(run(&["migrate", "--mon", &file.to_string_lossy()]).0, 1);
}

#[test]
fn an_unrelated_file_is_not_accepted_as_an_empty_mon_cf() {
    let directory = Directory::new();
    let (code, said) = check(&directory.write("mon.cf", "root:x:0:0:root:/root:/bin/sh\n"));
    assert!(code == 1 && said.contains("no valid service found"), "{said}");
    let (code, said) = check(&directory.write("mon.cf", "# Nothing yet.\nmaxprocs = 5\n"));
    assert!(code == 0 && said.contains("no services are defined"), "{said}");
}

#[test]
fn a_restart_of_an_unknown_resource_is_reported() {
    let site = Cluster::new("", "", "");
    let alerts = ["10.77.0.100/24", "web/10.77.0.100/24", "htpd"];
    let alerts: String = alerts.map(|name| format!("alert restart.alert {name}\n")).concat();
    site.write_mon_cf(&format!("watch a\nservice b\ntraptimeout 1h\nperiod\n{alerts}"));
    let file = site.path("pi", "latido.toml");
    let said = site.shell("pi", &format!("{PROGRAM} check --config {file} 2>&1"));
    assert!(said.contains("`restart.alert htpd` matches no resource"), "{said}");
    assert_eq!(said.matches("matches no resource").count(), 1, "{said}");
}
