//! A machine that answers ARP for every address, like proxy ARP routers and some access points.
//!
//! Linux never answers a probe (RFC 5227, sender 0.0.0.0) by proxy; other systems do.
use super::error::{ErrorContext, LabResult};
use super::namespace::Namespace;
use latido_platform::neighbour::ETHERTYPE_ARP;
use latido_platform::packet::PacketSocket;
use latido_platform::process::wait_readable;
use latido_platform::{local_addresses, netlink};
use std::net::IpAddr;
use std::os::fd::AsFd;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

/// The combined length of an Ethernet header and an ARP packet.
const LENGTH: usize = 42;
const SENDER: std::ops::Range<usize> = 22..32;
const TARGET: std::ops::Range<usize> = 32..42;

/// An ARP responder that runs until dropped.
#[derive(Debug)]
pub struct Impostor {
    end: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Impostor {
    /// Makes `machine` answer every ARP request on `interface`. Requests for its own addresses are
    /// left to its kernel.
    ///
    /// # Errors
    /// The interface or CAP_NET_RAW is missing.
    pub fn start(machine: &Namespace, interface: &str) -> LabResult<Impostor> {
        let name = interface.to_owned();
        let opened = machine.run(move || {
            let link =
                netlink::NetlinkSocket::open()?.link(&name).map_err(std::io::Error::other)?;
            let link = link.ok_or_else(|| std::io::Error::other("no such interface"))?;
            let mac = link.mac.ok_or_else(|| std::io::Error::other("not an Ethernet interface"))?;
            let own = local_addresses::addresses()?;
            Ok::<_, std::io::Error>((
                PacketSocket::receiver(link.index, ETHERTYPE_ARP)?,
                link.index,
                mac,
                own,
            ))
        });
        let (socket, index, mac, own) = opened.doing(format!("answering ARP on {interface}"))?;
        let end = Arc::new(AtomicBool::new(false));
        let ended = Arc::clone(&end);
        let answer = move || {
            let mut buffer = [0; 128];
            while !ended.load(Ordering::Acquire) {
                wait_readable(&[Some(socket.as_fd())], Some(Duration::from_millis(50)));
                while let Ok(Some(frame)) = socket.receive(&mut buffer) {
                    if let Some(reply) = reply(frame, mac, &own) {
                        // A send error counts as a lost reply.
                        let _ = socket.send(index, &reply);
                    }
                }
            }
        };
        let builder = std::thread::Builder::new().name("impostor".into());
        let thread = Some(builder.spawn(answer).doing("starting a thread")?);
        Ok(Impostor { end, thread })
    }
}

impl Drop for Impostor {
    fn drop(&mut self) {
        self.end.store(true, Ordering::Release);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

/// Builds a reply that claims the address in another host's request.
fn reply(frame: &[u8], mac: [u8; 6], own: &[IpAddr]) -> Option<[u8; LENGTH]> {
    let frame: &[u8; LENGTH] = frame.first_chunk()?;
    let request = frame[12..14] == ETHERTYPE_ARP.to_be_bytes() && frame[20..22] == [0, 1];
    let wanted: [u8; 4] = *frame[38..42].first_chunk()?;
    // A request for the sender's own address is a gratuitous ARP.
    let announced = frame[28..32] == wanted;
    if !request || announced || own.contains(&IpAddr::from(wanted)) || frame[6..12] == mac {
        return None;
    }
    let mut reply = *frame;
    reply[..6].copy_from_slice(&frame[6..12]);
    reply[6..12].copy_from_slice(&mac);
    reply[21] = 2;
    reply[TARGET].copy_from_slice(&frame[SENDER]);
    reply[22..28].copy_from_slice(&mac);
    reply[28..32].copy_from_slice(&wanted);
    Some(reply)
}
