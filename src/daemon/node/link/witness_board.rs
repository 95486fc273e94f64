//! The serial connection for provisioning a witness board: unencrypted requests and replies.
use super::OpenFailure;
use super::serial::{check_device, explain, open_tty};
use latido_config::Flow;
use latido_core::framing::{Deframer, ENCODED_MAX, encode};
use latido_core::limits::FRAME_MAX;
use latido_core::provision::{self, BoardAnswer, BoardIdentity, BoardRequest};
use serialport::TTYPort;
use std::io::{ErrorKind, Read, Write};
use std::path::Path;
use std::time::{Duration, Instant};

/// Retry interval for unanswered requests.
const AGAIN: Duration = Duration::from_millis(300);
/// Timeout for a board to boot and reply. It replies even while it may not vote yet.
const TIMEOUT: Duration = Duration::from_secs(10);
const PIECE: usize = 256;

/// A serial connection to a witness board.
pub struct BoardCable {
    port: TTYPort,
    deframer: Box<Deframer>,
    question: u32,
}

impl BoardCable {
    /// Opens the device.
    ///
    /// # Errors
    /// A message with the cause and a suggested fix.
    pub fn open(device: &Path, baud: u32) -> Result<BoardCable, String> {
        check_device(device).map_err(|why| describe_failure(&why))?;
        let path = device.to_str().ok_or("the device's path is not UTF-8")?;
        let builder = serialport::new(path, baud).timeout(Duration::from_millis(50));
        let port = open_tty(builder, Flow::None)
            .map_err(|error| describe_failure(&explain(device, baud, &error)))?;
        Ok(BoardCable { port, deframer: Box::new(Deframer::new()), question: std::process::id() })
    }

    /// Polls the board's identity until `known` accepts it.
    ///
    /// # Errors
    /// No acceptable reply arrived.
    pub fn identity(
        &mut self,
        known: impl Fn(&BoardIdentity) -> bool,
    ) -> Result<BoardIdentity, String> {
        let end = Instant::now() + TIMEOUT;
        let mut other = None;
        while Instant::now() < end {
            self.question = self.question.wrapping_add(1);
            let question = self.question;
            match self.ask(&BoardRequest::Identify(question), AGAIN)? {
                Some(BoardAnswer::Identity(identity)) if identity.question == question => {
                    if known(&identity) {
                        return Ok(identity);
                    }
                    other = Some(identity);
                    std::thread::sleep(Duration::from_millis(50));
                }
                Some(BoardAnswer::What) => {
                    return Err(
                        "the board uses another protocol version: flash the firmware for this \
                         version of latido"
                            .into(),
                    );
                }
                _ => {}
            }
        }
        Err(match other {
            Some(_) => "unexpected reply from the board: erase it and try again",
            None => {
                "no reply from the board: check the device, baud rate, power and firmware, and \
                 that TX and RX are crossed"
            }
        }
        .into())
    }

    /// Sends a request once, and returns the reply if it arrives within `wait`.
    ///
    /// # Errors
    /// The serial connection is lost.
    pub fn ask(
        &mut self,
        request: &BoardRequest,
        wait: Duration,
    ) -> Result<Option<BoardAnswer>, String> {
        let (mut frame, mut line) = ([0; FRAME_MAX], [0; ENCODED_MAX]);
        let len = provision::encode(request, &mut frame)
            .and_then(|len| encode(frame.get(..len)?, &mut line));
        let bytes = len.and_then(|len| line.get(..len)).ok_or("request too large for a frame")?;
        let lost = |error: std::io::Error| format!("serial line lost: {error}");
        self.port.write_all(bytes).map_err(lost)?;
        let end = Instant::now() + wait;
        let mut piece = [0; PIECE];
        while Instant::now() < end {
            let mut bytes = match self.port.read(&mut piece) {
                Ok(count) => piece.get(..count).unwrap_or_default(),
                Err(error) => match error.kind() {
                    ErrorKind::TimedOut | ErrorKind::WouldBlock | ErrorKind::Interrupted => {
                        continue;
                    }
                    _ => return Err(lost(error)),
                },
            };
            while let Some(frame) = self.deframer.push(&mut bytes) {
                // Skip encrypted frames: the board may already be voting.
                if let Some(Ok(answer)) = provision::decode(frame) {
                    return Ok(Some(answer));
                }
            }
        }
        Ok(None)
    }
}

fn describe_failure(obstacle: &OpenFailure) -> String {
    format!("{}; {}", obstacle.why, obstacle.fix)
}
