//! The reader of `[[program]]` and `[environment]`.
use super::table::{TomlTable, keys_of};
use crate::Program;
use crate::diagnostic::Diagnostics;

/// Reads `[[program]]`.
pub(super) fn read(document: &TomlTable, report: &mut Diagnostics) -> Vec<Program> {
    let mut programs = Vec::new();
    for table in document.tables("program", "[[program]]", report) {
        table.only(keys_of("[[program]]"), report);
        let command = table.strings("command", report).unwrap_or_default();
        if !command.first().is_some_and(|program| program.value.starts_with('/')) {
            let fix = "use an absolute path: `command = [\"/usr/local/bin/program\"]`";
            report.error(table.at("command"), "`command` is missing or invalid", fix);
            continue;
        }
        programs.push(Program {
            command: command.into_iter().map(|word| word.value).collect(),
            user: table.string("user", report).map(|user| user.value),
            failfast: table.boolean("failfast", report).unwrap_or(false),
        });
    }
    programs
}

/// Reads `[environment]`.
pub(super) fn environment(document: &TomlTable, report: &mut Diagnostics) -> Vec<(String, String)> {
    super::table::texts(document, "environment", report)
}
