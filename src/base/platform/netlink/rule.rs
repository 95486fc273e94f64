//! Policy routing rules, which select the routing table for a packet: ip-rule(8), `RTM_*RULE`.
use super::address::ip;
use super::codec::{NetlinkRequest, attributes, text, u32_at};
use super::table::RTPROT_LATIDO;
use super::{NLM_F_ACK, NLM_F_CREATE, NetlinkResult, NetlinkSocket};
use latido_messages::msg;
use rustix::io::Errno;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

pub(super) const RTM_NEWRULE: u16 = 32;
pub(super) const RTM_DELRULE: u16 = 33;
const RTM_GETRULE: u16 = 34;
const FRA_DST: u16 = 1;
const FRA_SRC: u16 = 2;
const FRA_IIFNAME: u16 = 3;
const FRA_PRIORITY: u16 = 6;
const FRA_FWMARK: u16 = 10;
const FRA_SUPPRESS_PREFIXLEN: u16 = 14;
const FRA_TABLE: u16 = 15;
const FRA_FWMASK: u16 = 16;
const FRA_PROTOCOL: u16 = 21;
/// `FR_ACT_TO_TBL`: the action that looks up the route in a table.
const TO_TABLE: u8 = 1;
/// `FIB_RULE_INVERT`
const INVERT: u8 = 2;
/// The size of `struct fib_rule_hdr`.
const HEADER: usize = 12;
/// The input interface by which a rule matches locally generated packets.
const LOOPBACK: &str = "lo";

/// A policy routing rule. Packets that match all its selectors are looked up in `table`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RoutingRule {
    /// Lower numbers are evaluated first; equal ones in the order in which they were added.
    pub priority: u32,
    /// The IPv4 source network (address, prefix length).
    pub from: Option<(Ipv4Addr, u8)>,
    /// The IPv4 destination network.
    pub to: Option<(Ipv4Addr, u8)>,
    /// The firewall mark, compared under `mask`.
    pub mark: Option<u32>,
    /// Matches only locally generated packets.
    pub own: bool,
    /// The routing table that the rule selects.
    pub table: u32,
    /// `suppress_prefixlength`: ignores routes whose prefix is this long or shorter.
    pub longer_than: Option<u32>,
    /// The bits of the mark that are compared.
    pub mask: u32,
    /// Inverts the match.
    pub inverted: bool,
    /// Whether the rule applies to IPv6.
    pub ipv6: bool,
    /// The IPv6 source network.
    pub from6: Option<(Ipv6Addr, u8)>,
}

impl RoutingRule {
    /// A rule that matches every IPv4 packet.
    pub fn new(priority: u32, table: u32) -> RoutingRule {
        RoutingRule {
            priority,
            from: None,
            to: None,
            mark: None,
            own: false,
            table,
            longer_than: None,
            mask: u32::MAX,
            inverted: false,
            ipv6: false,
            from6: None,
        }
    }

    fn request(&self, kind: u16, flags: u16) -> NetlinkRequest {
        let bits = |network: Option<(Ipv4Addr, u8)>| network.map_or(0, |(_, bits)| bits);
        let mut header = [0; HEADER];
        header[0] = if self.ipv6 { libc::AF_INET6 } else { libc::AF_INET } as u8;
        (header[1], header[2]) = (bits(self.to), self.from6.map_or(bits(self.from), |it| it.1));
        header[8..].copy_from_slice(&u32::from(INVERT * u8::from(self.inverted)).to_ne_bytes());
        // The table goes into `FRA_TABLE`, because the header field has only eight bits.
        (header[4], header[7]) = (libc::RT_TABLE_UNSPEC, TO_TABLE);
        let mut request = NetlinkRequest::new(kind, NLM_F_ACK | flags);
        request.put(&header);
        for (kind, network) in [(FRA_DST, self.to), (FRA_SRC, self.from)] {
            if let Some((address, _)) = network {
                request.attribute(kind, &address.octets());
            }
        }
        if let Some((address, _)) = self.from6 {
            request.attribute(FRA_SRC, &address.octets());
        }
        if self.own {
            request.text(FRA_IIFNAME, LOOPBACK);
        }
        if let Some(mark) = self.mark {
            request.number(FRA_FWMARK, mark);
            request.number(FRA_FWMASK, self.mask);
        }
        if let Some(bits) = self.longer_than {
            request.number(FRA_SUPPRESS_PREFIXLEN, bits);
        }
        request.number(FRA_PRIORITY, self.priority);
        request.number(FRA_TABLE, self.table);
        request.attribute(FRA_PROTOCOL, &[RTPROT_LATIDO]);
        request
    }

    /// Parses a rule, and returns whether it is ours. `None` if it is not a table lookup or has
    /// selectors that this type cannot represent.
    fn parse(kind: u16, payload: &[u8]) -> Option<(RoutingRule, bool)> {
        let header = payload.first_chunk::<HEADER>()?;
        let ipv6 = header[0] == libc::AF_INET6 as u8;
        let is_ip = ipv6 || header[0] == libc::AF_INET as u8;
        if kind != RTM_NEWRULE || !is_ip || header[3] != 0 || header[7] != TO_TABLE {
            return None;
        }
        let inverted = u32_at(header, 8)? & u32::from(INVERT) != 0;
        let mut rule = RoutingRule { ipv6, inverted, ..RoutingRule::new(0, header[4].into()) };
        let ours = is_ours(payload);
        for (kind, value) in attributes(payload.get(HEADER..)?) {
            match (kind, ip(value)) {
                (FRA_DST, Some(IpAddr::V4(to))) => rule.to = Some((to, header[1])),
                (FRA_SRC, Some(IpAddr::V4(from))) => rule.from = Some((from, header[2])),
                (FRA_SRC, Some(IpAddr::V6(from))) => rule.from6 = Some((from, header[2])),
                (FRA_IIFNAME, _) if text(value) == LOOPBACK => rule.own = true,
                (FRA_PRIORITY, _) => rule.priority = u32_at(value, 0)?,
                (FRA_FWMARK, _) => rule.mark = u32_at(value, 0).filter(|mark| *mark != 0),
                (FRA_FWMASK, _) => rule.mask = u32_at(value, 0)?,
                (FRA_SUPPRESS_PREFIXLEN, _) => {
                    rule.longer_than = u32_at(value, 0).filter(|bits| *bits != u32::MAX);
                }
                (FRA_TABLE, _) => rule.table = u32_at(value, 0)?,
                (FRA_PROTOCOL, _) => {}
                // Ignore unknown attributes on our own rules, because a newer kernel may add some.
                _ if !ours => return None,
                _ => {}
            }
        }
        Some((rule, ours))
    }
}

fn is_ours(payload: &[u8]) -> bool {
    let mut all = attributes(payload.get(HEADER..).unwrap_or(&[]));
    all.any(|(kind, value)| kind == FRA_PROTOCOL && value == [RTPROT_LATIDO])
}

impl NetlinkSocket {
    /// The IPv4 rules that Latido added, in evaluation order.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn own_rules(&mut self) -> NetlinkResult<Vec<RoutingRule>> {
        Ok(self.rules(true)?.0)
    }

    /// Returns the rules of one address family in two lists: our rules, and the other rules that
    /// [`RoutingRule`] can represent.
    pub(crate) fn rules(
        &mut self,
        ipv4: bool,
    ) -> NetlinkResult<(Vec<RoutingRule>, Vec<RoutingRule>)> {
        let mut header = [0; HEADER];
        header[0] = if ipv4 { libc::AF_INET } else { libc::AF_INET6 } as u8;
        let all = match self.dump(
            RTM_GETRULE,
            &header,
            || msg!(netlink_list_rules),
            RoutingRule::parse,
        ) {
            Err(error) if !ipv4 && error.errno() == Errno::AFNOSUPPORT => Vec::new(),
            all => all?,
        };
        let of = |wanted: bool| {
            let those = all.iter().filter(|(rule, ours)| rule.ipv6 != ipv4 && *ours == wanted);
            those.map(|(rule, _)| *rule).collect()
        };
        Ok((of(true), of(false)))
    }

    /// Adds a rule after those with the same priority, even if it is a duplicate.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn add_rule(&mut self, rule: &RoutingRule) -> NetlinkResult<()> {
        let request = rule.request(RTM_NEWRULE, NLM_F_CREATE);
        self.command(request, || msg!(netlink_add_rule, table = rule.table))
    }

    /// Removes the first matching rule. Returns false if there is none.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn delete_rule(&mut self, rule: &RoutingRule) -> NetlinkResult<bool> {
        let what = || msg!(netlink_remove_rule, table = rule.table);
        match self.command(rule.request(RTM_DELRULE, 0), what) {
            Ok(()) => Ok(true),
            Err(error) if error.errno() == Errno::NOENT => Ok(false),
            Err(error) => Err(error),
        }
    }
}
