//! `latido resource`: commands for individual resources on this node.
use super::DaemonArgs;
use super::command::{CommandError, conclude};
use super::condition::send;
use latido_api::report::{Report, ResourceReport};
use latido_api::states::ResourceState;
use latido_api::{Client, ControlRequest, Order, span_message};
use latido_config::Redacted;
use latido_core::time::Duration;
use latido_messages::{Language, msg};
use latido_node::run_dir::DEFAULT_DIR;
use latido_platform::backoff::poll_pause;
use std::fmt::Write as _;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Instant;

/// How long to wait for a restart.
const TIMEOUT: std::time::Duration = std::time::Duration::from_secs(60);

const AFTER: &str = "\
A failed resource is restarted on the same node, along with those after it in its group. The group
moves to another node if that does not help, or if it restarts too often (see `restarts` and
`restart_window`).

Examples:
  latido resource list
  latido resource restart web/nginx
  latido resource clear web          clear the group's failures on all nodes

Exit codes: 0 success, 1 refused, 3 no daemon is running";

/// Arguments of `latido resource`.
#[derive(clap::Args, Clone, Debug)]
#[command(after_help = AFTER)]
pub(super) struct ResourceArgs {
    #[command(subcommand)]
    what: ResourceCommand,
    /// Runtime directory of the daemon.
    #[arg(long, value_name = "DIR", default_value = DEFAULT_DIR, global = true)]
    runtime_dir: PathBuf,
}

#[derive(clap::Subcommand, Clone, Debug)]
enum ResourceCommand {
    /// List every resource, its state on this node, and how it is monitored.
    List,
    /// Restart a resource on this node, along with those that depend on it.
    Restart {
        /// Resource name, or GROUP/NAME.
        name: String,
    },
    /// Clear a group's failures on all nodes.
    Clear {
        /// The group, or one of its resources; or `network:own`, if this node has lost an address
        /// or a default route on purpose.
        name: String,
    },
}

pub(super) fn run(args: &ResourceArgs) -> ExitCode {
    let place = DaemonArgs { runtime_dir: args.runtime_dir.clone() };
    let order = |order: Order, name: &String| {
        let request = ControlRequest { name: Some(name.clone()), ..ControlRequest::of(order) };
        conclude(order, send(&place, &request, ""))
    };
    match &args.what {
        ResourceCommand::Restart { name } => {
            conclude(Order::RestartResource, restart(&place, name))
        }
        ResourceCommand::Clear { name } => order(Order::ClearResource, name),
        ResourceCommand::List => {
            let status = Client::connect(&place.runtime_dir).and_then(|mut client| client.status());
            match status {
                Ok(report) if super::show(&table(&report, Language::of_locale())) => {
                    ExitCode::from(super::DONE)
                }
                Ok(_) => ExitCode::from(super::FAILED),
                Err(error) => conclude(Order::Status, Err(error.into())),
            }
        }
    }
}

/// Restarts a resource, and waits until it is running or has failed.
fn restart(place: &DaemonArgs, name: &str) -> Result<String, CommandError> {
    // The status hides some arguments of a script, so several resources may match its full name.
    let shown = Redacted::script(name).to_string();
    let is_meant = |known: &str| known == name || shown != name && known.starts_with(&shown);
    let poll = || -> Result<Vec<ResourceReport>, CommandError> {
        let mut meant = Vec::new();
        for group in Client::connect(&place.runtime_dir)?.status()?.groups {
            let title = |one: &ResourceReport| format!("{}/{}", group.name, one.name);
            let all = group.resources.into_iter();
            meant.extend(all.filter(|one| is_meant(&one.name) || is_meant(&title(one))));
        }
        Ok(meant)
    };
    let before = poll()?;
    let request =
        ControlRequest { name: Some(name.into()), ..ControlRequest::of(Order::RestartResource) };
    let text = send(place, &request, "")?;
    let begun = Instant::now();
    while begun.elapsed() < TIMEOUT {
        for (now, before) in poll()?.into_iter().zip(&before) {
            if now.last_failure_time != before.last_failure_time {
                let why = now.last_failure.unwrap_or_default();
                return Err(CommandError::Failed(format!("{shown}: {why}")));
            }
            if now.run != before.run && now.state == ResourceState::Running {
                return Ok(format!("{shown} is running again"));
            }
        }
        std::thread::sleep(poll_pause(begun.elapsed()));
    }
    Ok(text)
}

/// One line per resource, with details below it.
fn table(report: &Report, language: Language) -> String {
    let message = |field: &String| report.messages.get(field);
    let mut text = msg!(resource_list_title, node = report.node).render(language) + "\n";
    for group in &report.groups {
        for resource in &group.resources {
            let name = format!("{}/{}", group.name, resource.name);
            let state =
                if resource.state.is_unsaid() { "unknown" } else { resource.state.as_str() };
            let since = resource
                .since_s
                .map(|seconds| span_message(Duration::from_millis(seconds.saturating_mul(1000))));
            let state = msg!(resource_list_state, state, since, restarts = resource.restarts);
            // Writing to a String cannot fail.
            let _ = writeln!(text, "{name:<32} {}", state.render(language));
            let mut lines = Vec::from_iter(resource.why.as_ref().map(message));
            if !resource.watched_by.is_empty() {
                lines.push(msg!(resource_list_watched, means = message(&resource.watched_by)));
            }
            for check in &resource.checks {
                lines.push(msg!(resource_list_check, ok = check.ok, answer = message(&check.text)));
            }
            if let (Some(why), Some(time), None) =
                (&resource.last_failure, &resource.last_failure_time, &resource.why)
            {
                lines.push(msg!(resource_list_failure, time, why = message(why)));
            }
            for line in lines {
                let _ = writeln!(text, "    {}", line.render(language));
            }
        }
    }
    text
}
