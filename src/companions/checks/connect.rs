//! Network access for checks: name lookups, connections and datagrams, all within the check's
//! timeout.
use crate::dns;
use crate::outcome::{CheckError, CheckLimit, not_run};
use latido_messages::msg;
use latido_platform::host_names::{self, LookupError};
use latido_platform::signal::uninterrupted;
use socket2::{Domain, SockRef, Socket, Type};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpStream, UdpSocket};
use std::os::fd::AsFd;
use std::time::Duration;

/// Interval between retransmissions of a datagram.
const RESEND: Duration = Duration::from_secs(1);
/// Maximum length of a response line, in bytes.
const LINE_MAX: u64 = 4096;

/// The uplink through which a check is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Egress {
    /// The index of the uplink's interface.
    pub index: u32,
    /// The firewall mark that selects its routing table: ip-rule(8).
    pub mark: u32,
    /// The name server for host names; `None`: the system's resolver.
    pub names: Option<Ipv4Addr>,
}

impl Egress {
    /// Binds a socket to this uplink. Requires CAP_NET_ADMIN.
    ///
    /// # Errors
    /// The interface is missing, or the capability is.
    pub fn lead(&self, socket: &impl AsFd) -> io::Result<()> {
        let name = rustix::net::netdevice::index_to_name_inlined(socket, self.index)?;
        let socket = SockRef::from(socket);
        socket.bind_device(Some(name.as_bytes()))?;
        socket.set_mark(self.mark)
    }
}

/// Resolves a host name or an address. The result is never empty.
pub(super) fn resolve(
    host: &str,
    port: u16,
    limit: CheckLimit,
) -> Result<Vec<SocketAddr>, CheckError> {
    if let Ok(address) = host.parse::<IpAddr>() {
        return Ok(vec![SocketAddr::new(address, port)]);
    }
    if let Some(server) = limit.egress().and_then(|egress| egress.names) {
        let found = dns::resolve((&server.to_string(), super::DNS_PORT), host, limit)?;
        return Ok(found.into_iter().map(|address| SocketAddr::new(address, port)).collect());
    }
    match host_names::resolve_within(host, port, limit.remaining()?) {
        Ok(addresses) if !addresses.is_empty() => Ok(addresses),
        Ok(_) => not_run(msg!(answer_no_address, host)),
        Err(LookupError::Failed(error)) => not_run(msg!(answer_lookup_failed, host, error)),
        Err(LookupError::TimedOut) => not_run(msg!(answer_lookup_timeout, host)),
        Err(LookupError::Busy) => not_run(msg!(answer_lookups_hang, host)),
        Err(LookupError::NoThread(error)) => not_run(msg!(answer_no_thread, error)),
    }
}

/// A TCP connection whose reads and writes fail at the check's deadline.
pub(super) struct TimedStream {
    stream: TcpStream,
    limit: CheckLimit,
}

impl TimedStream {
    /// Connects to the first of the host's addresses that accepts.
    pub(super) fn open(
        host: &str,
        port: u16,
        limit: CheckLimit,
    ) -> Result<TimedStream, CheckError> {
        let addresses = resolve(host, port, limit)?;
        let mut last = None;
        for (tried, address) in addresses.iter().enumerate() {
            // Divide the time, so that an unreachable address leaves some for the others.
            let rest = u32::try_from(addresses.len() - tried).unwrap_or(u32::MAX);
            match connect(address, limit.remaining()? / rest, limit) {
                Ok(stream) => {
                    // Send at once, or the TLS handshake would wait for delayed acknowledgements.
                    let _ = stream.set_nodelay(true);
                    return Ok(TimedStream { stream, limit });
                }
                Err(error) => last = Some(limit.failure(&error)),
            }
        }
        Err(last.unwrap_or_else(|| CheckError::NotRun(msg!(answer_no_address, host))))
    }

    /// Shortens the remaining time to at most `rest`.
    pub(super) fn shorten_timeout(&mut self, rest: Duration) {
        if self.limit.remaining().is_ok_and(|left| left > rest) {
            self.limit = CheckLimit::within(rest);
        }
    }

    /// Closes the sending side. If the connection is broken, the next read shows it.
    pub(super) fn finish_sending(&self) {
        let _ = self.stream.shutdown(std::net::Shutdown::Write);
    }

    /// The local address.
    pub(super) fn local_address(&self) -> IpAddr {
        self.stream.local_addr().map_or(Ipv4Addr::LOCALHOST.into(), |address| address.ip())
    }
}

impl Read for TimedStream {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        uninterrupted(|| {
            self.stream.set_read_timeout(Some(self.limit.remaining_io()?))?;
            self.stream.read(buffer)
        })
    }
}

impl Write for TimedStream {
    fn write(&mut self, buffer: &[u8]) -> io::Result<usize> {
        self.stream.set_write_timeout(Some(self.limit.remaining_io()?))?;
        self.stream.write(buffer)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

fn connect(address: &SocketAddr, within: Duration, limit: CheckLimit) -> io::Result<TcpStream> {
    let Some(egress) = limit.egress() else { return TcpStream::connect_timeout(address, within) };
    let socket = Socket::new(Domain::for_address(*address), Type::STREAM, None)?;
    egress.lead(&socket)?;
    socket.connect_timeout(&(*address).into(), within)?;
    Ok(socket.into())
}

/// Reads a line of at most [`LINE_MAX`] bytes; `None` at the end of the input.
pub(super) fn line(reader: &mut impl BufRead) -> io::Result<Option<Vec<u8>>> {
    let mut line = Vec::new();
    reader.take(LINE_MAX).read_until(b'\n', &mut line)?;
    Ok((!line.is_empty()).then_some(line))
}

/// A reader with a small buffer, because responses are short and checks are many.
pub(super) fn reader<R: Read>(from: R) -> BufReader<R> {
    BufReader::with_capacity(2048, from)
}

/// Repeats a UDP request until `accept` returns a value for a response.
pub(super) fn exchange<T>(
    (host, port): (&str, u16),
    request: &[u8],
    limit: CheckLimit,
    mut accept: impl FnMut(&[u8]) -> Option<T>,
) -> Result<T, CheckError> {
    let addresses = resolve(host, port, limit)?;
    let Some(address) = addresses.first() else { return not_run(msg!(answer_no_address, host)) };
    let any: IpAddr = match address {
        SocketAddr::V4(_) => Ipv4Addr::UNSPECIFIED.into(),
        SocketAddr::V6(_) => Ipv6Addr::UNSPECIFIED.into(),
    };
    let failure = |error: io::Error| limit.failure(&error);
    // A connected socket ignores other senders, and reports a closed port.
    let socket = UdpSocket::bind((any, 0)).map_err(failure)?;
    if let Some(egress) = limit.egress() {
        egress.lead(&socket).map_err(|error| CheckError::NotRun(error.to_string().into()))?;
    }
    socket.connect(address).map_err(failure)?;
    let mut buffer = [0; 4096];
    loop {
        socket.send(request).map_err(failure)?;
        let round = CheckLimit::within(limit.remaining()?.min(RESEND));
        while let Ok(left) = round.remaining() {
            socket.set_read_timeout(Some(left)).map_err(failure)?;
            match socket.recv(&mut buffer) {
                Ok(length) => {
                    if let Some(accepted) = accept(&buffer[..length]) {
                        return Ok(accepted);
                    }
                }
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => break,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(failure(error)),
            }
        }
    }
}
