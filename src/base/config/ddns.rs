//! `[[ddns]]`: dynamic DNS names that point to the serving node. The web companion updates them.
use super::web::{InlinedFile, Login};
use super::write::entry;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// Dynamic DNS names at one provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ddns {
    /// The provider.
    pub provider: DdnsProvider,
    /// The update URL, or a name server with its port.
    pub server: String,
    /// The DNS names to update.
    pub names: Vec<String>,
    /// A user and password, a token, or a TSIG key and its name.
    pub login: Login,
    /// The group whose owner sends the updates.
    pub group: String,
    /// The address families to update.
    pub family: DdnsFamily,
    /// The interval for checking this node's public address.
    pub every: Duration,
    /// URLs that return the client's public address.
    pub ask: Vec<String>,
    /// The algorithm of the TSIG key.
    pub algorithm: TsigAlgorithm,
    /// CA certificates in addition to the system's.
    pub ca: Option<InlinedFile>,
}

/// A dynamic DNS provider.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DdnsProvider {
    /// No-IP.
    NoIp,
    /// DynDNS.
    DynDns,
    /// deSEC.
    DeSec,
    /// Any other server with the dyndns2 protocol.
    DynDns2,
    /// Duck DNS.
    DuckDns,
    /// Cloudflare.
    Cloudflare,
    /// A name server that accepts dynamic updates (RFC 2136).
    NameServer,
}

/// The address families of a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DdnsFamily {
    /// IPv4 only.
    V4,
    /// IPv6 only.
    V6,
    /// IPv4 and IPv6.
    Both,
}

/// The algorithm that signs DNS updates (RFC 8945).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TsigAlgorithm {
    /// HMAC-SHA256.
    Sha256,
    /// HMAC-SHA512.
    Sha512,
}

impl DdnsProvider {
    /// Each provider's name and default server; empty if the server must be configured.
    pub(super) const ALL: [(&'static str, DdnsProvider, &'static str); 7] = [
        ("noip", DdnsProvider::NoIp, "https://dynupdate.no-ip.com/nic/update"),
        ("dyndns", DdnsProvider::DynDns, "https://members.dyndns.org/nic/update"),
        ("desec", DdnsProvider::DeSec, "https://update.dedyn.io/nic/update"),
        ("duckdns", DdnsProvider::DuckDns, "https://www.duckdns.org/update"),
        ("cloudflare", DdnsProvider::Cloudflare, "https://api.cloudflare.com/client/v4"),
        ("dyndns2", DdnsProvider::DynDns2, ""),
        ("rfc2136", DdnsProvider::NameServer, ""),
    ];

    fn row(self) -> (&'static str, &'static str) {
        let mut all = DdnsProvider::ALL.iter();
        let found = all.find(|(_, provider, _)| *provider == self);
        found.map_or(("", ""), |(word, _, server)| (word, server))
    }

    /// The value in `latido.toml`.
    pub fn word(self) -> &'static str {
        self.row().0
    }

    /// The parameters that Latido puts into the URL of an update.
    pub fn own_parameters(self) -> &'static [&'static str] {
        match self {
            DdnsProvider::DuckDns => &["domains", "token", "ip", "ipv6"],
            DdnsProvider::DeSec => &["hostname", "myip", "myipv4", "myipv6"],
            _ => &["hostname", "myip"],
        }
    }

    /// The default server.
    pub(super) fn usual_server(self) -> &'static str {
        self.row().1
    }

    /// Whether it needs a user name besides the secret.
    pub(super) fn has_users(self) -> bool {
        !matches!(self, DdnsProvider::DuckDns | DdnsProvider::Cloudflare)
    }
}

impl DdnsFamily {
    /// The values in `latido.toml`.
    pub(super) const ALL: [(&'static str, DdnsFamily); 3] =
        [("ipv4", DdnsFamily::V4), ("ipv6", DdnsFamily::V6), ("both", DdnsFamily::Both)];

    fn word(self) -> &'static str {
        DdnsFamily::ALL.iter().find(|(_, family)| *family == self).map_or("", |(word, _)| word)
    }
}

impl TsigAlgorithm {
    /// The values in `latido.toml`.
    pub(super) const ALL: [(&'static str, TsigAlgorithm); 2] =
        [("hmac-sha256", TsigAlgorithm::Sha256), ("hmac-sha512", TsigAlgorithm::Sha512)];

    fn word(self) -> &'static str {
        TsigAlgorithm::ALL.iter().find(|(_, one)| *one == self).map_or("", |(word, _)| word)
    }
}

impl Ddns {
    /// The default of `every`.
    pub(super) const EVERY: Duration = Duration::from_secs(300);
    /// The default of `ask`.
    pub(super) const ASK: [&'static str; 3] =
        ["https://checkip.amazonaws.com", "https://api64.ipify.org", "https://icanhazip.com"];

    /// Serialises the table for `latido.toml`.
    pub(super) fn table(&self) -> String {
        entry("provider", self.provider.word())
            .changed("server", &*self.server, self.provider.usual_server())
            .put("names", &self.names)
            .put_if(self.provider.has_users(), "user", &self.login.user)
            .put("password_file", &self.login.password_file)
            .put("group", &self.group)
            .changed("family", self.family.word(), DdnsFamily::V4.word())
            .changed("every", self.every, Ddns::EVERY)
            .put_if(self.ask != Ddns::ASK, "ask", &self.ask)
            .changed("algorithm", self.algorithm.word(), TsigAlgorithm::Sha256.word())
            .optional("ca", self.ca.as_ref())
            .under("[[ddns]]")
    }
}
