//! Tests that open the journal of a commit as a release has stored it.
use super::*;

const SAMPLE: &[u8] = include_bytes!("../../../../tests/stored/sync-1/0.4.0/commit");

#[test]
fn a_stored_journal_has_its_steps() {
    let journal: CommitJournal = serde_json::from_slice(SAMPLE).expect("readable");
    let steps =
        journal.steps.into_iter().map(|it| (it.path.0, it.replaces, it.staged.map(|it| it.0)));
    let staged = |name: &str| Some(Path::new("/srv/www/.latido-sync").join(name));
    let expected: [(PathBuf, _, _); 3] = [
        ("/srv/www/old.html".into(), Some(1_707_921_657_566_791_473), None),
        ("/srv/www".into(), Some(1_641_396_385_000_944_887), staged("staged")),
        (
            "/srv/www/index.html".into(),
            Some(10_533_917_782_635_366_210),
            staged("staged/index.html"),
        ),
    ];
    assert_eq!(Vec::from_iter(steps), expected);
}
