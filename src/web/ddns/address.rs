//! The address by which this node is found from outside.
use super::super::http::{HttpCall, fetch, host};
use super::super::resolve;
use super::provider::line;
use latido_config::{Ddns, DdnsFamily};
use latido_messages::{Message, msg};
use latido_platform::netlink::{Flags, IfAddress, NetlinkSocket};
use std::net::IpAddr;
use std::time::Duration;

/// Longest time for one page.
const PATIENCE: Duration = Duration::from_secs(10);

/// `IFA_F_TEMPORARY`: an IPv6 address of the privacy extensions (RFC 8981). It changes daily, and
/// no firewall lets anything in for it.
const TEMPORARY: Flags = Flags(0x01);

/// One address of each family that is wanted, as far as it is found; and if one is missing why, and
/// what to do. `of_group`: the addresses of the group that the names belong to.
pub(super) async fn find(ddns: &Ddns, of_group: &[IpAddr]) -> (Vec<IpAddr>, Option<Message>) {
    let wanted: &[bool] = match ddns.family {
        DdnsFamily::V4 => &[false],
        DdnsFamily::V6 => &[true],
        DdnsFamily::Both => &[false, true],
    };
    let (mut found, mut missing) = (Vec::new(), None);
    for ipv6 in wanted {
        match one(ddns, *ipv6, of_group).await {
            Ok(address) => found.push(address),
            Err(why) => missing = Some(why),
        }
    }
    (found, missing)
}

async fn one(ddns: &Ddns, ipv6: bool, of_group: &[IpAddr]) -> Result<IpAddr, Message> {
    let version = if ipv6 { 6 } else { 4 };
    let Some(own) = own(ipv6) else {
        return Err(msg!(ddns_no_route, version));
    };
    let all = NetlinkSocket::open().ok().and_then(|mut socket| socket.addresses().ok());
    let own = lasting(own, of_group, &all.unwrap_or_default())
        .ok_or_else(|| msg!(ddns_only_temporary, address = own))?;
    if is_public(own) {
        return Ok(own);
    }
    let mut last = msg!(ddns_no_page);
    for page in &ddns.ask {
        match tokio::time::timeout(PATIENCE, ask(ddns, page, ipv6)).await {
            Ok(Ok(address)) => return Ok(address),
            Ok(Err(why)) => last = why,
            Err(_) => last = msg!(http_no_answer, address = host(page)),
        }
    }
    Err(msg!(ddns_address_unknown, last))
}

/// The address that the packets of this node have when they leave it. Nothing is sent for that.
fn own(ipv6: bool) -> Option<IpAddr> {
    // Addresses that nobody has (RFC 5737, RFC 3849): the way to them is the default route.
    let nobody: IpAddr = match ipv6 {
        false => [192, 0, 2, 1].into(),
        true => [0x2001, 0xdb8, 0, 0, 0, 0, 0, 1].into(),
    };
    resolve::source_towards((nobody, 9).into())
}

/// The address to publish in place of `source`, which the kernel chooses for outgoing packets: the
/// group's on that interface, else one that stays with this node. `None`: there are only temporary
/// ones.
fn lasting(source: IpAddr, of_group: &[IpAddr], all: &[IfAddress]) -> Option<IpAddr> {
    let behind_nat = source.is_ipv4() && !is_public(source);
    let Some(own) = all.iter().find(|it| it.address == source).filter(|_| !behind_nat) else {
        return Some(source);
    };
    let is_temporary = |it: &IfAddress| source.is_ipv6() && it.flags.contains(TEMPORARY);
    let has_same_prefix = |it: &IfAddress| match (it.address, source) {
        (IpAddr::V6(one), IpAddr::V6(other)) => one.segments()[..4] == other.segments()[..4],
        _ => true,
    };
    let usable = all.iter().filter(|it| {
        let is_beside = it.index == own.index && it.address.is_ipv6() == source.is_ipv6();
        is_beside && is_public(it.address) && !it.flags.contains(Flags::DADFAILED)
    });
    // After the provider has changed the prefix, a configured address leads nowhere.
    let prefix_may_change = is_public(source) && !own.flags.contains(Flags::PERMANENT);
    let is_routed = |it: &IfAddress| !prefix_may_change || has_same_prefix(it);
    let is_serving =
        |address: &&IpAddr| usable.clone().any(|it| it.address == **address && is_routed(it));
    if let Some(address) = of_group.iter().find(is_serving) {
        return Some(*address);
    }
    if !is_public(source) || !is_temporary(own) && own.is_the_machines() {
        return Some(source);
    }
    let is_stable = |it: &&IfAddress| {
        !is_temporary(it) && it.is_the_machines() && !it.flags.contains(Flags::DEPRECATED)
    };
    let stable = usable.filter(is_stable).min_by_key(|it| (!has_same_prefix(it), it.address));
    stable.map(|it| it.address).or((!is_temporary(own)).then_some(source))
}

/// The address from which a page is asked, as it says.
async fn ask(ddns: &Ddns, page: &str, ipv6: bool) -> Result<IpAddr, Message> {
    let call = HttpCall { url: page.to_owned(), by_ipv6: Some(ipv6), ..HttpCall::default() };
    let server = host(page);
    let answer = fetch(&call, &ddns.ca).await;
    let answer = answer.map_err(|failure| msg!(labelled, label = server, text = failure.why()))?;
    if answer.status != 200 {
        return Err(msg!(ddns_answers, server, status = answer.said));
    }
    let address: Option<IpAddr> = answer.text.trim().parse().ok();
    match address.filter(|address| address.is_ipv6() == ipv6 && is_public(*address)) {
        Some(address) => Ok(address),
        None => Err(msg!(ddns_not_public, server, said = line(&answer.text))),
    }
}

/// Whether others may reach it from anywhere. Those of examples count: nobody has them.
pub(super) fn is_public(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => {
            let [first, second, ..] = address.octets();
            // For the networks of providers that have too few (RFC 6598).
            let is_shared = first == 100 && (64..128).contains(&second);
            let is_own = address.is_private() || address.is_loopback() || address.is_link_local();
            !is_own && !is_shared && first != 0 && first < 224
        }
        // What was given out so far (RFC 4291): all others are for one's own network.
        IpAddr::V6(address) => address.segments()[0] & 0xe000 == 0x2000,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_groups_address_is_preferred_and_a_temporary_one_is_never_chosen() {
        use latido_platform::netlink::Lifetime;
        let ip = |text: &str| text.parse::<IpAddr>().expect(text);
        let one = |text, flags, valid| IfAddress {
            flags,
            lifetime: Lifetime { preferred: valid, valid },
            ..IfAddress::new(2, ip(text), 64)
        };
        let all = [
            one("2001:db8:5::abcd", TEMPORARY, 900),
            one("2001:db8:4::11", Flags::DEPRECATED, 900),
            one("2001:db8:5::11", Flags::NONE, 900),
            one("2001:db8:5::20", Flags::NODAD, 1),
            one("2001:db8:4::20", Flags::NODAD, 1),
            one("203.0.113.11", Flags::PERMANENT, u32::MAX),
            one("203.0.113.20", Flags::SECONDARY, 1),
            one("10.0.0.11", Flags::PERMANENT, u32::MAX),
        ];
        for (source, of_group, published) in [
            ("2001:db8:5::abcd", "2001:db8:5::20", "2001:db8:5::20"),
            ("2001:db8:5::abcd", "10.0.0.20", "2001:db8:5::11"),
            // The group's address has the prefix of yesterday.
            ("2001:db8:5::abcd", "2001:db8:4::20", "2001:db8:5::11"),
            // The kernel has chosen that of another group.
            ("2001:db8:5::20", "10.0.0.20", "2001:db8:5::11"),
            ("203.0.113.11", "203.0.113.20", "203.0.113.20"),
            ("10.0.0.11", "203.0.113.20", "10.0.0.11"),
        ] {
            assert_eq!(lasting(ip(source), &[ip(of_group)], &all), Some(ip(published)), "{source}");
        }
        assert_eq!(lasting(all[0].address, &[], &all[..2]), None);
    }

    #[test]
    fn only_what_others_can_reach_is_told() {
        for address in ["203.0.113.7", "8.8.8.8", "100.63.0.1", "172.32.0.1", "2001:db8::1"] {
            assert!(is_public(address.parse().unwrap()), "{address}");
        }
        for address in [
            "10.0.0.1",
            "192.168.1.1",
            "172.16.0.1",
            "100.64.0.1",
            "127.0.0.1",
            "169.254.1.1",
            "0.0.0.0",
            "224.0.0.1",
            "255.255.255.255",
            "::1",
            "::",
            "fe80::1",
            "fd00::1",
            "ff02::1",
            "::ffff:10.0.0.1",
        ] {
            assert!(!is_public(address.parse().unwrap()), "{address}");
        }
    }
}
