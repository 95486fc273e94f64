//! The places that may read the wall clock.
use std::path::PathBuf;

/// The wall clock cannot be set for a test without setting the machine's; so the other half is
/// shown: nothing that decides knows it. It is read where lines and events get their time stamps,
/// where people see them, by the companion that looks outward, where it is compared with the times
/// that files bear (copying and watching them) or certificates do, for the periods of alerts, which
/// are times of the day, and in the tests' own laboratory, nowhere else.
#[test]
fn nothing_that_decides_reads_the_wall_clock() {
    const STAMPS: [&str; 19] = [
        "src/released/",
        "src/platform/calendar.rs",
        "src/platform/changes/unwatched.rs",
        "src/api/replica/file_time.rs",
        "src/engine/file_sync.rs",
        "src/node/hooks/mod.rs",
        "src/node/logging/",
        "src/api/history/",
        "src/api/resources.rs",
        "src/checks/certificate.rs",
        "src/engine/downtime.rs",
        "src/engine/recorder_dumps.rs",
        "src/web/",
        "src/sync/",
        "src/mon/now.rs",
        "src/cli/heartbeat/",
        "src/cli/history/",
        "src/cli/explain/",
        "src/lab/",
    ];
    // What the standard library, rustix, libc and we call it.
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
