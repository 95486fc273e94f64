//! The way to a node whose ssh destination does not answer, as when its LAN cable is pulled.
use super::SshTarget;
use crate::console::say;
use latido_api::dial::{DialError, candidates, dial};
use latido_messages::msg;
use latido_platform::process::printed_by;
use std::time::Duration;

/// The timeout of `ssh -G`, which may look up names.
const LIMIT: Duration = Duration::from_secs(5);

/// Where ssh would connect, according to the user's settings.
#[derive(Debug, PartialEq, Eq)]
struct SshEndpoint {
    host: String,
    port: u16,
    /// The name under which `known_hosts` has the machine's key.
    key_name: String,
}

impl SshEndpoint {
    /// Reads the output of `ssh -G`. `None` if ssh does not connect by itself.
    fn parse(settings: &str) -> Option<SshEndpoint> {
        let value = |key: &str| {
            let mut lines = settings.lines().filter_map(|line| line.split_once(' '));
            lines.find(|(name, value)| *name == key && *value != "none").map(|(_, value)| value)
        };
        if value("proxyjump").or(value("proxycommand")).is_some() {
            return None;
        }
        let (host, port) = (value("hostname")?.to_owned(), value("port")?.parse().ok()?);
        let usual = if port == 22 { host.clone() } else { format!("[{host}]:{port}") };
        Some(SshEndpoint { host, port, key_name: value("hostkeyalias").map_or(usual, Into::into) })
    }
}

/// The options that lead ssh over one of the target's paths; none if its destination answers. The
/// machine must still have the host key that is known for the destination.
pub(super) fn options(target: &SshTarget) -> Vec<String> {
    find(target).unwrap_or_default()
}

fn find(target: &SshTarget) -> Option<Vec<String>> {
    target.paths().first()?;
    let (mut ssh, destination) = (super::shell::ssh(), target.to_string());
    ssh.args(["-G", "--", &destination]).current_dir("/");
    let SshEndpoint { host, port, key_name } = SshEndpoint::parse(&printed_by(ssh, LIMIT)?)?;
    let accept = |_, _: &str| Ok::<(), ()>(());
    // The destination is not in the race, because sshd may accept the user only from the LAN.
    let usual = dial(&candidates(&[], [host.as_str()]), port, accept);
    matches!(usual, Err(DialError::Connect(..))).then_some(())?;
    let (address, ()) = dial(target.paths(), port, accept).ok()?;
    say(msg!(deploy_detour, destination, address));
    Some(vec![
        format!("-oHostName={}", address.replace('%', "%%")),
        format!("-oHostKeyAlias={key_name}"),
        "-oCheckHostIP=no".to_owned(),
        "-oAddressFamily=any".to_owned(),
    ])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_host_key_is_looked_up_under_its_usual_name() {
        let name = |more: &str| Some(SshEndpoint::parse(&format!("hostname pi\n{more}"))?.key_name);
        assert_eq!(name("port 22\nproxycommand none").as_deref(), Some("pi"));
        assert_eq!(name("port 2222").as_deref(), Some("[pi]:2222"));
        assert_eq!(name("port 2222\nhostkeyalias berry").as_deref(), Some("berry"));
        assert_eq!((name("port 22\nproxyjump gate"), name("")), (None, None));
    }
}
