//! Probes of targets beyond an uplink, sent through that uplink.
use super::local_route::{NextHop, contains};
use latido_checks::{CheckError, CheckLimit, CheckResult, Egress};
use latido_config::Redacted;
use latido_config::Uplink;
use latido_messages::{Message, msg};
use latido_platform::neighbour_query::is_answered;
use latido_platform::{neighbour, thread};
use std::net::Ipv4Addr;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::{Duration, Instant};

/// Stack size of a thread that probes one host, in bytes.
const STACK_BYTES: usize = 128 << 10;
/// How long to wait for the router's ARP or echo reply.
const ROUTER_TIMEOUT: Duration = Duration::from_millis(500);

/// One round of probes through an uplink.
pub(super) struct UplinkCheck {
    pub(super) uplink: Uplink,
    pub(super) next_hop: NextHop,
    /// The firewall mark of the probe packets.
    pub(super) mark: u32,
    /// The host that replied last. The others are probed only if it is silent, which minimises
    /// traffic on metered connections.
    pub(super) last_responder: Option<Ipv4Addr>,
    /// A target has replied before, so this uplink does not block ICMP echo.
    pub(super) echoes: bool,
}

/// The result of an [`UplinkCheck`].
#[derive(Debug)]
pub(super) enum UplinkResult {
    /// The Internet is reachable.
    Good {
        /// The host that replied first.
        responder: Option<Ipv4Addr>,
        /// A target replied to an echo request.
        echoes: bool,
    },
    /// The Internet is unreachable.
    Bad(Message),
    /// A local problem prevented the probe.
    NotRun(Message),
}

impl UplinkCheck {
    pub(super) fn run(&self) -> UplinkResult {
        let egress = Egress { index: self.next_hop.index, mark: self.mark, names: None };
        let Uplink { targets, dns, dns_name, http, timeout, .. } = &self.uplink;
        let name = dns_name.clone();
        let dns_result = (!dns.is_empty()).then(|| {
            let run = move |server, limit| latido_checks::run_names(server, &name, limit);
            first_reply(&self.sorted(dns), *timeout, egress, run)
        });
        // Accept a remote name server's reply alone only if no ping target has ever replied (ICMP
        // may be blocked). Otherwise the targets decide, because some routers intercept all DNS.
        let remote_dns_replied = matches!(&dns_result, Some(Ok(server)) if !self.is_local(*server));
        // Local hosts prove nothing about the uplink.
        let mut others = self.sorted(targets);
        others.retain(|target| !self.is_local(*target));
        let reached = match targets.is_empty() || remote_dns_replied && others.is_empty() {
            true => None,
            false if others.is_empty() => {
                let why = msg!(uplink_targets_near);
                return UplinkResult::NotRun(why);
            }
            false => Some(first_reply(&others, *timeout, egress, latido_checks::run_echo)),
        };
        let names = match (&dns_result, &reached) {
            (_, Some(Err(CheckError::Bad(_)))) if remote_dns_replied && self.echoes => {
                let why = msg!(uplink_targets_silent);
                return UplinkResult::Bad(why);
            }
            (Some(Ok(server)), _) if remote_dns_replied => Some(*server),
            (_, Some(Err(CheckError::NotRun(why)))) | (Some(Err(CheckError::NotRun(why))), _) => {
                return UplinkResult::NotRun(why.clone());
            }
            (None | Some(Err(_)), None) | (_, Some(Err(_))) => {
                return self.diagnose_silence(egress);
            }
            (Some(Err(CheckError::Bad(why))), Some(Ok(_))) => {
                return UplinkResult::Bad(msg!(uplink_no_name_server, why));
            }
            (Some(Ok(server)), _) => Some(*server),
            (None, Some(Ok(_))) => None,
        };
        if let Some(page) = http {
            let limit = CheckLimit::within(*timeout).by(Egress { names, ..egress });
            match latido_checks::run_page(page, self.uplink.http_contains.as_deref(), limit) {
                Ok(_) => {}
                Err(CheckError::Bad(why)) => {
                    return UplinkResult::Bad(msg!(
                        labelled,
                        label = Redacted::url(page),
                        text = why
                    ));
                }
                Err(CheckError::NotRun(why)) => {
                    return UplinkResult::NotRun(msg!(
                        labelled,
                        label = Redacted::url(page),
                        text = why
                    ));
                }
            }
        }
        let target = reached.and_then(Result::ok);
        UplinkResult::Good { responder: names.or(target), echoes: target.is_some() }
    }

    /// Moves the last responder to the front.
    fn sorted(&self, hosts: &[Ipv4Addr]) -> Vec<Ipv4Addr> {
        let mut sorted = hosts.to_vec();
        sorted.sort_by_key(|host| Some(*host) != self.last_responder);
        sorted
    }

    /// Whether the host is the router or in the local subnet.
    fn is_local(&self, host: Ipv4Addr) -> bool {
        self.next_hop.gateway == Some(host) || contains(self.next_hop.network, host)
    }

    /// Finds out whether the router or the line is at fault when no remote host replies.
    fn diagnose_silence(&self, egress: Egress) -> UplinkResult {
        let Some(router) = self.next_hop.gateway else {
            return UplinkResult::Bad(msg!(uplink_silent));
        };
        let answers = match self.next_hop.mac {
            Some(mac) => answers_arp(self.next_hop.index, (mac, self.next_hop.own), router),
            None => latido_checks::run_echo(router, CheckLimit::within(ROUTER_TIMEOUT).by(egress))
                .is_ok(),
        };
        UplinkResult::Bad(match answers {
            true => msg!(uplink_line_dead),
            false => msg!(uplink_router_silent, router),
        })
    }
}

/// The first host whose probe succeeds. The probes start at even intervals within `timeout`, or
/// earlier if all previous ones have failed.
fn first_reply(
    hosts: &[Ipv4Addr],
    timeout: Duration,
    egress: Egress,
    run: impl Fn(Ipv4Addr, CheckLimit) -> CheckResult + Clone + Send + 'static,
) -> Result<Ipv4Addr, CheckError> {
    let limit = CheckLimit::within(timeout).by(egress);
    let (started, stagger) = (Instant::now(), timeout / (hosts.len() as u32 + 1));
    let (sender, answers) = channel();
    let mut last = CheckError::NotRun(msg!(uplink_no_target));
    let mut in_flight = 0;
    for number in 0..=hosts.len() {
        if let Some(host) = hosts.get(number).copied() {
            let (sender, run) = (sender.clone(), run.clone());
            let probe = move || _ = sender.send((host, run(host, limit)));
            match thread::start("way", STACK_BYTES, probe) {
                Ok(_) => in_flight += 1,
                Err(error) => last = CheckError::NotRun(msg!(uplink_no_thread, error)),
            }
        }
        // After the last probe, wait for the remaining time. The threads exit at their timeout.
        let until = match number == hosts.len() {
            true => started + timeout + stagger,
            false => started + stagger * (number as u32 + 1),
        };
        while in_flight > 0 {
            match answers.recv_timeout(until.saturating_duration_since(Instant::now())) {
                Ok((host, Ok(_))) => return Ok(host),
                Ok((_, Err(why))) => {
                    in_flight -= 1;
                    // A failed probe takes precedence over one that could not be sent.
                    if !matches!((&last, &why), (CheckError::Bad(_), CheckError::NotRun(_))) {
                        last = why;
                    }
                }
                Err(RecvTimeoutError::Timeout | RecvTimeoutError::Disconnected) => break,
            }
        }
    }
    Err(last)
}

/// Whether a host in the local subnet replies to ARP, which unlike ICMP it cannot block.
fn answers_arp(index: u32, (mac, own): ([u8; 6], Ipv4Addr), address: Ipv4Addr) -> bool {
    let frame = neighbour::arp_request(mac, own, address);
    // Each attempt waits for 200 ms.
    (0..3).any(|_| is_answered(index, (address.into(), &frame), |_| true).unwrap_or(false))
}
