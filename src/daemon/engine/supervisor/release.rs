//! Removal of the floating addresses when no engine is left to manage them.
use super::SupervisorHooks;
use latido_api::Level;
use latido_config::{AddressConfig, NodeConfig};
use latido_node::logging::stderr;
use latido_node::run_dir::{NotedAddress, noted_addresses, others};
use latido_platform::netlink::NetlinkSocket;
use latido_platform::{gate, virtual_mac};
use std::path::{Path, PathBuf};

/// The supervisor's production hooks.
#[derive(Clone, Debug)]
pub struct Release {
    /// Where the engine has recorded the addresses.
    pub runtime_dir: PathBuf,
}

impl SupervisorHooks for Release {
    fn release(&mut self) -> Result<Vec<String>, String> {
        release_noted(&self.runtime_dir)
    }

    fn say(&mut self, level: Level, text: &str) {
        stderr(level, text);
    }
}

/// Removes the addresses recorded by the last engine in this runtime directory, and returns those
/// that were present. The configuration is not used, because it may have changed. If no address
/// remains, the lease gate is removed too.
///
/// # Errors
/// The kernel fails to remove an address. The other addresses are still removed.
pub fn release_noted(runtime_dir: &Path) -> Result<Vec<String>, String> {
    let mut noted = noted_addresses(runtime_dir);
    // Skip addresses of a running daemon with another runtime directory.
    let theirs: Vec<_> = others(runtime_dir).into_iter().flat_map(|(_, theirs)| theirs).collect();
    noted.retain(|ours| !theirs.iter().any(|it| it.address == ours.address));
    let removed = remove(&noted)?;
    latido_resource::kinds::KINDS.iter().for_each(|kind| kind.release(runtime_dir));
    // Keep the gate if one of our addresses remains on any interface, so that its traffic stays
    // blocked.
    let present = NetlinkSocket::open().and_then(|mut socket| Ok(socket.addresses()?));
    let gone = |present: Vec<latido_platform::netlink::IfAddress>| {
        let mut ours = present.iter().filter(|left| !left.is_the_machines());
        !ours.any(|left| noted.iter().any(|noted| noted.address == left.address))
    };
    if present.is_ok_and(gone) {
        gate::sweep_directory(runtime_dir)
            .map_err(|error| format!("addresses removed, but not their lease gate: {error}"))?;
    }
    Ok(removed)
}

/// The addresses of all groups, for
/// [`note_addresses`](latido_node::run_dir::RuntimeDir::note_addresses).
pub fn addresses(config: &NodeConfig) -> Vec<NotedAddress> {
    let noted = |address: &AddressConfig| NotedAddress {
        address: address.address,
        interface: address.interface.clone(),
    };
    config.addresses().map(noted).collect()
}

fn remove(wanted: &[NotedAddress]) -> Result<Vec<String>, String> {
    if wanted.is_empty() {
        return Ok(Vec::new());
    }
    let mut socket = NetlinkSocket::open().map_err(|error| error.to_string())?;
    let links = socket.links().map_err(|error| error.to_string())?;
    let present = socket.addresses().map_err(|error| error.to_string())?;
    let (mut removed, mut problem) = (Vec::new(), Vec::new());
    for address in present {
        let link = links.iter().find(|link| link.index == address.index);
        let name = link.map_or("?", |link| link.name.as_str());
        let ours = wanted.iter().any(|noted| {
            noted.address == address.address
                && (noted.interface.as_deref().is_none_or(|wanted| wanted == name)
                    || link.is_some_and(virtual_mac::is_ours))
        });
        if !ours || address.is_the_machines() {
            continue;
        }
        match socket.delete_address(&address) {
            Ok(true) => removed.push(format!("{} ({name})", address.address)),
            Ok(false) => {}
            Err(error) => problem.push(error.to_string()),
        }
    }
    // Remove virtual MAC interfaces that have no addresses left.
    let left = socket.addresses().map_err(|error| error.to_string())?;
    for link in links.iter().filter(|link| virtual_mac::is_ours(link)) {
        if !left.iter().any(|address| address.index == link.index)
            && let Err(why) = virtual_mac::remove_link(&mut socket, link)
        {
            problem.push(why.into());
        }
    }
    if problem.is_empty() { Ok(removed) } else { Err(problem.join("; ")) }
}

#[cfg(test)]
mod as_root {
    use super::*;
    use latido_node::run_dir::RuntimeDir;
    use latido_platform::bpf::{self, BpfDirection};
    use latido_platform::namespace::new_network;
    use latido_platform::netlink::{IfAddress, Lifetime, LinkKind};
    use latido_testing::TempDir;

    /// An address as an engine would add it, but with a longer lifetime.
    fn ours(address: IfAddress) -> IfAddress {
        IfAddress { lifetime: Lifetime { preferred: 5, valid: 5 }, ..address }
    }

    #[test]
    fn a_virtual_mac_goes_with_its_address_and_without_it() {
        let noted = NotedAddress {
            address: "192.0.2.20".parse().expect("address"),
            interface: Some("lato0".into()),
        };
        std::thread::spawn(move || {
            new_network().expect("needs CAP_SYS_ADMIN");
            let mut socket = NetlinkSocket::open().expect("netlink");
            let veth = LinkKind::Veth { peer: "peer0", peer_namespace: None };
            let index = socket.add_link("lato0", veth).expect("link");
            socket.set_up(index, true).expect("on");
            for there in [true, false] {
                let parent = socket.link("lato0").expect("asked").expect("there");
                let mac = [2, 1, 2, 3, 4, 5];
                let (link, made) =
                    virtual_mac::ensure(&mut socket, &parent, mac, noted.address, None)
                        .expect("made");
                assert!(made && virtual_mac::is_ours(&link));
                if there {
                    let address = ours(IfAddress::new(link.index, noted.address, 32));
                    socket.add_address(&address).expect("add");
                }
                let removed = remove(std::slice::from_ref(&noted)).expect("released");
                assert_eq!(removed.len(), usize::from(there));
                let links = socket.links().expect("list");
                assert!(!links.iter().any(virtual_mac::is_ours), "{links:?}");
            }
        })
        .join()
        .expect("namespace");
    }

    #[test]
    fn noted_addresses_go_and_others_stay() {
        let temp = TempDir::new();
        let dir = temp.path("run");
        let runtime = RuntimeDir::open(&dir).expect("directory");
        let noted = |address: &str, interface: Option<&str>| NotedAddress {
            address: address.parse().expect("address"),
            interface: interface.map(str::to_owned),
        };
        let notes = [
            noted("192.0.2.20", Some("lato0")),
            noted("192.0.2.21", Some("elsewhere")),
            noted("2001:db8::20", None),
            // The machine's own address, recorded by mistake.
            noted("192.0.2.1", Some("lato0")),
        ];
        runtime.note_addresses(&notes).expect("notes");
        let done = std::thread::spawn({
            let dir = dir.clone();
            move || {
                new_network().expect("needs CAP_SYS_ADMIN");
                let mut socket = NetlinkSocket::open().expect("netlink");
                let index = socket.add_link("lato0", LinkKind::Bridge).expect("link");
                let own = "192.0.2.1".parse().expect("address");
                socket.add_address(&IfAddress::new(index, own, 24)).expect("add");
                for text in ["192.0.2.20", "192.0.2.21", "2001:db8::20"] {
                    let address = text.parse().expect("address");
                    socket.add_address(&ours(IfAddress::new(index, address, 24))).expect("add");
                }
                let gates = move || bpf::attached(index, BpfDirection::Egress).map(|all| all.len());
                let groups = vec![vec!["192.0.2.21".parse().expect("address")]];
                drop(gate::Gate::open_in(&dir, &groups).expect("gate"));
                let removed = release_noted(&dir).expect("released");
                assert_eq!(gates().expect("list"), 1, "192.0.2.21 is still here: kept silent");
                let left: Vec<String> = socket
                    .addresses()
                    .expect("list")
                    .iter()
                    .filter(|left| left.index == index)
                    .map(|left| left.address.to_string())
                    .collect();
                let last = "192.0.2.21".parse().expect("address");
                socket.delete_address(&IfAddress::new(index, last, 24)).expect("deleted");
                release_noted(&dir).expect("released");
                assert_eq!(gates().expect("list"), 0, "nothing is left");
                (removed, left)
            }
        });
        let (removed, left) = done.join().expect("namespace");
        assert_eq!(removed, ["192.0.2.20 (lato0)", "2001:db8::20 (lato0)"]);
        assert_eq!(left, ["192.0.2.1", "192.0.2.21"]);
    }
}
