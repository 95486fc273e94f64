//! A Compose file, after Compose has resolved its variables, paths and includes.
use super::container::{BoundDirectory, Container, StartedContainer};
use super::tools::{ContainerTools, entries, text};
use super::yaml;
use latido_messages::{Message, msg};
use latido_platform::permissions::reject_untrusted;
use serde_json::{Map, Value, json};
use std::path::{Path, PathBuf};

#[derive(Clone, Debug)]
pub(super) struct ComposeProject {
    pub(super) file: PathBuf,
    /// The project name that Compose would choose, so that existing volumes and
    /// `docker compose logs` keep working.
    pub(super) name: String,
    pub(super) services: Vec<ComposeService>,
    /// The definitions of the named volumes.
    pub(super) volumes: Value,
    /// The definitions of the networks.
    pub(super) networks: Value,
    /// The output has no project name, as that of Compose 1.
    pub(super) is_old: bool,
}

#[derive(Clone, Debug)]
pub(super) struct ComposeService {
    pub(super) name: String,
    pub(super) image: String,
    pub(super) settings: Value,
}

impl ComposeProject {
    pub(super) fn read(tools: &ContainerTools, file: &Path) -> Result<ComposeProject, Message> {
        file.metadata().map_err(|error| msg!(compose_file_error, file, error))?;
        let variables = file.with_file_name(".env");
        // Check the permissions of both files: whoever can change them can run anything as root.
        for script in [file, &variables].into_iter().filter(|it| it.exists()) {
            reject_untrusted(script).map_err(|why| msg!(compose_untrusted, file = script, why))?;
        }
        let variables = std::fs::read_to_string(variables).unwrap_or_default();
        let project = ComposeProject::parse(file, &tools.compose(file, &["config"])?, &variables);
        if project.services.is_empty() { Err(msg!(compose_no_services, file)) } else { Ok(project) }
    }

    /// Parses the output of `compose config`. Compose 1 omits the project name and includes
    /// inactive profiles, so the name and the active profiles are taken from `variables`, the text
    /// of `.env`.
    pub(super) fn parse(file: &Path, printed: &str, variables: &str) -> ComposeProject {
        let variable = |name: &str| {
            let value = variables.lines().rev().find_map(|it| {
                it.trim_start_matches("export ").strip_prefix(name)?.strip_prefix('=')
            });
            value.map(|it| it.split(" #").next().unwrap_or(it).trim().trim_matches(['"', '\'']))
        };
        let root = yaml::parse(printed);
        let directory = || file.parent()?.file_name()?.to_str();
        let name = root["name"].as_str().or(variable("COMPOSE_PROJECT_NAME")).or_else(directory);
        let mut name = name.unwrap_or("default").to_lowercase();
        name.retain(|c| c.is_ascii_alphanumeric() || "-_".contains(c));
        let (is_old, active) = (root["name"].is_null(), variable("COMPOSE_PROFILES").unwrap_or(""));
        let is_active = |(_, settings): &(&String, &Value)| {
            let profiles = settings["profiles"].as_array().filter(|_| is_old);
            profiles.is_none_or(|all| all.iter().any(|it| active.split(',').any(|on| it == on)))
        };
        let service = |(service, settings): (&String, &Value)| {
            let built = || format!("{name}{}{service}", if is_old { '_' } else { '-' });
            let image = settings["image"].as_str().map_or_else(built, str::to_owned);
            ComposeService { name: service.clone(), image, settings: settings.clone() }
        };
        let services = entries(&root["services"]).filter(is_active).map(service).collect();
        let (volumes, networks) = (root["volumes"].clone(), root["networks"].clone());
        ComposeProject { file: file.to_owned(), name, services, volumes, networks, is_old }
    }

    pub(super) fn service(&self, name: &str) -> Option<&ComposeService> {
        self.services.iter().find(|it| it.name == name)
    }

    /// The error if another file has this project name and `service`, too. Compose would replace
    /// that file's container.
    pub(super) fn collision(&self, service: &str) -> Message {
        msg!(compose_collision, project = self.name, service, file = self.file)
    }

    /// The Compose file that is merged over this one.
    pub(super) fn overrides(&self, slice: &str) -> Value {
        let service = |it: &ComposeService| {
            let mut own =
                json!({ "restart": "no", "pull_policy": "never", "cgroup_parent": slice });
            // Override `deploy.restart_policy` too: it takes precedence over `restart`.
            if it.settings["deploy"]["restart_policy"].is_object() {
                own["deploy"] =
                    json!({ "restart_policy": { "condition": "none", "max_attempts": 0 } });
            }
            (it.name.clone(), own)
        };
        json!({ "services": self.services.iter().map(service).collect::<Map<_, _>>() })
    }

    /// `None` if `compose up` does not start this container.
    pub(super) fn started(&self, container: &Container) -> Option<StartedContainer> {
        let Container { id, name, project, service, is_one_off, .. } = container;
        self.service(service).filter(|_| *project == self.name && !is_one_off)?;
        let may_exit = self.services.iter().any(|it| {
            text(&it.settings["depends_on"][service]["condition"])
                == "service_completed_successfully"
        });
        let directories = container.binds.iter().filter_map(|it| BoundDirectory::at(it)).collect();
        Some(StartedContainer { id: id.clone(), name: name.clone(), may_exit, directories })
    }
}
