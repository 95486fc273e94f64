//! The template for a machine's first `latido.toml`.
use latido_config::{per_node_value, toml_string};
use latido_inspect::board::Profile;

/// The comment on the rule `assume-dead`.
pub(crate) const SPLIT_BRAIN: &str = "\
    # If every link is cut, both nodes run the group (split brain).\n\
    # A witness or fencing prevents that: see docs/rules.md.\n";

/// The choices for a first configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InitialConfig {
    /// The cluster's name.
    pub cluster: String,
    /// The names of both nodes, including this node.
    pub nodes: [String; 2],
    /// The name of the network interface.
    pub interface: String,
    /// The floating address, with its prefix length.
    pub address: String,
    /// Whether there is a serial cable.
    pub serial: bool,
    /// The key file.
    pub keys: String,
}

/// The text of the file that `latido init` writes.
pub fn first_config(profile: &Profile, initial: &InitialConfig) -> String {
    let (uart, interface) = (&profile.uart, toml_string(&initial.interface));
    let begin = if initial.serial { "" } else { "# " };
    let links = format!(
        "# If a name differs between the nodes, give it for each one: {example}\n\
         [[link]]\n\
         udp       = \"broadcast\"\n\
         interface = {interface}\n\n\
         # A serial cable keeps working when the network fails ({level}).\n\
         # {pins}\n\
         {begin}[[link]]\n\
         {begin}serial = {device}\n\
         {begin}baud   = {baud}\n\n",
        example = per_node_value(&[(&initial.nodes[0], "eth0"), (&initial.nodes[1], "eno1")]),
        level = uart.level,
        pins = uart.pins,
        device = toml_string(&uart.device),
        baud = uart.max.min(115_200),
    );
    let template = ConfigTemplate {
        cluster: &initial.cluster,
        nodes: [&initial.nodes[0], &initial.nodes[1]],
        witness: None,
        keys: &initial.keys,
        links: &links,
        address: &initial.address,
        interface: &interface,
        page: false,
        drill: false,
    };
    template.text()
}

/// The file that `init` and `pair` write. Its settings are the documented defaults.
pub(crate) struct ConfigTemplate<'a> {
    pub(crate) cluster: &'a str,
    pub(crate) nodes: [&'a str; 2],
    pub(crate) witness: Option<&'a str>,
    pub(crate) keys: &'a str,
    /// `[[link]]` tables.
    pub(crate) links: &'a str,
    pub(crate) address: &'a str,
    /// The interface, formatted as a TOML value.
    pub(crate) interface: &'a str,
    /// Whether the status page is on, or only shown as a comment.
    pub(crate) page: bool,
    /// The same for the nightly drill.
    pub(crate) drill: bool,
}

impl ConfigTemplate<'_> {
    pub(crate) fn text(&self) -> String {
        let ConfigTemplate { links, interface, .. } = self;
        let [one, other, cluster, keys, address] =
            [self.nodes[0], self.nodes[1], self.cluster, self.keys, self.address].map(toml_string);
        let quorum = match self.witness {
            Some(name) => {
                format!("rule = \"majority\"\n\n[[witness]]\nname = {}", toml_string(name))
            }
            None => format!("{SPLIT_BRAIN}rule = \"assume-dead\""),
        };
        let (host, any) = match self.address.split('/').next().unwrap_or_default() {
            ipv6 if ipv6.contains(':') => (format!("[{ipv6}]"), "[::]"),
            ipv4 => (ipv4.to_owned(), "0.0.0.0"),
        };
        let url = toml_string(&format!("http://{host}/"));
        let [page, drill] = [self.page, self.drill].map(|is_on| if is_on { "" } else { "# " });
        format!(
            r#"# All nodes have this file. After editing it, run: latido apply
# docs/configuration.md explains every key.
[cluster]
name  = {cluster}
nodes = [{one}, {other}]   # host names, as `uname -n` prints them

[timing]
interval     = "100ms"   # between two heartbeats
warn         = "500ms"   # a later heartbeat is logged
dead         = "1s"      # a node that is silent this long is dead
initial_dead = "30s"     # how long a starting node waits for its peer

[quorum]
{quorum}

[keys]
file = {keys}

{links}[[group]]
name      = "web"
prefer    = [{one}, {other}]
failback  = "auto"       # return to the preferred node; or "manual"
resources = [
  {{ address = {address}, interface = {interface} }},
  # {{ service = "nginx", check = {{ http = {url} }} }},
]

# The status page. Anyone in the network sees the states; details and changes need a login.
{page}[page]
{page}listen = "{any}:7694"

# After a standby has booted or changed, move the group there and back: see docs/drills.md.
{drill}[drill]
{drill}time         = "04:00"
{drill}only_untried = true

# Notifications: see docs/notifications.md.
# [[notify]]
# webhook = "https://ntfy.sh/YOUR-TOPIC"
"#
        )
    }
}

/// The configuration section for a serial link.
pub fn serial_link(device: &str, baud: u32) -> String {
    format!("[[link]]\nserial = {}\nbaud = {baud}\n", serde_json::Value::from(device))
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_config::ConfigSource;
    use latido_import::load;
    use latido_inspect::board::all;
    use latido_testing::TempDir;
    use std::fs;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn it_has_the_defaults_and_its_examples_work() {
        let initial = InitialConfig {
            cluster: "home".into(),
            nodes: ["pi".into(), "laptop".into()],
            interface: "eth0".into(),
            address: "fd00::20/64".into(),
            serial: false,
            keys: "keys".into(),
        };
        let (dir, text) = (TempDir::new(), first_config(&all()[0], &initial));
        let read = |text: &str| {
            fs::write(dir.join("file"), text).expect("written");
            let loaded = latido_config::load_draft(&dir.join("file"), "pi");
            loaded.config.unwrap_or_else(|| panic!("{:?}", loaded.diagnostics))
        };
        let optional = ["interval", "warn", "dead", "initial_dead", "prefer", "failback"];
        let bare =
            optional.iter().fold(text.clone(), |it, key| it.replace(&format!("\n{key}"), "\n#"));
        assert_eq!(read(&bare), read(&text));
        let examples = ["[", "{", "serial", "listen", "webhook", "time ", "only_"];
        let full =
            read(&examples.iter().fold(text, |it, start| it.replace(&format!("# {start}"), start)));
        assert_eq!((full.groups[0].resources[1].checks.len(), full.web.notify.len()), (1, 1));
        assert!(full.web.page.is_some() && full.drill.is_some_and(|it| it.is_due(6, 240)));
    }

    #[test]
    fn what_is_written_passes_the_check_on_every_board() {
        let dir = TempDir::new();
        let keys = dir.join("keys");
        fs::write(&keys, format!("use 1\n1 {}\n", "5a".repeat(32))).expect("written");
        fs::set_permissions(&keys, fs::Permissions::from_mode(0o600)).expect("private");
        for profile in all() {
            for serial in [false, true] {
                let initial = InitialConfig {
                    cluster: "home".into(),
                    nodes: ["pi".into(), "laptop".into()],
                    interface: profile.interfaces[0].clone(),
                    address: "192.168.0.20/24".into(),
                    serial,
                    keys: keys.display().to_string(),
                };
                let file = dir.join("latido.toml");
                fs::write(&file, first_config(&profile, &initial)).expect("written");
                let loaded = load(&ConfigSource::Latido(file));
                let config = loaded.config.unwrap_or_else(|| panic!("{:?}", loaded.diagnostics));
                assert_eq!(config.links.len(), 1 + usize::from(serial));
                assert_eq!(config.groups.len(), 1);
            }
        }
    }
}
