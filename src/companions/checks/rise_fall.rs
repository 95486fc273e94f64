//! Rise and fall counting of health check results.

/// The state of a check: failed after `fall` consecutive failures, until `rise` consecutive
/// successes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RiseFall {
    /// The check counts as failed.
    pub failed: bool,
    /// Consecutive results that contradict `failed`.
    contradictions: u32,
    /// The check has passed at least once.
    has_passed: bool,
}

impl RiseFall {
    /// Counts a result. While the resource has `just_started`, failures before the first success do
    /// not change the state.
    pub fn count(&mut self, passed: bool, (rise, fall): (u32, u32), just_started: bool) {
        self.has_passed |= passed;
        if passed != self.failed {
            self.contradictions = 0;
            return;
        }
        self.contradictions = self.contradictions.saturating_add(1);
        let is_starting = just_started && !self.has_passed;
        if !is_starting && self.contradictions >= if passed { rise } else { fall } {
            (self.failed, self.contradictions) = (!passed, 0);
        }
    }

    /// Whether the check has failed, or has never passed.
    pub(super) fn awaits_success(&self) -> bool {
        self.failed || !self.has_passed
    }

    /// Marks the check as failed, until `rise` successes follow.
    pub fn fail(&mut self) {
        (self.failed, self.contradictions) = (true, 0);
    }

    /// Whether the last result contradicted the state without changing it.
    pub fn is_contradicted(&self) -> bool {
        self.contradictions > 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_consecutive_results_change_the_state() {
        let steps = (2, 3);
        let mut verdict = RiseFall::default();
        // One character for each result, and for the state after it.
        let answers = "--+---+-++-";
        let failed = "00000111100";
        for (place, (answer, expected)) in answers.chars().zip(failed.chars()).enumerate() {
            verdict.count(answer == '+', steps, false);
            assert_eq!(verdict.failed, expected == '1', "after answer {place} of {answers}");
        }
        let mut verdict = RiseFall::default();
        (0..9).for_each(|_| verdict.count(false, steps, true));
        assert!(!verdict.failed, "it is still starting");
        verdict.count(true, steps, true);
        (0..3).for_each(|_| verdict.count(false, steps, true));
        assert!(verdict.failed, "it had started");
    }
}
