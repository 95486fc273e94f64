//! A comparison with Debian's mon in virtual time. The same `mon.cf` and failures must give the
//! same alerts in the same minutes, except for the bugs of mon in docs/from-mon.md.
use super::scene::Directory;
use latido_config::monitor::{Moment, is_in_period, read_mon_cf};
use latido_mon::Trap;
use latido_mon::virtual_time::SimSite;
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::Path;
use std::process::Command;

/// The time zone of Madrid.
const ZONE: &str = "CET-1CEST,M3.5.0,M10.5.0/3";
/// 23:00:20 before each daylight saving change of 2026. Monitors then run in mid-minute, because
/// mon is sometimes a second late.
const SPRING: u64 = 1_774_735_220;
const AUTUMN: u64 = 1_792_875_620;

/// A service's name, its configuration, and its state in each minute (`?` for random).
type Case = (&'static str, &'static str, &'static str);

/// Cases that count failures or time, tested with long random sequences.
const COUNTS: &[Case] = &[
    ("each", "period;alert a;upalert u", "?"),
    ("every", "period;alert a;upalert u;alertevery 5m", "?"),
    ("summary", "period;alert a;alertevery 7m summary", "?"),
    ("detail", "period;alert a;upalert u;alertevery 5m observe_detail", "?"),
    ("ignore", "period;alert a;upalert u;alertevery 5m ignore_summary", "?"),
    ("strict", "period;alert a;alertevery 20m strict", "?"),
    ("row", "period;alert a;upalert u;alertafter 3", "?"),
    ("time", "period;alert a;upalert u;alertafter 3m", "?"),
    ("within", "period;alert a;upalert u;alertafter 3 5m", "?"),
    ("all", "period;alert a;upalert u;alertafter 2 4m;alertevery 3m;numalerts 3", "?"),
    (
        "exits",
        "period;alert exit=1 one;alert exit=2-4 more;period b:;alert c;alertexitrange 3",
        "?",
    ),
];

/// Cases that depend on the time of day.
const NIGHT: &[Case] = &[
    ("midnight", "period hr {23-0};alert a;upalert u;period wd {Sun} hr {1am 3am};alert b", "?"),
    ("two", "period hr {2};alert a;upalert u;alertevery 10m;period wd {Sat};alert b", "?"),
    (
        "minutes",
        "period min {50-10} hr {10pm-2am}, md {25 29} min {30};alert a;period none;alert n",
        "?",
    ),
];

/// Cases with dependencies, traps and commands.
const DAY: &[Case] = &[
    ("router", "interval 20s;period;alert a;numalerts 1", "....aaaa....bb......"),
    ("other", "interval 20s", "......aaaa.........."),
    ("behind", "depend SELF:router;period;alert a;upalert u", "..aaaaaaaa.aaaa....."),
    ("middle", "interval 20s;depend w:router", ".........a.........."),
    ("deep", "depend w:middle;period;alert a", "...aaaaaaaaaaaaaa..."),
    ("either", "depend w:router || w:other;period;alert a", "..aaaaaaaaaaaaaa...."),
    ("unless", "depend !(w:router && w:other);period;alert a", "..aaaaaaaaaaaaaa...."),
    ("unasked", "depend w:router;dep_behavior m;period;alert a;upalert u", "..aaa.....aaaaa....."),
    ("hosts", "depend w:router;dep_behavior hm;period;alert a;upalert u", "..bbbbbbbbbbbbbb...."),
    ("hostdepend", "hostdepend w:other;period;alert a", "..bbbbbbbbbbbbbb...."),
    (
        "excluded",
        "exclude_hosts a;exclude_period min {5-7};period;alert a;upalert u",
        "..aabbbbbb..........",
    ),
    ("sooner", "interval 4m;failure_interval 1m;period;alert a;upalert u", "...aaaa....aaa......"),
    ("told", "redistribute r.alert r;period;alert a;upalert u", "..aab..............."),
    ("acked", "period;alert a;upalert u;ackalert k", "..aaaabbb..aa......."),
    ("unacked", "unack_summary y;period;alert a;upalert u;alertevery 1h", "..aaaabbb..aa......."),
    ("off", "period;alert a;upalert u", "..aaaaaaaaa........."),
    ("started", "period;startupalert s;alert a", "....a..............."),
    ("trap", "-;period;alert a;upalert u;alertevery 1h", ""),
    ("dead", "-;traptimeout 3m;period;alert a;upalert u", ""),
];
/// Commands and traps, each with its minute.
const ACTIONS: &[(u64, &str)] = &[
    (3, "ack w acked why"),
    (3, "ack w unacked why"),
    (4, "disable service w off"),
    (7, "enable service w off"),
    (2, "trap w trap 1 first"),
    (3, "trap w trap 1 first"),
    (4, "trap w trap 2 second"),
    (5, "trap w trap 0 fine"),
    (1, "trap w dead 0 lives"),
    (3, "trap w dead 0 lives"),
    (14, "trap w dead 0 lives"),
];

/// Cases in which mon 1.3.6 deviates from its manual, with Latido's alerts as `MINUTE ARGUMENT`.
const FAULTS: &[(Case, &str)] = &[
    (("router", "interval 20s", "..aa........"), ""),
    (("side_by_side", "depend w:router w:router;period;alert a", "...aa......."), "4 a"),
    (("alertdepend", "alertdepend w:router;period;alert a", "...aa......."), "4 a"),
    (("dep_memory", "depend w:router;dep_memory 2m;period;alert a", "...aaaa....."), "6 a"),
    (
        ("upalertafter", "period;alert a;upalert u;upalertafter 2m", "..a..aa....."),
        "2 a 5 a 6 a 7 u",
    ),
    (("strict", "period;alert a;upalert u;alertevery 1h strict", "..a..a......"), "2 a 3 u"),
    (("no_comp_alerts", "period;upalert u;no_comp_alerts", "..a..a......"), "3 u 6 u"),
    (("disablealert", "period;disablealert d", "............"), "2 d"),
    (("startupalert", "period;startupalert s;alert a;numalerts 1", "aaa........."), "0 a 0 s"),
    (("trapduration", "-;trapduration 2m;period;alert a;numalerts 1", ""), "1 a 6 a"),
];
const FAULT_DEEDS: &[(u64, &str)] = &[
    (2, "disable service w disablealert"),
    (1, "trap w trapduration 1 first"),
    (6, "trap w trapduration 1 again"),
];

/// The alerts of each service, as lines that start with the alert's minute.
type Alerts = BTreeMap<String, Vec<String>>;

fn mon_cf(cases: &[Case]) -> String {
    let mut text =
        "mondir = .\nalertdir = .\nrandstart = 1s\n\nhostgroup w a b\n\nwatch w\n".to_owned();
    for (name, lines, _) in cases {
        let asked = if lines.starts_with('-') { "" } else { "interval 1m\nmonitor x.monitor\n" };
        let _ = write!(text, "service {name}\n{asked}");
        for line in lines.split(';').filter(|line| *line != "-") {
            let line = match line.rsplit_once(' ') {
                Some((words, last))
                    if line.split(' ').next().is_some_and(|it| it.ends_with("alert")) =>
                {
                    format!("{words} r.alert {last}")
                }
                _ => line.to_owned(),
            };
            let _ = writeln!(text, "{line}");
        }
    }
    text
}

/// Random runs of state letters. The first two minutes are healthy.
fn random_states(seed: u64, minutes: usize) -> String {
    let (mut state, mut letters) = (seed, "..".to_owned());
    while letters.len() < minutes {
        state =
            state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        let letter = ['.', '.', 'a', 'a', 'a', 'b', 'd', 'x'][(state >> 61) as usize];
        letters.extend(std::iter::repeat_n(letter, 1 + (state >> 40) as usize % 7));
    }
    letters
}

/// A monitor's exit code and output. For the letter `a`, host `a` fails. `d` also changes the
/// detail, and `x` the exit code. For `b`, all hosts fail.
fn answer(letter: u8, hosts: &[String]) -> (i32, String) {
    let fails = |host: &&String| letter == b'b' || (b"adx".contains(&letter) && *host == "a");
    let failed: Vec<&str> = hosts.iter().filter(fails).map(String::as_str).collect();
    match failed.is_empty() {
        true => (0, String::new()),
        false => (
            if letter == b'x' { 3 } else { 1 },
            format!("{}\ndetail {}\n", failed.join(" "), letter as char),
        ),
    }
}

/// Runs the cases with mon and with Latido, and returns the alerts of each.
fn both(cases: &[Case], deeds: &[(u64, &str)], start: u64, minutes: u64) -> (Alerts, Alerts) {
    let letters = |(seed, (name, _, letters)): (u64, &Case)| {
        let made = if *letters == "?" {
            random_states(seed + start, minutes as usize + 1)
        } else {
            (*letters).to_owned()
        };
        (format!("w {name}"), made)
    };
    let failures: BTreeMap<String, String> = (0..).zip(cases).map(letters).collect();
    // Within its minute, each comes after the monitors.
    let deeds: Vec<(u64, &str)> =
        deeds.iter().map(|(minute, deed)| (minute * 60 + 15, *deed)).collect();
    let directory = Directory::new();
    let file = directory.write("mon.cf", &mon_cf(cases));
    directory.write("auth.cf", "ack: all\ndisable: all\nenable: all\ntrap section\n* * *\n");
    directory.write(
        "failures",
        &failures.iter().map(|(a, b)| format!("{a}\t{b}\n")).collect::<String>(),
    );
    directory
        .write("events", &deeds.iter().map(|(a, b)| format!("{a}\t{b}\n")).collect::<String>());
    ["x.monitor", "r.alert", "alerts"].iter().for_each(|name| _ = directory.write(name, ""));
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/system/mon/virtual-mon.pl");
    let mut mon = Command::new("perl");
    mon.arg(script).arg(&*directory.0).args([start, minutes * 60].map(|it| it.to_string()));
    let ended = mon.output().expect("perl runs");
    assert!(ended.status.success(), "{}", String::from_utf8_lossy(&ended.stderr));
    let text = std::fs::read_to_string(directory.0.join("alerts")).expect("it was there");
    let theirs = text.lines().map(|line| line.split('\t').map(str::to_owned).collect());

    let (plan, found) = read_mon_cf(&file);
    assert!(!found.iter().any(|found| found.is_error()), "{found:#?}");
    let mut site = SimSite::new(&plan, 1, start - 1);
    let monitors = |_, name: &str, hosts: &[String], time: u64| {
        let letter = failures[name].as_bytes().get((time / 60 - start / 60) as usize);
        answer(letter.copied().unwrap_or(b'.'), hosts)
    };
    for second in 0..minutes * 60 {
        site.second(&monitors);
        for (_, deed) in deeds.iter().filter(|(at, _)| *at == second) {
            assert!(match deed.split(' ').collect::<Vec<_>>()[..] {
                ["trap", watch, service, status, summary] => {
                    let (watch, service, summary) = (watch.into(), service.into(), summary.into());
                    let status = status.parse().expect("a number");
                    site.trap(0, &Trap { watch, service, status, summary, ..Trap::default() })
                }
                _ => site.command(0, deed),
            });
        }
    }
    let ours = site.sent.iter().map(|sent| {
        let variable = |name: &str| &sent.variables.iter().find(|it| it.0 == name).expect(name).1;
        let words = sent.line.trim_start_matches("r.alert ");
        let summary = if sent.summary == "(NO SUMMARY)" { "" } else { &sent.summary };
        let first =
            [&sent.time.to_string(), &sent.service, &sent.kind, words, summary, &sent.hosts];
        let last = ["MON_RETVAL", "MON_OPSTATUS", "MON_LAST_SUMMARY"].map(variable);
        first.map(str::to_owned).into_iter().chain(last.map(String::clone)).collect()
    });
    (by_service(theirs.collect(), start), by_service(ours.collect(), start))
}

fn by_service(alerts: Vec<Vec<String>>, start: u64) -> Alerts {
    let mut all = Alerts::new();
    for fields in alerts {
        let minute = fields[0].parse::<u64>().expect("a time") / 60 - start / 60;
        let line =
            format!("{minute:3} {} | {} | {}", fields[3], fields[2], fields[4..].join(" | "));
        all.entry(fields[1].replace("w ", "")).or_default().push(line);
    }
    all.values_mut().for_each(|lines| lines.sort());
    all
}

fn assert_same(cases: &[Case], (theirs, ours): (Alerts, Alerts)) {
    let mut differences = String::new();
    for (name, lines, _) in cases {
        let [theirs, ours] =
            [&theirs, &ours].map(|all| all.get(*name).cloned().unwrap_or_default());
        assert!(!theirs.is_empty() || !lines.contains("alert"), "{name} shows nothing");
        for (who, one, other) in [("mon", &theirs, &ours), ("Latido", &ours, &theirs)] {
            let count = |all: &[String], line| all.iter().filter(|it| *it == line).count();
            for line in one.iter().filter(|line| count(one, *line) > count(other, *line)) {
                let _ = writeln!(differences, "{name}: only {who}: {line}");
            }
        }
    }
    assert!(differences.is_empty(), "{differences}");
    println!("{} alerts, the same", ours.values().map(Vec::len).sum::<usize>());
}

/// Returns whether this process runs in [`ZONE`]. If not, reruns `test` in that time zone.
fn is_in_zone(test: &str) -> bool {
    if std::env::var("TZ").is_ok_and(|zone| zone == ZONE) {
        return true;
    }
    let mut again = Command::new(std::env::current_exe().expect("this program"));
    again.args(["--exact", &format!("mon::beside_mon::{test}"), "--nocapture"]).env("TZ", ZONE);
    let output = again.output().expect("it runs");
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    println!("{text}");
    assert!(output.status.success() && text.contains("1 passed"));
    false
}

#[test]
fn alerts_match_mon_when_daylight_saving_time_begins() {
    if is_in_zone("alerts_match_mon_when_daylight_saving_time_begins") {
        let (theirs, ours) = both(NIGHT, &[], SPRING, 250);
        assert!(
            !ours["two"].iter().any(|line| line[4..].starts_with("a |")),
            "there is no two o'clock"
        );
        assert_same(NIGHT, (theirs, ours));
    }
}

#[test]
fn alerts_match_mon_when_daylight_saving_time_ends() {
    if is_in_zone("alerts_match_mon_when_daylight_saving_time_ends") {
        let (theirs, ours) = both(NIGHT, &[], AUTUMN, 320);
        let at_two = ours["two"].iter().filter(|line| line[4..].starts_with("a |"));
        let hours: Vec<u64> =
            at_two.map(|it| it[..3].trim().parse::<u64>().expect("a minute") / 60).collect();
        assert_eq!((hours.first(), hours.last()), (Some(&3), Some(&4)), "two o'clock is twice");
        assert_same(NIGHT, (theirs, ours));
    }
}

#[test]
fn alerts_match_mon_for_all_forms_of_alertevery_and_alertafter() {
    assert_same(COUNTS, both(COUNTS, &[], AUTUMN, 150));
}

#[test]
fn alerts_match_mon_with_dependencies_traps_and_commands() {
    assert_same(DAY, both(DAY, ACTIONS, AUTUMN, 20));
}

#[test]
fn alerts_follow_the_manual_where_mon_deviates_from_it() {
    let cases: Vec<Case> = FAULTS.iter().map(|(case, _)| *case).collect();
    let (theirs, ours) = both(&cases, FAULT_DEEDS, AUTUMN, 12);
    let manual =
        std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/from-mon.md"));
    let manual = manual.expect("the manual");
    for ((name, ..), expected) in FAULTS.iter().skip(1) {
        let short = |all: &Alerts| {
            let lines = all.get(*name).into_iter().flatten();
            lines
                .filter_map(|line| Some(line.split_once(" |")?.0.trim()))
                .collect::<Vec<_>>()
                .join(" ")
        };
        assert_eq!(short(&ours), *expected, "{name}");
        assert_ne!(short(&theirs), *expected, "{name}: mon has no such fault");
        assert!(manual.contains(&name.replace("side_by_side", "depend a:b c:d")), "{name}");
    }
}

#[test]
fn periods_are_evaluated_as_in_perl() {
    let periods = [
        "wd {Mon-Fri} hr {9am-4pm}",
        "wd{sa - mo}",
        "wday {1 3} wday {7}",
        "hr {12am-12noon}",
        "hr {12pm-1am}, min {7}",
        "wk {1}",
        "wk {2-4} mo {Nov-February}",
        "week {5-6}",
        "yd {60}, yd {366}, yd {300-10}",
        "md {31-1}",
        "yr {28-26}",
        "year {2027} month {3}",
        "sec {30-10}",
        "wd {}",
        "none",
        "",
    ];
    let script = "use Time::Period; for ($t = 1767225600; $t < 1890000000; $t += 40013) { \
                  @t = localtime $t; print join(' ', $t[5] + 1900, $t[4] + 1, $t[3], $t[7] + 1, \
                  $t[6] + 1, @t[2, 1, 0], map { inPeriod($t, $_) } @ARGV), qq(\\n) }";
    let output = Command::new("perl").args(["-e", script]).args(periods).output().expect("perl");
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(text.lines().count() > 3000, "{}", String::from_utf8_lossy(&output.stderr));
    for line in text.lines() {
        let all: Vec<i32> = line.split(' ').map(|it| it.parse().expect("a number")).collect();
        let [year, month, day, day_of_year, weekday, hour, minute, second] =
            *all.first_chunk().expect("8");
        let now = Moment { year, month, day, day_of_year, weekday, hour, minute, second };
        for (period, within) in periods.iter().zip(&all[8..]) {
            assert_eq!(i32::from(is_in_period(period, &now)), *within, "{period} at {now:?}");
        }
    }
}
