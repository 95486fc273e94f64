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
        "src/base/platform/calendar.rs",
        "src/base/platform/changes/unwatched.rs",
        "src/base/api/replica/file_time.rs",
        "src/daemon/engine/children/file_sync.rs",
        "src/daemon/engine/drills/schedule.rs",
        "src/daemon/engine/sensors/trials/",
        "src/daemon/resource/outside_daemon.rs",
        // Only to see whether a file has changed.
        "src/tools/inspect/old_daemons.rs",
        // Only as the first value of a counter.
        "src/kinds/storage/volume/stamp.rs",
        "src/daemon/node/hooks/mod.rs",
        "src/daemon/node/logging/",
        "src/base/api/history/",
        "src/base/api/resources.rs",
        "src/companions/checks/certificate.rs",
        "src/daemon/engine/store/downtime.rs",
        "src/daemon/engine/store/recorder_dumps.rs",
        "src/companions/web/",
        "src/base/incidents/notify/message.rs",
        "src/companions/sync/",
        "src/companions/mon/now.rs",
        "src/cli/heartbeat/",
        "src/cli/history/",
        "src/cli/explain/",
        "src/tools/lab/",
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
