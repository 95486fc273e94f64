//! The engine's notifications to the service manager: `sd_notify(3)`.
use super::PAIR;
use crate::world::{PROGRAM, SOON, Scene, run};
use rustix::process::Signal;
use std::os::unix::net::UnixDatagram;
use std::time::{Duration, Instant};

/// The service manager would kill an engine that was silent for this long.
const LIMIT: Duration = Duration::from_secs(2);

/// Receives until `end`. Returns the number of keep-alive notifications and the longest gap.
fn count_keepalives(manager: &UnixDatagram, end: Instant) -> (u32, Duration) {
    let (mut count, mut longest, mut last) = (0, Duration::ZERO, Instant::now());
    let mut buffer = [0; 1000];
    while let Some(left) = end.checked_duration_since(Instant::now()).filter(|left| !left.is_zero())
    {
        manager.set_read_timeout(Some(left)).expect("a timeout");
        let Ok(length) = manager.recv(&mut buffer) else { break };
        if &buffer[..length] == b"WATCHDOG=1" {
            (count, longest, last) = (count + 1, longest.max(last.elapsed()), Instant::now());
        }
    }
    (count, longest.max(last.elapsed()))
}

#[test]
fn the_systemd_watchdog_is_fed_between_slow_heartbeats_but_not_by_a_stopped_engine() {
    let scene = Scene::pair();
    // An interval longer than the service manager's watchdog timeout.
    let slow = PAIR
        .replace("interval = \"50ms\"", "interval = \"10s\"")
        .replace("warn = \"500ms\"", "warn = \"30s\"")
        .replace("dead = \"2s\"", "dead = \"60s\"")
        .replace("initial_dead = \"30s\"", "initial_dead = \"60s\"");
    scene.toml(&slow);
    let pi = scene.node("pi");
    let socket = scene.lab.dir().join("manager");
    let manager = UnixDatagram::bind(&socket).expect("a socket");
    let notify = format!("NOTIFY_SOCKET={}", socket.display());
    let watchdog = format!("WATCHDOG_USEC={}", LIMIT.as_micros());
    scene.spawn_daemon("pi", &["env", &notify, &watchdog, PROGRAM, "run"]);
    manager.set_read_timeout(Some(SOON)).expect("a timeout");
    let mut buffer = [0; 1000];
    loop {
        let length = manager.recv(&mut buffer).expect("READY=1 comes");
        if &buffer[..length] == b"READY=1" {
            break;
        }
    }
    let (count, longest) = count_keepalives(&manager, Instant::now() + LIMIT * 3);
    assert!(count >= 3 && longest < LIMIT, "{count} times, silent for up to {longest:?}");

    let runtime = pi.runtime_dir().display().to_string();
    let (code, text, _) = run(&["status", "--json", "--runtime-dir", &runtime]);
    assert_eq!(code, 0, "{text}");
    let status: serde_json::Value = serde_json::from_str(&text).expect("JSON");
    assert_eq!(status["watchdog"]["restarts_after_ms"], 2000, "{text}");

    let engine = pi.engine().expect("an engine");
    pi.signal(engine.pid, Signal::STOP).unwrap_or_else(|why| panic!("{why}"));
    // Drain the notifications that are still in flight.
    count_keepalives(&manager, Instant::now() + LIMIT / 4);
    let (count, _) = count_keepalives(&manager, Instant::now() + LIMIT);
    assert_eq!(count, 0, "a stopped engine vouches for nothing");
}
