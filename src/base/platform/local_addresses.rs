//! This machine's own addresses.
use rustix::io::Errno;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// Returns all IP addresses in the calling thread's network namespace, including loopback
/// addresses. See getifaddrs(3).
#[allow(unsafe_code)]
pub fn addresses() -> Result<Vec<IpAddr>, Errno> {
    let mut list: *mut libc::ifaddrs = std::ptr::null_mut();
    // SAFETY: `list` is valid for writes.
    if unsafe { libc::getifaddrs(&raw mut list) } != 0 {
        let code = std::io::Error::last_os_error().raw_os_error();
        return Err(Errno::from_raw_os_error(code.unwrap_or(libc::EIO)));
    }
    let mut found = Vec::new();
    let mut next = list;
    while !next.is_null() {
        // SAFETY: `next` is an element of the list, which is freed only below.
        let entry = unsafe { &*next };
        // SAFETY: an element's address is null or points to a sockaddr of the family it names.
        found.extend(unsafe { address(entry.ifa_addr) });
        next = entry.ifa_next;
    }
    // SAFETY: `list` came from getifaddrs, and no references into it remain.
    unsafe { libc::freeifaddrs(list) };
    Ok(found)
}

/// The non-loopback addresses of `name` in /etc/hosts. No other source is consulted.
pub fn listed(name: &str) -> Vec<IpAddr> {
    let text = std::fs::read_to_string("/etc/hosts").unwrap_or_default();
    listed_in(&text, name)
}

fn listed_in(text: &str, name: &str) -> Vec<IpAddr> {
    let lines = text.lines().map(|line| line.split('#').next().unwrap_or_default());
    let found = lines.filter_map(|line| {
        let mut words = line.split_whitespace();
        let address: IpAddr = words.next()?.parse().ok()?;
        let named = words.any(|word| word.eq_ignore_ascii_case(name));
        (named && !address.is_loopback()).then_some(address)
    });
    found.collect()
}

/// The IP address in a socket address.
///
/// # Safety
///
/// `socket` must be null or point to a socket address of the size that its family requires.
#[allow(unsafe_code)]
unsafe fn address(socket: *const libc::sockaddr) -> Option<IpAddr> {
    if socket.is_null() {
        return None;
    }
    // SAFETY: `socket` is not null, and every socket address begins with its family.
    match i32::from(unsafe { (*socket).sa_family }) {
        libc::AF_INET => {
            // SAFETY: an `AF_INET` address is a `sockaddr_in`, and the read requires no alignment.
            let v4 = unsafe { socket.cast::<libc::sockaddr_in>().read_unaligned() };
            Some(Ipv4Addr::from(v4.sin_addr.s_addr.to_ne_bytes()).into())
        }
        libc::AF_INET6 => {
            // SAFETY: an `AF_INET6` address is a `sockaddr_in6`, and the read requires no
            // alignment.
            let v6 = unsafe { socket.cast::<libc::sockaddr_in6>().read_unaligned() };
            Some(Ipv6Addr::from(v6.sin6_addr.s6_addr).into())
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_in_the_hosts_file() {
        let text = "127.0.1.1 pi\n10.0.0.1\tpi.lan PI # not debian\n::1 debian\nx pi\n";
        assert_eq!(listed_in(text, "pi"), [IpAddr::from([10, 0, 0, 1])]);
        assert_eq!(listed_in(text, "debian"), [] as [IpAddr; 0]);
    }
}
