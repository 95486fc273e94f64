//! The text of a `latido.toml`.
use super::NODES;
use std::fmt::{self, Display, Formatter};

/// A `[[link]]` table.
#[derive(Clone, Copy, Debug)]
pub enum Link<'a> {
    /// UDP broadcast on this interface.
    Udp(&'a str),
    /// The node's serial cable, at this baud rate.
    Serial(u32),
    /// Any other link: the lines of its table.
    Other(&'a str),
}

impl Display for Link<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        writeln!(f, "[[link]]")?;
        match self {
            Link::Udp(interface) => writeln!(f, "udp = \"broadcast\"\ninterface = \"{interface}\""),
            Link::Serial(baud) => writeln!(f, "serial = \"{{serial}}\"\nbaud = {baud}"),
            Link::Other(lines) => writeln!(f, "{lines}"),
        }
    }
}

/// A configuration, which displays as TOML. Start from [`Config::PAIR`].
#[derive(Clone, Copy, Debug)]
pub struct Config<'a> {
    pub name: &'a str,
    pub nodes: &'a [&'a str],
    pub witness: Option<&'a str>,
    /// The keys of `[timing]`, such as `interval=50ms dead=1s`.
    pub timing: &'a str,
    /// The lines of `[quorum]`.
    pub quorum: &'a str,
    pub key_file: &'a str,
    pub links: &'a [Link<'a>],
    /// The rest of the file, such as the groups.
    pub tables: &'a str,
}

impl Config<'_> {
    /// `pi` and `laptop` under `assume-dead`, with default timing, two UDP links and no groups.
    pub const PAIR: Config<'static> = Config {
        name: "test",
        nodes: &NODES,
        witness: None,
        timing: "",
        quorum: "rule = \"assume-dead\"",
        key_file: "{dir}/keys",
        links: &[Link::Udp("eth0"), Link::Udp("eth1")],
        tables: "",
    };
    /// The same under `majority`. It needs a witness or a third node.
    pub const MAJORITY: Config<'static> = Config { quorum: "rule = \"majority\"", ..Config::PAIR };

    /// The TOML text, with every `from` replaced by `to`.
    pub fn replace(&self, from: &str, to: &str) -> String {
        self.to_string().replace(from, to)
    }
}

impl Display for Config<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        writeln!(f, "[cluster]\nname = {:?}\nnodes = {:?}", self.name, self.nodes)?;
        if let Some(witness) = self.witness {
            writeln!(f, "[[witness]]\nname = {witness:?}")?;
        }
        if !self.timing.is_empty() {
            writeln!(f, "[timing]")?;
        }
        for setting in self.timing.split_whitespace() {
            let (key, value) = setting.split_once('=').expect("timing is written as key=value");
            writeln!(f, "{key} = {value:?}")?;
        }
        writeln!(f, "[quorum]\n{}\n[keys]\nfile = {:?}", self.quorum, self.key_file)?;
        self.links.iter().try_for_each(|link| link.fmt(f))?;
        f.write_str(self.tables)
    }
}

/// The text of the usual key file.
pub fn key_file() -> String {
    format!("use 1\n1 {}\n", "5a".repeat(32))
}
