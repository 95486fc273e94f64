//! A scripted TCP server on loopback, for one client.
use crate::{CheckError, CheckResult};
use latido_platform::signal::uninterrupted;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::thread::JoinHandle;
use std::time::Duration;

/// A step of the script. The server disconnects after the last one.
#[derive(Clone, Copy, Debug)]
pub(super) enum MockStep {
    Send(&'static str),
    /// Reads once from the client.
    Receive,
    Pause(Duration),
    /// Reads until the client disconnects.
    Silence,
    /// Repeats these bytes until the client disconnects.
    Forever(&'static [u8]),
}

pub(super) struct Mock {
    port: u16,
    server: JoinHandle<String>,
}

impl Mock {
    pub(super) fn start(steps: &[MockStep]) -> Mock {
        let (listener, port) = listen();
        let steps = steps.to_vec();
        let server = std::thread::spawn(move || {
            let (mut client, _) = listener.accept().expect("a client");
            client.set_read_timeout(Some(Duration::from_secs(10))).expect("a limit");
            let mut received = Vec::new();
            steps.into_iter().for_each(|step| perform(step, &mut client, &mut received));
            String::from_utf8_lossy(&received).into_owned()
        });
        Mock { port, server }
    }

    pub(super) fn port(&self) -> u16 {
        self.port
    }

    /// Waits for the script to end, and returns what the client sent.
    pub(super) fn received(self) -> String {
        self.server.join().expect("no panic")
    }
}

/// Drops the message id, so that results are compared by their English text.
pub(super) fn english(answer: CheckResult) -> CheckResult {
    match answer {
        Ok(summary) => Ok(summary.as_str().into()),
        Err(CheckError::Bad(why)) => Err(CheckError::Bad(why.as_str().into())),
        Err(CheckError::NotRun(why)) => Err(CheckError::NotRun(why.as_str().into())),
    }
}

pub(super) fn closed_port() -> u16 {
    listen().1
}

fn listen() -> (TcpListener, u16) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port of loopback");
    let port = listener.local_addr().expect("its address").port();
    (listener, port)
}

fn perform(step: MockStep, client: &mut TcpStream, received: &mut Vec<u8>) {
    match step {
        // The client may already have disconnected.
        MockStep::Send(words) => _ = client.write_all(words.as_bytes()),
        MockStep::Receive => {
            let mut part = [0; 4096];
            let length = uninterrupted(|| client.read(&mut part)).unwrap_or(0);
            received.extend_from_slice(&part[..length]);
        }
        MockStep::Pause(time) => std::thread::sleep(time),
        MockStep::Silence => _ = client.read_to_end(received),
        MockStep::Forever(words) => while client.write_all(words).is_ok() {},
    }
}
