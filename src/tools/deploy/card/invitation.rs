//! The way of a replacement card to the node that has survived. [`super::token`] is the other end.
use crate::remote::{lend_shell, output_of};
use latido_inspect::card::{HOST_KEYS_FILE, INVITATION_FILE, NodeFolder, TOKEN_FILE};
use serde::{Deserialize, Serialize};
use std::fs;
use std::path::{Path, PathBuf};

/// The key that the card makes, and exchanges the token for.
const OWN_KEY: &str = "/etc/latido/invitation.own";

/// What a replacement card knows of its pair. None of it is secret.
#[derive(Serialize, Deserialize)]
pub(super) struct Invitation {
    /// The surviving node.
    pub(super) peer: String,
    /// Where its ssh server may be.
    pub(super) addresses: Vec<String>,
    pub(super) port: u16,
    /// The ports of the dead node's serial links.
    pub(super) serial: Vec<String>,
    /// The Debian packages that the groups need.
    pub(super) packages: Vec<String>,
}

/// What a card asks for, as the command of its ssh session.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum CardRequest {
    Test,
    /// The token is to be replaced by this Ed25519 key, in Base64.
    Redeem(String),
    Join,
}

impl CardRequest {
    pub(super) fn parse(text: &str) -> Option<CardRequest> {
        let is_key = |key: &str| {
            key.len() == 68 && key.bytes().all(|c| c.is_ascii_alphanumeric() || b"+/".contains(&c))
        };
        match text.split_once(' ').unwrap_or((text, "")) {
            ("test", "") => Some(CardRequest::Test),
            ("redeem", key) if is_key(key) => Some(CardRequest::Redeem(key.into())),
            ("join", "") => Some(CardRequest::Join),
            _ => None,
        }
    }

    fn text(&self) -> String {
        match self {
            CardRequest::Test => "test".into(),
            CardRequest::Redeem(key) => format!("redeem {key}"),
            CardRequest::Join => "join".into(),
        }
    }
}

/// The file in `dir` that has the name of `path`.
pub(super) fn beside(dir: &Path, path: &str) -> PathBuf {
    dir.join(Path::new(path).file_name().unwrap_or_default())
}

/// Makes an ssh key unless there is one, and returns its public part in Base64.
pub(super) fn new_key(path: &Path) -> Result<String, String> {
    // After a power cut the file may be there, but empty.
    let lines = "ssh-keygen -yf \"$0\" 2>/dev/null && exit; rm -f \"$0\" \"$0.pub\"
        ssh-keygen -qt ed25519 -N '' -C '' -f \"$0\" && rm \"$0.pub\" &&
        sync -f \"$0\" && ssh-keygen -yf \"$0\"";
    let public = output_of(&["sh", "-c", lines, &path.to_string_lossy()])?;
    Ok(public.split_whitespace().nth(1).unwrap_or_default().to_owned())
}

impl Invitation {
    /// That of a folder, or the one that it has installed.
    pub(super) fn of(folder: &NodeFolder) -> Result<Option<Invitation>, String> {
        let bytes = folder.files.get(Path::new(INVITATION_FILE)).cloned();
        let bytes = bytes.or_else(|| fs::read(INVITATION_FILE).ok());
        let parsed = bytes.map(|it| serde_json::from_slice(&it)).transpose();
        parsed.map_err(|error| format!("{INVITATION_FILE} is damaged: {error}"))
    }

    /// The ssh command for a request. `key` lies beside the peer's host keys.
    fn ssh(&self, key: &Path, address: &str, request: &CardRequest) -> Vec<String> {
        let hosts = beside(latido_config::directory(key), HOST_KEYS_FILE);
        // ssh splits the value of an option into words, and expands `%`.
        let quoted = |path: &Path| {
            let text = path.to_string_lossy().replace('%', "%%").replace('\\', "\\\\");
            format!("\"{}\"", text.replace('"', "\\\""))
        };
        let options = [
            "BatchMode=yes".into(),
            "IdentitiesOnly=yes".into(),
            "StrictHostKeyChecking=yes".into(),
            "ConnectTimeout=5".into(),
            "ServerAliveInterval=5".into(),
            format!("Port={}", self.port),
            format!("HostKeyAlias={}", self.peer),
            format!("UserKnownHostsFile={}", quoted(&hosts)),
            format!("IdentityFile={}", quoted(key)),
        ];
        let head = ["ssh", "-T", "-F/dev/null", "-lroot"].map(String::from);
        let tail = ["--".into(), address.into(), request.text()];
        head.into_iter().chain(options.map(|it| format!("-o{it}"))).chain(tail).collect()
    }

    /// Returns the first address at which a request succeeds.
    fn ask_with(&self, key: &Path, request: &CardRequest) -> Result<&String, String> {
        let mut failures = Vec::new();
        for address in &self.addresses {
            let words = self.ssh(key, address, request);
            match output_of(&Vec::from_iter(words.iter().map(String::as_str))) {
                Ok(_) => return Ok(address),
                Err(why) if failures.contains(&why) => {}
                Err(why) => failures.push(why),
            }
        }
        Err(failures.join("\n"))
    }

    /// Makes a request with the token in `dir`.
    pub(super) fn ask(&self, dir: &Path, request: &CardRequest) -> Result<&String, String> {
        self.ask_with(&beside(dir, TOKEN_FILE), request)
    }

    /// Returns an address at which the peer accepts this card's own key.
    pub(super) fn reach_peer(&self) -> Result<&String, String> {
        let own = Path::new(OWN_KEY);
        let redeem = CardRequest::Redeem(new_key(own)?);
        let found = self.ask_with(own, &CardRequest::Test);
        found.or_else(|_| self.ask(latido_config::directory(own), &redeem)).map_err(|why| {
            let (peer, port) = (&self.peer, self.port);
            format!(
                "{peer} does not let this card in:\n{why}\nCheck the cable, and that {peer} runs \
                 and accepts TCP port {port}. \"Permission denied\" means that the token is used, \
                 replaced or older than 30 days: run `latido image new` again"
            )
        })
    }

    /// Lets the peer set this machine up. An error has the end of its output.
    pub(super) fn join(&self, address: &str) -> Result<(), String> {
        lend_shell(&self.ssh(OWN_KEY.as_ref(), address, &CardRequest::Join)).map_err(|output| {
            let lines = Vec::from_iter(output.lines());
            let last = lines[lines.len().saturating_sub(20)..].join("\n");
            format!("{} could not set this node up:\n{last}{}", self.peer, self.missing_packages())
        })
    }

    fn missing(&self) -> impl Iterator<Item = &str> {
        self.packages.iter().map(String::as_str).filter(|name| {
            let status = output_of(&["dpkg-query", "-Wf", "${db:Status-Status}", "--", name]);
            // Without dpkg, the package's name says nothing.
            status.as_deref() != Ok("installed") && output_of(&["which", name]).is_err()
        })
    }

    /// What keeps it from joining. The exchange of the keys for `[[sync]]` is a part of that.
    pub(super) fn obstacle(&self) -> Option<String> {
        let text = || format!("it cannot join without rsync{}", self.missing_packages());
        self.missing().any(|name| name == "rsync").then(text)
    }

    /// A line that names the packages that this machine lacks, if there are any.
    pub(super) fn missing_packages(&self) -> String {
        match Vec::from_iter(self.missing()).join(" ") {
            names if names.is_empty() => names,
            names => format!("\nStill to be installed here: sudo apt install {names}"),
        }
    }

    /// Deletes it and its keys from this machine.
    pub(super) fn forget() -> Result<(), String> {
        let files = [INVITATION_FILE, OWN_KEY, TOKEN_FILE, HOST_KEYS_FILE].map(Path::new);
        files.into_iter().filter(|path| path.exists()).try_for_each(|path| {
            super::first_boot::remove(path).map_err(|error| format!("{}: {error}", path.display()))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_cannot_add_anything_but_a_key() {
        let redeem = CardRequest::Redeem("Aa0+/".repeat(14)[..68].into());
        for request in [CardRequest::Test, redeem, CardRequest::Join] {
            assert_eq!(CardRequest::parse(&request.text()), Some(request));
        }
        let two_lines = format!("redeem {0}\n{0}A", "A".repeat(33));
        for bad in ["", "sh", "join now", "redeem", "redeem AAAA", &two_lines] {
            assert_eq!(CardRequest::parse(bad), None, "{bad}");
        }
    }
}
