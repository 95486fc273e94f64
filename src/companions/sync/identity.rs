//! A node's identity for file sync: one key pair, and the public keys of the other nodes.
//!
//! The same key serves as the node's host key and client key, so both ends of a connection are
//! pinned: no other client is accepted and no other server is trusted. All files are stored in a
//! directory owned by root ([`SyncSettings::place`]):
//!
//! ```text
//! key/id, key/id.pub      this node's key pair
//! known/NODE              the public key of each other node
//! sshd_config, authorized_keys, ssh_config, known_hosts, paths      generated from these
//! ```
//!
//! The system's ssh configuration (/etc/ssh and ~/.ssh) is never read or changed.
use super::protocol::WirePath;
use super::{known_versions, programs};
use latido_api::SyncSettings;
use latido_config::{Durability, NewFile, SYNC_PORT, directory};
use latido_messages::{Message, msg};
use latido_platform::thread::lock;
use std::fs;
use std::io::ErrorKind;
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Mutex;

/// The type of all keys.
const KIND: &str = "ssh-ed25519";
/// The prefix and length of every base64-encoded key (RFC 8709, section 4).
const BEGINS: &str = "AAAAC3NzaC1lZDI1NTE5AAAAI";
const LETTERS: usize = 68;
/// The maximum length of a Unix socket path in bytes (unix(7)), minus the temporary suffix that ssh
/// appends while creating its socket.
const SOCKET_PATH_MAX: usize = 107 - 17;
/// Serialises writes: several connections may start at once, and each updates the files first.
static WRITING: Mutex<()> = Mutex::new(());

/// The public key of a node, as ssh writes it: `ssh-ed25519 AAAA…`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct PublicKey(String);

impl PublicKey {
    /// Parses a key, ignoring any trailing comment. Returns `None` if it is invalid.
    pub(super) fn parse(text: &str) -> Option<PublicKey> {
        let mut words = text.split_ascii_whitespace();
        let (kind, body) = (words.next()?, words.next()?);
        let plain = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'+' | b'/');
        let sound = kind == KIND && body.len() == LETTERS && body.starts_with(BEGINS);
        (sound && body.bytes().all(plain)).then(|| PublicKey(format!("{KIND} {body}")))
    }

    /// The key as text, including its type.
    pub(super) fn as_str(&self) -> &str {
        &self.0
    }
}

/// The peers that this node syncs files with.
pub(super) fn others(settings: &SyncSettings) -> Vec<&str> {
    let own = settings.members.iter().filter(|nodes| nodes.contains(&settings.node));
    let mut others: Vec<&str> =
        own.flatten().map(String::as_str).filter(|node| *node != settings.node).collect();
    others.sort();
    others.dedup();
    others
}

/// The public key of this node. Generates the key pair if it does not exist.
pub(super) fn own_key(settings: &SyncSettings) -> Result<PublicKey, Message> {
    let file = settings.place.join("key/id.pub");
    if !file.exists() {
        make(settings)?;
    }
    read_key(&file).ok_or_else(|| {
        let dir = settings.place.join("key");
        msg!(sync_bad_key, file, dir)
    })
}

/// The public key of a peer, if sync with it has been set up.
pub(super) fn key_of(settings: &SyncSettings, node: &str) -> Option<PublicKey> {
    read_key(&settings.place.join("known").join(node))
}

/// Stores a peer's key as trusted. Returns true if the key is new.
pub(super) fn learn(settings: &SyncSettings, node: &str, key: &PublicKey) -> Result<bool, Message> {
    if key_of(settings, node).as_ref() == Some(key) {
        return Ok(false);
    }
    // The peer was reinstalled, so it no longer has the file versions recorded for it.
    for sync in &settings.syncs {
        let had = known_versions::place_of(&settings.place, sync, node);
        if let Err(error) = fs::remove_dir_all(&had)
            && error.kind() != ErrorKind::NotFound
        {
            return Err(problem(&had, &error));
        }
    }
    let dir = settings.place.join("known");
    make_dir(&dir)?;
    write(&dir.join(node), &format!("{} {node}\n", key.as_str()), Durability::PowerCut)?;
    lay_out(settings)?;
    Ok(true)
}

/// The fingerprint of a node's key: `SHA256:…`, as `ssh-keygen -l` prints it.
pub(super) fn fingerprint(settings: &SyncSettings, node: &str) -> String {
    let file = match node == settings.node {
        true => settings.place.join("key/id.pub"),
        false => settings.place.join("known").join(node),
    };
    let mut command = Command::new("ssh-keygen");
    command.arg("-l").arg("-f").arg(&file);
    let text = programs::output_of(command).unwrap_or_default();
    text.split_ascii_whitespace().nth(1).unwrap_or("(no fingerprint)").to_owned()
}

/// Writes the files that sshd and ssh read, unless they are up to date.
pub(super) fn lay_out(settings: &SyncSettings) -> Result<(), Message> {
    let place = &settings.place;
    let known: Vec<(&str, PublicKey)> = others(settings)
        .into_iter()
        .filter_map(|node| Some((node, key_of(settings, node)?)))
        .collect();
    let hosts = |(node, key): &(&str, PublicKey)| format!("{node} {}\n", key.as_str());
    let paths: Vec<WirePath> =
        settings.syncs.iter().flat_map(|sync| &sync.paths).map(|it| it.as_path().into()).collect();
    let files = [
        ("sshd_config", server_config(place)?),
        ("authorized_keys", authorized_keys(settings, &known)?),
        ("ssh_config", client_config(settings)?),
        ("known_hosts", known.iter().map(hosts).collect()),
        ("paths", serde_json::to_string(&paths).unwrap_or_default()),
    ];
    let _alone = lock(&WRITING);
    for (name, text) in files {
        let path = place.join(name);
        // The file is regenerated whenever it differs, so it need not survive a power cut.
        if fs::read(&path).ok().as_deref() != Some(text.as_bytes()) {
            write(&path, &text, Durability::Process)?;
        }
    }
    Ok(())
}

/// The fixed part of the sshd configuration. It allows no shell, terminal or forwarding.
/// authorized_keys sets the remaining restrictions.
const SERVER: &str = "\
AllowUsers root
AuthenticationMethods publickey
PermitRootLogin forced-commands-only
PubkeyAuthentication yes
PasswordAuthentication no
KbdInteractiveAuthentication no
HostbasedAuthentication no
DisableForwarding yes
AllowTcpForwarding no
AllowStreamLocalForwarding no
AllowAgentForwarding no
X11Forwarding no
PermitTunnel no
PermitTTY no
PermitUserRC no
PermitUserEnvironment no
PrintMotd no
PidFile none
UseDNS no
Compression no
LoginGraceTime 15
MaxAuthTries 2
MaxSessions 64
ClientAliveInterval 3
ClientAliveCountMax 3
LogLevel INFO
";

fn server_config(place: &Path) -> Result<String, Message> {
    // StrictModes is off: only root can access the directory, and anyone who can modify its parents
    // has no need of ssh. PAM creates a systemd session for each connection, so use it only for a
    // locked account, which sshd otherwise refuses.
    let pam = if is_locked(&fs::read_to_string("/etc/shadow").unwrap_or_default()) {
        "yes"
    } else {
        "no"
    };
    // Shells run their startup files for ssh logins, and any output would corrupt the transfer.
    // Prevent that: bash reads them only in the outermost shell, zsh only from ZDOTDIR.
    let shells = "SetEnv SHLVL=2 ZDOTDIR=/nonexistent\n";
    let (key, keys) = (quoted(&place.join("key/id"))?, quoted(&place.join("authorized_keys"))?);
    Ok(format!(
        "HostKey {key}\nAuthorizedKeysFile {keys}\nStrictModes no\nUsePAM {pam}\n{shells}{SERVER}"
    ))
}

/// Whether root's account is locked (shadow(5)): a password that begins with `!`.
pub(super) fn is_locked(shadow: &str) -> bool {
    shadow.lines().any(|line| line.starts_with("root:!"))
}

fn authorized_keys(
    settings: &SyncSettings,
    known: &[(&str, PublicKey)],
) -> Result<String, Message> {
    let program = own_program(&fs::read_link("/proc/self/exe").unwrap_or_default());
    let words = [&program, &settings.runtime, &settings.place];
    let [program, runtime, place] = words.map(|path| shell_word(path));
    let line = |(node, key): &(&str, PublicKey)| {
        Ok(format!(
            "restrict,command=\"{} sync serve --runtime-dir {} --place {} {node}\" {} {node}\n",
            program.clone()?,
            runtime.clone()?,
            place.clone()?,
            key.as_str()
        ))
    };
    known.iter().map(line).collect()
}

/// The path of this executable. After a package upgrade, this is the new file. If the file was
/// removed or unmounted, it is the running executable in /proc.
fn own_program(link: &Path) -> PathBuf {
    let text = link.to_string_lossy();
    let file = text.strip_suffix(" (deleted)").map_or_else(|| link.to_owned(), PathBuf::from);
    if file.is_file() { file } else { format!("/proc/{}/exe", std::process::id()).into() }
}

const CLIENT: &str = "
Host *
User root
IdentitiesOnly yes
IdentityAgent none
GlobalKnownHostsFile /dev/null
StrictHostKeyChecking yes
UpdateHostKeys no
CheckHostIP no
HostKeyAlgorithms ssh-ed25519
PreferredAuthentications publickey
BatchMode yes
RequestTTY no
ClearAllForwardings yes
ForwardAgent no
ForwardX11 no
PermitLocalCommand no
Compression no
ConnectTimeout 5
ServerAliveInterval 2
ServerAliveCountMax 2
LogLevel ERROR
";

/// The ssh client configuration. Later sessions reuse the first connection to a node while it is
/// open, so that a batch of files does not wait for a new login.
fn client_config(settings: &SyncSettings) -> Result<String, Message> {
    let place = &settings.place;
    let (key, hosts) = (quoted(&place.join("key/id"))?, quoted(&place.join("known_hosts"))?);
    let mut text = String::new();
    for node in others(settings) {
        text.push_str(&format!("Host {node}\nHostKeyAlias {node}\n"));
        if let Some(path) = shared_socket(settings, node) {
            text.push_str(&format!("ControlMaster auto\nControlPath {}\n", quoted(&path)?));
        }
    }
    text.push_str(CLIENT);
    Ok(format!("{text}Port {SYNC_PORT}\nIdentityFile {key}\nUserKnownHostsFile {hosts}\n"))
}

/// The control socket of the shared ssh connection to a node, or `None` if the runtime directory's
/// path is too long.
pub(super) fn shared_socket(settings: &SyncSettings, node: &str) -> Option<PathBuf> {
    let path = settings.runtime.join(format!("ssh-{node}"));
    (path.as_os_str().len() <= SOCKET_PATH_MAX).then_some(path)
}

/// Quotes a path for sshd and ssh. Rejects characters that are special in some options or versions.
fn quoted(path: &Path) -> Result<String, Message> {
    let odd = |c: char| matches!(c, '"' | '\'' | '\\' | '%' | '$') || c.is_control();
    match path.to_str() {
        Some(text) if !text.contains(odd) => Ok(format!("\"{text}\"")),
        _ => Err(msg!(sync_bad_path, path)),
    }
}

/// Quotes a path for any shell, for use inside the double quotes of authorized_keys.
fn shell_word(path: &Path) -> Result<String, Message> {
    Ok(quoted(path)?.replace('"', "'"))
}

fn read_key(path: &Path) -> Option<PublicKey> {
    PublicKey::parse(&fs::read_to_string(path).ok()?)
}

/// Generates the key pair. Both files appear in one atomic step.
fn make(settings: &SyncSettings) -> Result<(), Message> {
    let place = &settings.place;
    make_dir(place)?;
    let new = place.join(format!("key.{}.new", std::process::id()));
    let _ = fs::remove_dir_all(&new);
    make_dir(&new)?;
    let mut command = Command::new("ssh-keygen");
    command.args(["-q", "-t", "ed25519", "-N", "", "-C", &format!("latido {}", settings.node)]);
    command.arg("-f").arg(new.join("id"));
    let made = programs::output_of(command).map_err(|why| msg!(sync_keygen_failed, why));
    let named = made.and_then(|_| {
        let sync = |path: &Path| fs::File::open(path).and_then(|file| file.sync_all());
        let files = [new.join("id"), new.join("id.pub"), new.clone()];
        let outcome = files.iter().try_for_each(|path| sync(path));
        let outcome = outcome.and_then(|()| fs::rename(&new, place.join("key")));
        match outcome.and_then(|()| sync(place)) {
            // Another process created the key pair first; use that one.
            Err(error) if is_taken(&error) => Ok(()),
            other => other.map_err(|error| problem(place, &error)),
        }
    });
    let _ = fs::remove_dir_all(&new);
    named
}

fn is_taken(error: &std::io::Error) -> bool {
    matches!(error.kind(), ErrorKind::DirectoryNotEmpty | ErrorKind::AlreadyExists)
}

/// Creates a directory and restricts it to root, even if it already exists.
fn make_dir(path: &Path) -> Result<(), Message> {
    let made = fs::DirBuilder::new().recursive(true).mode(0o700).create(path);
    made.and_then(|()| fs::set_permissions(path, fs::Permissions::from_mode(0o700)))
        .map_err(|error| problem(path, &error))
}

/// Atomically writes a file that only root can access.
pub(super) fn write(path: &Path, text: &str, outlives: Durability) -> Result<(), Message> {
    NewFile::write(path, text.as_bytes(), 0o600)
        .and_then(|new| new.replace(outlives))
        .map_err(|error| problem(path, &error))
}

fn problem(path: &Path, error: &std::io::Error) -> Message {
    msg!(sync_state_unwritable, path, error, dir = directory(path))
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: &str =
        "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAz0VZGKQyrJk0vPzdVyxJp6eVEMx0Ul2nbqYHPTZrgt";

    #[test]
    fn only_keys_are_taken_for_keys() {
        let read = |text: &str| PublicKey::parse(text).map(|key| key.as_str().to_owned());
        assert_eq!(read(&format!("{KEY} latido pi\n")).as_deref(), Some(KEY));
        let second = format!("{KEY}\nssh-rsa AAAA");
        assert_eq!(read(&second).as_deref(), Some(KEY), "nothing of a second line gets in");
        for wrong in [
            "",
            "ssh-ed25519",
            &KEY[..KEY.len() - 1],
            &format!("{KEY}A"),
            &KEY.replace("ssh-ed25519 ", "ssh-rsa "),
            &KEY.replace("AAAAC3", "AAAAC4"),
            &KEY.replace("Jk0v", "Jk\"v"),
            &format!("command=\"sh\" {KEY}"),
        ] {
            assert_eq!(read(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn after_an_upgrade_the_program_is_the_new_one() {
        assert_eq!(own_program(Path::new("/bin/sh")), Path::new("/bin/sh"));
        assert_eq!(own_program(Path::new("/bin/sh (deleted)")), Path::new("/bin/sh"));
        let running = std::env::current_exe().expect("its path");
        for gone in ["/", "/nonexistent/latido (deleted)"] {
            let found = fs::read_link(own_program(Path::new(gone))).expect("a link to it");
            assert_eq!(found, running, "{gone}");
        }
    }

    #[test]
    fn a_locked_account_differs_from_one_without_a_password() {
        assert!(is_locked("bin:*:1::::::\nroot:!:20000:0:99999:7:::\n"));
        assert!(is_locked("root:!$6$salt$hash:20000:0:99999:7:::\n"));
        for open in ["root:*:20000::::::\n", "root:$6$x$y:1::::::\nftp:!:1::::::\n", ""] {
            assert!(!is_locked(open), "{open}");
        }
    }

    #[test]
    fn a_path_that_ssh_would_misread_is_refused() {
        let path = Path::new("/var/lib/latido/sync-my home-pi");
        assert_eq!(quoted(path).as_deref(), Ok("\"/var/lib/latido/sync-my home-pi\""));
        assert_eq!(shell_word(path).as_deref(), Ok("'/var/lib/latido/sync-my home-pi'"));
        for odd in ["/a\"b", "/a'b", "/100%", "/a$HOME", "/a\nb", "/a\\b"] {
            assert!(quoted(Path::new(odd)).is_err(), "{odd}");
        }
    }
}
