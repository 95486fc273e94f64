//! The uplink loop: it tests each uplink when it is due, routes packets through the best one that
//! works, and reports to the engine.
use super::choice::{UplinkHealth, choose};
use super::local_route::{NextHop, NextHop6};
use super::probe::{UplinkCheck, UplinkResult};
use super::routing::UplinkRouter;
use super::verdict::UplinkVerdict;
use latido_api::history::Record;
use latido_api::{Client, ClientError, ControlRequest, Order, UplinkSettings, UplinkState};
use latido_config::{UPLINK_CONDITION, Uplink};
use latido_core::io::Phase;
use latido_messages::{Message, MessageTable, msg};
use latido_platform::netlink::{NetlinkMonitor, NetlinkSocket};
use latido_platform::process::wait_readable;
use latido_platform::{thread, uplink_routes};
use std::net::{IpAddr, Ipv4Addr};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::{Duration, Instant};

/// Between two looks at interfaces and routes, and between two reports.
const LOOK: Duration = Duration::from_secs(1);
/// Bytes of the stack of a thread that asks a way.
const STACK: usize = 128 << 10;
/// The engine cuts an event there, in characters.
const EVENT_MAX: usize = 600;
/// After a change of an interface, others may follow.
const MORE: Duration = Duration::from_millis(20);

/// One way out.
pub(super) struct UplinkSlot {
    pub(super) uplink: Uplink,
    /// Where it begins; `None`: something is missing, see `why`.
    pub(super) place: Option<NextHop>,
    pub(super) place6: Option<NextHop6>,
    /// The Ethernet address of its router, as it was last known; only if the interface is shared.
    pub(super) router_mac: Option<[u8; 6]>,
    pub(super) standing: UplinkHealth,
    /// What speaks against it, or who has answered.
    pub(super) why: Message,
    /// It cannot be asked, for this reason.
    trouble: Option<Message>,
    /// Answers would not reach this program.
    deaf: bool,
    next: Instant,
    waits: bool,
    /// Changes with its place: an answer by an earlier one says nothing.
    run: u64,
    /// Who has answered last, and whether a target ever has.
    pub(super) liked: Option<Ipv4Addr>,
    echoes: bool,
}

impl UplinkSlot {
    /// Notes where it begins now, or what is missing.
    pub(super) fn set_place(&mut self, place: Result<NextHop, Message>, now: Instant) {
        if let Err(why) = &place {
            self.why.clone_from(why);
            self.standing.fail(now);
        }
        let place = place.ok();
        if place != self.place {
            (self.run, self.next, self.trouble) = (self.run + 1, now, None);
            if self.place.is_none() {
                // What was missing is here.
                self.why = msg!(uplink_untested);
            }
            (self.place, self.router_mac) = (place, None);
        }
    }

    /// Finds out whether answers can reach this program, and says so if they cannot.
    pub(super) fn listen(&mut self, socket: &mut NetlinkSocket) {
        let Uplink { name, interface, targets, dns, .. } = &self.uplink;
        let someone = targets.iter().chain(dns).next().copied();
        let place = self.place.as_ref().zip(someone);
        let deaf = place.is_some_and(|(place, to)| place.is_deaf(socket, interface, to));
        if deaf == std::mem::replace(&mut self.deaf, deaf) {
            return;
        }
        self.trouble = deaf.then(|| msg!(uplink_rp_filter, interface));
        if let Some(why) = &self.trouble {
            println!("{name} cannot be tested: {why}");
        }
    }
}

/// What other threads tell.
enum UplinkEvent {
    /// An interface, a default route or a rule has changed.
    Link,
    /// The way of this number, as it was then, was asked.
    Answer(usize, u64, UplinkResult),
}

/// All ways of this node.
pub(super) struct UplinkLoop {
    client: Client,
    pub(super) socket: NetlinkSocket,
    pub(super) lines: Vec<UplinkSlot>,
    /// The one that somebody wants.
    pub(super) by_hand: Option<usize>,
    pub(super) used: Option<usize>,
    pub(super) used_since: Instant,
    /// Nothing leads out, which was told.
    pub(super) none: bool,
    verdict: UplinkVerdict,
    pub(super) router: UplinkRouter,
    sender: Sender<UplinkEvent>,
    heard: Receiver<UplinkEvent>,
}

impl UplinkLoop {
    pub(super) fn new(client: Client, settings: UplinkSettings) -> std::io::Result<UplinkLoop> {
        let (sender, heard) = channel();
        listen(sender.clone())?;
        let mut socket = NetlinkSocket::open()?;
        // What an earlier companion has chosen is not left for a way of which nothing is known.
        let adopted = uplink_routes::used(&mut socket)?.is_some();
        let now = Instant::now();
        let by_hand = settings.by_hand;
        let line = |uplink: Uplink| UplinkSlot {
            standing: UplinkHealth::new(&uplink, !adopted, now),
            uplink,
            place: None,
            place6: None,
            router_mac: None,
            why: msg!(uplink_untested),
            trouble: None,
            deaf: false,
            next: now,
            waits: false,
            run: 0,
            liked: None,
            echoes: false,
        };
        let lines: Vec<UplinkSlot> =
            settings.uplinks.into_iter().take(uplink_routes::WAYS_MAX).map(line).collect();
        let mut round = UplinkLoop {
            client,
            socket,
            by_hand: by_hand.and_then(|name| lines.iter().position(|it| it.uplink.name == name)),
            verdict: UplinkVerdict::new(lines.iter().map(|line| &line.uplink)),
            lines,
            used: None,
            used_since: now,
            none: false,
            router: UplinkRouter::default(),
            sender,
            heard,
        };
        for way in round.lines.len()..uplink_routes::WAYS_MAX {
            // An earlier configuration may have had more.
            uplink_routes::set_route(&mut round.socket, way, None)?;
        }
        round.look();
        round.used = round.leads();
        Ok(round)
    }

    /// The way by which packets leave now, whoever has chosen it.
    fn leads(&mut self) -> Option<usize> {
        // An address of documentation, which nobody has: it goes where everything goes.
        let anywhere = IpAddr::V4(Ipv4Addr::new(192, 0, 2, 1));
        let hop = match uplink_routes::used(&mut self.socket).ok()? {
            // A VPN may stand in front of it.
            Some(chosen) => (chosen.index()?, chosen.gateway()),
            None => self.socket.route_to(anywhere, None).ok()?.map(|it| (it.index, it.gateway))?,
        };
        let is_it = |place: &NextHop| (place.index, place.gateway.map(IpAddr::V4)) == hop;
        self.lines.iter().position(|line| line.place.as_ref().is_some_and(is_it))
    }

    /// Looks at the interfaces, then asks and tells until it is time for the next look.
    pub(super) fn turn(&mut self) -> Result<(), ClientError> {
        self.look();
        self.decide()?;
        self.tell()?;
        let end = Instant::now() + LOOK;
        loop {
            let now = Instant::now();
            if now >= end {
                return Ok(());
            }
            self.begin(now);
            let asked = |line: &&UplinkSlot| !line.waits && !line.deaf && line.place.is_some();
            let due = self.lines.iter().filter(asked);
            let until = due.map(|line| line.next).min().map_or(end, |due| due.min(end));
            match self.heard.recv_timeout(until.saturating_duration_since(now)) {
                Ok(UplinkEvent::Link) => return Ok(()),
                Ok(UplinkEvent::Answer(way, run, finding)) => {
                    if self.take(way, run, finding) {
                        self.decide()?;
                        self.tell()?;
                    }
                }
                Err(_) => {}
            }
        }
    }

    /// Asks the ways that are due.
    fn begin(&mut self, now: Instant) {
        for (number, line) in self.lines.iter_mut().enumerate() {
            let due = !line.waits && !line.deaf && line.next <= now;
            let Some(place) = line.place.clone().filter(|_| due) else { continue };
            line.next = now + line.uplink.every;
            let (uplink, mark, liked) =
                (line.uplink.clone(), uplink_routes::table(number), line.liked);
            let question = UplinkCheck { uplink, place, mark, liked, echoes: line.echoes };
            let (sender, run) = (self.sender.clone(), line.run);
            let ask = move || _ = sender.send(UplinkEvent::Answer(number, run, question.ask()));
            match thread::start("way", STACK, ask) {
                Ok(_) => line.waits = true,
                Err(error) => line.trouble = Some(msg!(uplink_no_thread, error)),
            }
        }
    }

    /// Counts what came of a question. True: that has changed something.
    fn take(&mut self, number: usize, run: u64, finding: UplinkResult) -> bool {
        let line = &mut self.lines[number];
        line.waits = false;
        if line.run != run {
            return false;
        }
        let (well, text) = match finding {
            UplinkResult::Well { who, echoes } => {
                line.liked = who;
                line.echoes |= echoes;
                (true, who.map_or(Message::default(), |who| msg!(uplink_answers, who)))
            }
            UplinkResult::Bad(why) => (false, why),
            UplinkResult::NotAsked(why) => {
                if line.trouble.as_ref() != Some(&why) {
                    println!("{} cannot be tested: {why}", line.uplink.name);
                }
                line.trouble = Some(why);
                return false;
            }
        };
        line.trouble = None;
        let changed = line.standing.count(well, Instant::now());
        // One answer that is lost says nothing yet.
        if changed || well == (line.standing.state == UplinkState::Up) {
            line.why = text;
        }
        if changed {
            println!("{} is {}: {}", line.uplink.name, line.state_word(), line.why);
        }
        changed
    }

    /// Best first; the one that somebody wants before all others.
    pub(super) fn order(&self) -> Vec<usize> {
        let others = (0..self.lines.len()).filter(|way| Some(*way) != self.by_hand);
        self.by_hand.into_iter().chain(others).collect()
    }

    /// Chooses, and has packets leave that way.
    fn decide(&mut self) -> Result<(), ClientError> {
        let now = Instant::now();
        let standings: Vec<UplinkHealth> =
            self.lines.iter().map(|it| it.standing.clone()).collect();
        let chosen = choose(&standings, &self.order(), self.used, now);
        let before = std::mem::replace(&mut self.used, chosen);
        for (number, line) in self.lines.iter_mut().enumerate() {
            line.standing.set_used(chosen == Some(number), now);
        }
        self.steer();
        if before != chosen {
            self.used_since = now;
        }
        let none = self.is_lost();
        let lost = std::mem::replace(&mut self.none, none);
        if lost && !none {
            self.used_since = now;
        }
        let story = self.story(before, lost);
        let Some(text) = story else { return Ok(()) };
        println!("{text}");
        let event = Some(Record::saying("uplink", "notice", &text.one_line(EVENT_MAX)));
        match self.client.send(&ControlRequest { event, ..ControlRequest::of(Order::Note) }) {
            Ok(_) | Err(ClientError::Refused(_)) => Ok(()),
            Err(lost) => Err(lost),
        }
    }

    /// How everything is, and what follows from it for the groups.
    fn told(&mut self) -> ControlRequest {
        let (lost, client) = (self.none.then(|| self.lost()), &mut self.client);
        self.verdict.follow(lost.as_ref(), || serves(client), Instant::now());
        let mut messages = MessageTable::default();
        let uplinks = Some(self.report(&mut messages));
        let why = self.verdict.bad.as_ref().map(|why| messages.add(why));
        ControlRequest { uplinks, why, messages, ..ControlRequest::of(Order::Told) }.fitted()
    }

    /// Says how everything is, and hears what somebody wants.
    fn tell(&mut self) -> Result<(), ClientError> {
        latido_api::companion::keep_alive();
        let told = self.told();
        let answer = self.client.send(&told)?;
        let wanted = answer.note;
        let wanted =
            wanted.and_then(|name| self.lines.iter().position(|it| it.uplink.name == name));
        if wanted != self.by_hand {
            self.by_hand = wanted;
            self.lines.iter_mut().for_each(|line| line.standing.trust());
            self.decide()?;
            let told = self.told();
            self.client.send(&told)?;
        }
        Ok(())
    }

    /// What needs somebody.
    pub(super) fn troubles(&self) -> Vec<Message> {
        let refused = self.router.refused.iter().flatten().cloned();
        let asked = self.lines.iter().filter_map(|line| {
            let why = line.trouble.as_ref()?;
            Some(msg!(uplink_untestable, name = line.uplink.name, why))
        });
        // What is shorter mends itself.
        let lasts = |line: &&UplinkSlot| {
            let UplinkHealth { state, since, .. } = &line.standing;
            *state == UplinkState::Down && since.elapsed() >= line.uplink.hold
        };
        let failed = self
            .lines
            .iter()
            .filter(lasts)
            .map(|line| msg!(uplink_down, name = line.uplink.name, why = line.why));
        refused.chain(asked).chain(failed).collect()
    }
}

/// Whether a group that needs a way out runs here.
fn serves(client: &mut Client) -> bool {
    let Ok(status) = client.status() else { return false };
    let conditions = status.conditions.iter().filter(|it| it.name == UPLINK_CONDITION);
    let needy: Vec<&String> = conditions.flat_map(|it| &it.needed_by).collect();
    status.groups.iter().any(|it| it.local != Phase::Stopped && needy.contains(&&it.name))
}

/// Tells when an interface, a default route or a rule has changed.
fn listen(sender: Sender<UplinkEvent>) -> std::io::Result<()> {
    let mut monitor = NetlinkMonitor::routing()?;
    thread::start("links", STACK, move || {
        loop {
            wait_readable(&[Some(monitor.fd())], None);
            std::thread::sleep(MORE);
            let changed = std::iter::from_fn(|| monitor.next()).count() > 0;
            if changed && sender.send(UplinkEvent::Link).is_err() {
                return;
            }
        }
    })?;
    Ok(())
}
