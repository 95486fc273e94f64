//! The resource `{ run = ["/usr/sbin/vsftpd", "/etc/vsftpd.conf"] }`.
use super::{Footprint, GroupDraft, KindEntry, KindFacts, ResourceSpec};
use crate::Redacted;
use crate::diagnostic::Diagnostics;
use crate::latido::table::{TomlTable, full_path, text_of, texts};
use crate::write::{TomlEntries, entry, quoted_keys};
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

pub(super) const KIND: KindEntry = KindEntry {
    key: "run",
    title: "a program",
    keys: &["user", "group", "directory", "env", "limits"],
    is_public: false,
    read,
};

/// Process resource limits, named as in systemd and `ulimit`.
const LIMITS: [&str; 8] = ["nofile", "nproc", "core", "memlock", "as", "stack", "fsize", "cpu"];

/// A program that Latido runs in the foreground, so that its exit is detected immediately.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunSpec {
    /// The program's path and arguments.
    pub command: Vec<String>,
    /// The user to run as. Defaults to root.
    pub user: Option<String>,
    /// The Unix group to run as. Defaults to the user's group.
    pub group: Option<String>,
    /// Its working directory; `None`: `/`.
    pub directory: Option<PathBuf>,
    /// Additional environment variables.
    pub env: Vec<(String, String)>,
    /// Resource limits, named as in `ulimit` and systemd: `nofile`, `core`.
    pub limits: Vec<(String, u64)>,
}

impl RunSpec {
    pub(super) fn facts(&self) -> KindFacts<'_> {
        let program = self.command.first().map_or("", String::as_str);
        let limits = TomlEntries::of(self.limits.iter().cloned());
        let toml = entry(KIND.key, &self.command)
            .optional("user", self.user.as_ref())
            .optional("group", self.group.as_ref())
            .optional("directory", self.directory.as_ref())
            .put_if(!self.env.is_empty(), "env", quoted_keys(&self.env))
            .put_if(!self.limits.is_empty(), "limits", limits);
        KindFacts {
            value: program.to_owned(),
            name: program.rsplit('/').next().unwrap_or(program).to_owned(),
            description: Redacted::command(&self.command).into(),
            toml,
            ..KindFacts::of(&KIND, self.command.join(" "), Footprint::Processes)
        }
    }
}

fn read(table: &TomlTable, _: &mut GroupDraft, report: &mut Diagnostics) -> Option<ResourceSpec> {
    let command = table.strings("run", report)?;
    let Some(program) = command.first() else {
        let fix = "list the program and its arguments: `run = [\"/usr/sbin/vsftpd\"]`";
        report.error(table.at("run"), "`run` is empty", fix);
        return None;
    };
    if !program.value.starts_with('/') {
        let message = format!("`{}` is not an absolute path", program.value);
        report.error(program.at, message, "start it with `/`");
    }
    let text = |key, report: &mut Diagnostics| table.string(key, report).map(|it| it.value);
    let directory = table.string("directory", report).map(|path| full_path(path, report));
    Some(ResourceSpec::Run(RunSpec {
        command: command.into_iter().map(|word| word.value).collect(),
        user: text("user", report),
        group: text("group", report),
        directory,
        env: texts(table, "env", report),
        limits: limits(table, report),
    }))
}

fn limits(table: &TomlTable, report: &mut Diagnostics) -> Vec<(String, u64)> {
    let Some(inner) = table.table("limits", "a table of limits", report) else { return Vec::new() };
    let mut limits = Vec::new();
    for name in inner.table.keys() {
        let name: &str = name.get_ref();
        if !LIMITS.contains(&name) {
            let message = format!("unknown limit `{name}`");
            report.error(inner.at(name), message, format!("valid keys: {}", LIMITS.join(", ")));
            continue;
        }
        let Some(text) = text_of(&inner, name, report) else { continue };
        match text.as_str() {
            "unlimited" | "infinity" => limits.push((name.to_owned(), u64::MAX)),
            text => match text.replace('_', "").parse() {
                Ok(limit) => limits.push((name.to_owned(), limit)),
                Err(_) => {
                    let fix = "use a number or \"unlimited\"";
                    report.error(inner.at(name), format!("`{text}` is not a valid limit"), fix);
                }
            },
        }
    }
    limits.sort();
    limits
}
