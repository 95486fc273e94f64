//! Nothing in `mon.cf` and `auth.cf` is dropped silently. The keywords are taken from Debian's mon.
use super::scene::Directory;
use latido_config::Diagnostic;
use latido_config::monitor::{AlertBy, Auth, MonPlan, MonitorBy, read_mon_cf};
use latido_testing::repository;

/// Every keyword accepts at least one of these values.
const VALUES: [&str; 7] = ["7", "7m", "yes", "hm", "w:s", "hr {7}", "userfile"];

/// The source of one of mon's functions.
fn function(name: &str) -> String {
    let mon = std::fs::read("/usr/sbin/mon").expect("mon is installed");
    let mon = String::from_utf8_lossy(&mon);
    let rest = mon.split_once(&format!("\nsub {name} {{")).expect(name).1;
    rest.split_once("\n}").expect("its end").0.to_owned()
}

/// The words that a variable is compared with.
fn compared(code: &str, variable: &str) -> Vec<String> {
    let word = |rest: &str| rest.split(['"', '\'']).nth(1).map(str::to_owned);
    code.split(&format!("({variable} eq ")).skip(1).filter_map(word).collect()
}

fn read(directory: &Directory, text: &str) -> (MonPlan, Vec<Diagnostic>) {
    read_mon_cf(&directory.write("mon.cf", text))
}

#[track_caller]
fn says(found: &[Diagnostic], expected: &[(usize, &str)]) {
    let said: Vec<_> = found.iter().map(|it| (it.line, &it.message)).collect();
    let fits = |(said, expected): (&(usize, &String), &(usize, &str))| {
        said.0 == expected.0 && said.1.contains(expected.1)
    };
    assert!(said.len() == expected.len() && said.iter().zip(expected).all(fits), "{said:#?}");
    assert!(!found.iter().any(Diagnostic::is_error), "{said:#?}");
}

#[test]
fn each_mon_keyword_is_used_or_reported() {
    let code = function("read_cf");
    let (globals, others) = (compared(&code, "$1"), compared(&code, "$var"));
    assert!(globals.len() >= 33 && others.len() >= 32, "{globals:?} {others:?}");
    // All code that reads a plan, except the parser's own keyword table.
    let users = std::process::Command::new("grep")
        .args(["-rh", "--include=*.rs", "--exclude=keywords.rs", "--exclude=mon_cf.rs", ""])
        .args([repository("src/companions/mon"), repository("src/base/config/monitor")])
        .output();
    let users = String::from_utf8(users.expect("grep runs").stdout).expect("text");
    let directory = Directory::new();
    let empty = read(&directory, "watch w\nservice s\nperiod\n").0;
    let places = globals.iter().map(|word| (word, &["{} = {v}\nwatch w\nservice s\nperiod\n"][..]));
    let within = ["watch w\nservice s\n{} {v}\nperiod\n", "watch w\nservice s\nperiod\n{} {v}\n"];
    for (keyword, places) in places.chain(others.iter().map(|word| (word, &within[..]))) {
        let texts = places.iter().flat_map(|place| VALUES.map(|it| place.replace("{v}", it)));
        let mut tried = texts.map(|text| read(&directory, &text.replace("{}", keyword)));
        let (plan, found) = tried.find(|it| !it.1.iter().any(Diagnostic::is_error)).expect(keyword);
        let is_named = found.iter().any(|it| it.message.contains(&format!("`{keyword}` has no")));
        let is_block = ["service", "period"].contains(&keyword.as_str());
        let is_used = plan != empty && (is_block || users.contains(&format!("\"{keyword}\"")));
        assert!(is_named != is_used, "{keyword}: {found:?}");
    }
}

#[test]
fn a_line_or_word_without_effect_is_reported() {
    let text = "maxprocs = 500\nhistlength = 5\nhistlength = 6\nauthtype = userfile ldap\n\
        clientallow = 10.0.0.\\d+ (?!10).*\ndep_behavior = m\nhostgroup w a\nhostgroup w b\n\n\
        watch w x\nservice s\ninterval 1m\nmonitor tcp.monitor -p 80\nmonitor tcp.monitor -p 81\n\
        dep_behavior a\nperiod\nnumalerts 1\nnumalerts 2\nalert notify.alert ana\n\
        alert notify.alert\nperiod hr {1}\nnumalerts 3\n\ndep_behavior = a\n";
    says(
        &read(&Directory::new(), text).1,
        &[
            (1, "no more than 128 monitors"),
            (2, "this `histlength` has no effect: line 3 replaces it"),
            (4, "`authtype = ldap`"),
            (5, "`(?!10).*` requires Perl"),
            (7, "this `hostgroup` has no effect"),
            (10, "`x` has no effect"),
            (13, "this `monitor` has no effect: line 14"),
            (17, "this `numalerts` has no effect"),
            (19, "`ana` has no effect"),
        ],
    );
}

#[test]
fn each_auth_cf_rule_is_applied_or_reported() {
    let code = function("client_command");
    let list = code.split_once("/^(dump|").and_then(|it| it.1.split_once(')')).expect("a list").0;
    let commands: Vec<&str> = list.split('|').map(str::trim).chain(["dump"]).collect();
    assert!(commands.len() >= 24, "{commands:?}");
    let directory = Directory::new();
    let rules = |text: &str| {
        directory.write("auth.cf", text);
        Auth::of(&read(&directory, "").0)
    };
    for command in commands {
        let (auth, found) = rules(&format!("{command}: ana\n"));
        let is_guarded = code.contains(&format!("\"{command}\" && check_auth"))
            || code.contains(&format!("\"{command}\"  && check_auth"))
            || code.contains(&format!("\"{command}\"&& check_auth"));
        assert!(auth.is_some_and(|auth| auth.allows(Some("ana"), command)));
        let named = [(1, &*format!("`{command}`"))];
        says(&found, if is_guarded { &[] } else { &named });
    }
    let text = "akc: ana\nack: ana luis\nhost ana sec:ret\ntrap section\n10.0.0.1 * *\n* * *\n";
    let expected = [
        (1, "unknown command `akc`"),
        (2, "invalid user name"),
        (3, "unknown command"),
        (5, "host `*` overrides it"),
    ];
    let found = rules(text).1;
    says(&found, &expected);
    assert!(found[2].message.ends_with("unknown command"), "it may be a password: {found:?}");
}

#[test]
fn a_custom_program_is_run_or_reported() {
    let directory = Directory::new();
    let own = ["disk.monitor", "https.monitor", "ssh.monitor", "ntp.monitor", "ping"];
    for name in own.iter().chain(&["http.monitor", "file.alert"]) {
        directory.write(name, "#!/bin/sh\n");
    }
    let (plan, found) = read(
        &directory,
        "mondir = {shared}\nalertdir = {shared}\nwatch w\nservice a\nmonitor http.monitor\n\
         service b\nmonitor tcp.monitor -t 0.5\nperiod\nalert file.alert log\n\
         service c\nmonitor imap.monitor\n",
    );
    for name in own {
        let by = MonitorBy::Program(directory.0.join(name), vec!["90".into()]);
        assert_eq!(plan.monitor_by(&format!("{name} 90 ;;")), Ok((by, false)));
    }
    let by = plan.alert_by("file.alert -g other log").expect("it is there").0;
    assert_eq!(by, AlertBy::Program(directory.0.join("file.alert")));
    let expected = [
        (5, "/http.monitor is not run"),
        (7, "`-t 0.5`"),
        (9, "/file.alert is not run"),
        (11, "ANONYMOUS"),
    ];
    says(&found, &expected);
}

#[test]
fn a_macro_that_loops_does_not_hang_the_check() {
    let directory = Directory::new();
    let expand = |text: &str| read_mon_cf(&directory.write("mon.m4", text));
    let (plan, found) = expand("define(`NAME', `web')dnl\nwatch NAME\nservice s\n");
    assert!(plan.service("web", "s").is_some() && found.is_empty(), "{found:?}");
    for (text, words) in [
        (format!("define(`a', `{} a')a", "-".repeat(9999)), "m4 output exceeds 4 MiB"),
        ("define(`a', `a')a".to_owned(), "m4 timed out after 10 s"),
        ("`open".to_owned(), "end of file in string"),
    ] {
        let found = expand(&text).1;
        assert!(found[0].is_error() && found[0].message.contains(words), "{found:?}");
    }
}
