//! Raw Ethernet I/O through packet(7).
//!
//! smoltcp's socket is not used because it panics when the interface goes down, and its descriptor
//! leaks into scripts.
use super::closer;
use super::tap::set_option;
use rustix::fd::{AsFd, BorrowedFd, OwnedFd};
use rustix::io::Errno;
use rustix::net::addr::{SocketAddrArg, SocketAddrLen, SocketAddrOpaque};
use rustix::net::{AddressFamily, RecvFlags, SendFlags, SocketFlags, SocketType};
use socket2::{SockFilter, SockRef};
use std::io;

/// A non-blocking, close-on-exec AF_PACKET socket.
pub struct PacketSocket {
    fd: OwnedFd,
    /// Dropped after `fd`, so that the supervisor holds the last copy and performs the slow close.
    _held: Option<closer::HeldFd>,
}

/// The properties of the interface that a socket is bound to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Hardware {
    /// The interface index, or -1 if the interface was removed.
    pub index: i32,
    /// The hardware type (`ARPHRD_*`), which is 1 for Ethernet.
    pub kind: u16,
    /// The hardware address, if it is six bytes long.
    pub mac: Option<[u8; 6]>,
}

/// The contents of a `struct sockaddr_ll`.
struct LinkAddr {
    index: u32,
    protocol: u16,
    mac: [u8; 6],
}

impl PacketSocket {
    /// A socket that sends on any interface and receives nothing.
    ///
    /// # Errors
    /// `PERM` without CAP_NET_RAW.
    pub fn sender() -> io::Result<Self> {
        let flags = SocketFlags::CLOEXEC | SocketFlags::NONBLOCK;
        let fd = rustix::net::socket_with(AddressFamily::PACKET, SocketType::RAW, flags, None)?;
        let held = closer::HeldFd::new(&fd);
        Ok(PacketSocket { fd, _held: held })
    }

    /// A socket that also receives the frames of one EtherType on one interface.
    ///
    /// # Errors
    /// The same as for [`sender`](Self::sender). Also `NODEV` if the interface does not exist, or
    /// `NETDOWN` if it is down.
    pub fn receiver(index: u32, ethertype: u16) -> io::Result<Self> {
        let socket = Self::sender()?;
        socket.listen(index, ethertype)?;
        Ok(socket)
    }

    /// Starts receiving the frames of one EtherType on one interface.
    ///
    /// # Errors
    /// `NODEV` if the interface does not exist, or `NETDOWN` if it is down.
    pub fn listen(&self, index: u32, ethertype: u16) -> io::Result<()> {
        let address = LinkAddr { index, protocol: ethertype, mac: [0; 6] };
        Ok(rustix::net::bind(&self.fd, &address)?)
    }

    /// Stops receiving this machine's own frames, which only `ETH_P_ALL` sockets see.
    ///
    /// # Errors
    /// `NOPROTOOPT` before Linux 4.20.
    pub fn ignore_outgoing(&self) -> io::Result<()> {
        let on: libc::c_int = 1;
        set_option(&self.fd, libc::PACKET_IGNORE_OUTGOING, &on)
    }

    /// Describes the bound interface. Its type and address are missing if it has been removed.
    ///
    /// # Errors
    /// getsockname(2) fails.
    #[allow(unsafe_code)]
    pub fn hardware(&self) -> io::Result<Hardware> {
        let address = rustix::net::getsockname(&self.fd)?;
        let length = address.addr_len() as usize;
        // SAFETY: the kernel initialized `length` bytes of `address`, which outlives the slice.
        let bytes = unsafe { std::slice::from_raw_parts(address.as_ptr().cast::<u8>(), length) };
        // struct sockaddr_ll: family, protocol, index, hardware type, packet type, length, address
        let [_, _, _, _, i, n, d, x, k, e, _, count] = bytes.first_chunk().ok_or(Errno::INVAL)?;
        let mac = bytes.get(12..18).filter(|_| *count == 6).and_then(|mac| mac.try_into().ok());
        let index = i32::from_ne_bytes([*i, *n, *d, *x]);
        Ok(Hardware { index, kind: u16::from_ne_bytes([*k, *e]), mac })
    }

    /// Attaches a filter. A frame passes if it matches each (offset, byte) in `also`, and the four
    /// bytes at offset `at` are one of `values`. With more than 2000 values, only `also` is tested.
    ///
    /// # Errors
    /// The kernel rejects the filter, for example because it is too long.
    pub fn only(&self, also: &[(u32, u8)], at: u32, values: &[u32]) -> io::Result<()> {
        // Opcodes from linux/bpf_common.h.
        const BYTE: u16 = 0x30;
        const WORD: u16 = 0x20;
        const EQUAL: u16 = 0x15;
        const JUMP: u16 = 0x05;
        const RETURN: u16 = 0x06;
        const VALUES_MAX: usize = 2000;
        /// Comparisons per chunk; a jump can skip at most 255 instructions.
        const CHUNK: usize = 250;
        let mut program = Vec::new();
        for (at, byte) in also {
            program.push(SockFilter::new(BYTE, 0, 0, *at));
            program.push(SockFilter::new(EQUAL, 1, 0, u32::from(*byte)));
            program.push(SockFilter::new(RETURN, 0, 0, 0));
        }
        if values.len() <= VALUES_MAX {
            program.push(SockFilter::new(WORD, 0, 0, at));
            for chunk in values.chunks(CHUNK) {
                for (position, value) in (1..).zip(chunk) {
                    // On a match, skip the chunk's other tests and the jump that follows them.
                    let pass = u8::try_from(chunk.len() - position + 1).unwrap_or(u8::MAX);
                    program.push(SockFilter::new(EQUAL, pass, 0, *value));
                }
                program.push(SockFilter::new(JUMP, 0, 0, 1));
                program.push(SockFilter::new(RETURN, 0, 0, u32::MAX));
            }
            program.push(SockFilter::new(RETURN, 0, 0, 0));
        } else {
            program.push(SockFilter::new(RETURN, 0, 0, u32::MAX));
        }
        SockRef::from(&self.fd).attach_filter(&program)
    }

    /// Sends a frame, including its Ethernet header, on an interface. Does not block.
    ///
    /// # Errors
    /// `NETDOWN` if the interface is down, `NXIO` or `NODEV` if it was removed, `WOULDBLOCK` if its
    /// queue is full, or `INVAL` if the frame is shorter than its header.
    pub fn send(&self, index: u32, frame: &[u8]) -> io::Result<()> {
        let mac = frame.first_chunk::<6>().ok_or(Errno::INVAL)?;
        let address = LinkAddr { index, protocol: 0, mac: *mac };
        match rustix::net::sendto(&self.fd, frame, SendFlags::empty(), &address)? {
            sent if sent == frame.len() => Ok(()),
            _ => Err(Errno::MSGSIZE.into()),
        }
    }

    /// The next frame, truncated to the buffer; `None` if none is queued.
    ///
    /// # Errors
    /// `NETDOWN`, reported once after the interface goes down.
    pub fn receive<'a>(&self, buffer: &'a mut [u8]) -> io::Result<Option<&'a [u8]>> {
        match rustix::net::recv(&self.fd, &mut *buffer, RecvFlags::empty()) {
            Ok((_, length)) => Ok(buffer.get(..length)),
            Err(Errno::AGAIN | Errno::INTR) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }
}

impl AsFd for PacketSocket {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.fd.as_fd()
    }
}

#[allow(unsafe_code)]
// SAFETY: `with_sockaddr` passes a pointer to a whole, initialised `sockaddr_ll` that lives for
// the call, and its true size.
unsafe impl SocketAddrArg for LinkAddr {
    // SAFETY: see the comment on this `impl`.
    unsafe fn with_sockaddr<R>(
        &self,
        f: impl FnOnce(*const SocketAddrOpaque, SocketAddrLen) -> R,
    ) -> R {
        let mut address = [0; 8];
        address[..6].copy_from_slice(&self.mac);
        let raw = libc::sockaddr_ll {
            sll_family: libc::AF_PACKET as u16,
            sll_protocol: self.protocol.to_be(),
            sll_ifindex: self.index as i32,
            sll_hatype: 0,
            sll_pkttype: 0,
            sll_halen: 6,
            sll_addr: address,
        };
        f(std::ptr::from_ref(&raw).cast(), size_of::<libc::sockaddr_ll>() as SocketAddrLen)
    }
}
