//! The token of a card that replaces a dead node, on the node that has survived.
//!
//! The token is an ssh key that can only run `latido image admit` there. At its first use it is
//! exchanged for a key that the card has made, so that the card can try again and its folder is
//! worthless. With that key the card lends a shell, through which this node runs `latido pair`.
use super::invitation::{CardRequest, Invitation};
use crate::init_system::{InitAction, LatidoService};
use crate::pair::{self, PairOptions};
use crate::remote::{AgentSession, ConfigDraft, FileContents, PROGRAM, lock_all};
use latido_config::{LATIDO_TOML, NodeConfig, ResourceSpec, has_volume};
use latido_inspect::card::{HOST_KEYS_FILE, INVITATION_FILE, TOKEN_FILE, serial_devices};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

const AUTHORIZED_KEYS: &str = "/root/.ssh/authorized_keys";
/// Prints the day on which a token expires.
const IN_30_DAYS: &str = "date -d @$(($(date +%s) + 30 * 86400)) +%Y%m%d";
/// Prints the package of a unit's program, `$1`, or else of the program `$0`. The unit itself may
/// be in another one, such as `nginx-common`.
const PACKAGE_OF: &str = r#"
    path=$(systemctl show -p ExecStart --value -- "${1:-none}" | cut -d' ' -f2)
    path=${path#path=}; name=$(dpkg-query -S -- "${path:-$0}") && name=${name%%:*} &&
    [ "$(dpkg-query -Wf '${Essential}' "$name")" != yes ] && echo "$name""#;
const BY_LOGIN: &str = "Or log in on the new machine, and replace it with `latido pair`";

/// The running node that a card will join.
pub(super) struct Survivor {
    machines: [AgentSession; 1],
    /// The dead node.
    node: String,
}

impl Survivor {
    pub(super) fn of(node: &str) -> Result<Survivor, String> {
        let machines = [AgentSession::open(None, &[])?];
        lock_all(&machines)?;
        Ok(Survivor { machines, node: node.to_owned() })
    }

    fn machine(&self) -> &AgentSession {
        &self.machines[0]
    }

    /// Fails unless the card's node is one that this node does not hear.
    fn misses_node(&self) -> Result<(), String> {
        let status = self.machine().status()?.ok_or(
            "Latido is not running here. Name both nodes of a new pair, or run this on the node \
             that has survived",
        )?;
        let names = Vec::from_iter(status.nodes.iter().map(|it| it.name.as_str())).join(", ");
        match status.nodes.iter().find(|it| it.name == self.node) {
            None => Err(format!("{} is not one of the nodes ({names})", self.node)),
            Some(it) if it.me || it.is_heard() => {
                Err(format!("{} is running. To replace it, switch it off first", self.node))
            }
            Some(_) => Ok(()),
        }
    }

    /// What the card must know.
    pub(super) fn invitation(&self) -> Result<Invitation, String> {
        self.misses_node()?;
        let machine = self.machine();
        let file = machine.loaded_config()?.unwrap_or_default();
        let draft = |node: &String| ConfigDraft {
            path: LATIDO_TOML.into(),
            file: file.clone(),
            node: node.clone(),
        };
        let (config, _) = draft(&self.node).load()?;
        let settings = machine.run(&["sshd", "-T"]).map_err(|why| {
            format!("{why}\nA card joins through this node's ssh server: start it. {BY_LOGIN}")
        })?;
        let port = settings.lines().find_map(|line| line.strip_prefix("port ")?.parse().ok());
        let floating = machine.summarise(&draft(&machine.name))?.addresses;
        let cards = machine.survey(floating.first().map_or("", String::as_str))?.interfaces;
        let (lan, others): (Vec<_>, Vec<_>) =
            cards.into_iter().partition(|it| it.lan_prefix.is_some());
        let own = if lan.is_empty() { others } else { lan };
        Ok(Invitation {
            peer: machine.name.clone(),
            // DHCP may give this node another address, but it keeps the floating ones.
            addresses: own.into_iter().filter_map(|it| it.address).chain(floating).collect(),
            port: port.unwrap_or(22),
            serial: serial_devices(&config).collect(),
            packages: self.packages(&config, draft(&machine.name))?.into_iter().collect(),
        })
    }

    /// The Debian packages that the groups use on this node.
    fn packages(&self, config: &NodeConfig, own: ConfigDraft) -> Result<BTreeSet<String>, String> {
        let mut packages = BTreeSet::new();
        packages.extend(has_volume(&own.file.text()).then(|| "drbd-utils".into()));
        packages.extend((!config.syncs.is_empty()).then(|| "rsync".into()));
        let roots = self.machine().service_files(own, Vec::new())?;
        let releases = roots.into_iter().flat_map(|it| it.0.roots).filter_map(|it| it.release);
        packages.extend(releases.filter_map(|it| Some(it.split(' ').next()?.to_owned())));
        for resource in config.groups.iter().flat_map(|group| &group.resources) {
            let (program, unit) = match &resource.kind {
                ResourceSpec::Service { name, .. } => ("/none", name.as_str()),
                ResourceSpec::Run(run) => (run.command[0].as_str(), ""),
                ResourceSpec::Drbd(_) => ("*sbin/drbdadm", ""),
                _ => continue,
            };
            let found = self.machine().test(&["sh", "-c", PACKAGE_OF, program, unit])?;
            packages.extend(found.success.then_some(found.text));
        }
        Ok(packages)
    }

    /// The folder's files, apart from the token.
    pub(super) fn files(
        &self,
        invitation: &Invitation,
    ) -> Result<BTreeMap<PathBuf, Vec<u8>>, String> {
        let keys = self.machine().run(&["sh", "-c", "cat /etc/ssh/ssh_host_*_key.pub"])?;
        let keys =
            String::from_iter(keys.lines().map(|key| format!("{} {key}\n", invitation.peer)));
        let text = serde_json::to_string_pretty(invitation).map_err(|error| error.to_string())?;
        Ok([(HOST_KEYS_FILE.into(), keys.into()), (INVITATION_FILE.into(), text.into())].into())
    }

    /// Writes a token beside those files in `dir`, and tries it. An earlier one stops working.
    pub(super) fn issue_token(&self, invitation: &Invitation, dir: &Path) -> Result<(), String> {
        let key = super::invitation::new_key(&super::invitation::beside(dir, TOKEN_FILE))?;
        self.authorize(Some((&key, "")))?;
        invitation.ask(dir, &CardRequest::Test).map_err(|why| {
            format!(
                "{why}\nA card could not log in here. The ssh server must read {AUTHORIZED_KEYS}, \
                 and needs at least `PermitRootLogin forced-commands-only`. {BY_LOGIN}"
            )
        })?;
        self.machine().commit()
    }

    fn mark(&self) -> String {
        format!(" latido-card-{}", self.node)
    }

    /// Replaces the node's line in [`AUTHORIZED_KEYS`] by one for a key and an option of `admit`.
    fn authorize(&self, new: Option<(&str, &str)>) -> Result<(), String> {
        let (machine, mark) = (self.machine(), self.mark());
        let old = machine.read(AUTHORIZED_KEYS)?.unwrap_or(FileContents::new("", 0o600));
        let lines = old.bytes.split(|byte| *byte == b'\n');
        let kept = lines.filter(|line| !line.is_empty() && !line.ends_with(mark.as_bytes()));
        let mut bytes = Vec::from_iter(kept.flat_map(|line| [line, b"\n"].concat()));
        if let Some((key, option)) = new {
            let (day, node) = (machine.run(&["sh", "-c", IN_30_DAYS])?, &self.node);
            let command = format!("{PROGRAM} image admit {node}{option}");
            let options = format!("restrict,expiry-time=\"{day}\",command=\"{command}\"");
            bytes.extend(format!("{options} ssh-ed25519 {key}{mark}\n").bytes());
        }
        machine.write(AUTHORIZED_KEYS, &FileContents { bytes, ..old })
    }

    /// Exchanges the token for the card's own key.
    fn redeem(&self, key: &str) -> Result<(), String> {
        self.misses_node()?;
        let lines = self.machine().read(AUTHORIZED_KEYS)?.unwrap_or_default().text();
        if !lines.lines().any(|line| line.ends_with(&self.mark()) && !line.contains(REDEEMED)) {
            return Err("this token has been used".into());
        }
        self.authorize(Some((key, REDEEMED)))?;
        self.machine().commit()
    }
}

const REDEEMED: &str = " --redeemed";

/// Answers a card that has logged in as `node`, with its token or, if that `is_redeemed`, with its
/// own key. Returns the closing message.
///
/// # Errors
/// The request is refused, or the card could not be set up.
pub fn admit(node: &str, is_redeemed: bool) -> Result<String, String> {
    let request = std::env::var("SSH_ORIGINAL_COMMAND").unwrap_or_default();
    match (CardRequest::parse(&request), is_redeemed) {
        (Some(CardRequest::Test), _) => Ok("the key works".into()),
        (Some(CardRequest::Redeem(key)), false) => {
            Survivor::of(node)?.redeem(&key).map(|()| "the token is used".into())
        }
        (Some(CardRequest::Join), true) => join(node),
        _ => Err("this key can only add a card that `latido image new` has prepared".into()),
    }
}

fn join(node: &str) -> Result<String, String> {
    let card = AgentSession::of_caller(node)?;
    let local = AgentSession::open(None, &[])?;
    // Otherwise `pair` might take the card's configuration.
    local.report()?;
    if card.name != node {
        return Err(format!("this card is for {node}, but its host name is {}", card.name));
    }
    // Nobody is there to install a missing package. The node is a standby that says what it lacks.
    let machines = [local, card];
    let outcome =
        pair::run_on(&machines, &PairOptions { yes: true, force: true, ..Default::default() });
    let has_joined = LatidoService::on(&machines[1], false)?.is(InitAction::IsEnabled)?;
    let [local, _] = machines;
    if has_joined {
        let survivor = Survivor { machines: [local], node: node.to_owned() };
        survivor.authorize(None).and_then(|()| survivor.machine().commit())?;
    }
    outcome
}
