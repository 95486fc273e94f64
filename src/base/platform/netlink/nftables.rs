//! The few nftables rules that Latido needs, over `NETLINK_NETFILTER`: linux/netfilter/nf_tables.h.
//!
//! A table of the family `inet` is replaced as a whole, in one transaction. Numbers in attributes
//! are big-endian; the values in registers have the machine's byte order.
use super::codec::{NetlinkRequest, attributes, text};
use super::{KernelError, NLM_F_ACK, NLM_F_CREATE, NetlinkResult, NetlinkSocket};
use latido_messages::msg;
use rustix::io::Errno;
use std::io;
use std::net::IpAddr;

const BATCH_BEGIN: u16 = 16;
const BATCH_END: u16 = 17;
const SUBSYSTEM: u8 = 10;
const NEW_TABLE: u16 = 0xa00;
const DELETE_TABLE: u16 = 0xa02;
const NEW_CHAIN: u16 = 0xa03;
const NEW_RULE: u16 = 0xa06;
const GET_RULE: u16 = 0xa07;
const NLM_F_APPEND: u16 = 0x800;
/// `struct nfgenmsg` for `NFPROTO_INET`.
const INET: [u8; 4] = [1, 0, 0, 0];
/// The register that all expressions use.
const REGISTER: u32 = 1;
/// Our chains' priority: after `mangle` (-150), so that the administrator's marks are set first.
const PRIORITY: i32 = -140;
const META_MARK: u32 = 3;
const META_IIF: u32 = 4;
const META_NFPROTO: u32 = 15;
const CT_DIRECTION: u32 = 1;
const CT_MARK: u32 = 3;
const LINK_HEADER: u32 = 0;
const NETWORK_HEADER: u32 = 1;

/// The netfilter hook of a chain: `NF_INET_*`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NftHook {
    Prerouting = 0,
    Forward = 2,
}

impl NftHook {
    fn name(self) -> &'static str {
        match self {
            NftHook::Prerouting => "prerouting",
            NftHook::Forward => "forward",
        }
    }
}

/// A condition or action in a rule. Evaluation stops at the first unmet condition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NftStep {
    /// `iif N`
    InputInterface(u32),
    /// `ether saddr MAC`
    FromMac([u8; 6]),
    /// `ip saddr NETWORK/BITS`; the address is the first one of its network.
    FromNetwork(IpAddr, u8),
    /// `ct direction reply`, or `original`
    IsReply(bool),
    /// `meta mark N`
    HasMark(u32),
    /// `ct mark N`
    HasConnectionMark(u32),
    /// `meta mark set N`
    SetMark(u32),
    /// `ct mark set N`
    SetConnectionMark(u32),
    /// `accept`: the end of this chain. Other chains still see the packet.
    Accept,
}

/// A rule, and the chain that it is in.
pub(crate) type NftRule = (NftHook, Vec<NftStep>);

/// A socket for nftables.
pub(crate) struct Nftables(NetlinkSocket);

impl Nftables {
    pub(crate) fn open() -> io::Result<Nftables> {
        NetlinkSocket::of(Some(rustix::net::netlink::NETFILTER)).map(Nftables)
    }

    /// How many rules a table has.
    pub(crate) fn count(&mut self, table: &str) -> NetlinkResult<usize> {
        let in_table = |_, payload: &[u8]| {
            let mut all = attributes(payload.get(INET.len()..)?);
            all.any(|(kind, name)| kind == 1 && text(name) == table).then_some(())
        };
        // Pass the table's name, so that the kernel lists only its rules.
        let mut header = INET.to_vec();
        header.extend((table.len() as u16 + 5).to_ne_bytes());
        header.extend(1u16.to_ne_bytes());
        header.extend(table.bytes().chain([0]));
        Ok(self.0.dump(GET_RULE, &header, || msg!(netlink_list_nftables), in_table)?.len())
    }

    /// Replaces all rules of a table, or removes the table if `rules` is empty.
    pub(crate) fn replace(&mut self, table: &str, rules: &[NftRule]) -> NetlinkResult<()> {
        let sequence = self.0.next_sequence();
        let (mut batch, mut fits) = (Vec::new(), true);
        let mut add = |mut request: NetlinkRequest| match request.finish(sequence) {
            Some(bytes) => batch.extend_from_slice(bytes),
            None => fits = false,
        };
        // Only the last message requests an acknowledgement. Errors for the others arrive first.
        let last = |is_last: bool| if is_last { NLM_F_ACK } else { 0 };
        add(batch_mark(BATCH_BEGIN));
        add(table_request(table, NEW_TABLE, NLM_F_CREATE));
        add(table_request(table, DELETE_TABLE, last(rules.is_empty())));
        if !rules.is_empty() {
            add(table_request(table, NEW_TABLE, NLM_F_CREATE));
            add(chain(table, NftHook::Prerouting));
            add(chain(table, NftHook::Forward));
        }
        for (number, (hook, steps)) in rules.iter().enumerate() {
            let flags = NLM_F_CREATE | NLM_F_APPEND | last(number + 1 == rules.len());
            let mut request = table_request(table, NEW_RULE, flags);
            request.text(2, hook.name());
            let expressions = request.nest(4);
            steps.iter().for_each(|step| step.put(&mut request));
            request.end(expressions);
            add(request);
        }
        add(batch_mark(BATCH_END));
        let done = match fits {
            true => self.0.transact(&batch, &mut |_, _| ()).map(drop),
            false => Err(KernelError::from(Errno::MSGSIZE)),
        };
        done.map_err(|failure| failure.of(msg!(netlink_set_nftables, table)))
    }
}

fn batch_mark(kind: u16) -> NetlinkRequest {
    let mut request = NetlinkRequest::new(kind, 0);
    request.put(&[0, 0, 0, SUBSYSTEM]);
    request
}

fn table_request(table: &str, kind: u16, flags: u16) -> NetlinkRequest {
    let mut request = NetlinkRequest::new(kind, flags);
    request.put(&INET);
    request.text(1, table);
    request
}

fn chain(table: &str, hook: NftHook) -> NetlinkRequest {
    let mut request = table_request(table, NEW_CHAIN, NLM_F_CREATE);
    request.text(3, hook.name());
    let nest = request.nest(4);
    request.attribute(1, &(hook as u32).to_be_bytes());
    request.attribute(2, &PRIORITY.to_be_bytes());
    request.end(nest);
    request.text(7, "filter");
    request
}

/// Appends an expression with the numeric attributes `numbers` and the nested data attributes
/// `data`.
fn expression(to: &mut NetlinkRequest, name: &str, numbers: &[(u16, u32)], data: &[(u16, &[u8])]) {
    let element = to.nest(1);
    to.text(1, name);
    let body = to.nest(2);
    numbers.iter().for_each(|(kind, number)| to.attribute(*kind, &number.to_be_bytes()));
    for (kind, value) in data {
        let nest = to.nest(*kind);
        // Register 0 takes a verdict, all others take a value.
        to.attribute(if name == "immediate" && numbers == [(1, 0)] { 2 } else { 1 }, value);
        to.end(nest);
    }
    to.end(body);
    to.end(element);
}

fn equals(to: &mut NetlinkRequest, value: &[u8]) {
    expression(to, "cmp", &[(1, REGISTER), (2, 0)], &[(3, value)]);
}

/// Compares a key of `meta` or `ct`.
fn key_equals(to: &mut NetlinkRequest, name: &str, key: u32, value: &[u8]) {
    expression(to, name, &[(1, REGISTER), (2, key)], &[]);
    equals(to, value);
}

fn load(to: &mut NetlinkRequest, header: u32, offset: u32, length: u32) {
    expression(to, "payload", &[(1, REGISTER), (2, header), (3, offset), (4, length)], &[]);
}

/// Sets a key of `meta` or `ct`; `source` is the attribute that names the register.
fn set_key(to: &mut NetlinkRequest, name: &str, (key, source): (u32, u16), value: u32) {
    expression(to, "immediate", &[(1, REGISTER)], &[(2, &value.to_ne_bytes())]);
    expression(to, name, &[(2, key), (source, REGISTER)], &[]);
}

fn from_network(to: &mut NetlinkRequest, network: IpAddr, bits: u8) {
    let (family, offset, octets) = match network {
        IpAddr::V4(v4) => (libc::NFPROTO_IPV4, 12, v4.octets().to_vec()),
        IpAddr::V6(v6) => (libc::NFPROTO_IPV6, 8, v6.octets().to_vec()),
    };
    let mask = (!u128::MAX.checked_shr(bits.into()).unwrap_or(0)).to_be_bytes();
    let (length, zeros) = (octets.len(), [0; 16]);
    key_equals(to, "meta", META_NFPROTO, &[family as u8]);
    load(to, NETWORK_HEADER, offset, length as u32);
    let numbers = [(1, REGISTER), (2, REGISTER), (3, length as u32)];
    expression(to, "bitwise", &numbers, &[(4, &mask[..length]), (5, &zeros[..length])]);
    equals(to, &octets);
}

impl NftStep {
    fn put(self, to: &mut NetlinkRequest) {
        match self {
            NftStep::InputInterface(index) => {
                key_equals(to, "meta", META_IIF, &index.to_ne_bytes())
            }
            NftStep::FromMac(mac) => {
                load(to, LINK_HEADER, 6, 6);
                equals(to, &mac);
            }
            NftStep::FromNetwork(network, bits) => from_network(to, network, bits),
            NftStep::IsReply(reply) => key_equals(to, "ct", CT_DIRECTION, &[reply.into()]),
            NftStep::HasMark(mark) => key_equals(to, "meta", META_MARK, &mark.to_ne_bytes()),
            NftStep::HasConnectionMark(mark) => key_equals(to, "ct", CT_MARK, &mark.to_ne_bytes()),
            NftStep::SetMark(mark) => set_key(to, "meta", (META_MARK, 3), mark),
            NftStep::SetConnectionMark(mark) => set_key(to, "ct", (CT_MARK, 4), mark),
            NftStep::Accept => {
                // The attribute `NFTA_VERDICT_CODE` with `NF_ACCEPT`.
                let code = [&8u16.to_ne_bytes()[..], &1u16.to_ne_bytes(), &1u32.to_be_bytes()];
                expression(to, "immediate", &[(1, 0)], &[(2, &code.concat())]);
            }
        }
    }
}
