//! Rise and fall counting of health check results.

/// Whether something counts as failed: after `fall` bad answers in a row, until `rise`
/// good ones in a row.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RiseFall {
    /// The check counts as failed.
    pub failed: bool,
    /// Answers in a row that speak against it.
    against: u32,
    /// It has answered well since its start.
    proven: bool,
}

impl RiseFall {
    /// Counts one more answer. Bad ones make no failure as long as the resource is `young` and has
    /// not answered well yet.
    pub fn count(&mut self, well: bool, (rise, fall): (u32, u32), young: bool) {
        self.proven |= well;
        if well != self.failed {
            self.against = 0;
            return;
        }
        self.against = self.against.saturating_add(1);
        let is_starting = young && !self.proven;
        if !is_starting && self.against >= if well { rise } else { fall } {
            (self.failed, self.against) = (!well, 0);
        }
    }

    /// Whether it waits for a good answer: after its start, or after a failure.
    pub(super) fn awaits_good_answer(&self) -> bool {
        self.failed || !self.proven
    }

    /// Counts as failed at once, and needs `rise` good answers from now on.
    pub fn fail(&mut self) {
        (self.failed, self.against) = (true, 0);
    }

    /// Whether the last answer contradicted the state, without changing it.
    pub fn is_contradicted(&self) -> bool {
        self.against > 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn single_answers_against_it_change_nothing() {
        let steps = (2, 3);
        let mut verdict = RiseFall::default();
        // One letter for each answer, and what it counts as afterwards.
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
