//! Certificates of watched services that expire soon: a problem while it lasts, and one event.
use super::super::now::MonTime;
use super::Scheduler;
use jiff::Timestamp;
use jiff::tz::Offset;
use latido_messages::{Message, msg};

impl Scheduler {
    /// Each as its end and `WATCH SERVICE`, the first to expire first.
    pub(super) fn due_certificates(&self) -> Vec<(i64, String)> {
        let mut all = Vec::new();
        for (unit, known) in self.units.iter().enumerate() {
            let due = self.ledger.course(&known.name).and_then(|course| course.due_certificate());
            let due = due.filter(|_| !self.is_disabled(unit));
            all.extend(due.map(|certificate| (certificate.expires, known.name.clone())));
        }
        all.sort();
        all
    }

    /// The next one that has had no event yet: `WATCH SERVICE`, and what to say. It comes again
    /// with each answer until [`Scheduler::certificate_noted`].
    pub(in super::super) fn certificate_to_note(
        &mut self,
        now: &MonTime,
    ) -> Option<(String, Message)> {
        loop {
            let name = self.certificates_to_note.pop_first()?;
            let due = self.ledger.course(&name).and_then(|course| course.due_certificate());
            if let Some(certificate) = due.filter(|certificate| !certificate.is_noted) {
                let message = warning(&name, certificate.expires, now);
                return Some((name, message));
            }
        }
    }

    pub(in super::super) fn certificate_noted(&mut self, name: &str, now: &MonTime) {
        let Some(unit) = self.find(name) else { return };
        let mut course = self.course(unit);
        course.certificate.iter_mut().for_each(|certificate| certificate.is_noted = true);
        self.keep(unit, course, now);
    }
}

/// `service`: `WATCH SERVICE`.
pub(super) fn warning(service: &str, expires: i64, now: &MonTime) -> Message {
    let name = service.replace(' ', "/");
    let at = Offset::UTC.to_datetime(Timestamp::from_second(expires).unwrap_or_default());
    let date = format!("{}-{:02}-{:02}", at.year(), at.month(), at.day());
    match expires > now.wall.cast_signed() {
        true => msg!(watch_certificate_expires, name, date),
        false => msg!(watch_certificate_expired, name, date),
    }
}
