//! `[drill]`.
use super::table::{TomlTable, keys_of};
use super::web::{group_names, minute_of_day};
use crate::DrillSchedule;
use crate::diagnostic::Diagnostics;
use crate::drill::DAYS;
use crate::suggest::did_you_mean;

/// Reads `[drill]`.
pub(super) fn read(document: &TomlTable, report: &mut Diagnostics) -> Option<DrillSchedule> {
    const EXAMPLE: &str = "for example `time = \"04:00\"`, in this machine's time zone";
    let table = document.table("drill", "[drill]", report)?;
    table.only(keys_of("[drill]"), report);
    let mut days = Vec::new();
    for day in table.strings("days", report).unwrap_or_default() {
        match DAYS.iter().position(|name| name.eq_ignore_ascii_case(&day.value)) {
            Some(index) => days.push(index),
            None => {
                let fix =
                    did_you_mean(&day.value, &DAYS, "use an English name, such as \"sunday\"");
                report.error(day.at, format!("unknown day \"{}\"", day.value), fix);
            }
        }
    }
    let names = group_names(document);
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    let [groups, also] = ["groups", "also"].map(|it| table.strings(it, report).unwrap_or_default());
    for group in groups.iter().chain(&also).filter(|group| !names.contains(&group.value.as_str())) {
        let fix = did_you_mean(&group.value, &names, "use the name of a [[group]]");
        report.error(group.at, format!("unknown group \"{}\"", group.value), fix);
    }
    if !table.has("time") {
        report.error(table.at, "[drill] has no time", EXAMPLE);
    }
    let time = table.string("time", report)?;
    let Some(minute) = minute_of_day(&time.value) else {
        report.error(time.at, format!("`{}` is not a time of day", time.value), EXAMPLE);
        return None;
    };
    let allow = table.strings("allow", report).unwrap_or_default();
    let only_untried = table.boolean("only_untried", report).unwrap_or_default();
    let [groups, allow, also] =
        [groups, allow, also].map(|all| all.into_iter().map(|it| it.value).collect());
    Some(DrillSchedule { days, minute, groups, allow, only_untried, also })
}
