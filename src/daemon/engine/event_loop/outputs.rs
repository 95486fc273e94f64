//! The carrying out of the core's outputs.
use super::{Engine, group_ids};
use crate::state::engine_channel::NOBODY;
use latido_core::io::{Fenced, Input, Output, Watchdog};
use latido_node::logging::Notice;
use latido_node::run_dir::MemoryFile;
use std::io;

impl Engine {
    /// Carries out all outputs of the core.
    pub(super) fn act(&mut self, memory: &mut MemoryFile) {
        // Report roles before a claim leads to a start, so that BACKUP precedes MASTER.
        self.report_roles();
        self.drain(memory);
        while let Some((node, request)) = self.unarmed.take() {
            let outcome = Fenced::Failed;
            self.parts.cluster.handle(self.now, Input::Fenced { node, request, outcome });
            self.drain(memory);
        }
        for group in group_ids(self.parts.groups) {
            if let Some(job) = self.unqueued[group.index()].take() {
                self.parts.cluster.handle(self.now, Input::Copied { group, job, all: false });
                self.drain(memory);
            }
        }
    }

    fn drain(&mut self, memory: &mut MemoryFile) {
        while let Some(output) = self.parts.cluster.poll(&mut self.frame) {
            match output {
                Output::Remember if self.forgotten => {}
                Output::Remember => self.remember(memory),
                Output::Stop { group, job } => self.parts.workers.resources.stop(group, job),
                Output::Probe { group, job } => {
                    // Publish the deadline first, so that the worker renews what it finds running.
                    self.set_deadlines();
                    self.parts.workers.resources.probe(group, job);
                }
                Output::Start { group, job } => {
                    // The worker needs the deadline before it starts.
                    self.set_deadlines();
                    self.parts.workers.resources.start(group, job);
                }
                Output::Copy { group, to, job } => {
                    if self.parts.workers.copier.try_send((group, to, job)).is_err() {
                        self.unqueued[group.index()] = Some(job);
                    }
                }
                Output::Transmit { links, len } => self.transmit(links, usize::from(len)),
                // A full queue means that a write is already pending.
                Output::InForce => _ = self.parts.writers.voters.put(()),
                Output::Note { number } => {
                    self.noting = Some(number);
                    let order = crate::store::leases::LeaseWrite::of(&self.parts.cluster, number);
                    // Cannot overflow: the core requests one write at a time.
                    self.parts.writers.leases.0.put(order);
                }
                Output::Fence { node, request } => {
                    if !self.parts.protection.fences.fence(node, request) {
                        self.unarmed = Some((node, request));
                    }
                }
                Output::Power { number, outcome } => {
                    self.parts.protection.fences.post().answered(number, outcome);
                }
                Output::Watchdog(Watchdog::Reset(_)) => {
                    if let Some(own) = &self.parts.protection.own {
                        own.reset();
                    }
                }
                Output::Watchdog(Watchdog::Pet) => {
                    self.parts.protection.watchdog.pet(self.now, &self.parts.control.notify);
                }
                Output::Ask { on, groups, every } => {
                    self.parts.sensors.guards.ask(on, groups, every)
                }
                Output::Announce { group } => self.parts.workers.resources.announce(group),
                Output::Obey(order) => self.parts.control.port.obey(order),
                Output::Reply { id: NOBODY, reply: _ } => {}
                Output::Reply { id, reply } => self.parts.control.port.answer(id, reply),
                Output::Event(event) => {
                    self.note_return(event);
                    self.note_death(event);
                    self.parts.sensors.trials.wake();
                    if let latido_core::io::Event::HeldBack(
                        group,
                        _,
                        latido_core::io::Doubt::Answers,
                    ) = event
                    {
                        self.parts.sensors.guards.held_back(group);
                    }
                    self.parts.writers.notices.log(self.now, Notice::Core(event));
                    self.parts.writers.flight.log(self.now, event);
                }
                Output::Restart => {
                    // The next engine must not resume from this state.
                    let _ = memory.write(&[]);
                    self.forgotten = true;
                    self.exit = Some(crate::state::options::EXIT_AGAIN);
                }
                Output::Renew => self.exit = Some(crate::state::options::EXIT_AGAIN),
                Output::Exit => self.exit = Some(0),
            }
        }
    }

    /// Passes peer events to the workers. When a peer or link returns, the owned addresses are
    /// announced again, because clients behind it may still use the previous owner.
    fn note_return(&self, event: latido_core::io::Event) {
        use latido_core::io::{Event, LinkState};
        match event {
            Event::NodeAlive(node) => {
                self.parts.workers.resources.set_heard(true);
                self.parts.sensors.diagnoser.close(node);
            }
            Event::NodeDead(..) | Event::NodeDeaf(_) | Event::NodeLeft(_) => {
                self.parts.workers.resources.set_heard(false);
            }
            Event::Rival(..) | Event::Health(_, latido_core::health::HealthChange::Resumed(..)) => {
                self.parts.sensors.guards.note_reunion(self.now)
            }
            _ => {}
        }
        if matches!(event, Event::NodeAlive(_) | Event::PeerLink(_, _, LinkState::Up)) {
            group_ids(self.parts.groups)
                .for_each(|group| self.parts.workers.resources.announce(group));
        }
    }

    fn remember(&mut self, memory: &mut MemoryFile) {
        self.parts.writers.wishes.note(self.parts.cluster.wishes());
        let len = self.parts.cluster.memory(&mut self.remembered[..]);
        // State that does not fit the buffer counts as a failed write.
        let bytes = len.and_then(|len| self.remembered.get(..len));
        let written = bytes.map_or(Err(io::ErrorKind::FileTooLarge.into()), |it| memory.write(it));
        if let Err(error) = written {
            let errno = error.raw_os_error().unwrap_or(rustix::io::Errno::FBIG.raw_os_error());
            self.parts.writers.notices.log(self.now, Notice::CannotRemember(errno));
            self.parts.cluster.handle(self.now, Input::NotRemembered);
        }
    }
}
