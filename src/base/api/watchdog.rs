//! The watchdog section of `status`, and the watchdog test.
use super::report::Report;
use super::states::WatchdogKind;
pub use crate::report::WatchdogReport;
use crate::span_message;
use latido_core::time::Duration;
use latido_messages::{Message, MessageTable, msg};
use latido_platform::watchdog::{Applies, WatchdogStatus};

impl WatchdogReport {
    /// Creates a report from the watchdog's current status.
    pub fn of(status: &WatchdogStatus) -> WatchdogReport {
        let fact = status.fact();
        let errno = status.errno();
        let millis =
            |span: std::time::Duration| u64::try_from(span.as_millis()).unwrap_or(u64::MAX);
        let mut report = WatchdogReport {
            bound_ms: fact.bound.map(millis),
            held_back: status.is_held_back(),
            error: (errno != 0).then(|| std::io::Error::from_raw_os_error(errno).to_string()),
            remarks: fact.passed_over,
            restarts_after_ms: fact.restarts_after.map(millis),
            ..WatchdogReport::default()
        };
        report.kind = match fact.applies {
            Applies::Nothing => WatchdogKind::None,
            Applies::Manager(_) => WatchdogKind::Manager,
            Applies::Reboot => WatchdogKind::Reboot,
            Applies::Device(info) => {
                report.device = Some(info.device.display().to_string());
                report.identity = Some(info.identity).filter(|name| !name.is_empty());
                report.timeout_ms = Some(millis(info.said));
                report.measured_ms = info.measured.map(millis);
                report.pretimeout_ms = info.pretimeout.map(millis);
                report.stoppable = info.stoppable;
                report.bitten = info.bitten;
                report.remarks.extend(info.remarks);
                if info.software { WatchdogKind::Software } else { WatchdogKind::Device }
            }
        }
        .into();
        report
    }

    /// A one-line summary; `None` if no watchdog is configured.
    pub fn line(&self) -> Option<String> {
        self.summary(&MessageTable::default()).map(String::from)
    }

    /// The summary as a message; `messages` is the report's table.
    pub fn summary(&self, messages: &MessageTable) -> Option<Message> {
        let time = |ms| span_message(Duration::from_millis(ms));
        let (bound, measured) =
            (self.bound_ms.map_or("-".into(), time), self.measured_ms.map(time));
        let device = self.device.as_deref().unwrap_or_default();
        let device = match &self.identity {
            Some(identity) => msg!(watchdog_named, device, identity = messages.get(identity)),
            None => device.into(),
        };
        let line = msg!(watchdog_device, device, bound, measured);
        Some(match self.kind.known()? {
            WatchdogKind::Device => line,
            WatchdogKind::Software => msg!(watchdog_software, line),
            WatchdogKind::Manager => msg!(watchdog_manager, bound, measured),
            WatchdogKind::Reboot => {
                msg!(watchdog_none)
            }
            WatchdogKind::None => return None,
        })
    }

    /// The labelled summaries as messages; `messages` is the report's table.
    pub fn summaries(&self, messages: &MessageTable) -> impl Iterator<Item = Message> {
        let watchdog = self.summary(messages).map(|line| msg!(watchdog_line, line));
        watchdog
            .into_iter()
            .chain(self.service_line().map(|line| msg!(watchdog_service_line, line)))
    }

    /// A summary of the service manager's restart timeout.
    fn service_line(&self) -> Option<Message> {
        let after = span_message(Duration::from_millis(self.restarts_after_ms?));
        Some(msg!(watchdog_service_restarts, after))
    }
}

/// Watchdog problems that need attention.
pub(super) fn problems(report: &Report) -> Vec<Message> {
    let watchdog = &report.watchdog;
    let mut problems = Vec::new();
    if watchdog.held_back {
        problems.push(msg!(watchdog_problem_test));
    }
    if let Some(error) = &watchdog.error {
        problems.push(msg!(watchdog_problem_keepalive, error));
    }
    let kind = watchdog.kind.known();
    use WatchdogKind::{Device, Manager, Reboot, Software};
    if matches!(kind, Some(Reboot | Manager | Software)) {
        problems.extend(
            watchdog
                .remarks
                .first()
                .map(|why| msg!(watchdog_problem_no_device, why = report.messages.get(why))),
        );
    }
    if matches!(kind, Some(Device | Software)) && !watchdog.stoppable {
        problems.push(msg!(watchdog_problem_nowayout));
    }
    problems
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_platform::watchdog::{ArmedInfo, Fact};

    fn status(applies: Applies, bound: Option<u64>) -> WatchdogStatus {
        let status = WatchdogStatus::default();
        let bound = bound.map(std::time::Duration::from_secs);
        let passed_over = vec!["a is held by b: end b".into()];
        status.choose(Fact { applies, bound, passed_over, ..Fact::default() });
        status
    }

    fn device(stoppable: bool) -> Applies {
        let info = ArmedInfo {
            device: "/dev/watchdog0".into(),
            identity: "Broadcom".into(),
            stoppable,
            ..ArmedInfo::default()
        };
        Applies::Device(info)
    }

    #[test]
    fn what_applies_is_named_with_its_bound() {
        for (applies, bound, kind, part) in [
            (device(true), Some(10), "device", "/dev/watchdog0 (Broadcom) resets this machine 10"),
            (Applies::Manager(std::time::Duration::from_secs(5)), Some(20), "manager", "be killed"),
            (Applies::Reboot, None, "reboot", "nothing resets it when Latido itself hangs"),
        ] {
            let report = WatchdogReport::of(&status(applies, bound));
            assert_eq!(report.kind, kind);
            assert!(report.line().expect("a line").contains(part), "{report:?}");
        }
        assert_eq!(WatchdogReport::of(&WatchdogStatus::default()).line(), None);
    }

    #[test]
    fn problems_name_the_holder_the_error_and_nowayout() {
        let problem_text = |status: &WatchdogStatus| {
            let watchdog = WatchdogReport::of(status);
            Message::join(problems(&Report { watchdog, ..Report::default() }), "\n").to_string()
        };
        assert_eq!(problem_text(&status(device(true), Some(10))), "");
        assert!(problem_text(&status(device(false), Some(10))).contains("nowayout=0"));
        assert!(problem_text(&status(Applies::Reboot, None)).contains("a is held by b"));
        let broken = status(device(true), Some(10));
        broken.note(5);
        assert!(problem_text(&broken).contains("cannot feed the watchdog"));
    }
}
