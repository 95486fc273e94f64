//! Programs beside the daemon and hooks that cannot run on this machine.
use super::local_machine::HostFinding;
use latido_config::NodeConfig;
use latido_platform::user::User;
use std::path::Path;

/// What is missing, each with the word of the configuration that names it.
pub(super) fn missing(config: &NodeConfig) -> Vec<HostFinding> {
    let mut found = Vec::new();
    let named = config.programs.iter().filter_map(|program| program.command.first());
    let hook = config.hooks.iter().filter_map(|hooks| hooks.program.first());
    for program in named.chain(hook) {
        // Of Heartbeat's files this was said with the line.
        if !config.source.is_heartbeat() && !Path::new(program).is_file() {
            let message = format!("there is no program {program} on this machine");
            found.push(HostFinding::warning(program, message, "install it, or correct its name"));
        }
    }
    for program in &config.programs {
        let user = program.user.as_ref().map(|user| (user, User::find(user, None)));
        if let Some((user, Err(why))) = user {
            let path = program.command.first().map_or("", String::as_str);
            let cure = "make the user, or name another: it is not started without";
            found.push(HostFinding::warning(user, format!("{path}: {why}"), cure));
        }
    }
    found
}
