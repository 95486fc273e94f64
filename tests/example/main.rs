//! A takeover between two processes that run examples/udp_pair.rs on the loopback interface.
//!
//! Cargo gives tests no path to an example's binary, so this test includes the source and starts
//! copies of itself as the nodes.
use std::io::{BufRead, BufReader};
use std::net::UdpSocket;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, Sender};
use std::time::{Duration, Instant};

#[allow(dead_code, reason = "its `main` is not called")]
#[path = "../../examples/udp_pair.rs"]
mod udp_pair;

/// The environment variable that turns this test into a node, and holds its arguments.
const ARGUMENTS: &str = "LATIDO_EXAMPLE_ARGUMENTS";

/// A node, which is killed when dropped.
struct Node(Child);

impl Node {
    fn start(me: usize, addresses: &[String; 2], lines: Sender<(usize, String)>) -> Node {
        let mut child = Command::new(std::env::current_exe().unwrap())
            .args(["the_standby_takes_over", "--nocapture"])
            .env(ARGUMENTS, format!("{me} {} {}", addresses[me], addresses[1 - me]))
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let output = BufReader::new(child.stdout.take().unwrap());
        std::thread::spawn(move || {
            output.lines().map_while(Result::ok).try_for_each(|line| lines.send((me, line)))
        });
        Node(child)
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
fn the_standby_takes_over_when_the_owner_is_killed() {
    if let Ok(arguments) = std::env::var(ARGUMENTS) {
        let Err(error) = udp_pair::run(&arguments.split(' ').map(String::from).collect::<Vec<_>>());
        panic!("{error}");
    }
    let addresses = [(); 2]
        .map(|()| UdpSocket::bind("127.0.0.1:0").unwrap())
        .map(|socket| socket.local_addr().unwrap().to_string());
    let (sender, lines) = mpsc::channel();
    let [owner, _standby] = [0, 1].map(|me| Node::start(me, &addresses, sender.clone()));

    let deadline = Instant::now() + Duration::from_secs(30);
    let mut lines = std::iter::from_fn(|| {
        lines.recv_timeout(deadline.checked_duration_since(Instant::now())?).ok()
    })
    .inspect(|(node, line)| println!("node {node}: {line}"));

    // Four lines take longer than `dead`, so heartbeats must be keeping the standby back.
    let servers = lines.by_ref().filter(|(_, line)| line == "serving").map(|(node, _)| node);
    assert_eq!(servers.take(4).collect::<Vec<_>>(), [0; 4]);

    drop(owner);
    assert!(lines.any(|(node, line)| node == 1 && line.starts_with("NodeDead")));
    assert!(lines.any(|(node, line)| node == 1 && line == "serving"));
}
