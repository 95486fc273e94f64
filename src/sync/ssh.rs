//! Access to another node: its addresses, and the ssh command that connects to it.
use super::identity;
use latido_api::SyncSettings;
use latido_api::report::Report;
use latido_config::SYNC_PORT;
use latido_messages::{Message, msg};
use latido_platform::host_names;
use std::io::ErrorKind;
use std::net::{SocketAddr, TcpStream};
use std::os::unix::net::UnixStream;
use std::time::Duration;

/// The connection timeout for each address, which allows for one retransmission.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(2500);

/// A node's candidate addresses, best first: the source of its heartbeats, then the configured
/// hosts, which include this node. Nothing is exchanged with a server that lacks the node's key.
pub(super) fn addresses(settings: &SyncSettings, report: &Report, node: &str) -> Vec<String> {
    let known = report.nodes.iter().find(|known| known.name == node);
    let named = settings.syncs.iter().flat_map(|sync| &sync.hosts).map(String::as_str);
    latido_api::companion::peer_hosts(known.and_then(|known| known.address.as_deref()), named)
}

/// Why no connection was made.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ConnectError {
    /// No address of the node is known.
    Nowhere,
    /// The connection to this address was refused.
    Closed(String),
    /// The connection to this address timed out or was rejected by a firewall.
    Silent(String),
    /// The system's error, such as a failed name lookup or a missing route.
    Other(String),
}

impl ConnectError {
    /// The message for the user. `alive`: the node's heartbeats are arriving.
    pub(super) fn message(&self, node: &str, alive: bool) -> Message {
        match self {
            ConnectError::Nowhere => msg!(sync_no_address, node),
            ConnectError::Closed(address) if alive => {
                msg!(sync_port_closed, node, address, port = SYNC_PORT)
            }
            ConnectError::Closed(address) => {
                msg!(sync_port_closed_stopped, address, port = SYNC_PORT, node)
            }
            ConnectError::Silent(address) => {
                msg!(sync_port_filtered, address, port = SYNC_PORT, node)
            }
            ConnectError::Other(why) => msg!(sync_cannot_connect, node, why),
        }
    }
}

/// Tries the addresses in order, and returns the first connection to another machine.
pub(super) fn connect(addresses: &[String]) -> Result<TcpStream, ConnectError> {
    let mut last = ConnectError::Nowhere;
    for address in addresses {
        let found: Vec<SocketAddr> = match host_names::resolve(address, SYNC_PORT) {
            Ok(found) => found,
            Err(error) => {
                last = ConnectError::Other(format!("{address}: {error}"));
                continue;
            }
        };
        for place in found {
            match TcpStream::connect_timeout(&place, CONNECT_TIMEOUT) {
                // The kernel connects to one of its own addresses from that same address.
                Ok(stream) if stream.local_addr().is_ok_and(|own| own.ip() == place.ip()) => {}
                Ok(stream) => return Ok(stream),
                Err(error) => last = unreached(address, &error),
            }
        }
    }
    Err(last)
}

fn unreached(address: &str, error: &std::io::Error) -> ConnectError {
    match error.kind() {
        ErrorKind::ConnectionRefused => ConnectError::Closed(address.to_owned()),
        // A firewall that rejects packets reports the host as unreachable.
        ErrorKind::TimedOut | ErrorKind::HostUnreachable => {
            ConnectError::Silent(address.to_owned())
        }
        _ => ConnectError::Other(format!("{address}: {error}")),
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
    node: &str,
    addresses: &[String],
) -> Result<Vec<String>, Message> {
    let mut words = command(settings, node)?;
    let shared = identity::shared_socket(settings, node);
    if shared.is_none_or(|socket| UnixStream::connect(socket).is_err()) {
        words.extend(host_option(node, addresses)?);
    }
    Ok(words)
}

/// Like [`words`], but with a separate connection: the shared one closes when the term changes.
pub(super) fn unshared_words(
    settings: &SyncSettings,
    node: &str,
    addresses: &[String],
) -> Result<Vec<String>, Message> {
    let mut words = command(settings, node)?;
    words.extend(host_option(node, addresses)?);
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

/// The option that names the first of these addresses that answers.
fn host_option(node: &str, addresses: &[String]) -> Result<[String; 2], Message> {
    let stream = connect(addresses).map_err(|why| why.message(node, true))?;
    let peer = stream.peer_addr().map_err(|why| msg!(sync_peer_gone, node, why))?;
    Ok(["-o".to_owned(), format!("HostName={}", host(peer))])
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
