//! TCP and UDP exchanges whose protocol the caller implements.
use crate::connect::{self, TimedStream};
use crate::outcome::{CheckError, CheckLimit};
use std::io::{self, BufRead, BufReader, Write};
use std::net::SocketAddr;

/// A TCP connection whose reads and writes fail at the check's deadline.
pub struct Dialogue {
    reader: BufReader<TimedStream>,
    limit: CheckLimit,
}

impl Dialogue {
    /// Connects to the host's first IPv4 address, as mon's monitors do. Uses IPv6 if the host has
    /// no IPv4 address.
    ///
    /// # Errors
    /// The connection fails or times out.
    pub fn open((host, port): (&str, u16), limit: CheckLimit) -> Result<Dialogue, CheckError> {
        let first = connect::resolve(host, port, limit)?.into_iter().find(SocketAddr::is_ipv4);
        let address = first.map_or_else(|| host.to_owned(), |it| it.ip().to_string());
        Ok(Dialogue { reader: connect::reader(TimedStream::open(&address, port, limit)?), limit })
    }

    /// Sends these bytes. If the server has disconnected, the next read shows it.
    pub fn say(&mut self, words: &[u8]) {
        let _ = self.reader.get_mut().write_all(words);
    }

    /// The next line with its line ending, or its first 4 KiB; empty after a disconnect.
    ///
    /// # Errors
    /// A timeout.
    pub fn line(&mut self) -> Result<Vec<u8>, CheckError> {
        let line = connect::line(&mut self.reader).map(Option::unwrap_or_default);
        line.or_else(|error| self.ended(&error))
    }

    /// The next available bytes; empty after a disconnect.
    ///
    /// # Errors
    /// A timeout.
    pub fn bytes(&mut self) -> Result<Vec<u8>, CheckError> {
        let bytes = self.reader.fill_buf().map(<[u8]>::to_vec);
        self.reader.consume(bytes.as_ref().map_or(0, Vec::len));
        bytes.or_else(|error| self.ended(&error))
    }

    fn ended(&self, error: &io::Error) -> Result<Vec<u8>, CheckError> {
        match error.kind() {
            io::ErrorKind::ConnectionReset | io::ErrorKind::BrokenPipe => Ok(Vec::new()),
            _ => Err(self.limit.failure(error)),
        }
    }
}

/// Repeats a UDP request until `is_answer` accepts a response, and returns that.
///
/// # Errors
/// The port is closed, or the request times out.
pub fn exchange(
    server: (&str, u16),
    request: &[u8],
    limit: CheckLimit,
    is_answer: &mut dyn FnMut(&[u8]) -> bool,
) -> Result<Vec<u8>, CheckError> {
    connect::exchange(server, request, limit, |reply| is_answer(reply).then(|| reply.to_vec()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::wait_until;
    use rustix::process::{Pid, Signal, kill_process};
    use std::io::Read;
    use std::net::TcpListener;
    use std::process::{Command, Stdio};
    use std::time::Duration;

    /// Whether all threads of a process are in this state, as /proc names it.
    fn all_threads_are(pid: u32, state: char) -> bool {
        let threads = std::fs::read_dir(format!("/proc/{pid}/task")).expect("its threads");
        let mut states =
            threads.flatten().map(|one| std::fs::read_to_string(one.path().join("stat")));
        states.all(|stat| stat.is_ok_and(|stat| stat.contains(&format!(") {state} "))))
    }

    /// The test re-runs itself as the client, in a separate process that can be suspended.
    #[test]
    fn a_check_that_is_stopped_and_continued_still_gets_its_answer() {
        const PORT: &str = "LATIDO_TEST_PORT";
        if let Ok(port) = std::env::var(PORT) {
            let server = ("127.0.0.1", port.parse().expect("a port"));
            let limit = CheckLimit::within(Duration::from_secs(30));
            let mut dialogue = Dialogue::open(server, limit).expect("connected");
            dialogue.say(b"?");
            assert_eq!(dialogue.bytes(), Ok(b"!".to_vec()));
            return;
        }
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        listener.set_nonblocking(true).expect("set");
        let client = Command::new(std::env::current_exe().expect("this program"))
            .args(["--exact", std::thread::current().name().expect("this test")])
            .env(PORT, listener.local_addr().expect("bound").port().to_string())
            .stdout(Stdio::piped())
            .spawn()
            .expect("started");
        let (mut stream, _) =
            latido_testing::wait_for(Duration::from_secs(30), "the client", || {
                listener.accept().ok()
            });
        stream.read_exact(&mut [0]).expect("its request");
        let pid = Pid::from_child(&client);
        wait_until("it waits for the answer", || all_threads_are(client.id(), 'S'));
        kill_process(pid, Signal::STOP).expect("stopped");
        wait_until("it is stopped", || all_threads_are(client.id(), 'T'));
        kill_process(pid, Signal::CONT).expect("continued");
        stream.write_all(b"!").expect("answered");
        let output = client.wait_with_output().expect("ended");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
    }
}
