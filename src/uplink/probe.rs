//! Probes of targets beyond an uplink, sent through that uplink.
use super::local_route::{NextHop, contains};
use latido_checks::{CheckError, CheckLimit, CheckResult, Egress};
use latido_config::Uplink;
use latido_messages::{Message, msg};
use latido_platform::packet::PacketSocket;
use latido_platform::process::wait_readable;
use latido_platform::{neighbour, thread};
use std::net::{IpAddr, Ipv4Addr};
use std::os::fd::AsFd;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::{Duration, Instant};

/// Bytes of the stack of a thread that asks one machine.
const STACK: usize = 128 << 10;
/// A router answers ARP within this time, or not at all.
const ROUTER: Duration = Duration::from_millis(500);

/// One round of questions.
pub(super) struct UplinkCheck {
    pub(super) uplink: Uplink,
    pub(super) place: NextHop,
    /// The mark of its packets.
    pub(super) mark: u32,
    /// Who has answered last: it is asked first, and the others only if it is silent. So a line
    /// that is paid by the byte carries one question and one answer.
    pub(super) liked: Option<Ipv4Addr>,
    /// Targets have answered by this way: it lets echo requests through.
    pub(super) echoes: bool,
}

/// What came of it.
#[derive(Debug)]
pub(super) enum UplinkResult {
    /// The Internet answers.
    Well {
        /// This machine first.
        who: Option<Ipv4Addr>,
        /// A target has answered.
        echoes: bool,
    },
    /// It does not, for this reason.
    Bad(Message),
    /// It could not be asked from here.
    NotAsked(Message),
}

impl UplinkCheck {
    pub(super) fn ask(&self) -> UplinkResult {
        let way = Egress { index: self.place.index, mark: self.mark, names: None };
        let Uplink { targets, dns, dns_name, http, timeout, .. } = &self.uplink;
        let name = dns_name.clone();
        let named = (!dns.is_empty()).then(|| {
            let ask = move |server, limit| latido_checks::ask_names(server, &name, limit);
            first(&self.sorted(dns), *timeout, way, ask)
        });
        // A name server beyond the router shows a line that lets no echo request through. But some
        // routers answer in the place of every name server, so targets count where they can.
        let beyond = matches!(&named, Some(Ok(server)) if !self.is_near(*server));
        // What stands on this side of the router says nothing of the line.
        let mut others = self.sorted(targets);
        others.retain(|target| !self.is_near(*target));
        let reached = match targets.is_empty() || beyond && others.is_empty() {
            true => None,
            false if others.is_empty() => {
                let why = msg!(uplink_targets_near);
                return UplinkResult::NotAsked(why);
            }
            false => Some(first(&others, *timeout, way, latido_checks::ask_echo)),
        };
        let names = match (&named, &reached) {
            (_, Some(Err(CheckError::Bad(_)))) if beyond && self.echoes => {
                let why = msg!(uplink_targets_silent);
                return UplinkResult::Bad(why);
            }
            (Some(Ok(server)), _) if beyond => Some(*server),
            (_, Some(Err(CheckError::NotAsked(why))))
            | (Some(Err(CheckError::NotAsked(why))), _) => {
                return UplinkResult::NotAsked(why.clone());
            }
            (None | Some(Err(_)), None) | (_, Some(Err(_))) => return self.silent(way),
            (Some(Err(CheckError::Bad(why))), Some(Ok(_))) => {
                return UplinkResult::Bad(msg!(uplink_no_name_server, why));
            }
            (Some(Ok(server)), _) => Some(*server),
            (None, Some(Ok(_))) => None,
        };
        if let Some(page) = http {
            let limit = CheckLimit::within(*timeout).by(Egress { names, ..way });
            match latido_checks::ask_page(page, self.uplink.http_contains.as_deref(), limit) {
                Ok(_) => {}
                Err(CheckError::Bad(why)) => {
                    return UplinkResult::Bad(msg!(labelled, label = page, text = why));
                }
                Err(CheckError::NotAsked(why)) => {
                    return UplinkResult::NotAsked(msg!(labelled, label = page, text = why));
                }
            }
        }
        let target = reached.and_then(Result::ok);
        UplinkResult::Well { who: names.or(target), echoes: target.is_some() }
    }

    /// Whoever has answered last comes first.
    fn sorted(&self, machines: &[Ipv4Addr]) -> Vec<Ipv4Addr> {
        let mut sorted = machines.to_vec();
        sorted.sort_by_key(|machine| Some(*machine) != self.liked);
        sorted
    }

    /// It stands on this side of the router, or is the router.
    fn is_near(&self, machine: Ipv4Addr) -> bool {
        self.place.gateway == Some(machine) || contains(self.place.network, machine)
    }

    /// Nothing beyond answers: is it the router, or the line?
    fn silent(&self, way: Egress) -> UplinkResult {
        let Some(router) = self.place.gateway else {
            return UplinkResult::Bad(msg!(uplink_silent));
        };
        let answers = match self.place.mac {
            Some(mac) => is_there(self.place.index, (mac, self.place.own), router),
            None => latido_checks::ask_echo(router, CheckLimit::within(ROUTER).by(way)).is_ok(),
        };
        UplinkResult::Bad(match answers {
            true => msg!(uplink_line_dead),
            false => msg!(uplink_router_silent, router),
        })
    }
}

/// The first machine that answers well. Each next one is asked as soon as those before it have
/// taken their part of the time.
fn first(
    machines: &[Ipv4Addr],
    timeout: Duration,
    way: Egress,
    ask: impl Fn(Ipv4Addr, CheckLimit) -> CheckResult + Clone + Send + 'static,
) -> Result<Ipv4Addr, CheckError> {
    let limit = CheckLimit::within(timeout).by(way);
    let (begun, part) = (Instant::now(), timeout / (machines.len() as u32 + 1));
    let (sender, answers) = channel();
    let mut last = CheckError::NotAsked(msg!(uplink_no_target));
    let mut under_way = 0;
    for number in 0..=machines.len() {
        if let Some(machine) = machines.get(number).copied() {
            let (sender, ask) = (sender.clone(), ask.clone());
            let question = move || _ = sender.send((machine, ask(machine, limit)));
            match thread::start("way", STACK, question) {
                Ok(_) => under_way += 1,
                Err(error) => last = CheckError::NotAsked(msg!(uplink_no_thread, error)),
            }
        }
        // After the last one, for as long as there is time; each thread ends by itself.
        let until = match number == machines.len() {
            true => begun + timeout + part,
            false => begun + part * (number as u32 + 1),
        };
        while under_way > 0 {
            match answers.recv_timeout(until.saturating_duration_since(Instant::now())) {
                Ok((machine, Ok(_))) => return Ok(machine),
                Ok((_, Err(why))) => {
                    under_way -= 1;
                    // That one could not be asked says nothing if another one is silent.
                    if !matches!((&last, &why), (CheckError::Bad(_), CheckError::NotAsked(_))) {
                        last = why;
                    }
                }
                Err(RecvTimeoutError::Timeout | RecvTimeoutError::Disconnected) => break,
            }
        }
    }
    Err(last)
}

/// Whether a machine on the same network has an address: ARP, which each must answer.
fn is_there(index: u32, (mac, own): ([u8; 6], Ipv4Addr), address: Ipv4Addr) -> bool {
    let end = Instant::now() + ROUTER;
    let Ok(socket) = PacketSocket::receiver(index, neighbour::ETHERTYPE_ARP) else { return false };
    if socket.send(index, &neighbour::arp_request(mac, own, address)).is_err() {
        return false;
    }
    let mut buffer = [0; 128];
    while Instant::now() < end {
        wait_readable(&[Some(socket.as_fd())], Some(end - Instant::now()));
        while let Ok(Some(frame)) = socket.receive(&mut buffer) {
            if neighbour::holder(frame).is_some_and(|one| one.address == IpAddr::V4(address)) {
                return true;
            }
        }
    }
    false
}
