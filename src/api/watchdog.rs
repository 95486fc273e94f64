//! The part of `status` on the watchdog, and its test.
use super::report::Report;
use super::states::{StateWord, WatchdogKind};
use crate::span;
use latido_core::time::Duration;
use latido_platform::watchdog::{Applies, WatchdogStatus};
use serde::{Deserialize, Serialize};

/// What resets this machine when the engine no longer vouches for it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct WatchdogReport {
    /// none, device, software, manager or reboot: what applies, in the order of trust.
    pub kind: StateWord<WatchdogKind>,
    /// The device.
    pub device: Option<String>,
    /// How it calls itself.
    pub identity: Option<String>,
    /// This machine runs nothing any more so long after the engine last vouched for it: what the
    /// leases count with.
    pub bound_ms: Option<u64>,
    /// The timeout that the device itself says.
    pub timeout_ms: Option<u64>,
    /// Its last test (`latido watchdog test`) took so long.
    pub measured_ms: Option<u64>,
    /// The kernel is warned so long before.
    pub pretimeout_ms: Option<u64>,
    /// It can be stopped again.
    pub stoppable: bool,
    /// It says that the machine's last start was its doing.
    pub bitten: bool,
    /// It is not petted now: somebody tests it.
    pub held_back: bool,
    /// Why it could not be petted the last time.
    pub error: Option<String>,
    /// Why what would be better does not apply, and what is not as it was asked for.
    pub remarks: Vec<String>,
    /// The service manager kills an engine that was silent for so long, and starts the service
    /// again (`WatchdogSec=`). That resets no machine: nothing counts with it.
    pub restarts_after_ms: Option<u64>,
}

impl WatchdogReport {
    /// The present state.
    pub fn of(board: &WatchdogStatus) -> WatchdogReport {
        let fact = board.fact();
        let errno = board.errno();
        let millis =
            |span: std::time::Duration| u64::try_from(span.as_millis()).unwrap_or(u64::MAX);
        let mut report = WatchdogReport {
            bound_ms: fact.bound.map(millis),
            held_back: board.is_held_back(),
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

    /// In one line; nothing where nothing is configured.
    pub fn line(&self) -> Option<String> {
        let bound = self.bound_ms.map(|ms| span(Duration::from_millis(ms)));
        let bound = bound.unwrap_or_else(|| "-".into());
        let name = self.identity.as_deref().map(|name| format!(" ({name})")).unwrap_or_default();
        let device = format!("{}{name}", self.device.as_deref().unwrap_or_default());
        let measured = self.measured_ms.map(|ms| span(Duration::from_millis(ms)));
        let measured = measured.map_or(String::new(), |time| format!(" (its test took {time})"));
        let ends =
            format!("ends this machine {bound} after the engine last vouched for it{measured}");
        Some(match self.kind.known()? {
            WatchdogKind::Device => format!("{device} {ends}"),
            WatchdogKind::Software => {
                format!("{device} {ends}; it is a timer of the kernel, not hardware")
            }
            WatchdogKind::Manager => format!(
                "none; the service manager {ends}, if nothing of the service resists being killed"
            ),
            WatchdogKind::Reboot => {
                "none; this machine reboots itself when a stop hangs, but nothing ends it \
                         when Latido itself hangs or is killed"
                    .to_owned()
            }
            WatchdogKind::None => return None,
        })
    }

    /// What there is, each in one line after its name.
    pub fn lines(&self) -> impl Iterator<Item = (&'static str, String)> {
        let watchdog = self.line().map(|line| ("watchdog: ", line));
        watchdog.into_iter().chain(self.service_line().map(|line| ("service manager: ", line)))
    }

    /// What the service manager does besides.
    fn service_line(&self) -> Option<String> {
        let after = span(Duration::from_millis(self.restarts_after_ms?));
        Some(format!(
            "an engine that is silent for {after} is killed and started again; that resets no \
             machine, and no lease counts with it"
        ))
    }
}

/// What needs somebody.
pub(super) fn problems(report: &Report) -> Vec<String> {
    let watchdog = &report.watchdog;
    let mut problems = Vec::new();
    if watchdog.held_back {
        problems.push("the watchdog is being tested: this machine is about to be reset.".into());
    }
    if let Some(error) = &watchdog.error {
        problems.push(format!(
            "the watchdog could not be petted ({error}): it is about to reset this machine. Look \
             at its driver."
        ));
    }
    let kind = watchdog.kind.known();
    use WatchdogKind::{Device, Manager, Reboot, Software};
    if matches!(kind, Some(Reboot | Manager | Software)) {
        problems.extend(watchdog.remarks.first().map(|why| format!("no watchdog device: {why}.")));
    }
    if matches!(kind, Some(Device | Software)) && !watchdog.stoppable {
        problems.push(
            "the watchdog cannot be stopped (nowayout): `latido stop` ends in a reset of this \
             machine unless Latido is started again in time. Load its driver with nowayout=0."
                .to_owned(),
        );
    }
    problems
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_platform::watchdog::{ArmedInfo, Fact};

    fn board(applies: Applies, bound: Option<u64>) -> WatchdogStatus {
        let board = WatchdogStatus::default();
        let bound = bound.map(std::time::Duration::from_secs);
        let passed_over = vec!["a is held by b: end b".into()];
        board.choose(Fact { applies, bound, passed_over, ..Fact::default() });
        board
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
            (device(true), Some(10), "device", "/dev/watchdog0 (Broadcom) ends this machine 10"),
            (Applies::Manager(std::time::Duration::from_secs(5)), Some(20), "manager", "resists"),
            (Applies::Reboot, None, "reboot", "nothing ends it when Latido itself hangs"),
        ] {
            let report = WatchdogReport::of(&board(applies, bound));
            assert_eq!(report.kind, kind);
            assert!(report.line().expect("a line").contains(part), "{report:?}");
        }
        assert_eq!(WatchdogReport::of(&WatchdogStatus::default()).line(), None);
    }

    #[test]
    fn problems_name_the_holder_the_error_and_the_way_out_that_is_not_there() {
        let told = |board: &WatchdogStatus| {
            let watchdog = WatchdogReport::of(board);
            problems(&Report { watchdog, ..Report::default() }).join("\n")
        };
        assert_eq!(told(&board(device(true), Some(10))), "");
        assert!(told(&board(device(false), Some(10))).contains("nowayout=0"));
        assert!(told(&board(Applies::Reboot, None)).contains("a is held by b"));
        let broken = board(device(true), Some(10));
        broken.note(5);
        assert!(told(&broken).contains("could not be petted"));
    }
}
