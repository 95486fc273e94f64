//! Checks for programs that read this machine's addresses and would ignore a floating one.
//!
//! A floating address has a lifetime of one second, so that it expires if the daemon dies. Programs
//! that derive router advertisements from addresses need long-lived ones.
use super::interfaces::LocalNetwork;
use crate::Finding;
use latido_config::{GroupConfig, NodeConfig, Resource};
use latido_platform::process_list::ListedProcess;
use std::fs;
use std::path::{Path, PathBuf};

const DNSMASQ_FILES: [&str; 2] = ["/etc/dnsmasq.conf", "/etc/pihole/dnsmasq.conf"];
const DNSMASQ_DIRECTORY: &str = "/etc/dnsmasq.d";
const RADVD_FILE: &str = "/etc/radvd.conf";

/// The options of one dnsmasq, in the syntax of its configuration files.
struct DnsmasqOptions(Vec<String>);

impl DnsmasqOptions {
    /// The options of each running dnsmasq, and of one that a group would start.
    fn all(config: &NodeConfig) -> Vec<DnsmasqOptions> {
        let running = ListedProcess::all()
            .filter(|it| ["dnsmasq", "pihole-FTL"].iter().any(|name| it.runs(name)));
        let text = |words: Vec<std::ffi::OsString>| {
            words.iter().map(|it| it.to_string_lossy().into_owned()).collect()
        };
        let mut command_lines: Vec<Vec<String>> = running.map(|it| text(it.arguments())).collect();
        command_lines.extend(config.groups.iter().any(starts_dnsmasq).then(Vec::new));
        command_lines.iter().map(|words| DnsmasqOptions::of(words)).collect()
    }

    fn of(command_line: &[String]) -> DnsmasqOptions {
        let long = command_line.iter().filter_map(|word| word.strip_prefix("--"));
        let mut options = DnsmasqOptions(long.map(str::to_owned).collect());
        let short = command_line.windows(2).filter(|pair| pair[0] == "-C").map(|pair| &*pair[1]);
        let mut files: Vec<PathBuf> =
            short.chain(options.values("conf-file")).map(Into::into).collect();
        if files.is_empty() {
            let more = fs::read_dir(DNSMASQ_DIRECTORY).into_iter().flatten().flatten();
            files.extend(
                DNSMASQ_FILES.map(PathBuf::from).into_iter().chain(more.map(|it| it.path())),
            );
        }
        options.0.extend(files.iter().flat_map(|file| lines(file)));
        options
    }

    fn values<'a>(&'a self, key: &'a str) -> impl Iterator<Item = &'a str> {
        self.0.iter().filter_map(move |it| it.strip_prefix(key)?.strip_prefix('='))
    }

    fn uses(&self, interface: &str) -> bool {
        let mut named = self.values("interface").flat_map(|it| it.split(',')).peekable();
        match named.peek() {
            Some(_) => named.any(|name| name == interface),
            None => self.values("listen-address").next().is_none(),
        }
    }

    /// Whether it derives the prefixes that it advertises from an interface's addresses.
    fn constructs(&self, interface: &str) -> bool {
        let fields = self.values("dhcp-range").flat_map(|range| range.split(','));
        let mut patterns = fields.filter_map(|field| field.trim().strip_prefix("constructor:"));
        patterns
            .any(|it| it.strip_suffix('*').map_or(it == interface, |it| interface.starts_with(it)))
    }

    /// Whether it serves DNS only on the addresses that exist when it starts.
    fn binds_once(&self, interface: &str) -> bool {
        self.uses(interface)
            && self.0.iter().any(|it| it == "bind-interfaces")
            && self.values("port").all(|port| port != "0")
    }
}

/// The lines of a configuration file, without comments.
fn lines(file: &Path) -> Vec<String> {
    let text = fs::read_to_string(file).unwrap_or_default();
    text.lines().map(|line| line.split('#').next().unwrap_or_default().trim().to_owned()).collect()
}

fn starts_dnsmasq(group: &GroupConfig) -> bool {
    group.resources.iter().any(|it| it.name.contains("dnsmasq") || it.name.contains("pihole-FTL"))
}

fn radvd_derives_prefix(interface: &str) -> bool {
    let names_it = |line: &String| {
        line.split([' ', '\t', '{'])
            .filter(|it| !it.is_empty())
            .take(2)
            .eq(["interface", interface])
    };
    let lines = lines(Path::new(RADVD_FILE));
    lines.iter().any(names_it) && lines.iter().any(|line| line.contains("prefix ::/64"))
}

pub(super) fn check(config: &NodeConfig, here: &LocalNetwork) -> Vec<Finding> {
    let (dnsmasqs, mut found) = (DnsmasqOptions::all(config), Vec::new());
    for group in &config.groups {
        for floating in group.resources.iter().filter_map(Resource::address) {
            let Some(home) = here.home(floating) else { continue };
            let (address, name) = (floating.address.to_string(), &home.name);
            let mut warn =
                |what: String, fix: &str| found.push(Finding::warning(&address, what, fix));
            let is_only_one = floating.address.is_ipv6()
                && here.neighbour(floating.address, Some(home.index)).is_none();
            let ignored = |program| {
                format!(
                    "{program} will not advertise the prefix of {address}: a floating address \
                     is short-lived"
                )
            };
            if is_only_one && dnsmasqs.iter().any(|it| it.constructs(name)) {
                warn(
                    ignored("dnsmasq"),
                    "write the prefix itself in `dhcp-range`, without `constructor:`",
                );
            }
            if is_only_one && radvd_derives_prefix(name) {
                warn(
                    ignored("radvd 2.20 or later"),
                    "write the prefix itself instead of `prefix ::/64`",
                );
            }
            if !starts_dnsmasq(group) && dnsmasqs.iter().any(|it| it.binds_once(name)) {
                warn(
                    format!(
                        "dnsmasq will not answer on {address}: with `bind-interfaces` it uses \
                             only the addresses that exist when it starts"
                    ),
                    "write `bind-dynamic` instead, or make dnsmasq a resource of the group",
                );
            }
        }
    }
    found
}
