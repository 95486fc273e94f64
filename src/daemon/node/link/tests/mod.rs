//! Tests of links against the real kernel, in network namespaces (as root) and on pseudo-terminals.
mod as_root;
mod serial;
mod turn;

use super::*;
use latido_config::{Link, Medium};
use latido_core::id::LinkId;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use std::time::{Duration, Instant};

/// A timeout that only a failing test reaches, even on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(20);

const TAG: u32 = 0x8A5C_1F03;
/// The filter of a link that two clusters share.
const FILTER: HeaderFilter = HeaderFilter::new(1, &[0x0102_0304, TAG]);

fn link(name: &str, medium: Medium) -> Link {
    Link::new(name, medium)
}

/// A frame of `len` bytes with our header, identified by `mark`.
fn frame(mark: u64, len: usize) -> Vec<u8> {
    let mut frame = vec![1, 1];
    frame.extend(TAG.to_le_bytes());
    frame.push(0);
    frame.extend(7u64.to_le_bytes());
    frame.extend(mark.to_le_bytes());
    frame.resize(len.max(frame.len()), 0x5A);
    frame.truncate(len);
    frame
}

/// Waits until `fd` is readable. Returns false on timeout.
fn readable(fd: BorrowedFd<'_>, max_wait: Duration) -> bool {
    let mut polled = [PollFd::new(&fd, PollFlags::IN)];
    let timeout = Timespec {
        tv_sec: max_wait.as_secs().try_into().expect("small"),
        tv_nsec: max_wait.subsec_nanos().into(),
    };
    poll(&mut polled, Some(&timeout)).expect("poll") > 0
}

/// Waits for the next frame, or for the loss of the link.
fn await_frame(port: &mut Port) -> Result<Vec<u8>, LossCause> {
    let end = Instant::now() + TIMEOUT;
    let mut buffer = [0; FRAME_MAX];
    loop {
        match port.receive(&mut buffer) {
            Received::Frame(len) => return Ok(buffer[..len].to_vec()),
            Received::Lost(loss) => return Err(loss),
            Received::Lines(_) => {}
            Received::Nothing => {
                let left = end.saturating_duration_since(Instant::now());
                let came = !left.is_zero() && readable(port.fd(), left);
                assert!(came, "nothing came on {port:?}");
            }
        }
    }
}

/// All frames received so far.
fn drain(port: &mut Port) -> Vec<Vec<u8>> {
    let mut buffer = [0; FRAME_MAX];
    let mut found = Vec::new();
    while let Received::Frame(len) = port.receive(&mut buffer) {
        found.push(buffer[..len].to_vec());
    }
    found
}

/// Waits for the opener's next result.
fn await_opened(opener: &mut Opener) -> (LinkId, Result<Port, OpenError>) {
    let end = Instant::now() + TIMEOUT;
    loop {
        if let Some(opened) = opener.take() {
            return opened;
        }
        let left = end.saturating_duration_since(Instant::now());
        assert!(readable(opener.fd(), left), "the opener has nothing");
    }
}
