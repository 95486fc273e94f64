//! Access to another node: its addresses, and the ssh command that connects to it.
use super::identity;
use latido_api::SyncSettings;
use latido_api::dial::{DialCandidate, DialError, PathInUse, candidates, dial};
use latido_api::report::Report;
use latido_config::SYNC_PORT;
use latido_messages::{Message, msg};
use latido_platform::thread::lock;
use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::net::{SocketAddr, TcpStream};
use std::os::unix::net::UnixStream;
use std::process::Command;
use std::sync::Mutex;

/// The path of the shared connection to each node.
static SHARED_PATHS: Mutex<BTreeMap<String, PathInUse>> = Mutex::new(BTreeMap::new());

/// A node's paths, then the configured hosts, which include this node. Nothing is exchanged with a
/// server that lacks the node's key.
pub(super) fn hosts(settings: &SyncSettings, report: &Report, node: &str) -> Vec<DialCandidate> {
    let named = settings.syncs.iter().flat_map(|sync| &sync.hosts).map(String::as_str);
    candidates(&report.paths_to(node), named)
}

/// Why there is no connection to a node, with the fix. `alive`: its heartbeats are arriving.
pub(super) fn explain(error: DialError<Message>, node: &str, alive: bool) -> Message {
    let (address, error) = match error {
        DialError::Nowhere => return msg!(sync_no_address, node),
        DialError::Handshake(why) => return why,
        DialError::Connect(address, error) => (address, error),
    };
    let port = SYNC_PORT;
    match error.kind() {
        ErrorKind::ConnectionRefused if alive => msg!(sync_port_closed, node, address, port),
        ErrorKind::ConnectionRefused => msg!(sync_port_closed_stopped, address, port, node),
        // A firewall that rejects packets reports the host as unreachable.
        ErrorKind::TimedOut | ErrorKind::HostUnreachable => {
            msg!(sync_port_filtered, address, port, node)
        }
        _ => msg!(sync_cannot_connect, node, why = format!("{address}: {error}")),
    }
}

/// Whether this node has the peer's key.
pub(super) fn is_known(settings: &SyncSettings, node: &str) -> bool {
    identity::key_of(settings, node).is_some()
}

/// The message, with the fix, for a peer whose key is unknown.
pub(super) fn unknown(settings: &SyncSettings, node: &str) -> Message {
    let me = &settings.node;
    msg!(sync_keys_unknown, node, me)
}

/// The ssh command line for a node. The caller appends the node's name and the remote command.
///
/// While one such ssh is running, later ones share its connection.
///
/// # Errors
/// Why there is none, with the fix.
pub(super) fn words(
    settings: &SyncSettings,
    report: &Report,
    node: &str,
) -> Result<Vec<String>, Message> {
    let mut words = command(settings, node)?;
    let shared = identity::shared_socket(settings, node);
    if shared.is_none_or(|socket| UnixStream::connect(socket).is_err()) {
        let (option, path) = host_option(settings, report, node)?;
        words.extend(option);
        let mut paths = lock(&SHARED_PATHS);
        paths.remove(node);
        paths.extend(path.map(|path| (node.to_owned(), path)));
    }
    Ok(words)
}

/// Like [`words`], but with a separate connection: the shared one closes when the term changes.
pub(super) fn unshared_words(
    settings: &SyncSettings,
    report: &Report,
    node: &str,
) -> Result<Vec<String>, Message> {
    let mut words = command(settings, node)?;
    words.extend(host_option(settings, report, node)?.0);
    words.extend(["-o", "ControlPath=none"].map(str::to_owned));
    Ok(words)
}

fn command(settings: &SyncSettings, node: &str) -> Result<Vec<String>, Message> {
    if !is_known(settings, node) {
        return Err(unknown(settings, node));
    }
    identity::lay_out(settings)?;
    let file = settings.place.join("ssh_config").display().to_string();
    Ok(vec!["ssh".to_owned(), "-F".to_owned(), file])
}

/// Closes each shared connection whose path has failed. Its users then connect again.
pub(super) fn leave_failed_paths(settings: &SyncSettings, report: &Report) {
    let mut failed = Vec::new();
    lock(&SHARED_PATHS).retain(|node, path| {
        let is_lost = path.has_failed(&report.paths_to(node));
        failed.extend(is_lost.then(|| node.clone()));
        !is_lost
    });
    for node in failed {
        let mut exit = Command::new("ssh");
        exit.arg("-F").arg(settings.place.join("ssh_config")).args(["-O", "exit", &node]);
        // If this fails, the connection has ended already, or will time out. It is not waited for,
        // because that ssh may be busy.
        let _ = latido_platform::thread::start("ssh-exit", 128 << 10, || {
            super::programs::output_of(exit)
        });
    }
}

/// The option that names the first host that answers, and its path. It is ssh that authenticates
/// the node.
fn host_option(
    settings: &SyncSettings,
    report: &Report,
    node: &str,
) -> Result<([String; 2], Option<PathInUse>), Message> {
    let name = node.to_owned();
    let address_of = move |stream: TcpStream, _: &str| {
        stream.peer_addr().map_err(|why| msg!(sync_peer_gone, node = name, why))
    };
    let (winner, address) = dial(&hosts(settings, report, node), SYNC_PORT, address_of)
        .map_err(|error| explain(error, node, true))?;
    let option = ["-o".to_owned(), format!("HostName={}", host(address))];
    Ok((option, PathInUse::of(&report.paths_to(node), &winner)))
}

/// Formats an address for ssh's `HostName`, where `%` must be escaped.
fn host(address: SocketAddr) -> String {
    match address {
        SocketAddr::V6(address) if address.scope_id() > 0 => {
            format!("{}%%{}", address.ip(), address.scope_id())
        }
        address => address.ip().to_canonical().to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_of_an_interface_keeps_it() {
        let address = |text: &str| text.parse().expect("an address");
        assert_eq!(host(address("[fe80::1%2]:7695")), "fe80::1%%2");
        assert_eq!(host(address("10.0.0.7:7695")), "10.0.0.7");
        assert_eq!(host(address("[2001:db8::7]:7695")), "2001:db8::7");
    }
}
