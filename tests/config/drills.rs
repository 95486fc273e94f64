//! `[drill]`, and a group's `ignore_ports`.
use crate::addresses::with;
use crate::{Dir, TOML, good, said, to_toml};

#[test]
fn mistakes_are_named_with_their_fix() {
    let drill = |lines: &str| Dir::toml(&format!("{TOML}\n[drill]\n{lines}\n")).1;
    for (loaded, expected) in [
        (drill("days = ['sunday']"), "[drill] has no time"),
        (drill("time = '24:00'"), "is not a time of day"),
        (drill("time = '4 am'"), "for example `time = \"04:00\"`"),
        (drill("time = '04:00'\ndays = ['sundy']"), "did you mean `sunday`"),
        (drill("time = '04:00'\ngroups = ['nothing']"), "unknown group \"nothing\""),
        (drill("time = '04:00'\nalso = ['nothing']"), "unknown group \"nothing\""),
        (drill("time = '04:00'\nday = 'sunday'"), "did you mean `days`"),
        (with("ignore_ports = [0]", ""), "use numbers from 1 to 65535"),
        (with("ignore_ports = [65536]", ""), "use numbers from 1 to 65535"),
        (with("ignore_ports = ['http']", ""), "use numbers from 1 to 65535"),
    ] {
        assert!(loaded.config.is_none() && said(&loaded).contains(expected), "{}", said(&loaded));
    }
}

#[test]
fn a_schedule_is_due_in_its_minute_and_is_written_back() {
    assert_eq!(good(&Dir::toml(TOML).1).drill, None);
    let (_dir, loaded) =
        Dir::toml(&format!("{TOML}\n[drill]\ndays = ['Sunday']\ntime = '04:00'\n"));
    let schedule = good(&loaded).drill.clone().expect("a schedule");
    let due = [(6, 240), (6, 241), (0, 240)].map(|(day, minute)| schedule.is_due(day, minute));
    assert_eq!(due, [true, false, false]);
    let written = to_toml(good(&loaded)).replace("/etc/latido/keys", "keys");
    assert_eq!(good(&Dir::toml(&written).1).drill, Some(schedule), "{written}");
}
