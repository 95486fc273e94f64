//! Containers as Docker or Podman describes them, and the decision whether one has failed.
use super::tools::{ContainerTools, items, one_line, text};
use latido_config::ContainerEngine;
use latido_driver::NativeResult;
use latido_driver::resolved;
use latido_messages::{Message, msg};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

#[derive(Clone, Debug, Default)]
pub(super) struct Container {
    pub(super) id: String,
    pub(super) name: String,
    /// The ID of its image.
    pub(super) image: String,
    pub(super) project: String,
    pub(super) service: String,
    /// The Compose files that it was created from.
    pub(super) files: Vec<PathBuf>,
    /// It was created by `compose run`.
    pub(super) is_one_off: bool,
    /// It has processes, or the container engine is restarting it.
    pub(super) runs: bool,
    /// It has a restart policy.
    pub(super) restarts: bool,
    pub(super) state: ContainerState,
    /// In RFC 3339 format.
    pub(super) started_at: String,
    /// Its `stop_grace_period`.
    pub(super) grace: Option<Duration>,
    /// The host's paths that are bind-mounted into it.
    pub(super) binds: Vec<PathBuf>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum ContainerState {
    /// Running, and its health check has not failed or has no result yet.
    #[default]
    Working,
    /// Its health check fails; holds the check's output.
    Unhealthy(String),
    Exited(i64),
    /// Any other state, as the container engine names it, such as `paused`.
    Other(String),
}

/// A container that Latido has started.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct StartedContainer {
    pub(super) id: String,
    pub(super) name: String,
    /// Another service waits for it to complete.
    pub(super) may_exit: bool,
    /// The host's directories that it has mounted.
    #[serde(default)]
    pub(super) directories: Vec<BoundDirectory>,
}

/// The directory that a path named when a container started. If it is replaced on the host, the
/// container keeps the old one, whose files are no longer replicated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct BoundDirectory {
    path: PathBuf,
    device: u64,
    inode: u64,
}

impl BoundDirectory {
    pub(super) fn at(path: &Path) -> Option<BoundDirectory> {
        let found = path.metadata().ok().filter(|it| it.is_dir())?;
        Some(BoundDirectory { path: path.to_owned(), device: found.dev(), inode: found.ino() })
    }

    /// A missing path does not count: a restart would create an empty directory there.
    fn is_replaced(&self) -> bool {
        BoundDirectory::at(&self.path).is_some_and(|now| now != *self)
    }
}

impl Container {
    /// All containers that the container engine knows.
    pub(super) fn all(tools: &ContainerTools) -> Result<Vec<Container>, Message> {
        let list = || {
            let ids = tools.run(&["ps", "--all", "--quiet", "--no-trunc"])?;
            tools.inspect("container", &ids.split_whitespace().collect::<Vec<_>>())
        };
        // Retry once: a container may be removed between listing and inspecting it.
        Ok(list().or_else(|_| list())?.iter().map(Container::parse).collect())
    }

    pub(super) fn parse(json: &Value) -> Container {
        let label =
            |name: &str| text(&json["Config"]["Labels"][format!("com.docker.compose.{name}")]);
        // Compose 1 records a path as it was typed, relative to an unknown directory.
        let file = |path: &Path| match path.is_absolute() {
            true => Some(path.to_owned()),
            false => Some(Path::new(label("project.working_dir")).join(path.file_name()?)),
        };
        let (state, word) = (&json["State"], text(&json["State"]["Status"]));
        let health = state.get("Health").unwrap_or(&state["Healthcheck"]);
        Container {
            id: text(&json["Id"]).into(),
            name: text(&json["Name"]).trim_start_matches('/').into(),
            image: text(&json["Image"]).into(),
            project: label("project").into(),
            service: label("service").into(),
            files: label("project.config_files")
                .split(',')
                .map(Path::new)
                .filter_map(file)
                .collect(),
            is_one_off: label("oneoff") == "True",
            runs: matches!(word, "running" | "paused" | "restarting"),
            restarts: !matches!(text(&json["HostConfig"]["RestartPolicy"]["Name"]), "" | "no"),
            state: match word {
                "running" if health["Status"] == "unhealthy" => {
                    let last = items(&health["Log"]).last().map_or("", |it| text(&it["Output"]));
                    ContainerState::Unhealthy(one_line(last))
                }
                "running" => ContainerState::Working,
                "exited" | "stopped" => {
                    ContainerState::Exited(state["ExitCode"].as_i64().unwrap_or(-1))
                }
                other => ContainerState::Other(other.into()),
            },
            started_at: text(&state["StartedAt"]).into(),
            // Podman's socket records 0 if the file sets none.
            grace: json["Config"]["StopTimeout"]
                .as_u64()
                .filter(|it| *it > 0)
                .map(Duration::from_secs),
            binds: items(&json["Mounts"])
                .filter(|it| it["Type"] == "bind")
                .map(|it| text(&it["Source"]).into())
                .collect(),
        }
    }

    pub(super) fn is_from(&self, file: &Path) -> bool {
        self.files.iter().any(|it| it == file || resolved(it) == resolved(file))
    }

    pub(super) fn remove_restart_policy(&self, tools: &ContainerTools) -> NativeResult {
        match tools.run(&["update", "--restart=no", &self.id]) {
            // Podman 4 cannot change the policy, so remove the container. Its volumes are kept.
            Err(_) if tools.engine == ContainerEngine::Podman && !self.runs => {
                tools.run(&["rm", &self.id]).map(drop)
            }
            updated => updated.map(drop),
        }
    }
}

/// The first difference between the containers that were `started` and those `found` now.
pub(super) fn first_failure(started: &[StartedContainer], found: &[Container]) -> Option<Message> {
    let failure =
        |StartedContainer { id, name, may_exit, directories }: &StartedContainer| match found
            .iter()
            .find(|it| it.id == *id)
            .map(|it| &it.state)
        {
            Some(ContainerState::Working) => {
                let path = &directories.iter().find(|it| it.is_replaced())?.path;
                Some(msg!(container_old_directory, name, path))
            }
            None | Some(ContainerState::Exited(0)) if *may_exit => None,
            None if found.iter().any(|it| it.runs && it.name == *name) => {
                Some(msg!(container_recreated, name))
            }
            None => Some(msg!(container_gone, name)),
            Some(ContainerState::Exited(code)) => {
                Some(msg!(container_exited, name, code = code.to_string()))
            }
            Some(ContainerState::Unhealthy(output)) => Some(msg!(
                container_unhealthy,
                name,
                output = Some(output).filter(|it| !it.is_empty())
            )),
            Some(ContainerState::Other(state)) => Some(msg!(container_state, name, state)),
        };
    let foreign = found.iter().find(|it| it.runs && started.is_empty());
    started.iter().find_map(failure).or(foreign.map(|it| msg!(container_foreign, name = it.name)))
}
