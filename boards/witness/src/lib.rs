//! The board-independent witness firmware: a loop that connects `latido_core::witness` to serial
//! lines and stores its settings in flash.
//!
//! It has no interrupt handlers, heap, recursion or panics. The watchdog is petted once per
//! iteration.
#![no_std]
#![forbid(unsafe_code)]

mod flash;
mod lamp;
mod local;
mod output;

use defmt::{info, warn};
pub use flash::{Flash, SECTOR_LEN, SECTORS};
use heapless::Vec;
use lamp::Lamp;
use latido_core::framing::Deframer;
use latido_core::id::{Incarnation, LinkId};
use latido_core::provision::{self, BOARD_MAX, BoardAnswer, BoardIdentity, Known};
use latido_core::time::{Duration, Instant};
use latido_core::wire::NameHash;
use latido_core::witness::health::{Cause, Health, Version};
use latido_core::witness::power::RELAYS;
use latido_core::witness::{Key, Witness, WitnessInput, WitnessOutput};
use local::RequestKind;
use output::Outgoing;

/// The number of serial lines, one per node.
pub const LINES: usize = 2;
/// The maximum number of bytes read from one line per iteration.
const BYTES_PER_TURN: usize = 64;
/// The delay before a reset, so that the reply can be sent.
const RESET_AFTER: Duration = Duration::from_millis(100);
/// Bytes of low-quality entropy that a board supplies at boot.
pub const NOISE_LEN: usize = 20;

/// The hardware interface that each board implements.
pub trait Board {
    /// The board's display name.
    const NAME: &'static str;

    /// The monotonic time since boot.
    fn now(&mut self) -> Instant;
    /// Returns the next byte received on `line`, if any.
    fn get(&mut self, line: usize) -> Option<u8>;
    /// Sends a byte. Returns false if the transmitter is full.
    fn put(&mut self, line: usize, byte: u8) -> bool;
    /// Sleeps until a byte may have arrived, for at most one or two milliseconds.
    fn rest(&mut self);
    /// Restarts the watchdog's timer.
    fn pet(&mut self);
    /// Fills `noise` with unpredictable bytes, which need not be uniform.
    fn noise(&mut self, noise: &mut [u8; NOISE_LEN]);
    /// Switches the status lamp.
    fn light(&mut self, on: bool);
    /// Whether the button that erases everything is held.
    fn button(&mut self) -> bool;
    /// Whether each node's power is sensed as on; false if the input is not wired.
    fn lit(&mut self) -> [bool; RELAYS];
    /// Sets the relays: true cuts a node's power. All nodes have power at boot.
    fn cut(&mut self, dark: [bool; RELAYS]);
    /// The cause of the last boot.
    fn cause(&self) -> Cause;
    /// The chip's serial number, if it has one.
    fn serial(&self) -> Option<u64>;
    /// The supply voltage, if the board can measure it.
    fn millivolts(&mut self) -> Option<u16>;
    /// Returns the peak stack usage and the size of the non-stack memory, in bytes.
    fn memory(&self) -> (Option<u16>, u16);
    /// Resets the board.
    fn reset(&mut self) -> !;
}

/// The firmware's state. It is initialized as a constant, so it never passes through the stack.
pub struct Loop {
    witness: Witness<1>,
    lines: [Deframer; LINES],
    outgoing: Outgoing,
    lamp: Lamp,
    started: u32,
    /// Whether the board has stored settings.
    provisioned: bool,
    /// The non-secret part of the settings.
    known: Known,
    /// The uptime in seconds at the last health update.
    health_updated_s: u32,
    reset_at: Option<Instant>,
}

impl Loop {
    /// The initial state.
    pub const NEW: Loop = Loop {
        witness: Witness::DUMB,
        lines: [const { Deframer::new() }; LINES],
        outgoing: Outgoing::NEW,
        lamp: Lamp::NEW,
        started: 0,
        provisioned: false,
        known: Known { name: NameHash(0), tag: 0, keys: Vec::new() },
        health_updated_s: 0,
        reset_at: None,
    };

    /// Runs the firmware forever.
    pub fn run<B: Board + Flash>(&mut self, board: &mut B) -> ! {
        self.begin(board);
        loop {
            board.pet();
            let mut busy = false;
            for line in 0..LINES {
                busy |= self.receive(board, line);
            }
            let now = board.now();
            self.health(board, now);
            self.witness.handle(now, WitnessInput::Tick);
            let lit = board.lit();
            board.cut(self.witness.switch(lit));
            self.send(board, now);
            board.light(self.lamp.on(now));
            if self.reset_at.is_some_and(|at| now >= at) {
                board.reset();
            }
            if !busy && !self.outgoing.busy() {
                board.rest();
            }
        }
    }

    /// Loads the settings and derives the incarnation. Like other functions with large frames, it
    /// is not inlined, so that the main loop's frame stays small.
    #[inline(never)]
    fn begin<B: Board + Flash>(&mut self, board: &mut B) {
        self.started = flash::count_start(board);
        if flash::button_held(board) {
            warn!("erased by the button");
            flash::erase(board);
        }
        let mut noise = [0; NOISE_LEN];
        board.noise(&mut noise);
        let now = board.now();
        let [first, ..] = &mut self.lines;
        let settings = flash::load(board, first);
        let incarnation = match &settings {
            Some(settings) => flash::incarnation(settings, self.started, &noise),
            None => Incarnation(0),
        };
        if let Some(settings) = &settings {
            self.witness.begin(settings.name, incarnation, now);
            self.known = Known { name: settings.name, tag: settings.tag, ..Known::default() };
            for &(number, key) in &settings.keys {
                // Cannot fail: provisioning rejects settings with too many keys.
                let _ = self.witness.accept(&Key { tag: settings.tag, number, key });
                let _ = self.known.keys.push(number);
            }
            self.provisioned = true;
        }
        for link in LinkId::all().take(LINES) {
            self.witness.handle(now, WitnessInput::Link { link, up: true });
        }
        self.lamp.provisioned(self.provisioned);
        let cause = board.cause();
        info!(
            "witness on {=str}, start {}, {}: {=bool}",
            B::NAME,
            self.started,
            cause,
            self.provisioned
        );
    }

    /// Processes received bytes. Returns whether more may be waiting.
    fn receive<B: Board + Flash>(&mut self, board: &mut B, line: usize) -> bool {
        for _ in 0..BYTES_PER_TURN {
            let Some(byte) = board.get(line) else { return false };
            let Some(deframer) = self.lines.get_mut(line) else { return false };
            let Some(frame) = deframer.push_mut(&mut &[byte][..]) else { continue };
            if let Some(question) = local::question(frame) {
                self.answer(board, line, question);
                return true;
            }
            let Some(link) = LinkId::new(line) else { return false };
            let now = board.now();
            if self.provisioned {
                self.witness.handle_in_place(now, link, frame);
            }
            // Reply before reading further frames, to keep latency low.
            self.send(board, now);
        }
        true
    }

    /// Continues sending the current frame, and polls for the next once it is complete.
    fn send<B: Board>(&mut self, board: &mut B, now: Instant) {
        self.outgoing.advance(board, now);
        while !self.outgoing.busy() {
            let Some(frame) = self.outgoing.frame() else { return };
            match self.witness.poll(frame) {
                Some(WitnessOutput::Transmit { links, len }) => {
                    self.outgoing.start(usize::from(len), now, |line| {
                        LinkId::new(line).is_some_and(|link| links.contains(link))
                    });
                    self.outgoing.advance(board, now);
                }
                Some(WitnessOutput::Event(note)) => {
                    info!("{}", note.event);
                    self.lamp.event(note.event);
                }
                Some(WitnessOutput::Restart) => {
                    warn!("somebody else has our incarnation: starting anew");
                    self.reset_at = Some(now);
                    return;
                }
                None => return,
            }
        }
    }

    fn uptime(now: Instant) -> u32 {
        u32::try_from(now.micros() / 1_000_000).unwrap_or(u32::MAX)
    }

    /// Answers a provisioning request.
    #[inline(never)]
    fn answer<B: Board + Flash>(&mut self, board: &mut B, line: usize, question: RequestKind) {
        let now = board.now();
        let answer = match question {
            RequestKind::Identify(number) => BoardAnswer::Identity(self.identity(board, number)),
            RequestKind::Provision if self.provisioned => BoardAnswer::Provisioned,
            RequestKind::Provision => self.provision(board, line),
            RequestKind::Erase => {
                warn!("erased, as told");
                flash::erase(board);
                self.reset_at = Some(now + RESET_AFTER);
                BoardAnswer::Done
            }
            RequestKind::Unknown => BoardAnswer::What,
        };
        // Dropping a pending frame is harmless: the next one repeats its state.
        self.outgoing.drop_all();
        let Some(frame) = self.outgoing.frame() else { return };
        if let Some(len) = provision::encode(&answer, frame) {
            self.outgoing.start(len, now, |other| other == line);
        }
    }

    /// Saves the settings from the line's last frame, without re-encoding them.
    fn provision<B: Board + Flash>(&mut self, board: &mut B, line: usize) -> BoardAnswer {
        let request = self.lines.get(line).map(Deframer::last).unwrap_or_default();
        let (Some(settings), Some(frame)) = (local::settings(request), self.outgoing.frame())
        else {
            return BoardAnswer::What;
        };
        let stored = local::copy(settings, frame).and_then(|len| self.outgoing.encode(len));
        if !stored.is_some_and(|stored| flash::save(board, stored)) {
            return BoardAnswer::Flash;
        }
        info!("provisioned");
        // Refuse any other key from now on, even before the reset.
        self.provisioned = true;
        self.reset_at = Some(board.now() + RESET_AFTER);
        BoardAnswer::Done
    }

    fn identity<B: Board + Flash>(&mut self, board: &mut B, question: u32) -> BoardIdentity {
        let (stack, memory) = board.memory();
        let damaged = self.lines.iter().map(|line| line.tally().damaged).sum::<u64>();
        BoardIdentity {
            question,
            board: board_name(B::NAME),
            serial: board.serial(),
            version: VERSION,
            uptime: Self::uptime(board.now()),
            starts: self.started,
            cause: board.cause(),
            millivolts: board.millivolts(),
            stack,
            memory,
            damaged: u32::try_from(damaged).unwrap_or(u32::MAX),
            settings: self.provisioned.then(|| self.known.clone()),
        }
    }

    /// Updates the reported health once per second.
    fn health<B: Board>(&mut self, board: &mut B, now: Instant) {
        let uptime = Self::uptime(now);
        if uptime == self.health_updated_s && uptime != 0 {
            return;
        }
        self.health_updated_s = uptime;
        self.witness.set_health(Some(Health {
            version: VERSION,
            uptime,
            starts: self.started,
            cause: board.cause(),
            millivolts: board.millivolts(),
        }));
    }
}

const VERSION: Version = Version {
    major: number(env!("CARGO_PKG_VERSION_MAJOR")),
    minor: number(env!("CARGO_PKG_VERSION_MINOR")),
    patch: number(env!("CARGO_PKG_VERSION_PATCH")),
};

/// Parses a version component at compile time.
const fn number(text: &str) -> u8 {
    match u8::from_str_radix(text, 10) {
        Ok(number) => number,
        Err(_) => panic!("a part of a version is a small number"),
    }
}

/// Converts a board name to its fixed-length wire format.
fn board_name(name: &str) -> [u8; BOARD_MAX] {
    let mut out = [0; BOARD_MAX];
    out.iter_mut().zip(name.bytes()).for_each(|(place, byte)| *place = byte);
    out
}
