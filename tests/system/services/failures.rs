//! Tests in which each server is killed, stopped, deadlocked and misconfigured in turn.
use super::scene::{NGINX, SERVERS, Servers};
use rustix::process::Signal;

#[test]
fn a_server_is_restarted_and_then_moved_for_each_kind_of_failure() {
    let all = Servers::running(&SERVERS);
    for server in &SERVERS {
        all.signal("pi", server, Signal::KILL);
    }
    for server in &SERVERS {
        all.restarted("pi", server, 1);
        all.wait_for(server);
    }
    // The servers' ports are still open, but nothing responds.
    for server in &SERVERS {
        all.signal("pi", server, Signal::STOP);
    }
    for server in &SERVERS {
        all.restarted("pi", server, 2);
        all.wait_for(server);
    }
    // Corrupt the servers' configuration files, which has no effect until the next start.
    for server in &SERVERS {
        all.0.write("pi", &format!("etc/{}", server.file), "this is } no configuration {\n");
        all.signal("pi", server, Signal::KILL);
    }
    for server in &SERVERS {
        all.0.settled(server.name, "laptop");
        all.wait_for(server);
    }
    // The cause is logged on the affected node.
    let log = all.0.log("pi");
    for server in &SERVERS {
        let words = format!("{}/", server.name);
        let line =
            log.lines().find(|line| line.contains(&words) && line.contains("moves to another"));
        assert!(line.is_some(), "{}: {log}", server.name);
    }
}

#[test]
fn a_server_that_takes_connections_and_never_answers_is_restarted() {
    let all = Servers::running(&[NGINX]);
    let before = all.processes("pi", &NGINX);
    let worker = before.last().expect("a worker");
    assert!(before.len() > 1, "{before:?}");
    all.0.lab.node("pi").signal(worker.pid, Signal::STOP).expect("stopped");
    all.restarted("pi", &NGINX, 1);
    all.wait_for(&NGINX);
    let now = all.processes("pi", &NGINX);
    assert!(now.iter().all(|one| before.iter().all(|old| old.pid != one.pid)), "{now:?}");
}
