//! OCF resource agents: how they are called, and what their exit codes mean.
//!
//! Implements the resource agent API 1.1 (github.com/ClusterLabs/OCF-spec) and Pacemaker's
//! additional variables. Debian's `resource-agents` rely on both.
use super::script::{ScriptKind, ScriptStatus};
use super::worker::Worker;
use latido_config::{Ocf, SecretFinder, name_hash, suggest};
use latido_messages::{Message, Secrets, msg};
use latido_platform::process::{ChildExit, printed_by};
use latido_platform::user_program;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

/// The root of the agents' directories.
const ROOT: &str = "/usr/lib/ocf";
/// The agents' state directory, which their package creates at boot.
const STATE: &str = "/run/resource-agents";
/// The depth of `monitor`. Pacemaker passes this parameter without the `OCF_RESKEY_` prefix.
const LEVEL: &str = "OCF_CHECK_LEVEL";
/// The prefix of an agent's error message.
const REASON: &str = "ERROR: ";
/// The Pacemaker feature set that is reported to agents, which adapt their behaviour to it.
const FEATURES: &str = "3.16.2";
/// The timeout of `meta-data`.
const METADATA_TIMEOUT: Duration = Duration::from_secs(5);

/// Exit codes. 190 and above are Pacemaker's codes for a degraded resource.
pub(super) const NOT_INSTALLED: i32 = 5;
const NOT_RUNNING: i32 = 7;
const PROMOTED: i32 = 8;
const DEGRADED: i32 = 190;
const DEGRADED_PROMOTED: i32 = 191;

/// An OCF agent installed on this machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Agent {
    path: PathBuf,
    ocf: Ocf,
}

impl Agent {
    pub(super) fn locate(ocf: &Ocf) -> Result<Agent, Message> {
        let path = Path::new(ROOT).join("resource.d").join(&ocf.provider).join(&ocf.agent);
        super::script::executable(&path)
            .map(|()| Agent { path: path.clone(), ocf: ocf.clone() })
            .map_err(|why| {
                let entries = path.parent().and_then(|dir| std::fs::read_dir(dir).ok());
                let names = entries.into_iter().flatten().flatten().map(|entry| entry.file_name());
                let names: Vec<String> = names.filter_map(|name| name.into_string().ok()).collect();
                let meant = suggest(&ocf.agent, names.iter().map(String::as_str));
                let meant = meant.filter(|meant| *meant != ocf.agent);
                let meant = meant.map(|meant| format!("{}:{meant}", ocf.provider));
                msg!(ocf_unusable, agent = ocf.title(), why, path, meant)
            })
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    pub(super) fn is_promotable(&self) -> bool {
        self.ocf.promotable
    }

    /// The secrets among the parameters.
    pub(super) fn secrets(&self) -> Secrets {
        let mut finder = SecretFinder::default();
        self.ocf.params.iter().for_each(|(name, value)| finder.named(name, value));
        finder.finish()
    }

    pub(super) fn command(&self, action: &str) -> Command {
        let action = if action == "status" { "monitor" } else { action };
        let mut command = user_program::command(&self.path);
        command
            .arg(action)
            .env("OCF_ROOT", ROOT)
            .env("OCF_RA_VERSION_MAJOR", "1")
            .env("OCF_RA_VERSION_MINOR", "1")
            .env("OCF_RESOURCE_TYPE", &self.ocf.agent)
            .env("OCF_RESOURCE_PROVIDER", &self.ocf.provider)
            .env("OCF_EXIT_REASON_PREFIX", REASON)
            .env("OCF_RESKEY_CRM_meta_name", action)
            .env("OCF_RESKEY_crm_feature_set", FEATURES)
            .env("HA_RSCTMP", STATE)
            // Turn off the agents' timestamps, as the log has its own. An empty value would select
            // their default format.
            .env("HA_DATEFMT", " ");
        for (name, value) in &self.ocf.params {
            match name.as_str() {
                LEVEL => command.env(LEVEL, value),
                name => command.env(format!("OCF_RESKEY_{name}"), value),
            };
        }
        command
    }

    /// Interprets the exit of `monitor`. Only 7 means stopped: an agent that lacks a tool exits
    /// with 5 without examining its resource.
    pub(super) fn state(&self, end: ChildExit) -> ScriptStatus {
        match end {
            ChildExit::Exited(0 | DEGRADED) if self.ocf.promotable => ScriptStatus::Unpromoted,
            ChildExit::Exited(0 | DEGRADED | PROMOTED | DEGRADED_PROMOTED) => ScriptStatus::Running,
            ChildExit::Exited(NOT_RUNNING) => ScriptStatus::Stopped,
            ChildExit::Exited(NOT_INSTALLED) => ScriptStatus::Unknown,
            ChildExit::Exited(_) | ChildExit::Signalled(_) => ScriptStatus::Failed,
        }
    }

    /// `OCF_RESOURCE_INSTANCE`. Agents name their files after it, so it must be stable across
    /// restarts. It depends on the parameters, to be unique for each resource.
    pub(super) fn instance(&self, group: &str) -> String {
        let usual = |c: char| if c.is_ascii_alphanumeric() || "-_.".contains(c) { c } else { '_' };
        let mut name = format!("{group}.{}", self.ocf.agent).replace(|c| usual(c) != c, "_");
        if !self.ocf.params.is_empty() {
            let params = self.ocf.params.iter().map(|(name, value)| format!("{name}={value}\n"));
            name.push_str(&format!("-{:08x}", name_hash(&params.collect::<String>())));
        }
        name
    }
}

/// The meaning of an agent's exit code, with its last output.
pub(super) fn explain(end: ChildExit, last: &str) -> Message {
    let ChildExit::Exited(code) = end else { return last.into() };
    let words = match code {
        2 => msg!(ocf_bad_parameters),
        3 => msg!(ocf_unknown_action),
        4 => msg!(ocf_no_permission),
        NOT_INSTALLED => msg!(ocf_not_installed),
        6 => msg!(ocf_not_configured),
        NOT_RUNNING => msg!(ocf_not_running),
        PROMOTED => msg!(ocf_promoted),
        9 => msg!(ocf_promoted_failed),
        _ => return last.strip_prefix(REASON).unwrap_or(last).into(),
    };
    match last.strip_prefix(REASON).unwrap_or(last) {
        "" => words,
        last => msg!(labelled, label = words, text = last),
    }
}

/// An agent's `meta-data`; `None` if the agent is missing or does not respond.
pub fn described(ocf: &Ocf) -> Option<String> {
    let agent = Agent::locate(ocf).ok()?;
    printed_by(agent.command("meta-data"), METADATA_TIMEOUT)
}

impl Worker {
    /// Adds the OCF environment if the program is an agent. `watched` is the resource's index for a
    /// recurring `monitor`; without an interval, an agent treats `monitor` as an initial probe.
    pub(super) fn with_agent_env(
        &self,
        mut command: Command,
        program: &ScriptKind,
        watched: Option<usize>,
        limit: Duration,
    ) -> Command {
        let ScriptKind::Agent(agent) = program else { return command };
        // Create the agents' state directory, which is missing if they were installed after boot.
        let _ = std::fs::create_dir_all(STATE);
        let instance = agent.instance(&self.group.name);
        let watched = watched.and_then(|index| self.group.resources.get(index));
        let every = watched.and_then(|resource| resource.monitoring.every).unwrap_or_default();
        command
            .env("HA_LOGTAG", format!("{}({instance})", agent.ocf.agent))
            .env("OCF_RESOURCE_INSTANCE", instance)
            .env("OCF_RESKEY_CRM_meta_timeout", limit.as_millis().to_string())
            .env("OCF_RESKEY_CRM_meta_interval", every.as_millis().to_string())
            .env("OCF_RESKEY_CRM_meta_on_node", &self.node);
        if std::env::var_os("SHELL").is_none() {
            // Some agents pass bash syntax to `$SHELL`.
            command.env("SHELL", "/bin/bash");
        }
        let Some((tools, (variable, place))) = self.shared.tools() else { return command };
        let known = command.get_envs().find(|(name, _)| *name == "PATH");
        let known = known.and_then(|(_, path)| path.map(OsString::from));
        let mut path = OsString::from(&tools);
        path.push(":");
        path.push(known.or_else(|| std::env::var_os("PATH")).unwrap_or_default());
        command.env("PATH", path).env(variable, place);
        if agent.is_promotable() {
            self.add_promotable_env(&mut command);
            // Promotable agents look for Pacemaker's commands in this directory. It is not set for
            // other agents, some of which expect their server's binary there.
            command.env("HA_SBIN_DIR", &tools);
        }
        command
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn agent(params: &[(&str, &str)], promotable: bool) -> Agent {
        let params = params.iter().map(|(name, value)| ((*name).into(), (*value).into()));
        let ocf = Ocf {
            provider: "heartbeat".into(),
            agent: "Dummy".into(),
            params: params.collect(),
            promotable,
        };
        Agent { path: "/usr/lib/ocf/resource.d/heartbeat/Dummy".into(), ocf }
    }

    #[test]
    fn an_exit_code_says_how_it_is() {
        let (plain, promotable) = (agent(&[], false), agent(&[], true));
        for (code, alone, promoted) in [
            (0, ScriptStatus::Running, ScriptStatus::Unpromoted),
            (8, ScriptStatus::Running, ScriptStatus::Running),
            (9, ScriptStatus::Failed, ScriptStatus::Failed),
            (7, ScriptStatus::Stopped, ScriptStatus::Stopped),
            (5, ScriptStatus::Unknown, ScriptStatus::Unknown),
            (1, ScriptStatus::Failed, ScriptStatus::Failed),
            (190, ScriptStatus::Running, ScriptStatus::Unpromoted),
            (191, ScriptStatus::Running, ScriptStatus::Running),
        ] {
            assert_eq!(plain.state(ChildExit::Exited(code)), alone, "{code}");
            assert_eq!(promotable.state(ChildExit::Exited(code)), promoted, "{code}, promotable");
        }
        let why = explain(ChildExit::Exited(5), "ERROR: couldn't find command: nginx");
        assert!(why.contains("not installed") && why.ends_with("couldn't find command: nginx"));
        assert_eq!(explain(ChildExit::Exited(1), "ERROR: no"), "no");
    }

    #[test]
    fn each_resource_has_a_name_of_its_own() {
        let one = agent(&[("state", "/run/a")], false).instance("web site");
        let two = agent(&[("state", "/run/b")], false).instance("web site");
        assert!(one.starts_with("web_site.Dummy-") && one != two, "{one} {two}");
        assert_eq!(one, agent(&[("state", "/run/a")], false).instance("web site"));
        assert_eq!(agent(&[], false).instance("web"), "web.Dummy");
    }

    #[test]
    fn how_closely_it_looks_is_no_parameter_like_others() {
        let command = agent(&[(LEVEL, "10"), ("fake", "x")], false).command("status");
        let has = |name: &str, value: &str| {
            command.get_envs().any(|(one, is)| one == name && is.is_some_and(|is| is == value))
        };
        assert!(has(LEVEL, "10") && has("OCF_RESKEY_fake", "x"));
        assert!(has("OCF_RESKEY_CRM_meta_name", "monitor"));
    }
}
