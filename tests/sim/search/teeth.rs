//! Mutation tests of the search (feature `_mutate`). They run alone, because a mutation affects the
//! whole process. Mutations that need too many faults or voters are omitted.
use crate::model::{Search, search};
use crate::setup::{Faults, Setup};
use latido_core::mutation::{Mutation, choose};

const CUT: Faults = Faults { all: 1, cables: 1, ..Faults::NONE };

/// Each mutation, with the faults that expose it.
fn samples() -> Vec<(Mutation, Setup, Faults)> {
    let two = |faults: Faults| Faults { all: 2, ..faults };
    let three = |faults: Faults| Faults { all: 3, ..faults };
    let (majority, fencing) = (Setup::majority, Setup::fencing);
    vec![
        (Mutation::CountsFromReceipt, majority(), two(Faults { frames: 1, ..CUT })),
        (Mutation::GrantsBlindly, majority(), two(Faults { cuts: 1, ..CUT })),
        (Mutation::ForgetsGrants, majority(), two(Faults { kills: 1, ..CUT })),
        (Mutation::NoDrift, majority(), CUT),
        (Mutation::OwnVoteTwice, majority(), CUT),
        (Mutation::NoStopBudget, majority(), CUT),
        (Mutation::SilenceIsProof, majority(), CUT),
        (Mutation::SilenceIsProof, fencing(), CUT),
        (Mutation::AdoptsAfresh, majority(), two(Faults { kills: 1, ..CUT })),
        (Mutation::VouchesLonger, majority(), Faults { all: 1, kills: 1, ..Faults::NONE }),
        (Mutation::NewestOnly, majority(), two(Faults { frames: 1, ..CUT })),
        (Mutation::ClaimNumbered, majority(), two(Faults { frames: 1, commands: 1, ..CUT })),
        (Mutation::TermReused, majority(), two(Faults { commands: 2, kills: 1, ..CUT })),
        // A node that can serve a group takes it as soon as it has a fencing proof. The proof must
        // therefore arrive while the node cannot serve, and be kept while the peer returns and
        // takes the group.
        (Mutation::KeepsProof, fencing(), two(Faults { unable: 1, ..CUT })),
        (Mutation::LateFence, fencing(), three(Faults { commands: 2, fences: 1, ..Faults::NONE })),
        (Mutation::GrantsBlindly, Setup::witness(), two(Faults { kills: 1, ..CUT })),
    ]
}

#[test]
fn mutations_are_found() {
    let only = std::env::var("LATIDO_SEARCH_MISTAKE").ok();
    let mut missed = Vec::new();
    for (mutation, setup, faults) in samples() {
        let name = format!("{mutation:?}");
        if only.as_ref().is_some_and(|only| *only != name) {
            continue;
        }
        // Build the initial state without the mutation.
        let model = Search::new(Setup { faults, ..setup });
        choose(Some(mutation));
        print!("{name}, ");
        let outcome = search(model, Some(std::time::Duration::from_secs(120)));
        choose(None::<Mutation>);
        match outcome.broken {
            Some((what, trace)) => {
                println!("  found: not \"{what}\"");
                if only.is_some() {
                    println!("{trace}");
                }
            }
            None => missed.push(name),
        }
    }
    assert!(missed.is_empty(), "not found: {missed:?}");
}
