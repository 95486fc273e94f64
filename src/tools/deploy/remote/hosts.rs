//! The ssh destinations of the nodes.
use super::{AgentSession, FileContents};
use latido_api::dial::{DialCandidate, PeerPath, candidates};
use latido_api::report::Report;
use latido_platform::host_names;
use std::fmt;
use std::num::NonZeroU16;

/// `[USER@]HOST` or `ssh://[USER@]HOST:PORT`, as ssh accepts it. `ssh://` is added if necessary.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SshTarget {
    text: String,
    /// The machine's addresses on the links that work, for when the destination does not answer.
    paths: Vec<DialCandidate>,
}

impl SshTarget {
    /// Parses a destination. Refuses shell characters, because ssh may paste it into a
    /// `ProxyCommand`.
    pub fn parse(text: &str) -> Result<SshTarget, String> {
        let plain = |c: char| c.is_ascii_alphanumeric() || "-_.:/%[]".contains(c);
        let valid =
            |part: &str| !part.is_empty() && !part.starts_with('-') && part.chars().all(plain);
        let bare = text.strip_prefix("ssh://").unwrap_or(text);
        let host = bare.rsplit('@').next().unwrap_or_default().trim_end_matches('/');
        // An IPv6 address can have a port only if it is in brackets.
        let port = host.rsplit_once(':').filter(|(it, _)| !it.contains(':') || it.ends_with(']'));
        match (text.split('@').all(valid), port) {
            (true, None) => Ok(SshTarget { text: text.to_owned(), paths: Vec::new() }),
            (true, Some((host, port))) if valid(host) && port.parse::<NonZeroU16>().is_ok() => {
                Ok(SshTarget { text: format!("ssh://{bare}"), paths: Vec::new() })
            }
            _ => Err("expected HOST, USER@HOST or USER@HOST:PORT".to_owned()),
        }
    }

    pub(crate) fn without_paths(&self) -> SshTarget {
        SshTarget { text: self.text.clone(), paths: Vec::new() }
    }

    pub(super) fn paths(&self) -> &[DialCandidate] {
        &self.paths
    }
}

impl fmt::Display for SshTarget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// The destinations that worked last time: a node name and a destination on each line.
pub(crate) struct KnownHosts(String);

impl KnownHosts {
    const PATH: &str = "/var/lib/latido/ssh-hosts";

    pub(crate) fn read(local: &AgentSession) -> Result<KnownHosts, String> {
        Ok(KnownHosts(local.read(Self::PATH)?.unwrap_or_default().text()))
    }

    pub(crate) fn get(&self, node: &str) -> Option<SshTarget> {
        let mut lines = self.0.lines().filter_map(|line| line.split_once(' '));
        SshTarget::parse(lines.rfind(|(name, _)| *name == node)?.1).ok()
    }

    /// The saved destination of `node`; otherwise its name if that resolves; otherwise the source
    /// address of its heartbeats. The result also has the node's paths.
    pub(crate) fn get_or_guess(
        &self,
        node: &str,
        status: Option<&Report>,
    ) -> Result<SshTarget, String> {
        let mut paths = status.map(|status| status.paths_to(node)).unwrap_or_default();
        let guess = || {
            // The user's `known_hosts` is most likely to have the address in the LAN.
            let address = paths.iter().min_by_key(|it| (it.direct, !it.is_up()));
            let address = address.filter(|_| host_names::resolve(node, 22).is_err());
            SshTarget::parse(address.map_or(node, |path| &path.address))
        };
        let target = self.get(node).map_or_else(guess, Ok)?;
        paths.retain(PeerPath::is_up);
        Ok(SshTarget { paths: candidates(&paths, []), ..target })
    }

    /// Saves the destination of `node`. This is only a convenience, so errors are ignored.
    pub(crate) fn remember(local: &AgentSession, node: &str, peer: &AgentSession) {
        let (Ok(known), Some(destination)) = (Self::read(local), &peer.destination) else { return };
        if known.get(node).is_none_or(|saved| saved.text != destination.text) {
            let others = known.0.lines().filter(|line| line.split(' ').next() != Some(node));
            let others: String = others.flat_map(|line| [line, "\n"]).collect();
            let file = FileContents::new(&format!("{others}{node} {destination}\n"), 0o644);
            let _ = local.write(Self::PATH, &file).and_then(|()| local.commit());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_port_is_given_to_ssh_in_a_url() {
        let parsed = |text| SshTarget::parse(text).map(|it| it.text).ok();
        for short in ["ana@pi:2222", "pi:22", "ana@[::1]:2222"] {
            assert_eq!(parsed(short), Some(format!("ssh://{short}")));
        }
        for same in ["fd00::22", "ssh://pi", "ssh://pi:22", "ssh://ana@[::1]"] {
            assert_eq!(parsed(same).as_deref(), Some(same));
        }
        for bad in ["pi:", "pi:0", "pi:65536", "pi:/etc", ":22"] {
            assert_eq!(parsed(bad), None, "{bad}");
        }
    }

    #[test]
    fn a_destination_is_neither_an_option_nor_shell_code() {
        for good in ["pi", "ana@pi.local", "ana@fe80::1%eth0", "ssh://ana@[::1]:2222"] {
            assert!(SshTarget::parse(good).is_ok(), "{good}");
        }
        for bad in ["", "ana@", "-oProxyCommand=x", "ana@-x", "pi;id", "$(id)", "a b", "a\nb"] {
            assert!(SshTarget::parse(bad).is_err(), "{bad}");
        }
    }
}
