//! The laboratory's test service, which answers with its node's name.
//!
//! It serves HTTP on all of the node's addresses, and UDP echo on the given ones. The client closes
//! each connection with a reset, so that none accumulate in `TIME_WAIT`.
use super::error::{ErrorContext, LabError, LabResult};
use rustix::event::epoll::{self, CreateFlags, EventData, EventFlags};
use socket2::{Domain, Protocol, Socket, Type};
use std::collections::VecDeque;
use std::io::{ErrorKind, Read, Write, stderr};
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener, TcpStream, UdpSocket};
use std::os::fd::OwnedFd;
use std::process::ExitCode;

/// The limit on open connections, below the usual descriptor limit. Beyond it, the oldest is
/// closed.
const OPEN_MAX: usize = 512;
const LISTENER: u64 = u64::MAX;
const UDP_FIRST: u64 = 1 << 32;

/// Runs the service until it is killed. `args` are those after the hidden subcommand:
/// `NAME PORT [ADDRESS…]`; the addresses need not exist yet.
pub fn main(args: impl Iterator<Item = String>) -> ExitCode {
    let Err(why) = serve(args);
    let _ = writeln!(stderr(), "latido lab-serve: {why}");
    ExitCode::FAILURE
}

fn serve(mut args: impl Iterator<Item = String>) -> LabResult<std::convert::Infallible> {
    let usage = || LabError::new("usage: lab-serve NAME PORT [ADDRESS…]");
    let name = args.next().ok_or_else(usage)?;
    let port: u16 = args.next().ok_or_else(usage)?.parse().doing("the port")?;
    let any = SocketAddr::from((Ipv4Addr::UNSPECIFIED, port));
    let listener = TcpListener::from(socket(any, Type::STREAM)?);
    let poll = epoll::create(CreateFlags::CLOEXEC).doing("epoll")?;
    epoll::add(&poll, &listener, EventData::new_u64(LISTENER), EventFlags::IN).doing("epoll")?;
    let mut echoes = Vec::new();
    for (index, address) in (0..).zip(args) {
        let address: IpAddr = address.parse().doing(format!("the address {address}"))?;
        let echo = UdpSocket::from(socket(SocketAddr::from((address, port)), Type::DGRAM)?);
        epoll::add(&poll, &echo, EventData::new_u64(UDP_FIRST + index), EventFlags::IN)
            .doing("epoll")?;
        echoes.push(echo);
    }
    let mut service = DemoService {
        poll,
        listener,
        echoes,
        open: (0..OPEN_MAX).map(|_| None).collect(),
        order: VecDeque::with_capacity(OPEN_MAX),
        answer: format!(
            "HTTP/1.0 200 OK\r\nServer: latido-lab\r\nContent-Type: text/plain\r\n\
             Content-Length: {}\r\n\r\n{name}\n",
            name.len() + 1
        ),
        name,
    };
    super::raise_priority();
    loop {
        service.poll_once()?;
    }
}

fn socket(address: SocketAddr, kind: Type) -> LabResult<Socket> {
    let protocol = if kind == Type::STREAM { Protocol::TCP } else { Protocol::UDP };
    let make = || {
        let socket = Socket::new(Domain::for_address(address), kind, Some(protocol))?;
        socket.set_reuse_address(true)?;
        if address.is_ipv4() {
            socket.set_freebind_v4(true)?;
        } else {
            socket.set_freebind_v6(true)?;
        }
        socket.set_nonblocking(true)?;
        socket.bind(&address.into())?;
        if kind == Type::STREAM {
            socket.listen(1024)?;
        }
        Ok::<_, std::io::Error>(socket)
    };
    make().doing(format!("listening on {address}"))
}

struct DemoService {
    poll: OwnedFd,
    listener: TcpListener,
    echoes: Vec<UdpSocket>,
    open: Vec<Option<TcpStream>>,
    /// The slots in use, oldest first. May include slots that have since been closed.
    order: VecDeque<usize>,
    answer: String,
    name: String,
}

impl DemoService {
    fn poll_once(&mut self) -> LabResult<()> {
        let mut events = Vec::with_capacity(64);
        match epoll::wait(&self.poll, rustix::buffer::spare_capacity(&mut events), None) {
            Ok(_) | Err(rustix::io::Errno::INTR) => {}
            Err(why) => return Err(why).doing("epoll"),
        }
        for event in events {
            let data = event.data;
            match data.u64() {
                LISTENER => self.accept(),
                echo if echo >= UDP_FIRST => self.echo((echo - UDP_FIRST) as usize),
                slot => self.answer(slot as usize),
            }
        }
        Ok(())
    }

    fn accept(&mut self) {
        while let Ok((stream, _)) = self.listener.accept() {
            let slot = match self.open.iter().position(Option::is_none) {
                Some(slot) => slot,
                None => self.order.pop_front().unwrap_or(0),
            };
            let ready = stream.set_nonblocking(true).and_then(|()| stream.set_nodelay(true));
            let data = EventData::new_u64(slot as u64);
            if ready.is_ok() && epoll::add(&self.poll, &stream, data, EventFlags::IN).is_ok() {
                self.order.retain(|&used| used != slot);
                self.order.push_back(slot);
                self.open[slot] = Some(stream);
            }
        }
    }

    /// Answers any request, and frees the slot when the client has closed the connection.
    fn answer(&mut self, slot: usize) {
        let Some(stream) = self.open.get_mut(slot).and_then(Option::as_mut) else { return };
        let mut request = [0; 1024];
        let kept = match stream.read(&mut request) {
            Ok(0) => false,
            // The answer fits an empty socket buffer, so one write suffices.
            Ok(_) => stream.write_all(self.answer.as_bytes()).is_ok(),
            Err(why) => why.kind() == ErrorKind::WouldBlock,
        };
        if !kept {
            self.open[slot] = None;
        }
    }

    /// Echoes each datagram with the node's name appended.
    fn echo(&mut self, index: usize) {
        let Some(socket) = self.echoes.get(index) else { return };
        let mut buffer = [0; 64];
        while let Ok((length, from)) = socket.recv_from(&mut buffer) {
            let mut reply = buffer[..length].to_vec();
            reply.extend_from_slice(self.name.as_bytes());
            let _ = socket.send_to(&reply, from);
        }
    }
}
