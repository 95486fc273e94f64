//! The subnet of an address. A prefix that is too long means the address alone.
use ipnet::{IpNet, Ipv4Net};
use std::net::{IpAddr, Ipv4Addr};

/// For an address of either family.
pub fn subnet(address: IpAddr, prefix: u8) -> IpNet {
    IpNet::new(address, prefix).unwrap_or(address.into())
}

/// For an IPv4 address.
pub fn subnet_v4(address: Ipv4Addr, prefix: u8) -> Ipv4Net {
    Ipv4Net::new(address, prefix).unwrap_or(address.into())
}
