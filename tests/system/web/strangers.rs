//! Tests that untrusted clients cannot disturb the pair.
use super::scene::{ADDRESS, add_user, curl, pair, until};
use crate::world::Scene;
use chacha20poly1305::aead::AeadInOut;
use chacha20poly1305::{KeyInit, XChaCha20Poly1305};
use latido_api::Client;
use latido_lab::CLIENT;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

const PAGE: &str = "[page]\nlisten = \"0.0.0.0:7694\"\nusers = \"{dir}/users\"\n[metrics]\n";
const HERE: ([u8; 4], u16) = ([10, 77, 0, 100], 7694);
/// The limit for the web companion's anonymous memory, in bytes.
const MEMORY_MAX: u64 = 96 << 20;

/// The PID of a node's web companion.
fn web(scene: &Scene, node: &str) -> Option<i32> {
    let all = scene.node(node).processes();
    let ours = |word: &String| word == "desk";
    all.into_iter().find(|one| one.state != 'Z' && one.command.iter().any(ours)).map(|one| one.pid)
}

/// A process's anonymous memory in bytes: `RssAnon` in proc(5).
fn memory(pid: i32) -> u64 {
    let text = std::fs::read_to_string(format!("/proc/{pid}/status")).expect("it lives");
    let line = text.lines().find_map(|line| line.strip_prefix("RssAnon:")).expect("a figure");
    line.trim().trim_end_matches(" kB").parse::<u64>().expect("a number") * 1024
}

/// Opens `count` connections from the LAN, one after the other.
fn connect(scene: &Scene, count: usize) -> Vec<TcpStream> {
    scene.lab.client(CLIENT).run(move || {
        let address = SocketAddr::from(HERE);
        let open = |_| TcpStream::connect_timeout(&address, Duration::from_secs(5)).ok();
        (0..count).filter_map(open).collect()
    })
}

#[test]
fn many_untrusted_clients_cost_no_heartbeat_and_little_memory() {
    let scene = pair(PAGE);
    add_user(&scene, "ana", "correct horse");
    until(&scene, &[ADDRESS], "a page", |reply| reply.status == 200);
    let engine = scene.node("pi").engine().expect("it runs").pid;
    let quiet = |scene: &Scene| {
        let (log, other) = (scene.log("pi"), scene.log("laptop"));
        let late = |text: &str| text.contains(" is late") || text.contains(" is dead");
        assert!(!late(&log) && !late(&other), "{log}\n{other}");
        scene.settled("web", "pi");
        assert_eq!(scene.node("pi").engine().map(|engine| engine.pid), Some(engine));
    };

    // Ten thousand idle connections. Those that were admitted are still served.
    let mut open = Vec::new();
    let before = Instant::now();
    while open.len() < 10_000 && before.elapsed() < Duration::from_secs(60) {
        open.extend(connect(&scene, 500));
        // Close the surplus connections.
        open.truncate(10_000);
    }
    assert!(open.len() >= 10_000, "{} connections", open.len());
    let pid = web(&scene, "pi").expect("it lives");
    assert!(memory(pid) < MEMORY_MAX, "{} bytes", memory(pid));
    quiet(&scene);
    drop(open);

    // Send a header that never ends, and a body of one gigabyte.
    for end in ["Endless: ", "Content-Length: 1073741824\r\n\r\n"] {
        let mut stream = connect(&scene, 1).pop().expect("a connection");
        let head = format!("POST /login HTTP/1.1\r\nHost: x\r\n{end}");
        stream.write_all(head.as_bytes()).expect("written");
        stream.set_read_timeout(Some(Duration::from_secs(20))).expect("a limit");
        let piece = [b'x'; 65536];
        // The server closes or responds long before the whole request is sent.
        let sent = (0..16_384).take_while(|_| stream.write_all(&piece).is_ok()).count();
        assert!(sent < 16_384, "a gigabyte was taken");
        let _ = stream.read(&mut [0; 100]);
    }
    until(&scene, &[ADDRESS], "the page again", |reply| reply.status == 200);

    // Send wrong passwords as fast as possible.
    let login = format!("{}/login", super::scene::SECURE);
    let wrong = ["--data", "user=ana", "--data", "password=guessed", login.as_str()];
    let replies: Vec<u16> = (0..30).map(|_| curl(&scene, &wrong).status).collect();
    assert!(replies.contains(&429) && !replies.contains(&303), "{replies:?}");
    assert!(memory(web(&scene, "pi").expect("it lives")) < MEMORY_MAX);
    quiet(&scene);
}

#[test]
fn a_failed_web_companion_affects_only_the_page() {
    use rustix::process::Signal;
    let scene = pair(PAGE);
    until(&scene, &[ADDRESS], "a page", |reply| reply.status == 200);
    for signal in [Signal::KILL, Signal::STOP] {
        let pid = web(&scene, "pi").expect("it lives");
        scene.node("pi").signal(pid, signal).expect("sent");
        scene.wait_status("pi", "the page is missing", |status| {
            let problems = status["problems"].as_array()?;
            let reported = |problem: &serde_json::Value| {
                problem.as_str().is_some_and(|text| text.contains("`latido desk`"))
            };
            problems.iter().any(reported).then_some(())
        });
        scene.wait("another desk", || web(&scene, "pi").filter(|new| *new != pid));
        until(&scene, &[ADDRESS], "the page again", |reply| reply.status == 200);
    }
    scene.settled("web", "pi");
    assert!(!scene.log("laptop").contains(" is late"), "{}", scene.log("laptop"));
}

#[test]
fn a_request_with_a_retired_key_is_rejected() {
    let scene = pair(PAGE);
    let engine = Client::connect(&scene.node("pi").runtime_dir());
    let (number, key) = engine.and_then(|mut it| it.web()).expect("root may ask").keys[0];
    // The companions' message format: key number, nonce, tag and request.
    let (nonce, mut question) = ([0; 24], *b"{}");
    let tag = XChaCha20Poly1305::new(&key.into())
        .encrypt_inout_detached(&nonce.into(), b"question", question.as_mut_slice().into())
        .expect("it is short");
    let file = scene.lab.dir().join("question");
    std::fs::write(&file, [&[number][..], &nonce, &tag, &question].concat()).expect("written");
    let ask = [&format!("{ADDRESS}/exchange"), "--data-binary", &format!("@{}", file.display())];
    until(&scene, &ask, "an answer", |reply| reply.status == 200);
    scene.change_keys();
    until(&scene, &ask, "a refusal", |reply| reply.status == 403);
}
