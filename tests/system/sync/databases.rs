//! An SQLite database in `paths`, which a service keeps open.
use super::conflicts::split;
use super::scene::{Files, other};
use crate::world::NODES;
use std::fs;

/// Runs the statements that are written to /srv/sql.
const SERVICE: &str = r#"{ run = ["/bin/sh", "-c",
    "cd /srv; test -p sql || mkfifo sql; exec sqlite3 ftp/notes.db <>sql"] }"#;

/// Has the service on a node add a note. Returns all the notes that it sees then.
fn add_note(files: &Files, node: &str, note: &str) -> String {
    let sql = format!(
        "pragma journal_mode = wal; create table if not exists notes(text);
         insert into notes values('{note}');\n.once /srv/{note}
         select group_concat(text) from notes;"
    );
    files.scene.wait("the service", || files.disk(node, "../sql").exists().then_some(()));
    files.run(node, &["sh", "-c", "echo \"$0\" >/srv/sql", &sql]);
    let answer = files.disk(node, &format!("../{note}"));
    files.scene.wait("its answer", || {
        fs::read_to_string(&answer).ok()?.strip_suffix('\n').map(str::to_owned)
    })
}

#[test]
fn the_service_uses_a_restored_database_and_its_later_writes_are_copied() {
    let files = Files::with_resource(SERVICE);
    add_note(&files, "pi", "first");
    files.scene.wait("the journal on the standby", || {
        let [ours, theirs] = NODES.map(|node| fs::read(files.disk(node, "notes.db-wal")).ok());
        (ours == theirs).then_some(())
    });
    files.settled("pi");
    split(&files);
    NODES.iter().for_each(|node| _ = add_note(&files, node, node));
    files.part(false);
    let loser = other(files.calm());
    files.has_problem(loser, "conflict copies");

    // Only the journals differed. Now the database changes too, as at a service's stop.
    files.run(other(loser), &["sqlite3", "/srv/ftp/notes.db", "pragma wal_checkpoint"]);
    files.resolve(loser, &["--keep", loser]);
    let owner = files.calm();
    assert_eq!(add_note(&files, owner, "later"), format!("first,{loser},later"));
    let (code, said) = files.scene.latido(owner, &["switchover"]);
    assert_eq!(code, 0, "{said}");
    assert_eq!(add_note(&files, other(owner), "last"), format!("first,{loser},later,last"));
}

#[test]
fn set_up_refuses_a_database_unless_it_is_excluded() {
    let files = Files::strangers("manual");
    for path in ["/srv/ftp/notes", "/srv/ftp/cache.tmp"] {
        files.run("pi", &["sqlite3", path, "create table notes(text)"]);
    }
    files.write("pi", "text.db", &"x".repeat(4096));
    let (code, said) = files.scene.latido("pi", &["sync", "setup", "--dry-run"]);
    assert!(code == 1 && said.contains("SQLite database /srv/ftp/notes: use a volume"), "{said}");
    assert!(!said.contains("cache.tmp") && !said.contains("text.db"), "{said}");
    files.run("pi", &["rm", "/srv/ftp/notes"]);
    let (code, said) = files.scene.latido("pi", &["sync", "setup", "--dry-run"]);
    assert!(code == 0 && said.contains("ftp runs on pi"), "{said}");
}
