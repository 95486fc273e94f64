//! `[service_files]`, and the files that the rest of the configuration names.
use super::write::TomlEntries;
use crate::{CheckKind, InlinedFile, Login, NodeConfig, NotifyMethod, Tls};
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};

/// The changes to the set of files that the nodes compare.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServiceFilesConfig {
    /// More files and directories.
    pub add: Vec<String>,
    /// The files and directories that belong to each machine.
    pub ignore: PathPatterns,
}

/// Absolute paths with wildcards.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Vec<String>", into = "Vec<String>")]
pub struct PathPatterns(pub(crate) Vec<glob::Pattern>);

impl PathPatterns {
    /// Whether one matches this path, or a directory above it.
    pub fn cover(&self, path: &str) -> bool {
        Path::new(path).ancestors().any(|path| self.0.iter().any(|it| it.matches_path(path)))
    }
}

impl From<Vec<String>> for PathPatterns {
    fn from(texts: Vec<String>) -> Self {
        PathPatterns(texts.iter().filter_map(|text| text.parse().ok()).collect())
    }
}

impl From<PathPatterns> for Vec<String> {
    fn from(patterns: PathPatterns) -> Self {
        patterns.0.iter().map(ToString::to_string).collect()
    }
}

impl ServiceFilesConfig {
    pub(super) fn table(&self) -> Option<String> {
        let ignore = Vec::from(self.ignore.clone());
        let entries = TomlEntries::default().list("add", &self.add).list("ignore", &ignore);
        (*self != Self::default()).then(|| entries.under("[service_files]"))
    }
}

impl NodeConfig {
    /// The password files, certificates and programs that it names, apart from its resources.
    pub fn named_files(&self) -> Vec<PathBuf> {
        let mut files = Vec::new();
        let mut commands = Vec::from_iter(self.programs.iter().map(|it| &it.command));
        commands.extend(self.hooks.iter().map(|it| &it.program));
        for group in &self.groups {
            commands.extend(group.notify.iter().map(|it| &it.command));
            let checks = group.resources.iter().flat_map(|it| &it.checks);
            for check in checks.chain(group.tracks.iter().map(|it| &it.check)) {
                if let CheckKind::Exec { command, .. } = &check.kind {
                    commands.push(command);
                }
            }
        }
        if let Some(page) = &self.web.page {
            files.push(page.users.clone());
            if let Some(Tls::Given { certificate, key }) = &page.tls {
                files.extend([certificate.clone(), key.clone()]);
            }
        }
        let mut add = |login: Option<&Login>, more: &[&Option<InlinedFile>]| {
            files.extend(login.map(|it| it.password_file.clone()));
            files.extend(more.iter().copied().flatten().map(|it| it.file.clone()));
        };
        self.web.ddns.iter().for_each(|ddns| add(Some(&ddns.login), &[&ddns.ca]));
        for notify in &self.web.notify {
            match &notify.way {
                NotifyMethod::Mail(mail) => add(mail.login.as_ref(), &[&mail.ca]),
                NotifyMethod::Mqtt(mqtt) => add(mqtt.login.as_ref(), &[&mqtt.ca]),
                NotifyMethod::Webhook(hook) => add(None, &[&hook.secret, &hook.ca]),
                NotifyMethod::Exec { command } => commands.push(command),
                NotifyMethod::Ping { .. } => {}
            }
        }
        files.extend(commands.iter().filter_map(|it| it.first()).map(PathBuf::from));
        files
    }
}
