//! A server on loopback that does what a test tells it, with one client.
use crate::{CheckError, CheckResult};
use latido_platform::signal::uninterrupted;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::thread::JoinHandle;
use std::time::Duration;

/// What the server does, one after the other; then it hangs up.
#[derive(Clone, Copy, Debug)]
pub(super) enum Act {
    /// Sends this.
    Say(&'static str),
    /// Waits until the client has said something.
    Hear,
    /// Says nothing for so long.
    Pause(Duration),
    /// Says nothing until the client hangs up.
    Silence,
    /// Sends this again and again until the client hangs up.
    Forever(&'static [u8]),
}

pub(super) struct Mock {
    port: u16,
    server: JoinHandle<String>,
}

impl Mock {
    pub(super) fn start(acts: &[Act]) -> Mock {
        let (listener, port) = listen();
        let acts = acts.to_vec();
        let server = std::thread::spawn(move || {
            let (mut client, _) = listener.accept().expect("a client");
            client.set_read_timeout(Some(Duration::from_secs(10))).expect("a limit");
            let mut heard = Vec::new();
            acts.into_iter().for_each(|act| perform(act, &mut client, &mut heard));
            String::from_utf8_lossy(&heard).into_owned()
        });
        Mock { port, server }
    }

    pub(super) fn port(&self) -> u16 {
        self.port
    }

    /// All that the client has said.
    pub(super) fn heard(self) -> String {
        self.server.join().expect("no panic")
    }
}

/// An answer that equals any other with the same English text.
pub(super) fn english(answer: CheckResult) -> CheckResult {
    match answer {
        Ok(said) => Ok(said.as_str().into()),
        Err(CheckError::Bad(why)) => Err(CheckError::Bad(why.as_str().into())),
        Err(CheckError::NotAsked(why)) => Err(CheckError::NotAsked(why.as_str().into())),
    }
}

/// A port where nobody listens.
pub(super) fn closed_port() -> u16 {
    listen().1
}

fn listen() -> (TcpListener, u16) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port of loopback");
    let port = listener.local_addr().expect("its address").port();
    (listener, port)
}

fn perform(act: Act, client: &mut TcpStream, heard: &mut Vec<u8>) {
    match act {
        // The client may have heard enough.
        Act::Say(words) => _ = client.write_all(words.as_bytes()),
        Act::Hear => {
            let mut part = [0; 4096];
            let length = uninterrupted(|| client.read(&mut part)).unwrap_or(0);
            heard.extend_from_slice(&part[..length]);
        }
        Act::Pause(time) => std::thread::sleep(time),
        Act::Silence => _ = client.read_to_end(heard),
        Act::Forever(words) => while client.write_all(words).is_ok() {},
    }
}
