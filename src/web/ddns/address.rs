//! The address by which this node is found from outside.
use super::super::http::{HttpCall, fetch, host};
use super::provider::line;
use latido_config::{Ddns, DdnsFamily};
use latido_messages::{Message, msg};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::time::Duration;

/// Longest time for one page.
const PATIENCE: Duration = Duration::from_secs(10);

/// One address of each family that is wanted, as far as it is found; and if one is missing why, and
/// what to do.
pub(super) async fn find(ddns: &Ddns) -> (Vec<IpAddr>, Option<Message>) {
    let wanted: &[bool] = match ddns.family {
        DdnsFamily::V4 => &[false],
        DdnsFamily::V6 => &[true],
        DdnsFamily::Both => &[false, true],
    };
    let (mut found, mut missing) = (Vec::new(), None);
    for ipv6 in wanted {
        match one(ddns, *ipv6).await {
            Ok(address) => found.push(address),
            Err(why) => missing = Some(why),
        }
    }
    (found, missing)
}

async fn one(ddns: &Ddns, ipv6: bool) -> Result<IpAddr, Message> {
    let version = if ipv6 { 6 } else { 4 };
    let Some(own) = own(ipv6) else {
        return Err(msg!(ddns_no_route, version));
    };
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
    let (from, to): (SocketAddr, SocketAddr) = match ipv6 {
        false => ((Ipv4Addr::UNSPECIFIED, 0).into(), ([192, 0, 2, 1], 9).into()),
        true => {
            let nobody = Ipv6Addr::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, 1);
            ((Ipv6Addr::UNSPECIFIED, 0).into(), (nobody, 9).into())
        }
    };
    let socket = UdpSocket::bind(from).ok()?;
    socket.connect(to).ok()?;
    Some(socket.local_addr().ok()?.ip())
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
fn is_public(address: IpAddr) -> bool {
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
