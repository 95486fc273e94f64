//! Expiry warnings for the certificates of watched services: a lasting problem, and one event.
use super::Scheduler;
use crate::now::MonTime;
use jiff::Timestamp;
use jiff::tz::Offset;
use latido_messages::{Message, msg};

impl Scheduler {
    /// The expiry time and `WATCH SERVICE` of each expiring certificate, earliest first.
    pub(super) fn due_certificates(&self) -> Vec<(i64, String)> {
        let mut all = Vec::new();
        for (slot, known) in self.slots.iter().enumerate() {
            let due = self.ledger.record(&known.name).and_then(|record| record.due_certificate());
            let due = due.filter(|_| !self.is_disabled(slot));
            all.extend(due.map(|certificate| (certificate.expires, known.name.clone())));
        }
        all.sort();
        all
    }

    /// The `WATCH SERVICE` and warning of the next certificate that needs an event. Each check
    /// queues it again until [`Scheduler::certificate_noted`] is called.
    pub(crate) fn certificate_to_note(&mut self, now: &MonTime) -> Option<(String, Message)> {
        loop {
            let name = self.certificates_to_note.pop_first()?;
            let due = self.ledger.record(&name).and_then(|record| record.due_certificate());
            if let Some(certificate) = due.filter(|certificate| !certificate.is_noted) {
                let message = warning(&name, certificate.expires, now);
                return Some((name, message));
            }
        }
    }

    pub(crate) fn certificate_noted(&mut self, name: &str, now: &MonTime) {
        let Some(slot) = self.find(name) else { return };
        let mut record = self.record(slot);
        record.certificate.iter_mut().for_each(|certificate| certificate.is_noted = true);
        self.store_record(slot, record, now);
    }
}

/// The expiry warning for the service named `WATCH SERVICE`.
pub(super) fn warning(service: &str, expires: i64, now: &MonTime) -> Message {
    let name = service.replace(' ', "/");
    let at = Offset::UTC.to_datetime(Timestamp::from_second(expires).unwrap_or_default());
    let date = format!("{}-{:02}-{:02}", at.year(), at.month(), at.day());
    match expires > now.wall.cast_signed() {
        true => msg!(watch_certificate_expires, name, date),
        false => msg!(watch_certificate_expired, name, date),
    }
}
