//! The resource `{ compose = "/etc/latido/vault.yaml" }`.
use super::{Footprint, GroupDraft, KindEntry, KindFacts, ResourceSpec};
use crate::diagnostic::Diagnostics;
use crate::latido::table::{TomlTable, full_path};
use crate::write::entry;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

pub(super) const KIND: KindEntry = KindEntry {
    key: "compose",
    title: "a Compose file",
    keys: &["engine", "no_warn"],
    is_public: true,
    read,
};

/// The containers of a Compose file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Compose {
    /// The absolute path of the file.
    pub file: PathBuf,
    /// The container engine; `None`: whichever is installed, or Docker if both are.
    pub engine: Option<ContainerEngine>,
    /// The volumes and paths whose data need not move with the group.
    pub no_warn: Vec<String>,
}

/// A program that runs containers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ContainerEngine {
    /// Docker Engine.
    Docker,
    /// Podman, as root.
    Podman,
}

impl ContainerEngine {
    /// All container engines.
    pub const ALL: [ContainerEngine; 2] = [ContainerEngine::Docker, ContainerEngine::Podman];

    /// Its command, and its value in `latido.toml`.
    pub fn word(self) -> &'static str {
        match self {
            ContainerEngine::Docker => "docker",
            ContainerEngine::Podman => "podman",
        }
    }
}

impl Compose {
    /// The text that identifies the resource. It omits the container engine, which may vary by
    /// node.
    pub fn identity(&self) -> String {
        self.facts().identity
    }

    /// It is named after the file, or after its directory if the file has a default name.
    pub(super) fn facts(&self) -> KindFacts<'_> {
        let is_default =
            self.file.file_stem().is_some_and(|it| it == "compose" || it == "docker-compose");
        let directory = self.file.parent().and_then(|it| it.file_name()).filter(|_| is_default);
        KindFacts {
            name: directory.or(self.file.file_name()).unwrap_or_default().to_string_lossy().into(),
            toml: entry(KIND.key, &self.file)
                .optional("engine", self.engine.map(ContainerEngine::word))
                .list("no_warn", &self.no_warn),
            ..KindFacts::of(&KIND, self.file.display(), Footprint::Processes)
        }
    }
}

fn read(table: &TomlTable, _: &mut GroupDraft, report: &mut Diagnostics) -> Option<ResourceSpec> {
    let path = table.string("compose", report)?;
    // Compose labels each container with a comma-separated list of its files.
    if path.value.contains(',') || path.value.ends_with('/') {
        let message = format!("`{}` is not a valid Compose file", path.value);
        report.error(path.at, message, "name one file, without a comma in its path");
    }
    let engine = table.string("engine", report).and_then(|word| {
        let engine = ContainerEngine::ALL.into_iter().find(|it| it.word() == word.value);
        if engine.is_none() {
            let message = format!("engine cannot be \"{}\"", word.value);
            report.error(word.at, message, "use \"docker\" or \"podman\"");
        }
        engine
    });
    let no_warn =
        table.strings("no_warn", report).into_iter().flatten().map(|it| it.value).collect();
    Some(ResourceSpec::Compose(Compose { file: full_path(path, report), engine, no_warn }))
}
