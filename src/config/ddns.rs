//! `[[ddns]]`: dynamic DNS names that point to the serving node. The web companion updates them.
use super::web::{InlinedFile, Login};
use super::write::entry;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// Names, and who is told which address they have.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ddns {
    /// Who answers for them.
    pub provider: DdnsProvider,
    /// Where that is told: a web address, or a name server with its port.
    pub server: String,
    /// The names.
    pub names: Vec<String>,
    /// Name and password there, a token, or a key and its name.
    pub login: Login,
    /// The node that owns this group tells it.
    pub group: String,
    /// The addresses that they have.
    pub family: DdnsFamily,
    /// How often this node looks at its own.
    pub every: Duration,
    /// Web pages that say from which address they are asked.
    pub ask: Vec<String>,
    /// How a name server's key seals.
    pub algorithm: TsigAlgorithm,
    /// Certificates of authorities, besides those that this machine trusts.
    pub ca: Option<InlinedFile>,
}

/// Who answers for names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DdnsProvider {
    /// No-IP.
    NoIp,
    /// DynDNS.
    DynDns,
    /// deSEC.
    DeSec,
    /// Whoever else is told as DynDNS is: most others, and many routers.
    DynDns2,
    /// Duck DNS.
    DuckDns,
    /// Cloudflare.
    Cloudflare,
    /// A name server of one's own (RFC 2136).
    NameServer,
}

/// Which addresses names have.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DdnsFamily {
    /// IPv4 alone.
    V4,
    /// IPv6 alone.
    V6,
    /// One of each.
    Both,
}

/// How a key seals what a name server is told (RFC 8945).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TsigAlgorithm {
    /// HMAC-SHA256.
    Sha256,
    /// HMAC-SHA512.
    Sha512,
}

impl DdnsProvider {
    /// How each is written, and where it is told; empty: that must be written.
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

    /// How it is written.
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

    /// Where it is told, unless written.
    pub(super) fn usual_server(self) -> &'static str {
        self.row().1
    }

    /// Whether it wants a name besides the secret.
    pub(super) fn has_users(self) -> bool {
        !matches!(self, DdnsProvider::DuckDns | DdnsProvider::Cloudflare)
    }
}

impl DdnsFamily {
    /// How each is written.
    pub(super) const ALL: [(&'static str, DdnsFamily); 3] =
        [("ipv4", DdnsFamily::V4), ("ipv6", DdnsFamily::V6), ("both", DdnsFamily::Both)];

    fn word(self) -> &'static str {
        DdnsFamily::ALL.iter().find(|(_, family)| *family == self).map_or("", |(word, _)| word)
    }
}

impl TsigAlgorithm {
    /// How each is written.
    pub(super) const ALL: [(&'static str, TsigAlgorithm); 2] =
        [("hmac-sha256", TsigAlgorithm::Sha256), ("hmac-sha512", TsigAlgorithm::Sha512)];

    fn word(self) -> &'static str {
        TsigAlgorithm::ALL.iter().find(|(_, one)| *one == self).map_or("", |(word, _)| word)
    }
}

impl Ddns {
    /// How often this node looks at its address, unless written.
    pub(super) const EVERY: Duration = Duration::from_secs(300);
    /// Pages that answer with nothing but the address from which they are asked, unless written.
    pub(super) const ASK: [&'static str; 3] =
        ["https://checkip.amazonaws.com", "https://api64.ipify.org", "https://icanhazip.com"];

    /// The table as `latido.toml` has it.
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
