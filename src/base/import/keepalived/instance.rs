//! VRRP instances, and their pairing across nodes.
use super::addresses;
use super::host::KeepalivedHost;
use super::syntax::ConfStatement;
use super::tables::NodeTable;
use super::trackers::{self, VrrpTracker};
use super::virtual_mac::VmacInterface;
use std::collections::BTreeSet;
use std::net::IpAddr;

/// The priority of the address owner, which weights do not change (RFC 5798, section 5.2.4).
pub(super) const ADDRESS_OWNER: u32 = 255;
/// Maximum number of instances per node.
const INSTANCES_MAX: usize = 128;

pub(super) struct VrrpInstance<'a> {
    pub(super) host: &'a KeepalivedHost<'a>,
    pub(super) block: &'a ConfStatement,
    /// The instance's `vrrp_sync_group`.
    pub(super) sync: Option<&'a ConfStatement>,
    /// The instance's `virtual_router_id`.
    pub(super) id: u8,
    pub(super) interface: &'a str,
    pub(super) vmac: Option<VmacInterface>,
    pub(super) priority: u32,
    pub(super) starts_as_master: bool,
    pub(super) preempts: bool,
    pub(super) preempt_delay_ms: u32,
    pub(super) advert_ms: u32,
    pub(super) peers: BTreeSet<String>,
    pub(super) addresses: Vec<IpAddr>,
    /// One resource table for each address.
    pub(super) resources: Vec<NodeTable<'a>>,
    pub(super) routes: Vec<NodeTable<'a>>,
    pub(super) trackers: Vec<VrrpTracker<'a>>,
}

/// The instances that elect an owner among themselves, in the order of their nodes. Never empty.
pub(super) type VirtualRouter<'a> = Vec<VrrpInstance<'a>>;

impl<'a> VrrpInstance<'a> {
    fn read(host: &'a KeepalivedHost, block: &'a ConfStatement) -> Self {
        let priority = host.number(block, "priority", (1, ADDRESS_OWNER));
        // If the last `priority` is invalid, discard any earlier valid value too.
        let priority =
            priority.filter(|it| block.value("priority").map(str::parse) == Some(Ok(*it)));
        let mut starts_as_master = priority == Some(ADDRESS_OWNER) && !block.has("state");
        for line in block.all("state") {
            starts_as_master |= line.word(1) == "MASTER";
            if line.word(1) != if starts_as_master { "MASTER" } else { "BACKUP" } {
                host.invalid(line);
            }
        }
        let is_owner = starts_as_master && !block.has("priority");
        let mut instance = VrrpInstance {
            host,
            block,
            sync: sync_group(host, block.word(1)),
            id: host.number(block, "virtual_router_id", (1, 255)).unwrap_or(0) as u8,
            interface: block.value("interface").unwrap_or_default(),
            vmac: None,
            priority: priority.unwrap_or(if is_owner { ADDRESS_OWNER } else { 100 }),
            starts_as_master,
            preempts: block.last(["preempt", "nopreempt"]).is_none_or(|line| line.is("preempt")),
            preempt_delay_ms: host.millis(block, "preempt_delay").unwrap_or(0),
            advert_ms: host.millis(block, "advert_int").unwrap_or(1000).max(10),
            peers: BTreeSet::new(),
            addresses: Vec::new(),
            resources: Vec::new(),
            routes: Vec::new(),
            trackers: Vec::new(),
        };
        for line in host.items(block, "unicast_peer") {
            let mut options = line.words.iter().skip(1).step_by(2);
            if let Some(word) = options.find(|it| !matches!(it.as_str(), "min_ttl" | "max_ttl")) {
                host.unknown_word(line, word);
            }
            match addresses::prefixed(line.word(0)) {
                Some((peer, _)) => _ = instance.peers.insert(peer.to_string()),
                None => host.invalid(line),
            }
        }
        instance.resolve_conflicts();
        addresses::read(&mut instance);
        instance.trackers = trackers::read(&instance);
        if instance.id == 0 || instance.interface.is_empty() || instance.name().is_empty() {
            let problem =
                "an instance needs a name, an `interface` and a `virtual_router_id` from 1 to 255";
            host.notes.error(block.at, problem, "add what is missing");
        }
        instance
    }

    /// Disables conflicting settings, as keepalived does.
    fn resolve_conflicts(&mut self) {
        let (block, notes) = (self.block, self.host.notes);
        let is_owner = self.priority == ADDRESS_OWNER;
        let is_strict = block.switch("strict_mode").unwrap_or(self.host.globals.has("vrrp_strict"));
        let accepts =
            block.last(["accept", "no_accept"]).map_or(!is_strict, |line| line.is("accept"));
        if !accepts && !is_owner {
            let problem = format!(
                "with `vrrp_strict` or `no_accept`, keepalived drops packets for the addresses of \
                 {}; Latido accepts them",
                self.name()
            );
            notes.loss(block.at, problem, "add a firewall rule if you rely on it");
        }
        self.starts_as_master &= is_owner || !is_strict;
        if !self.preempts && (self.starts_as_master || is_owner) {
            self.preempts = true;
            let problem = "`nopreempt` never worked with `state MASTER` or priority 255";
            let fix = "to keep the group where it is, set `failback = \"manual\"`";
            self.host.quirk(block.at, problem, fix);
        }
        if self.preempt_delay_ms > 0 && (self.starts_as_master || is_strict || !self.preempts) {
            self.preempt_delay_ms = 0;
            let problem =
                "`preempt_delay` never worked with `state MASTER`, `nopreempt` or strict mode";
            self.host.quirk(block.at, problem, "to delay the failback, set `failback_delay`");
        }
    }

    pub(super) fn name(&self) -> &'a str {
        self.block.word(1)
    }

    pub(super) fn is_ipv6(&self) -> bool {
        self.addresses.first().is_some_and(IpAddr::is_ipv6)
    }

    fn password(&self) -> Option<&[u8]> {
        let block = self.block.last("authentication")?;
        let (kind, line) = (block.value("auth_type"), block.last("auth_pass")?);
        kind.map(|_| &line.password[..])
    }

    /// Scores how likely both are the same virtual router, from 0 (different) to 4. The ID alone is
    /// not enough, because it can be reused on another interface.
    fn similarity(&self, other: &Self) -> u8 {
        if self.addresses.iter().any(|address| other.addresses.contains(address)) {
            3 + u8::from(self.id == other.id)
        } else if self.id == other.id && self.is_ipv6() == other.is_ipv6() {
            1 + u8::from(self.name() == other.name())
        } else {
            0
        }
    }
}

/// The first sync group that lists an instance.
fn sync_group<'a>(host: &'a KeepalivedHost, name: &str) -> Option<&'a ConfStatement> {
    let mut groups = host.root.body.iter().filter(|block| block.is("vrrp_sync_group"));
    let lists_it = |line: &&ConfStatement| line.words.iter().any(|word| word == name);
    let found = groups.find(|group| host.items(group, "group").iter().any(lists_it));
    found.inspect(|group| group.mark_keyword())
}

fn instances<'a>(host: &'a KeepalivedHost) -> Vec<VrrpInstance<'a>> {
    let (blocks, mut all) = (host.root.all("vrrp_instance"), Vec::<VrrpInstance>::new());
    if !(1..=INSTANCES_MAX).contains(&blocks.len()) {
        let problem =
            format!("found {} `vrrp_instance` blocks, but 1 to 128 are needed", blocks.len());
        let fix = "check the path, and that the node's name matches the file's `@` lines";
        host.notes.error(host.root.at, problem, fix);
        return all;
    }
    for block in blocks {
        if all.iter().any(|known| known.name() == block.word(1)) {
            block.mark_read();
            let problem =
                format!("keepalived ignores this second instance named {}", block.word(1));
            host.quirk(block.at, problem, "rename or remove it");
        } else {
            all.push(VrrpInstance::read(host, block));
        }
    }
    all
}

/// Reads the instances of all nodes and pairs them.
pub(super) fn routers<'a>(hosts: &'a [KeepalivedHost]) -> Vec<VirtualRouter<'a>> {
    let mut routers: Vec<VirtualRouter> = Vec::new();
    for host in hosts {
        let mut rest = instances(host);
        for likeness in (1..5).rev() {
            for router in &mut routers {
                if router.iter().all(|known| known.host.name != host.name)
                    && let Some(it) =
                        rest.iter().position(|it| it.similarity(&router[0]) == likeness)
                {
                    router.push(rest.remove(it));
                }
            }
        }
        rest.into_iter().for_each(|instance| routers.push(vec![instance]));
    }
    for router in &routers {
        router.iter().for_each(|instance| compare(&router[0], instance));
        if router.len() < hosts.len() {
            let problem = format!(
                "instance {} is not in every node's file, so only some nodes may own it",
                router[0].name()
            );
            let fix = "to change that, add the others to `prefer`";
            hosts[0].notes.warn(router[0].block.at, problem, fix);
        }
    }
    routers
}

fn compare(first: &VrrpInstance, other: &VrrpInstance) {
    for (differs, keyword) in [
        (first.id != other.id, "virtual_router_id"),
        (first.password() != other.password(), "authentication"),
        (first.advert_ms != other.advert_ms, "advert_int"),
        (first.peers.is_empty() != other.peers.is_empty(), "unicast_peer"),
    ] {
        if differs {
            let problem = format!(
                "the nodes disagree on `{keyword}` of {}, so both may be MASTER now",
                other.name()
            );
            let fix = "check with `ip address`; under Latido the group has one owner";
            other.host.notes.warn(other.block.at, problem, fix);
        }
    }
}
