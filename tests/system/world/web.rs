//! A mock web server on the client's machine.
use super::Scene;
use latido_lab::CLIENT;
use latido_lab::namespace::Namespace;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// The `Retry-After` of a response with status 429.
pub const RETRY_AFTER: Duration = Duration::from_secs(12);

/// A received request.
#[derive(Clone, Debug)]
pub struct Request {
    /// The method and target, such as `GET /path?query`.
    pub line: String,
    /// The headers, with lower-case names.
    pub head: Vec<(String, String)>,
    pub body: String,
    /// The client's address.
    pub from: String,
    /// The status of the response.
    pub status: u16,
    /// When it arrived.
    pub at: Instant,
}

impl Request {
    /// The path and query.
    pub fn path(&self) -> &str {
        self.line.split(' ').nth(1).unwrap_or_default()
    }

    /// A header's value, or an empty string.
    pub fn head(&self, name: &str) -> &str {
        self.head.iter().find(|(known, _)| known == name).map_or("", |(_, value)| value)
    }
}

/// The server, which runs until the test ends.
#[derive(Clone)]
pub struct Web(Arc<Mutex<Vec<Request>>>);

impl Web {
    /// Responds to each request with the status and body from `answer`. Status 0 closes the
    /// connection.
    pub fn start(
        scene: &Scene,
        port: u16,
        answer: impl FnMut(&Request) -> (u16, String) + Send + 'static,
    ) -> Web {
        Web::in_namespace(scene.lab.client(CLIENT), port, answer)
    }

    /// Like [`Web::start`], on any machine.
    pub fn in_namespace(
        machine: &Namespace,
        port: u16,
        mut answer: impl FnMut(&Request) -> (u16, String) + Send + 'static,
    ) -> Web {
        let bind = move || TcpListener::bind((Ipv4Addr::UNSPECIFIED, port)).expect("a port");
        let listener = machine.run(bind);
        let web = Web(Arc::default());
        let got = web.0.clone();
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let Some(mut request) = read(&stream) else { continue };
                let (status, text) = answer(&request);
                request.status = status;
                let length = text.len();
                let pause = format!("Retry-After: {}\r\n", RETRY_AFTER.as_secs());
                let pause = if status == 429 { &*pause } else { "" };
                let head =
                    format!("HTTP/1.1 {status} it\r\n{pause}Content-Length: {length}\r\n\r\n");
                // Record it before responding, because the test may look right after the response.
                got.lock().expect("no panic").push(request);
                if status > 0 {
                    let _ = (&stream).write_all((head + &text).as_bytes());
                }
            }
        });
        web
    }

    /// All requests so far.
    pub fn got(&self) -> Vec<Request> {
        self.0.lock().expect("no panic").clone()
    }
}

/// Reads a request. Returns `None` if it is incomplete.
fn read(stream: &TcpStream) -> Option<Request> {
    let from = stream.peer_addr().ok()?.ip().to_string();
    let mut reader = BufReader::new(stream);
    let mut line = String::new();
    reader.read_line(&mut line).ok().filter(|_| line.ends_with('\n'))?;
    let line = line.trim_end().trim_end_matches(" HTTP/1.1").to_owned();
    let (head, body) = Default::default();
    let mut got = Request { line, head, body, from, status: 0, at: Instant::now() };
    loop {
        let mut line = String::new();
        reader.read_line(&mut line).ok().filter(|_| line.ends_with('\n'))?;
        let Some((name, value)) = line.trim().split_once(':') else { break };
        got.head.push((name.to_ascii_lowercase(), value.trim().to_owned()));
    }
    let mut body = vec![0; got.head("content-length").parse().unwrap_or(0)];
    reader.read_exact(&mut body).ok()?;
    got.body = String::from_utf8(body).ok()?;
    Some(got)
}
