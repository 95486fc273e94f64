//! Detection of this node's public address.
use super::provider::line;
use crate::http::{HttpCall, fetch, host};
use crate::resolve;
use latido_config::{Ddns, DdnsFamily};
use latido_messages::{Message, msg};
use latido_platform::netlink::{Flags, IfAddress, NetlinkSocket};
use std::net::IpAddr;
use std::time::Duration;

/// Timeout for each address lookup service.
const TIMEOUT: Duration = Duration::from_secs(10);

/// `IFA_F_TEMPORARY`: an IPv6 privacy address (RFC 8981). It changes daily, and firewalls do not
/// admit connections to it.
const TEMPORARY: Flags = Flags(0x01);

/// The public address of each configured family, and the error if one is missing. `of_group` lists
/// the addresses of the group that the names belong to.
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
    let own = stable_address(own, of_group, &all.unwrap_or_default())
        .ok_or_else(|| msg!(ddns_only_temporary, address = own))?;
    if is_public(own) {
        return Ok(own);
    }
    let mut last = msg!(ddns_no_page);
    for page in &ddns.ask {
        match tokio::time::timeout(TIMEOUT, ask(ddns, page, ipv6)).await {
            Ok(Ok(address)) => return Ok(address),
            Ok(Err(why)) => last = why,
            Err(_) => last = msg!(http_no_answer, address = host(page)),
        }
    }
    Err(msg!(ddns_address_unknown, last))
}

/// The source address for the default route. No packet is sent.
fn own(ipv6: bool) -> Option<IpAddr> {
    // Documentation addresses (RFC 5737, RFC 3849) match only the default route.
    let example: IpAddr = match ipv6 {
        false => [192, 0, 2, 1].into(),
        true => [0x2001, 0xdb8, 0, 0, 0, 0, 0, 1].into(),
    };
    resolve::source_towards((example, 9).into())
}

/// The address to publish, given the kernel's `source` address: the group's address on the same
/// interface, or else a stable one of this node. `None` if there are only temporary ones.
fn stable_address(source: IpAddr, of_group: &[IpAddr], all: &[IfAddress]) -> Option<IpAddr> {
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
    // If the provider may change the prefix, skip static addresses outside the current one.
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

/// Asks a web service for our public address.
async fn ask(ddns: &Ddns, page: &str, ipv6: bool) -> Result<IpAddr, Message> {
    let (url, secrets) = (page.to_owned(), crate::http::secrets_of(page, ""));
    let call = HttpCall { url, secrets, by_ipv6: Some(ipv6), ..HttpCall::default() };
    let server = host(page);
    let answer = fetch(&call, &ddns.ca).await;
    let answer = answer.map_err(|failure| msg!(labelled, label = server, text = failure.why()))?;
    if answer.status != 200 {
        return Err(msg!(ddns_answers, server, status = answer.status_text));
    }
    let address: Option<IpAddr> = answer.text.trim().parse().ok();
    match address.filter(|address| address.is_ipv6() == ipv6 && is_public(*address)) {
        Some(address) => Ok(address),
        None => Err(msg!(ddns_not_public, server, said = line(&answer.text))),
    }
}

/// Whether an address is globally routable. Documentation addresses count as public.
pub(super) fn is_public(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => {
            let [first, second, ..] = address.octets();
            // Carrier-grade NAT (RFC 6598).
            let is_shared = first == 100 && (64..128).contains(&second);
            let is_own = address.is_private() || address.is_loopback() || address.is_link_local();
            !is_own && !is_shared && first != 0 && first < 224
        }
        // Global unicast, 2000::/3 (RFC 4291).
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
            // The group's address has an outdated prefix.
            ("2001:db8:5::abcd", "2001:db8:4::20", "2001:db8:5::11"),
            // The kernel has chosen another group's address.
            ("2001:db8:5::20", "10.0.0.20", "2001:db8:5::11"),
            ("203.0.113.11", "203.0.113.20", "203.0.113.20"),
            ("10.0.0.11", "203.0.113.20", "10.0.0.11"),
        ] {
            assert_eq!(
                stable_address(ip(source), &[ip(of_group)], &all),
                Some(ip(published)),
                "{source}"
            );
        }
        assert_eq!(stable_address(all[0].address, &[], &all[..2]), None);
    }

    #[test]
    fn only_routable_addresses_are_public() {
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
