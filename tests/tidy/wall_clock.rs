//! The places that may read the wall clock.
use std::path::PathBuf;

/// A test cannot set the wall clock without affecting the whole machine, so this test checks
/// instead that no decision-making code reads it. The wall clock may be read only to timestamp log
/// lines and events, to display times, in the web companion, to compare with the times of files
/// (when copying and watching them, and to recognise a stale PID file) and certificates, for alert
/// periods and drills, which have times of day, and in the test lab.
#[test]
fn nothing_that_decides_reads_the_wall_clock() {
    const STAMPS: [&str; 24] = [
        "src/platform/calendar.rs",
        "src/platform/changes/unwatched.rs",
        "src/api/replica/file_time.rs",
        "src/engine/children/file_sync.rs",
        "src/engine/drills/schedule.rs",
        "src/engine/sensors/trials/",
        "src/resource/outside_daemon.rs",
        // Only to see whether a file has changed.
        "src/inspect/old_daemons.rs",
        // Only as the first value of a counter.
        "src/storage/volume/stamp.rs",
        "src/node/hooks/mod.rs",
        "src/node/logging/",
        "src/api/history/",
        "src/api/resources.rs",
        "src/checks/certificate.rs",
        "src/engine/store/downtime.rs",
        "src/engine/store/recorder_dumps.rs",
        "src/web/",
        "src/incidents/notify/message.rs",
        "src/sync/",
        "src/mon/now.rs",
        "src/cli/heartbeat/",
        "src/cli/history/",
        "src/cli/explain/",
        "src/lab/",
    ];
    // The names for the wall clock in the standard library, rustix, libc and Latido.
    const WALL_CLOCK: [&str; 10] = [
        "SystemTime",
        "UNIX_EPOCH",
        "ClockId::Realtime",
        "CLOCK_REALTIME",
        "TimerfdClockId::Realtime",
        "gettimeofday",
        "localtime",
        "libc::time(",
        "calendar::",
        "FileTime::now",
    ];
    let root = latido_testing::repository("");
    let (mut read, mut stamps) = (0, 0);
    let mut folders = vec![root.join("src")];
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(folder).unwrap() {
            let path: PathBuf = entry.unwrap().path();
            if path.is_dir() {
                folders.push(path);
                continue;
            }
            let name = path.strip_prefix(&root).unwrap().display().to_string();
            let text = std::fs::read_to_string(&path).unwrap();
            read += 1;
            for (number, line) in (1..).zip(text.lines()) {
                let code = line.split("//").next().unwrap_or_default();
                let Some(word) = WALL_CLOCK.iter().find(|word| code.contains(**word)) else {
                    continue;
                };
                let allowed = STAMPS.iter().any(|allowed| name.starts_with(allowed));
                assert!(allowed, "{name}:{number} uses {word}: only {STAMPS:?} may");
                stamps += 1;
            }
        }
    }
    // Guard against a vacuous pass: the scan must have read the sources and found the allowed uses.
    assert!(read > 80 && stamps > 0, "{read} files, {stamps} places");
}
