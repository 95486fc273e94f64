//! Readiness of systemd units, based on the output of `systemctl show`.
use super::programs::{file, interpreter};
use super::storage::installed;
use super::{EarlierResources, Readiness};
use latido_messages::msg;
use latido_platform::permissions::is_interpreter;
use latido_platform::systemd::{UnitProperties, show};
use latido_platform::user::User;
use std::path::Path;

const PROPERTIES: &str = "Id,LoadState,Requires,ExecStartPre,ExecStart,ExecStartPost,User,Group,\
                          SupplementaryGroups,DynamicUser,RootDirectory,RootImage,BindPaths,\
                          BindReadOnlyPaths,ExecSearchPath,EnvironmentFiles,WorkingDirectory,\
                          StateDirectory,CacheDirectory,LogsDirectory";

pub(super) fn unit(name: &str, earlier: &EarlierResources) -> Readiness {
    // If systemd does not respond, no obstacle is reported.
    let shown = show(PROPERTIES, &[name]).pop().unwrap_or_default();
    evaluate_unit(name, &shown, earlier)?;
    let required: Vec<&str> = shown.words("Requires").collect();
    if required.is_empty() {
        return Ok(());
    }
    // A masked mount or target that is active satisfies the requirement.
    let units = show("Id,LoadState,ActiveState", &required);
    let mut inactive = units.iter().filter(|shown| shown.value("ActiveState") == "inactive");
    inactive.try_for_each(|shown| evaluate_unit(name, shown, earlier))
}

pub(super) fn evaluate_unit(
    name: &str,
    shown: &UnitProperties,
    earlier: &EarlierResources,
) -> Readiness {
    let value = |key| shown.values(key).next();
    let unit = value("Id").unwrap_or(name);
    match value("LoadState") {
        Some("not-found") => {
            // From version 260, systemd makes no units of init scripts.
            let script =
                std::path::Path::new("/etc/init.d").join(unit.trim_end_matches(".service"));
            return Err(match script.is_file() {
                true => msg!(standby_only_script, unit, script),
                false => msg!(standby_no_unit, unit),
            });
        }
        Some("masked") => return Err(msg!(standby_unit_masked, unit)),
        Some("bad-setting" | "error") => return Err(msg!(standby_unit_broken, unit)),
        _ => {}
    }
    // Skip a unit with its own root: it has its own files and users.
    if value("RootDirectory").or(value("RootImage")).is_some() {
        return Ok(());
    }
    if value("BindPaths").or(value("BindReadOnlyPaths")).is_none() {
        paths(unit, shown, earlier)?;
    }
    if value("DynamicUser") == Some("yes") {
        return Ok(());
    }
    let is_name = |word: &&str| word.parse::<u32>().is_err();
    let groups = value("SupplementaryGroups").into_iter().flat_map(str::split_whitespace);
    let groups = groups.chain(value("Group")).filter(is_name).map(|group| ("root", Some(group)));
    let mut accounts =
        value("User").filter(is_name).map(|user| (user, None)).into_iter().chain(groups);
    let found = accounts.try_for_each(|(user, group)| User::lookup(user, group).map(drop));
    found.map_err(|text| msg!(labelled, label = unit, text))
}

/// Checks the programs, environment files and working directory of a unit.
fn paths(unit: &str, shown: &UnitProperties, earlier: &EarlierResources) -> Readiness {
    let value = |key| shown.values(key).next();
    let starts = ["ExecStartPre", "ExecStart", "ExecStartPost"].into_iter().filter_map(value);
    for line in starts.filter(|line| !line.contains("ignore_errors=yes")) {
        command(unit, line, value("ExecSearchPath").is_some(), earlier)?;
    }
    let files = shown.values("EnvironmentFiles").filter(|line| !line.contains(['*', '?', '[']));
    let files = files.filter_map(|line| line.strip_suffix(" (ignore_errors=no)"));
    let makes_one = ["StateDirectory", "CacheDirectory", "LogsDirectory"].map(value) != [None; 3];
    let directory = value("WorkingDirectory").filter(|_| !makes_one);
    files.chain(directory).try_for_each(|path| file(path, unit, earlier))
}

/// Checks one command, which systemd shows as `{ path=/bin/sh ; argv[]=/bin/sh /opt/start ; … }`.
fn command(unit: &str, line: &str, has_own_path: bool, earlier: &EarlierResources) -> Readiness {
    let field = |key: &str| line.split_once(key)?.1.split(" ; ").next();
    let Some(program) = field("{ path=").map(Path::new) else { return Ok(()) };
    if program.is_relative() {
        return if has_own_path { Ok(()) } else { installed(&program.to_string_lossy()) };
    }
    if earlier.may_bring(program) {
        return Ok(());
    }
    let why = program.metadata().err().map(|error| msg!(script_cannot_run, error));
    why.map_or(Ok(()), |why| Err(msg!(standby_unit_program, program, unit, why)))?;
    interpreter(program, earlier)?;
    // systemctl omits quotes, so only a single argument without spaces or variables is reliable.
    match field("argv[]=").map(|words| words.split(' ').collect::<Vec<_>>()).as_deref() {
        Some([_, script]) if is_interpreter(program) && !script.contains('$') => {
            file(script, unit, earlier)
        }
        _ => Ok(()),
    }
}
