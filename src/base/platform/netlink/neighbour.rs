//! The kernel's table of neighbours: `RTM_GETNEIGH`.
use super::address::ip;
use super::codec::{attributes, u32_at};
use super::route::family;
use super::{NetlinkResult, NetlinkSocket};
use latido_messages::msg;
use std::net::IpAddr;

const RTM_GETNEIGH: u16 = 30;
const NDA_DST: u16 = 1;
const NDA_LLADDR: u16 = 2;
/// The size of `struct ndmsg`.
const NDMSG: usize = 12;

impl NetlinkSocket {
    /// The Ethernet address of a neighbour on an interface, if the kernel knows it now.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn neighbour_mac(&mut self, index: u32, address: IpAddr) -> NetlinkResult<Option<[u8; 6]>> {
        let mut header = [0; NDMSG];
        header[0] = family(address);
        let read = |_, payload: &[u8]| {
            let all = payload.get(NDMSG..)?;
            let get = |wanted| Some(attributes(all).find(|(kind, _)| *kind == wanted)?.1);
            let is_it = u32_at(payload, 4)? == index && ip(get(NDA_DST)?)? == address;
            get(NDA_LLADDR).filter(|_| is_it)?.try_into().ok()
        };
        Ok(self.dump(RTM_GETNEIGH, &header, || msg!(netlink_list_neighbours), read)?.pop())
    }
}
