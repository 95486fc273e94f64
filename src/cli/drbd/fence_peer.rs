//! `latido drbd fence-peer`: DRBD's handler. It forwards DRBD's request to the daemon, and exits
//! with the code that the daemon returns.
use crate::cli::durations;
use latido_storage::drbd::{HANDLER_SOCKET, OUTDATED, UNFENCED};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::time::{Duration, Instant};

/// Time allowed for the engine to restart after a reload or a crash.
const RESTART: Duration = Duration::from_secs(3);
const PAUSE: Duration = Duration::from_millis(100);
/// The longest wait without `--timeout`; drbdadm itself gives up after ten minutes.
const LONGEST: Duration = Duration::from_secs(300);
/// Maximum size of a reply, in bytes.
const ANSWER_MAX: u64 = 4096;

/// The same arguments as Heartbeat's `drbd-peer-outdater`.
#[derive(clap::Args, Clone, Debug, Default)]
pub(in crate::cli) struct FencePeerArgs {
    /// The DRBD resource [default: from DRBD's environment variables].
    #[arg(short, long, value_name = "NAME")]
    resource: Option<String>,
    /// The disconnected node [default: from DRBD's environment variables].
    #[arg(short, long, value_name = "NODE")]
    peer: Option<String>,
    /// How long to wait for the node [default: 30 s more than the dead time].
    #[arg(short, long, value_name = "TIME", value_parser = durations::seconds)]
    timeout: Option<u32>,
}

/// Runs the handler. Returns the exit code for DRBD, and the reason.
pub(in crate::cli) fn run(args: &FencePeerArgs, runtime: &Path) -> (u8, String) {
    let variable = |name: &str| std::env::var(name).ok().filter(|value| !value.is_empty());
    let resource = args.resource.clone().or_else(|| variable("DRBD_RESOURCE"));
    let Some(resource) = resource.filter(|name| name.split_whitespace().eq([name.as_str()])) else {
        let why = "DRBD_RESOURCE is missing or invalid: this command is meant to be run by DRBD. \
                   Add it to the resource's `handlers`, or pass --resource NAME";
        return (UNFENCED, why.to_owned());
    };
    if super::serve::is_running(runtime, &resource) {
        return (OUTDATED, format!("an administrator has chosen the local copy of {resource}"));
    }
    // DRBD 9 identifies its peer by node ID.
    let numbered = || variable(&format!("DRBD_NODE_ID_{}", variable("DRBD_PEER_NODE_ID")?));
    let peer = args.peer.clone().or_else(numbered).or_else(|| variable("DRBD_PEER"));
    let seconds = args.timeout.unwrap_or(0);
    let line = format!("{resource} {seconds} {}\n", peer.unwrap_or_default());
    let limit = if seconds == 0 { LONGEST } else { Duration::from_secs(seconds.into()) + RESTART };
    let (path, end) = (runtime.join(HANDLER_SOCKET), Instant::now() + limit);
    let mut missed = None;
    loop {
        let asked = UnixStream::connect(&path).and_then(|stream| {
            missed = None;
            ask(stream, &line, end)
        });
        let now = Instant::now();
        match asked {
            Ok(answer) => return answer,
            Err(_) if now < end && now - *missed.get_or_insert(now) < RESTART => {
                std::thread::sleep(PAUSE);
            }
            Err(error) => {
                let why = format!(
                    "the peer of {resource} is not fenced: cannot reach the daemon at {}: \
                     {error}. Latido must be running here, with `{{ drbd = \"{resource}\" }}` in \
                     a group",
                    path.display()
                );
                return (UNFENCED, why);
            }
        }
    }
}

fn ask(mut stream: UnixStream, line: &str, end: Instant) -> io::Result<(u8, String)> {
    stream.set_read_timeout(Some(end.saturating_duration_since(Instant::now()).max(PAUSE)))?;
    stream.write_all(line.as_bytes())?;
    let mut answer = String::new();
    BufReader::new(stream.take(ANSWER_MAX)).read_line(&mut answer)?;
    let parts = answer.trim_end().split_once(' ');
    let answer = parts.and_then(|(code, why)| Some((code.parse().ok()?, why.to_owned())));
    answer.ok_or_else(|| io::ErrorKind::UnexpectedEof.into())
}

/// Entry point when invoked as Heartbeat's `drbd-peer-outdater`; parses the command line.
pub(in crate::cli) fn as_outdater(words: &[String], runtime: &Path) -> (u8, String) {
    #[derive(clap::Parser)]
    #[command(name = "drbd-peer-outdater", no_binary_name = true)]
    struct Outdater {
        #[command(flatten)]
        args: FencePeerArgs,
    }
    match <Outdater as clap::Parser>::try_parse_from(words) {
        Ok(outdater) => run(&outdater.args, runtime),
        Err(error) => (UNFENCED, error.to_string()),
    }
}
