//! Readiness of systemd units, by what `systemctl show` prints.
use super::super::script::LOOK_UP;
use super::programs::{file, interpreter};
use super::{EarlierResources, Readiness};
use latido_messages::msg;
use latido_platform::process::printed_by;
use latido_platform::user::User;
use std::path::Path;
use std::process::Command;

const PROPERTIES: &str = "Id,LoadState,Requires,ExecStartPre,ExecStart,User,Group,DynamicUser,\
                          RootDirectory,RootImage,EnvironmentFiles,WorkingDirectory,StateDirectory,\
                          CacheDirectory,LogsDirectory";

pub(super) fn unit(name: &str, earlier: &EarlierResources) -> Readiness {
    let shown = show(PROPERTIES, &[name]);
    judge_unit(name, &shown, earlier)?;
    let required: Vec<&str> = values(&shown, "Requires").flat_map(str::split_whitespace).collect();
    if required.is_empty() {
        return Ok(());
    }
    // A masked mount or target that is active satisfies the requirement.
    let units = show("Id,LoadState,ActiveState", &required);
    let inactive = |shown: &&str| values(shown, "ActiveState").eq(["inactive"]);
    units.split("\n\n").filter(inactive).try_for_each(|shown| judge_unit(name, shown, earlier))
}

/// A service manager that does not answer says nothing about a unit.
fn show(properties: &str, units: &[&str]) -> String {
    let mut command = Command::new("systemctl");
    command.args(["show", &format!("--property={properties}"), "--"]).args(units);
    printed_by(command, LOOK_UP).unwrap_or_default()
}

fn values<'a>(shown: &'a str, key: &'a str) -> impl Iterator<Item = &'a str> {
    let values = shown.lines().filter_map(move |line| line.strip_prefix(key)?.strip_prefix('='));
    values.filter(|value| !value.is_empty())
}

pub(super) fn judge_unit(name: &str, shown: &str, earlier: &EarlierResources) -> Readiness {
    let value = |key| values(shown, key).next();
    let unit = value("Id").unwrap_or(name);
    match value("LoadState") {
        Some("not-found") => return Err(msg!(standby_no_unit, unit)),
        Some("masked") => return Err(msg!(standby_unit_masked, unit)),
        Some("bad-setting" | "error") => return Err(msg!(standby_unit_broken, unit)),
        _ => {}
    }
    if value("RootDirectory").or(value("RootImage")).is_some() {
        return Ok(());
    }
    let starts = [value("ExecStartPre"), value("ExecStart")].into_iter().flatten();
    let starts = starts.filter(|line| !line.contains("ignore_errors=yes"));
    let programs = starts.filter_map(|line| line.strip_prefix("{ path=")?.split(" ; ").next());
    // systemd looks for a name without a path itself.
    for program in programs.map(Path::new).filter(|it| it.is_absolute() && !earlier.may_bring(it)) {
        let why = program.metadata().err().map(|error| msg!(script_cannot_run, error));
        why.map_or(Ok(()), |why| Err(msg!(standby_unit_program, program, unit, why)))?;
        interpreter(program, earlier)?;
    }
    let files = values(shown, "EnvironmentFiles").filter(|line| !line.contains(['*', '?', '[']));
    let files = files.filter_map(|line| line.strip_suffix(" (ignore_errors=no)"));
    let makes_one = ["StateDirectory", "CacheDirectory", "LogsDirectory"].map(value) != [None; 3];
    let directory = value("WorkingDirectory").filter(|_| !makes_one);
    files.chain(directory).try_for_each(|path| file(path, unit, earlier))?;
    let named = |key| value(key).filter(|name| name.parse::<u32>().is_err());
    let (user, group) = (named("User"), named("Group"));
    if value("DynamicUser") == Some("yes") || user.or(group).is_none() {
        return Ok(());
    }
    let found = User::lookup(user.unwrap_or("root"), group);
    found.map(drop).map_err(|text| msg!(labelled, label = unit, text))
}
