//! The modules, settings and addresses that load balancing needs from the kernel.
use latido_config::BalanceConfig;
use latido_messages::{Message, msg};
use latido_platform::ipvs::{Forwarding, IpvsService, ServiceKey};
use latido_platform::netlink::{IpvsSocket, NetlinkError, NetlinkResult, NetlinkSocket, TableEdit};
use latido_platform::sysctl;
use rustix::io::Errno;
use std::io::ErrorKind;
use std::net::{IpAddr, UdpSocket};
use std::path::Path;

/// The firewall mark ("Lati") of a temporary service that tests a scheduler.
const TEST_MARK: u32 = 0x4c61_7469;

/// Loads any missing modules. If the kernel still cannot run the group's services, returns the
/// reason and the fix.
pub fn obstacle(config: &BalanceConfig, group: &str) -> Option<Message> {
    let mut services = config.services.iter().filter(|it| it.group == group).peekable();
    services.peek()?;
    let (mut socket, mut working) = match IpvsSocket::open().and_then(with_services) {
        Ok(opened) => opened,
        Err(error) if error.errno() == Errno::NOENT => return Some(msg!(balance_no_ipvs)),
        Err(error) if error.errno() == Errno::PERM => return Some(msg!(balance_not_permitted)),
        Err(error) => return Some(error.message()),
    };
    for rule in services.map(|service| &service.rule) {
        let (scheduler, is_ipv6) = (&rule.scheduler, rule.key.is_ipv6());
        let is_loaded = !is_ipv6 && Path::new(&format!("/sys/module/ip_vs_{scheduler}")).exists();
        let is_alike = |it: &IpvsService| it.scheduler == *scheduler && it.key.is_ipv6() == is_ipv6;
        if is_loaded || working.iter().any(is_alike) {
            continue;
        }
        let key = if is_ipv6 { ServiceKey::Mark6(TEST_MARK) } else { ServiceKey::Mark(TEST_MARK) };
        let test = IpvsService::new(key, scheduler);
        let added = socket.edit_service(TableEdit::Add, &test);
        let _ = socket.edit_service(TableEdit::Delete, &test);
        match added.as_ref().map_err(NetlinkError::errno) {
            Err(Errno::NOENT) => return Some(msg!(balance_no_scheduler, scheduler)),
            Err(Errno::AFNOSUPPORT) => return Some(msg!(balance_no_ipv6)),
            _ => working.push(test),
        }
    }
    None
}

/// Returns the socket together with the kernel's services.
fn with_services(mut socket: IpvsSocket) -> NetlinkResult<(IpvsSocket, Vec<IpvsService>)> {
    socket.services().map(|services| (socket, services))
}

/// Returns a problem if NAT is used while IP forwarding is off. Enabling forwarding is left to the
/// administrator.
pub fn forwarding_problem(config: &BalanceConfig, group: &str) -> Option<Message> {
    let settings = [(false, "net/ipv4/ip_forward"), (true, "net/ipv6/conf/all/forwarding")];
    let (_, name) = settings.into_iter().find(|(is_ipv6, name)| {
        let services = config.services.iter().filter(|service| service.group == group);
        let mut all = services.flat_map(|service| &service.servers).map(|server| server.rule);
        all.any(|it| it.method == Forwarding::Nat && it.address.is_ipv6() == *is_ipv6)
            && sysctl::get(name).is_ok_and(|value| value == "0")
            && (*is_ipv6 || !an_interface_forwards())
    })?;
    Some(msg!(balance_no_forwarding, name = name.replace('/', ".")))
}

/// Whether IPv4 forwarding is enabled on any single interface.
fn an_interface_forwards() -> bool {
    let mut all = std::fs::read_dir("/proc/sys/net/ipv4/conf").into_iter().flatten().flatten();
    all.any(|dir| std::fs::read(dir.path().join("forwarding")).is_ok_and(|value| value != b"0\n"))
}

/// Applies the settings of design.md. They affect every user of IPVS, so changes are logged.
pub(super) fn apply_settings(config: &BalanceConfig) -> Result<(), Message> {
    let (balances, syncs) = (!config.services.is_empty(), config.sync.is_some());
    let hashes = config.services.iter().any(|service| service.rule.hashes_source());
    let settings = [
        (balances, "expire_nodest_conn", "1"),
        (balances, "expire_quiescent_template", "1"),
        (hashes, "sloppy_tcp", "1"),
        // Set the refresh period first: without it, this threshold stops all sync messages.
        (syncs, "sync_refresh_period", "200"),
        (syncs, "sync_threshold", "0 0"),
    ];
    for (_, name, value) in settings.into_iter().filter(|(wanted, ..)| *wanted) {
        let changed = sysctl::set(&format!("net/ipv4/vs/{name}"), value);
        if changed.map_err(|error| msg!(balance_sysctl, name, value, error))? {
            log::info!("set net.ipv4.vs.{name} = {value}");
        }
    }
    Ok(())
}

/// Returns a problem if a service listens on an address that this machine lacks. The group's own
/// addresses (`managed`) are monitored as resources instead.
pub(super) fn missing_address(
    config: &BalanceConfig,
    group: &str,
    managed: &[IpAddr],
) -> Option<Message> {
    config.services.iter().filter(|it| it.group == group).find_map(|it| {
        let address = Some(it.rule.key.listen()?.ip()).filter(|ip| !managed.contains(ip))?;
        is_missing(address)
            .then(|| msg!(balance_no_address, service = it.rule.key.to_string(), group))
    })
}

fn is_missing(address: IpAddr) -> bool {
    UdpSocket::bind((address, 0)).is_err_and(|error| error.kind() == ErrorKind::AddrNotAvailable)
}

/// This machine's addresses that are real servers.
pub(super) fn own_servers(config: &BalanceConfig) -> Vec<IpAddr> {
    let own = NetlinkSocket::open().ok().and_then(|mut socket| socket.addresses().ok());
    let own = own.iter().flatten().filter(|it| it.is_the_machines()).map(|it| it.address);
    let servers = || config.services.iter().flat_map(|service| &service.servers);
    own.filter(|ip| !ip.is_loopback() && servers().any(|it| it.rule.address.ip() == *ip)).collect()
}

/// Returns a problem if this machine is a real server that does not accept its virtual address.
pub fn real_server_problem(config: &BalanceConfig) -> Option<Message> {
    unprepared_among(config, &own_servers(config))
}

pub(super) fn unprepared_among(config: &BalanceConfig, own: &[IpAddr]) -> Option<Message> {
    config.services.iter().find_map(|service| {
        let mut rules = service.servers.iter().map(|it| it.rule);
        let rule =
            rules.find(|it| it.method != Forwarding::Nat && own.contains(&it.address.ip()))?;
        let address = Some(service.rule.key.listen()?.ip()).filter(|ip| is_missing(*ip))?;
        let option = if rule.method == Forwarding::Tunnel { " --tunnel" } else { "" };
        Some(msg!(balance_unprepared, arguments = format!("{address}{option}")))
    })
}
