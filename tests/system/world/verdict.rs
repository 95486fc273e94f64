//! The detection of two owners from the clients' answers.
use super::safety::TWO_OWNERS;
use latido_lab::record::AnsweredRequest;
use std::time::Instant;

/// How often the server changed, in the order in which one client received its answers.
///
/// A reordered datagram counts as a change too.
pub(crate) fn changes_received<'a>(servers: impl IntoIterator<Item = &'a str>) -> usize {
    let mut servers: Vec<&str> = servers.into_iter().collect();
    servers.dedup();
    servers.len().saturating_sub(1)
}

/// How often the server provably changed, over all clients. The previous server may still answer a
/// request sent before the current server's first answer, but no later one. So two simultaneous
/// servers show as extra changes.
pub(crate) fn changes_certain(mut answers: Vec<AnsweredRequest>) -> usize {
    answers.sort_by_key(|answer| answer.at);
    let mut present: Option<(String, Instant)> = None;
    let mut changes = 0;
    for answer in answers {
        match &present {
            Some((server, _)) if *server == answer.server => {}
            Some((_, since)) if answer.asked < *since => {}
            before => {
                changes += usize::from(before.is_some());
                present = Some((answer.server, answer.at));
            }
        }
    }
    changes
}

/// Fails if the server changed more often than the address moved, which was `moves` times after
/// `from`.
///
/// The kernels' addresses are weaker evidence, because the gate silences an address before it is
/// removed. So is the order of arrival: under load, an answer sent before the move can arrive 8 ms
/// late.
pub(crate) fn one_owner<'a>(
    clients: impl IntoIterator<Item = (&'a str, Vec<AnsweredRequest>)>,
    moves: usize,
    from: Instant,
) -> Result<(), String> {
    let verdict = |who: &str, changes: usize, answers: &[AnsweredRequest]| {
        if changes <= moves {
            return Ok(());
        }
        let story = story(from, answers);
        Err(format!(
            "{TWO_OWNERS}: {who} saw {changes} changes of the owner, there were {moves}: {story}"
        ))
    };
    let mut all: Vec<AnsweredRequest> = Vec::new();
    for (name, answers) in clients {
        verdict(name, changes_certain(answers.clone()), &answers)?;
        all.extend(answers);
    }
    all.sort_by_key(|answer| answer.at);
    verdict("all clients together", changes_certain(all.clone()), &all)
}

/// The first 20 runs of answers from one server, with their times in milliseconds.
fn story(from: Instant, answers: &[AnsweredRequest]) -> String {
    let mut runs: Vec<(&str, Instant, Instant)> = Vec::new();
    for answer in answers {
        match runs.last_mut() {
            Some(run) if run.0 == answer.server => run.2 = answer.at,
            _ => runs.push((&answer.server, answer.at, answer.at)),
        }
    }
    let show = |at: Instant| (at - from).as_secs_f64() * 1000.0;
    let runs = runs
        .iter()
        .map(|(server, first, last)| format!("{server} {:.3}–{:.3}", show(*first), show(*last)));
    runs.take(20).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    fn answers(all: &[(u64, u64, &str)]) -> Vec<AnsweredRequest> {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let answer = |one: &(u64, u64, &str)| AnsweredRequest {
            asked: at(one.0),
            at: at(one.1),
            server: one.2.into(),
        };
        all.iter().map(answer).collect()
    }

    #[test]
    fn a_takeover_is_one_change() {
        let clean = answers(&[(0, 1, "pi"), (1, 2, "pi"), (50, 51, "laptop"), (52, 53, "laptop")]);
        assert_eq!(changes_certain(clean.clone()), 1);
        assert_eq!(changes_received(clean.iter().map(|one| one.server.as_str())), 1);
    }

    #[test]
    fn a_delayed_answer_is_seen_but_is_no_second_owner() {
        let late = answers(&[(0, 1, "pi"), (50, 51, "laptop"), (10, 52, "pi"), (53, 54, "laptop")]);
        assert_eq!(changes_received(late.iter().map(|one| one.server.as_str())), 3);
        assert_eq!(changes_certain(late), 1);
    }

    #[test]
    fn an_answer_from_the_old_owner_after_the_new_one_is_detected() {
        let both = answers(&[(0, 1, "pi"), (50, 51, "laptop"), (52, 53, "pi"), (54, 55, "laptop")]);
        assert_eq!(changes_certain(both), 3);
        let last = answers(&[(0, 1, "pi"), (50, 51, "laptop"), (51, 52, "pi")]);
        assert_eq!(changes_certain(last), 2);
    }
}
