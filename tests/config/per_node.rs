//! Values that differ between the nodes of one file.
use super::*;
use latido_config::{KeyFile, NewNode, add_node, remove_node, rename_ports};
use latido_import::load_as;

const UNLIKE: &str = r#"realtime = { pi = 5, laptop = false }
[cluster]
name  = "home"
nodes = ["pi", "Laptop.lan"]
[quorum]
rule = "assume-dead"
[keys]
file = "keys"
[[link]]
udp       = "broadcast"
interface = { pi = "eth0", laptop = "enp0s25" }   # the LAN
[[link]]
serial.pi = "/dev/serial0"
serial."laptop.lan" = "/dev/ttyUSB0"
[[link]]
ethernet = "eth1"
[[group]]
name = "web"
resources = [
  { address = "192.168.0.20/24", interface = { pi = "eth0", LAPTOP = "enp0s25" } },
  { run = ["/bin/sleep", "9"], env = { pi = "3.14" } },
]
"#;

fn read(text: &str, node: &str) -> Loaded {
    let (dir, _) = Dir::toml(text);
    load_as(&ConfigSource::Latido(dir.0.join("latido.toml")), Some(node))
}

fn config(text: &str, node: &str) -> NodeConfig {
    let loaded = read(text, node);
    loaded.config.unwrap_or_else(|| panic!("{:#?}", loaded.diagnostics))
}

fn ports(config: &NodeConfig) -> Vec<&str> {
    config.links.iter().filter_map(|link| link.name.split(' ').next()).collect()
}

#[test]
fn each_node_gets_its_values_and_all_show_one_digest() {
    let [pi, laptop] = ["pi", "laptop"].map(|node| config(UNLIKE, node));
    assert_eq!(ports(&pi), ["eth0", "/dev/serial0", "eth1"]);
    assert_eq!(ports(&laptop), ["enp0s25", "/dev/ttyUSB0", "eth1"]);
    assert_eq!((pi.realtime, laptop.realtime), (Some(5), None));
    assert_eq!((pi.digest(), pi.outline_text()), (laptop.digest(), laptop.outline_text()));
    assert_ne!(config(&UNLIKE.replace("0.20/", "0.21/"), "pi").digest(), pi.digest());
}

#[test]
fn mistakes_are_reported_on_every_node_with_their_line() {
    for (good, bad, line, words) in [
        (r#", laptop = "enp0s25""#, "", 11, "no value for node laptop.lan"),
        (r#"laptop = "enp"#, r#"lapotp = "enp"#, 11, "lapotp, which is not a node"),
        (r#"laptop = "enp"#, r#"PI = "a", laptop = "enp"#, 11, "two values for node pi"),
        (r#"laptop = "enp0s25""#, r#"laptop = "a b""#, 11, "`a b`"),
        (r#""laptop.lan" ="#, "laptop.lan =", 13, "nested table"),
        (r#""broadcast""#, r#"{ pi = "broadcast", laptop = "unicast" }"#, 10, "not allowed here"),
        (r#""assume-dead""#, r#"{ pi = "fencing", laptop = "majority" }"#, 6, "not allowed here"),
    ] {
        for node in ["pi", "laptop"] {
            let Loaded { config, diagnostics } = read(&UNLIKE.replace(good, bad), node);
            let fits = |it: &Diagnostic| it.line == line && it.to_string().contains(words);
            assert!(config.is_none() && diagnostics.iter().any(fits), "{bad}: {diagnostics:#?}");
        }
    }
}

#[test]
fn key_commands_use_the_nodes_own_file() {
    let (dir, _) = Dir::toml(&UNLIKE.replace("\"keys\"", "{ pi = \"absent\", laptop = \"keys\" }"));
    let source = ConfigSource::Latido(dir.0.join("latido.toml"));
    let found = ["pi", "laptop"].map(|node| KeyFile::of_node(&source, Some(node)).is_ok());
    assert_eq!(found, [false, true]);
}

#[test]
fn renaming_ports_changes_only_that_node() {
    let text = format!("\u{feff}{}", UNLIKE.replace('\n', "\r\n"));
    let names = [("eth0", "eth1"), ("eth1", "eth0"), ("/dev/serial0", "/dev/\"x")];
    let renamed = rename_ports(&text, "pi", &names.map(|(old, new)| (old.into(), new.into())));
    let renamed = renamed.expect("valid");
    assert_eq!(ports(&config(&renamed, "pi")), ["eth1", "/dev/\"x", "eth0"]);
    assert_eq!(config(&renamed, "laptop").links, config(&text, "laptop").links);
    let is_kept =
        renamed.contains("}   # the LAN\r\n") && renamed.contains("pi = \"eth1\", LAPTOP");
    assert!(is_kept, "{renamed:?}");
}

fn with_nas() -> String {
    let model = ("pi", "eth0");
    let nas = NewNode { name: "nas", interface: "eno1", address: "192.168.0.4", model };
    add_node(UNLIKE, &config(UNLIKE, "pi"), &nas).expect("valid")
}

#[test]
fn a_new_node_joins_the_lan_but_no_cable_and_leaves_no_trace() {
    let text = with_nas();
    let [pi, nas] = ["pi", "nas"].map(|node| config(&text, node));
    assert_eq!((ports(&pi), ports(&nas)), (vec!["eth0", "/dev/serial0", "eth1"], vec!["eno1"]));
    assert_eq!((pi.digest(), &pi.groups[0].prefer), (nas.digest(), &vec![2, 0, 1]));
    assert!(text.contains("}   # the LAN\n") && text.contains("rule = \"majority\""), "{text}");
    let again = remove_node(&text, &pi, (1, &[])).expect("valid");
    assert_eq!(config(&again, "laptop").links, config(UNLIKE, "laptop").links);
    assert_eq!(config(&again, "pi").digest(), config(UNLIKE, "pi").digest());
    // The cables go with one of their ends.
    let without_pi = remove_node(&text, &pi, (2, &[])).expect("valid");
    assert_eq!(ports(&config(&without_pi, "laptop")), ["enp0s25"]);
}

#[test]
fn mistakes_in_the_nodes_of_a_link_are_reported_on_every_node() {
    let (text, ends) = (with_nas(), "nodes = [\"pi\", \"laptop.lan\"]");
    for (good, bad, words) in [
        (ends, "nodes = [\"pi\", \"lapotp\"]", "lapotp is not a node"),
        (ends, "nodes = [\"pi\", \"pi\"]", "needs two nodes"),
        (ends, "nodes = [\"pi\", \"nas\"]", "another link with other `nodes`"),
        ("udp ", &format!("{ends}\nudp "), "no link joins all nodes"),
    ] {
        for node in ["pi", "nas"] {
            let Loaded { config, diagnostics } = read(&text.replacen(good, bad, 1), node);
            let fits = diagnostics.iter().any(|it| it.to_string().contains(words));
            assert!(config.is_none() && fits, "{bad}: {diagnostics:#?}");
        }
    }
}
