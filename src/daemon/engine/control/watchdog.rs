//! The `watchdog test` request.
use latido_api::protocol::ControlReply;
use latido_api::watchdog::WatchdogReport;
use latido_messages::msg;
use latido_platform::watchdog::WatchdogStatus;

/// Starts the test by no longer feeding the watchdog, or cancels it.
pub(super) fn test(board: &WatchdogStatus, begin: bool, sure: bool) -> ControlReply {
    let report = WatchdogReport::of(board);
    let Some(line) = report.summary(&board.fact().messages).filter(|_| report.bound_ms.is_some())
    else {
        return ControlReply::refused(msg!(watchdog_test_none), msg!(watchdog_test_none_fix));
    };
    if !begin {
        board.hold_back(false);
        return ControlReply::noted(&msg!(watchdog_test_ended));
    }
    if !sure {
        return ControlReply::refused(
            msg!(watchdog_test_unsure, line),
            msg!(watchdog_test_unsure_fix),
        );
    }
    board.hold_back(true);
    ControlReply::noted(&line)
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_platform::watchdog::{Applies, ArmedInfo, Fact};

    #[test]
    fn a_test_asks_twice_and_can_be_called_off() {
        let board = WatchdogStatus::default();
        let applies = Applies::Device(ArmedInfo { stoppable: true, ..ArmedInfo::default() });
        let bound = Some(std::time::Duration::from_secs(10));
        board.choose(Fact { applies, bound, ..Fact::default() });
        let answer = test(&board, true, false);
        assert!(!answer.ok && !board.is_held_back());
        assert!(answer.fix.expect("cure").contains("--yes-really"));
        assert!(test(&board, true, true).ok && board.is_held_back());
        assert!(test(&board, false, true).ok && !board.is_held_back());
        assert!(!test(&WatchdogStatus::default(), true, true).ok, "there is none");
    }
}
