//! A client that records its answers, and the health that the nodes report meanwhile. Times are
//! Unix times in seconds.
use crate::world::{NODES, Scene};
use latido_lab::CLIENT;
use serde_json::Value;
use std::cell::Cell;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::sync::{Arc, Mutex, Weak};
use std::time::{Duration, SystemTime};

/// The seconds that [`CHECK`](super::site::CHECK) needs to detect a hung server: one interval, two
/// timeouts, and a margin of one second.
pub(crate) const NOTICE: f64 = 0.5 + 2.0 * 2.0 + 1.0;
/// How long the client waits for an answer.
const PATIENCE: Duration = Duration::from_secs(1);

pub(crate) fn now() -> f64 {
    SystemTime::UNIX_EPOCH.elapsed().expect("after 1970").as_secs_f64()
}

#[derive(Default)]
struct Seen {
    /// The time of each request, and whether it succeeded.
    answers: Vec<(f64, bool)>,
    /// The time and name of each sampled view, and whether it showed the group as serving.
    claims: Vec<(f64, String, bool)>,
}

/// Takes and records one sample.
type Look = Box<dyn Fn(&Weak<Mutex<Seen>>) + Send>;

/// Takes samples in background threads, which exit when the observer is dropped.
pub(crate) struct Observer(Arc<Mutex<Seen>>);

impl Observer {
    pub(crate) fn start(scene: &Scene) -> Observer {
        let seen = Arc::new(Mutex::new(Seen::default()));
        let repeat = |pause: u64, look: Look| {
            let seen = Arc::downgrade(&seen);
            // A thread inherits the network namespace of its creator.
            scene.lab.client(CLIENT).run(move || {
                std::thread::spawn(move || {
                    while seen.strong_count() > 0 {
                        look(&seen);
                        std::thread::sleep(Duration::from_millis(pause));
                    }
                });
            });
        };
        repeat(
            100,
            Box::new(|seen| {
                let (at, answer) = (now(), get(([10, 77, 0, 100], 80).into(), "/"));
                note(seen, |seen| seen.answers.push((at, answer.is_some_and(|(ok, _)| ok))));
            }),
        );
        for (node, host) in NODES.into_iter().zip(1..) {
            let socket = latido_api::socket_path(&scene.node(node).runtime_dir());
            let problem_at = Cell::new(0.0);
            repeat(
                1000,
                Box::new(move |seen| {
                    let at = now();
                    for (view, serves) in
                        views(&socket, ([10, 77, 0, host], 7694).into(), &problem_at)
                    {
                        note(seen, |seen| {
                            seen.claims.push((at, format!("{view} of {node}"), serves))
                        });
                    }
                }),
            );
        }
        Observer(seen)
    }

    /// Whether the latest request was sent after `since` and succeeded.
    pub(crate) fn is_served_since(&self, since: f64) -> bool {
        self.0.lock().expect("no panic").answers.last().is_some_and(|(at, ok)| *ok && *at > since)
    }

    /// The client's outages after `since`, each from the first failed request to the next
    /// successful one.
    pub(crate) fn outages(&self, since: f64) -> Vec<(f64, f64)> {
        let (mut outages, mut bad) = (Vec::new(), None);
        for (at, ok) in self.0.lock().expect("no panic").answers.iter().filter(|it| it.0 >= since) {
            match ok {
                true => outages.extend(bad.take().map(|from| (from, *at))),
                false => _ = bad.get_or_insert(*at),
            }
        }
        outages.extend(bad.map(|from| (from, now())));
        outages
    }

    /// Panics if a view was wrong for longer than [`NOTICE`], except in the `excused` periods.
    pub(crate) fn judge_views(&self, excused: &[(f64, f64)]) {
        let seen = self.0.lock().expect("no panic");
        assert!(seen.claims.len() > 10, "the views were not asked");
        let is_excused =
            |at: f64| excused.iter().any(|(from, to)| (*from..to + NOTICE).contains(&at));
        let judged = seen.claims.iter().filter(|(at, ..)| !is_excused(*at));
        let wrong: Vec<_> =
            judged.filter(|(at, _, serves)| is_wrong(&seen.answers, *at, *serves)).collect();
        assert!(wrong.is_empty(), "the client saw otherwise: {wrong:.1?}");
    }
}

/// Whether all answers from [`NOTICE`] before `at` until just after it contradict `serves`.
fn is_wrong(answers: &[(f64, bool)], at: f64, serves: bool) -> bool {
    let is_covered = answers.first().is_some_and(|it| it.0 < at - NOTICE)
        && answers.last().is_some_and(|it| it.0 > at + 1.0);
    let is_around = |(asked, _): &&(f64, bool)| (at - NOTICE..at + 1.0).contains(asked);
    // A request that succeeded only after a retransmission has spanned a short outage. The status
    // reports a switchover from just before that until the first check has passed.
    let has_waited = |pair: &[(f64, bool)]| {
        (pair[0].0 - 1.0..pair[1].0 + 1.0).contains(&at) && pair[1].0 - pair[0].0 > 0.3
    };
    let is_hidden = !serves && answers.windows(2).any(has_waited);
    is_covered && !is_hidden && answers.iter().filter(is_around).all(|(_, ok)| *ok != serves)
}

/// The total length of the outages after `since`, in seconds.
pub(crate) fn downtime(outages: &[(f64, f64)], since: f64) -> f64 {
    outages.iter().map(|(from, to)| (to - from.max(since)).max(0.0)).sum()
}

fn note(seen: &Weak<Mutex<Seen>>, change: impl FnOnce(&mut Seen)) {
    seen.upgrade().inspect(|seen| change(&mut seen.lock().expect("no panic")));
}

/// Whether each view of a node shows the group as serving. Empty if the node is isolated or has
/// just started. `problem_at` is the last time that its status had a problem.
fn views(socket: &Path, page: SocketAddr, problem_at: &Cell<f64>) -> Vec<(&'static str, bool)> {
    let status = status(socket).unwrap_or_default();
    let is_healthy = |status: &Value| status["problems"].as_array().is_some_and(Vec::is_empty);
    if !is_healthy(&status) {
        problem_at.set(now());
    }
    let state = status["groups"][0]["health"]["state"].as_str();
    let Some(state) = state.filter(|state| *state != "unknown") else { return Vec::new() };
    let mut said = vec![("status", state == "serving")];
    // `/health` also returns 503 for unrelated problems.
    let stays_healthy = || self::status(socket).is_some_and(|status| is_healthy(&status));
    let is_about_service = |ok: &bool| *ok || now() - problem_at.get() > NOTICE && stays_healthy();
    said.extend(
        get(page, "/health").map(|it| it.0).filter(is_about_service).map(|ok| ("/health", ok)),
    );
    said.extend(get(page, "/metrics").and_then(|(_, text)| {
        let line = text.lines().find(|line| line.starts_with("latido_group_serving{"))?;
        Some(("/metrics", line.ends_with(" 1")))
    }));
    said
}

fn status(socket: &Path) -> Option<Value> {
    let (mut stream, mut line) = (UnixStream::connect(socket).ok()?, String::new());
    stream.set_read_timeout(Some(PATIENCE)).ok()?;
    stream.write_all(b"{\"command\":\"status\"}\n").ok()?;
    BufReader::new(stream).read_line(&mut line).ok()?;
    serde_json::from_str(&line).ok()
}

/// Whether the status is 200, and the whole response.
fn get(server: SocketAddr, path: &str) -> Option<(bool, String)> {
    let (mut stream, mut text) =
        (TcpStream::connect_timeout(&server, PATIENCE).ok()?, String::new());
    stream.set_read_timeout(Some(PATIENCE)).ok()?;
    stream.write_all(format!("GET {path} HTTP/1.0\r\nHost: {server}\r\n\r\n").as_bytes()).ok()?;
    stream.read_to_string(&mut text).ok()?;
    Some((text.split(' ').nth(1)? == "200", text))
}

#[test]
fn the_observer_finds_a_view_that_stays_wrong() {
    // Served for ten seconds, then not for twenty.
    let answers: Vec<_> = (0..300).map(|tenth| (f64::from(tenth) / 10.0, tenth < 100)).collect();
    assert!(!is_wrong(&answers, 9.0 + NOTICE, true) && is_wrong(&answers, 11.0 + NOTICE, true));
    assert!(is_wrong(&answers, 8.0, false) && !is_wrong(&answers, 20.0, false));
}

#[test]
fn the_observer_counts_a_delayed_answer_as_a_short_outage() {
    // The request at 10 s takes 0.7 s.
    let asked = (0..=100).chain(108..300);
    let answers: Vec<_> = asked.map(|tenth| (f64::from(tenth) / 10.0, true)).collect();
    let verdicts = [8.0, 9.95, 10.4, 11.0, 13.0].map(|at| is_wrong(&answers, at, false));
    assert_eq!(verdicts, [true, false, false, false, true]);
}
