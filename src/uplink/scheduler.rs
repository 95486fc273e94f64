//! The uplink loop: it tests each uplink when it is due, routes packets through the best one that
//! works, and reports to the engine.
use super::choice::{UplinkHealth, choose};
use super::local_route::{NetSnapshot, NextHop, contains, is_strict, same};
use super::probe::{UplinkCheck, UplinkResult};
use super::verdict::UplinkVerdict;
use latido_api::history::Record;
use latido_api::{Client, ClientError, ControlRequest, Order, UplinkSettings, UplinkState};
use latido_config::{UPLINK_CONDITION, Uplink};
use latido_core::io::Phase;
use latido_messages::{Message, MessageTable, msg};
use latido_platform::netlink::{self, NetlinkMonitor, NetlinkSocket};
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
    /// Finds out whether answers can reach this program, and says so if they cannot.
    fn listen(&mut self, socket: &mut NetlinkSocket) {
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
    /// An interface has changed.
    Link,
    /// The way of this number, as it was then, was asked.
    Answer(usize, u64, UplinkResult),
}

/// All ways of this node.
pub(super) struct UplinkLoop {
    client: Client,
    socket: NetlinkSocket,
    pub(super) lines: Vec<UplinkSlot>,
    /// The one that somebody wants.
    pub(super) by_hand: Option<usize>,
    pub(super) used: Option<usize>,
    pub(super) used_since: Instant,
    /// Nothing leads out, which was told.
    pub(super) none: bool,
    verdict: UplinkVerdict,
    /// The machine's own default route leads by an interface that none of the ways has.
    has_other_way: bool,
    /// Why the kernel refuses what the ways need, and why the change to one of them.
    refused: [Option<String>; 2],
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
            has_other_way: false,
            lines,
            used: None,
            used_since: now,
            none: false,
            refused: [None, None],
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
        let route = self.socket.route_to(anywhere, None).ok()??;
        let is_it = |place: &NextHop| {
            place.index == route.index && place.gateway.map(IpAddr::V4) == route.gateway
        };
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

    /// Where each way begins now, and the rules and routes for it.
    fn look(&mut self) {
        let result = self.set_up();
        self.note(0, result);
    }

    /// Says a new refusal once.
    fn note(&mut self, place: usize, result: netlink::NetlinkResult<()>) {
        let why = result.err().map(|error| error.to_string());
        if let Some(why) = why.as_ref().filter(|why| self.refused[place].as_ref() != Some(*why)) {
            println!("{why}");
        }
        self.refused[place] = why;
    }

    fn set_up(&mut self) -> netlink::NetlinkResult<()> {
        let machine = NetSnapshot::look(&mut self.socket)?;
        let now = Instant::now();
        let mut failed = Ok(());
        for (number, line) in self.lines.iter_mut().enumerate() {
            let place = machine.place(&mut self.socket, &line.uplink);
            if let Err(why) = &place {
                line.why.clone_from(why);
                line.standing.fail(now);
            }
            let place = place.ok();
            if place != line.place {
                (line.run, line.next, line.trouble) = (line.run + 1, now, None);
                if line.place.is_none() {
                    // What was missing is here.
                    line.why = msg!(uplink_untested);
                }
                line.place = place;
            }
            let table = uplink_routes::table(number);
            let found = machine.routes.iter().find(|it| it.is_ours() && it.table() == table);
            let route = line.place.as_ref().map(|place| &place.route);
            let fine = match (found, route) {
                (Some(found), Some(route)) => same(found, route),
                (found, route) => found.is_none() && route.is_none(),
            };
            if !fine && let Err(error) = uplink_routes::set_route(&mut self.socket, number, route) {
                failed = Err(error);
            }
        }
        let interfaces = self.lines.iter().map(|line| line.uplink.interface.as_str());
        self.has_other_way = machine.leads_beside(&mut self.socket, interfaces);
        let needs = self.needs();
        uplink_routes::set_rules(&mut self.socket, &needs)?;
        self.lines.iter_mut().for_each(|line| line.listen(&mut self.socket));
        failed
    }

    /// What each way needs of the rules. Two ways in one network cannot be told apart by the
    /// address that a packet comes from.
    fn needs(&self) -> Vec<uplink_routes::UplinkRules> {
        let network = |line: &UplinkSlot| line.place.as_ref().map(|place| place.network);
        let overlap = |one: (Ipv4Addr, u8), other: (Ipv4Addr, u8)| {
            contains((one.0, one.1.min(other.1)), other.0)
        };
        let alone = |number: usize, own: (Ipv4Addr, u8)| {
            let mut others = self.lines.iter().enumerate().filter(|(other, _)| *other != number);
            !others.any(|(_, line)| network(line).is_some_and(|other| overlap(own, other)))
        };
        let need = |(number, line): (usize, &UplinkSlot)| uplink_routes::UplinkRules {
            network: network(line).filter(|own| alone(number, *own)),
            // A strict rp_filter drops the answers to our own questions where no rule leads back.
            only_to: match line.uplink.policy {
                true => Vec::new(),
                // The page may have any address.
                false if line.uplink.http.is_some() && is_strict(&line.uplink.interface) => {
                    Vec::new()
                }
                false => line.uplink.targets.iter().chain(&line.uplink.dns).copied().collect(),
            },
        };
        self.lines.iter().enumerate().map(need).collect()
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

    /// Puts the route of the chosen way into force, if it is not. Where all ways are down the last
    /// one stays, since they may only seem to be, unless the machine has a way of its own.
    fn steer(&mut self) {
        let gives_up = self.is_lost() && self.has_other_way;
        let line = self.used.filter(|_| !gives_up).map(|used| &self.lines[used]);
        let wanted = line.and_then(|line| Some((&line.place.as_ref()?.route, line.standing.state)));
        let mut places = self.lines.iter().filter_map(|line| line.place.as_ref());
        let socket = &mut self.socket;
        let set = uplink_routes::used(socket).and_then(|found| match (found, wanted) {
            (Some(found), Some((route, _))) if same(&found, route) => Ok(()),
            // Before anything has answered the machine's own routes decide.
            (None, None | Some((_, UplinkState::Unknown))) => Ok(()),
            (_, Some((route, _))) => uplink_routes::use_route(socket, route),
            // It may be that of a way that the configuration does not have any more.
            (Some(found), None) if gives_up || !places.any(|it| same(&found, &it.route)) => {
                socket.delete_route(&found).map(drop)
            }
            (Some(_), None) => Ok(()),
        });
        self.note(1, set);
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
        let refused = self.refused.iter().flatten().map(|why| msg!(uplink_cannot_switch, why));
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

/// Tells when an interface has changed.
fn listen(sender: Sender<UplinkEvent>) -> std::io::Result<()> {
    let mut monitor = NetlinkMonitor::links_only()?;
    thread::start("links", STACK, move || {
        loop {
            wait_readable(&[Some(monitor.fd())], None);
            std::thread::sleep(MORE);
            while monitor.next().is_some() {}
            if sender.send(UplinkEvent::Link).is_err() {
                return;
            }
        }
    })?;
    Ok(())
}
