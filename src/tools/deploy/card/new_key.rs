//! The replacement of the key that has lain on two boot partitions.
//!
//! The nodes exchange X25519 public keys, so whoever has that key and a recording of the LAN still
//! cannot compute the new one. Then each rotates as an administrator would. Every step can be
//! repeated after a power cut, for as long as the file with the private key exists.
use crate::remote::{AgentSession, ConfigDraft, FileContents};
use latido_config::{ConfigSource, KeyFile, LATIDO_TOML, derive};
use latido_platform::seal::{from_hex, open, random, seal, to_hex};
use std::net::{IpAddr, Ipv4Addr, UdpSocket};
use std::time::Duration;
use x25519_dalek::{X25519_BASEPOINT_BYTES, x25519};

/// This node's private key, until the rotation has ended.
pub(super) const PRIVATE_KEY: &str = "/etc/latido/keys.first-meeting";
const PORT: u16 = 7699;
/// The numbers of the key that `latido image new` writes, and of its successor.
const OLD: u8 = 1;
const NEW: u8 = 2;
const PURPOSE: &[u8] = b"latido first meeting v1";
const PAUSE: Duration = Duration::from_secs(1);

/// The contents of [`PRIVATE_KEY`], if the folder is for just two machines.
pub(super) fn private_key(draft: &ConfigDraft) -> Result<Option<FileContents>, String> {
    let (config, _) = draft.load()?;
    let is_pair = config.nodes.len() == 2 && config.witnesses.is_empty();
    Ok(is_pair.then(|| FileContents::new(&to_hex(&random::<32>()), 0o600)))
}

/// The rotation on one node, whose daemon runs.
pub(super) struct KeyReplacement {
    machine: AgentSession,
    socket: UdpSocket,
    private: [u8; 32],
}

impl KeyReplacement {
    /// `None` if there is nothing to replace.
    pub(super) fn begin() -> Result<Option<KeyReplacement>, String> {
        let Ok(text) = std::fs::read_to_string(PRIVATE_KEY) else { return Ok(None) };
        let private = from_hex(&text).and_then(|it| it.try_into().ok());
        let private = private.ok_or_else(|| format!("{PRIVATE_KEY} is damaged: delete it"))?;
        let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, PORT))
            .and_then(|it| it.set_read_timeout(Some(PAUSE)).map(|()| it))
            .map_err(|error| format!("cannot use UDP port {PORT}: {error}"))?;
        Ok(Some(KeyReplacement { machine: AgentSession::open(None, &[])?, socket, private }))
    }

    /// Takes the next step, which lasts about a second. Returns what it still waits for.
    pub(super) fn advance(&self) -> Result<Option<String>, String> {
        let mut file = KeyFile::of(&ConfigSource::Latido(LATIDO_TOML.into()))?;
        let (old, new) = (OLD.to_string(), NEW.to_string());
        let latido = |words: &[&str]| self.machine.test(&[&["latido", "key"], words].concat());
        // Anything else is the end of this rotation, or an administrator's own.
        let numbers = file.numbers();
        if !matches!(numbers[..], [OLD] | [OLD, NEW]) {
            return super::first_boot::remove(PRIVATE_KEY.as_ref())
                .map(|()| None)
                .map_err(|error| format!("{PRIVATE_KEY}: {error}"));
        }
        // The peer may need this node's public key until it sends with the new key.
        let agreed = self.exchange(file.line(OLD).unwrap_or_default())?;
        let line = agreed.map(|key| file.new_line(NEW, &key));
        match line.filter(|line| file.active() == OLD && file.line(NEW) != Some(line)) {
            Some(line) => {
                // The peer's card may have been written again since its last public key.
                if numbers.contains(&NEW) {
                    file.retire(NEW)?;
                }
                file.add(&line)?;
                file.store()?;
            }
            // These refuse until the peer is ready.
            None if numbers.contains(&NEW) => {
                self.machine.test(&["latido", "reload"])?;
                if latido(&["use", "--yes", &new])?.success {
                    latido(&["retire", "--yes", &old])?;
                }
            }
            None => {}
        }
        Ok(Some(format!(
            "the pair runs, but still with the key from its folders. To replace that, both nodes \
             must run, and firewalls must allow UDP port {PORT} between them"
        )))
    }

    /// Sends this node's public key, and returns the new key if the peer's arrives.
    fn exchange(&self, old_line: &str) -> Result<Option<[u8; 32]>, String> {
        let secret = old_line.split_whitespace().nth(1).unwrap_or_default().to_lowercase();
        let keys = [(OLD, derive(secret.as_bytes(), "first meeting"))];
        let own = x25519(self.private, X25519_BASEPOINT_BYTES);
        let status = self.machine.status()?.unwrap_or_default();
        let paths = status.nodes.iter().flat_map(|node| &node.paths);
        for address in paths.filter_map(|path| path.address.parse::<IpAddr>().ok()) {
            // Both nodes send, which opens a firewall that lets in replies.
            let _ = self.socket.send_to(&seal(&keys, PURPOSE, &own), (address, PORT));
        }
        let mut buffer = [0; 128];
        let received = self.socket.recv(&mut buffer).ok().map(|length| &buffer[..length]);
        let theirs = received.and_then(|it| open(&keys, PURPOSE, it)?.try_into().ok());
        let shared = theirs.filter(|it| *it != own).map(|it| x25519(self.private, it));
        Ok(shared.map(|it| derive(&[it, keys[0].1].concat(), "after the first meeting")))
    }
}
