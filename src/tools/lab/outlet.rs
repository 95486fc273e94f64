//! A simulated power strip, with which a fence command cuts a node's power.
//!
//! The fence command is the hidden subcommand `lab-outlet SOCKET`. As docs/fencing.md specifies, it
//! reads the action and the node from the environment and reports through its exit code.
use super::error::{ErrorContext, LabError, LabResult};
use std::io::{BufRead, BufReader, Write, stderr, stdout};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;

/// An outlet's reply: the text to print, or an error message.
pub type OutletAnswer = std::result::Result<String, String>;

/// The power strip's server. It stops when dropped.
#[derive(Debug)]
pub struct Outlets {
    path: PathBuf,
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Outlets {
    /// Listens on `path`, and calls `switch(action, node)` for one request at a time.
    ///
    /// # Errors
    /// The socket or the thread cannot be created.
    pub fn serve(
        path: &Path,
        mut switch: impl FnMut(&str, &str) -> OutletAnswer + Send + 'static,
    ) -> LabResult<Outlets> {
        let doing = || format!("opening {}", path.display());
        let listener = UnixListener::bind(path).doing(doing())?;
        let stop = Arc::new(AtomicBool::new(false));
        let stopping = Arc::clone(&stop);
        let thread = std::thread::Builder::new()
            .name("outlets".into())
            .spawn(move || {
                for stream in listener.incoming().flatten() {
                    if stopping.load(Ordering::Acquire) {
                        return;
                    }
                    // Ignore clients that disconnect early.
                    let _ = handle_request(&stream, &mut switch);
                }
            })
            .doing(doing())?;
        Ok(Outlets { path: path.to_owned(), stop, thread: Some(thread) })
    }
}

impl Drop for Outlets {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Release);
        let _ = UnixStream::connect(&self.path);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

fn handle_request(
    mut stream: &UnixStream,
    switch: &mut impl FnMut(&str, &str) -> OutletAnswer,
) -> std::io::Result<()> {
    let mut line = String::new();
    BufReader::new(stream).read_line(&mut line)?;
    // The request is incomplete if its sender lost power while writing it.
    let Some((action, node)) = line.strip_suffix('\n').and_then(|line| line.split_once(' ')) else {
        return Ok(());
    };
    let reply = match switch(action, node) {
        Ok(word) => format!("ok {word}\n"),
        Err(why) => format!("no {why}\n"),
    };
    stream.write_all(reply.as_bytes())
}

/// Runs the command. `args` are those after the hidden subcommand: the socket comes first.
pub fn main(mut args: impl Iterator<Item = String>) -> ExitCode {
    match send_request(args.next()) {
        Ok(word) => {
            let _ = writeln!(stdout(), "{word}");
            ExitCode::SUCCESS
        }
        Err(why) => {
            let _ = writeln!(stderr(), "outlet: {why}");
            ExitCode::FAILURE
        }
    }
}

fn send_request(socket: Option<String>) -> LabResult<String> {
    let socket = socket.ok_or_else(|| LabError::new("usage: lab-outlet SOCKET"))?;
    let word = |name: &str| std::env::var(name).doing(format!("reading {name}"));
    let request = format!("{} {}\n", word("LATIDO_ACTION")?, word("LATIDO_NODE")?);
    let mut stream = UnixStream::connect(&socket).doing(format!("asking {socket}"))?;
    stream.write_all(request.as_bytes()).doing("asking")?;
    let mut reply = String::new();
    BufReader::new(stream).read_line(&mut reply).doing("waiting for the answer")?;
    match reply.trim_end().split_once(' ') {
        Some(("ok", word)) => Ok(word.to_owned()),
        Some(("no", why)) => Err(LabError::new(why)),
        _ => Err(LabError::new("no answer")),
    }
}
