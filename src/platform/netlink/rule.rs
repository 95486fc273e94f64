//! Rules that say which routing table a packet is looked up in: ip-rule(8), `RTM_*RULE`. IPv4.
use super::codec::{NetlinkRequest, attributes, text, u32_at};
use super::table::RTPROT_LATIDO;
use super::{NLM_F_ACK, NLM_F_CREATE, NetlinkResult, NetlinkSocket};
use rustix::io::Errno;
use std::net::Ipv4Addr;

const RTM_NEWRULE: u16 = 32;
const RTM_DELRULE: u16 = 33;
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
/// `FR_ACT_TO_TBL`: look into a table.
const TO_TABLE: u8 = 1;
/// Bytes of `struct fib_rule_hdr`.
const HEADER: usize = 12;
/// The interface that a packet of this machine's own comes in by, for a rule.
const LOOPBACK: &str = "lo";

/// Packets for which all of this is so are looked up in a table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RoutingRule {
    /// The rules with the lowest number come first; of equal ones, the one that was added first.
    pub priority: u32,
    /// They come from this network (address, prefix length).
    pub from: Option<(Ipv4Addr, u8)>,
    /// They go to this network.
    pub to: Option<(Ipv4Addr, u8)>,
    /// They have exactly this mark.
    pub mark: Option<u32>,
    /// This machine itself sends them.
    pub own: bool,
    /// The table.
    pub table: u32,
    /// Of what is found there only routes with a longer prefix count.
    pub longer_than: Option<u32>,
}

impl RoutingRule {
    /// For every packet.
    pub fn new(priority: u32, table: u32) -> RoutingRule {
        RoutingRule {
            priority,
            from: None,
            to: None,
            mark: None,
            own: false,
            table,
            longer_than: None,
        }
    }

    fn request(&self, kind: u16, flags: u16) -> NetlinkRequest {
        let bits = |network: Option<(Ipv4Addr, u8)>| network.map_or(0, |(_, bits)| bits);
        let mut header = [0; HEADER];
        header[0] = libc::AF_INET as u8;
        (header[1], header[2]) = (bits(self.to), bits(self.from));
        // The attribute has room for all tables.
        (header[4], header[7]) = (libc::RT_TABLE_UNSPEC, TO_TABLE);
        let mut request = NetlinkRequest::new(kind, NLM_F_ACK | flags);
        request.put(&header);
        for (kind, network) in [(FRA_DST, self.to), (FRA_SRC, self.from)] {
            if let Some((address, _)) = network {
                request.attribute(kind, &address.octets());
            }
        }
        if self.own {
            request.text(FRA_IIFNAME, LOOPBACK);
        }
        if let Some(mark) = self.mark {
            request.number(FRA_FWMARK, mark);
            request.number(FRA_FWMASK, u32::MAX);
        }
        if let Some(bits) = self.longer_than {
            request.number(FRA_SUPPRESS_PREFIXLEN, bits);
        }
        request.number(FRA_PRIORITY, self.priority);
        request.number(FRA_TABLE, self.table);
        request.attribute(FRA_PROTOCOL, &[RTPROT_LATIDO]);
        request
    }

    /// `None`: it is no rule for a table, or somebody else's. Kernels before 4.17 do not know whose
    /// one is.
    fn parse(kind: u16, payload: &[u8]) -> Option<RoutingRule> {
        let header = payload.first_chunk::<HEADER>()?;
        if kind != RTM_NEWRULE || header[0] != libc::AF_INET as u8 || header[7] != TO_TABLE {
            return None;
        }
        let mut rule = RoutingRule::new(0, u32::from(header[4]));
        let network = |value: &[u8], bits| Some((<[u8; 4]>::try_from(value).ok()?.into(), bits));
        for (kind, value) in attributes(payload.get(HEADER..)?) {
            match kind {
                FRA_DST => rule.to = network(value, header[1]),
                FRA_SRC => rule.from = network(value, header[2]),
                FRA_IIFNAME => rule.own = text(value) == LOOPBACK,
                FRA_PRIORITY => rule.priority = u32_at(value, 0)?,
                FRA_FWMARK => rule.mark = u32_at(value, 0).filter(|mark| *mark != 0),
                FRA_SUPPRESS_PREFIXLEN => {
                    rule.longer_than = u32_at(value, 0).filter(|bits| *bits != u32::MAX);
                }
                FRA_TABLE => rule.table = u32_at(value, 0)?,
                FRA_PROTOCOL if value != [RTPROT_LATIDO] => return None,
                _ => {}
            }
        }
        Some(rule)
    }
}

impl NetlinkSocket {
    /// The rules that this program has made, in the order in which they count.
    ///
    /// # Errors
    /// The kernel's.
    pub fn own_rules(&mut self) -> NetlinkResult<Vec<RoutingRule>> {
        let mut header = [0; HEADER];
        header[0] = libc::AF_INET as u8;
        self.dump(RTM_GETRULE, &header, "list the routing rules", RoutingRule::parse)
    }

    /// Adds a rule, behind those of the same priority; even if there is one like it.
    ///
    /// # Errors
    /// The kernel's.
    pub fn add_rule(&mut self, rule: &RoutingRule) -> NetlinkResult<()> {
        let request = rule.request(RTM_NEWRULE, NLM_F_CREATE);
        self.command(request, || format!("add a routing rule for table {}", rule.table))
    }

    /// Removes the first rule that is like this. False: there is none.
    ///
    /// # Errors
    /// The kernel's.
    pub fn delete_rule(&mut self, rule: &RoutingRule) -> NetlinkResult<bool> {
        let what = || format!("remove a routing rule for table {}", rule.table);
        match self.command(rule.request(RTM_DELRULE, 0), what) {
            Ok(()) => Ok(true),
            Err(error) if error.errno() == Errno::NOENT => Ok(false),
            Err(error) => Err(error),
        }
    }
}
