//! The connection to the engine's control socket, which carries requests, replies and events.
use latido_api::{ControlReply, ControlRequest, EventsReport};
use latido_messages::{Message, msg};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::io;
use std::os::unix::net::UnixStream;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};
use tokio::sync::{Mutex, mpsc};

/// Timeout for a reply. The control server replies within two seconds even if the engine hangs.
const TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum length of a reply line, in bytes. Enough for a report on 2,000 real servers.
const LINE_MAX: u64 = 4 << 20;

/// An asynchronous client that sends one request at a time.
pub(super) struct EngineClient {
    connection: Mutex<EngineConn>,
}

struct EngineConn {
    writer: OwnedWriteHalf,
    answers: mpsc::Receiver<String>,
    /// Outstanding replies, including those to requests that timed out or were cancelled.
    outstanding: u32,
}

/// Distinguishes event batches from replies: only batches have this field.
#[derive(Deserialize)]
struct PushMarker {
    more: Option<bool>,
}

impl EngineClient {
    /// Wraps an open connection. The receiver gets events after [`EngineClient::follow`].
    ///
    /// # Errors
    /// The socket cannot be used asynchronously.
    pub(super) fn connect(
        connection: UnixStream,
    ) -> io::Result<(EngineClient, mpsc::UnboundedReceiver<EventsReport>)> {
        connection.set_nonblocking(true)?;
        let (reader, writer) = tokio::net::UnixStream::from_std(connection)?.into_split();
        let (answers, answered) = mpsc::channel(4);
        // The reader must never wait for room: the consumer may be waiting for a reply behind it.
        let (batches, events) = mpsc::unbounded_channel();
        tokio::spawn(read(reader, answers, batches));
        Ok((
            EngineClient {
                connection: Mutex::new(EngineConn { writer, answers: answered, outstanding: 0 }),
            },
            events,
        ))
    }

    /// Sends a request, and parses the reply.
    ///
    /// # Errors
    /// The request was refused, or the engine does not respond.
    pub(super) async fn ask<T: DeserializeOwned>(
        &self,
        request: &ControlRequest,
    ) -> Result<T, Message> {
        let line = self.send(request).await?;
        let answer: ControlReply = read_json(&line)?;
        if answer.ok { read_json(&line) } else { Err(answer.refusal()) }
    }

    /// Sends a command. A connection error is returned as a refusal.
    pub(super) async fn order(&self, request: &ControlRequest) -> ControlReply {
        let answer = self.send(request).await.and_then(|line| read_json(&line));
        answer.unwrap_or_else(|why| ControlReply::refused(why, Message::default()))
    }

    /// Subscribes to events.
    ///
    /// # Errors
    /// The engine has exited.
    pub(super) async fn follow(&self, request: &ControlRequest) -> Result<(), Message> {
        write(&mut self.connection.lock().await.writer, request).await
    }

    async fn send(&self, request: &ControlRequest) -> Result<String, Message> {
        let mut connection = self.connection.lock().await;
        write(&mut connection.writer, request).await?;
        connection.outstanding += 1;
        let answer = async {
            loop {
                let line = connection.answers.recv().await?;
                connection.outstanding = connection.outstanding.saturating_sub(1);
                if connection.outstanding == 0 {
                    return Some(line);
                }
            }
        };
        let line = tokio::time::timeout(TIMEOUT, answer).await.ok().flatten();
        line.ok_or_else(|| msg!(web_engine_silent))
    }
}

fn read_json<T: DeserializeOwned>(line: &str) -> Result<T, Message> {
    serde_json::from_slice(line.as_bytes()).map_err(|error| error.to_string().into())
}

async fn write(writer: &mut OwnedWriteHalf, request: &ControlRequest) -> Result<(), Message> {
    let mut line = serde_json::to_vec(request).map_err(|error| error.to_string())?;
    line.push(b'\n');
    if line.len() > latido_api::protocol::REQUEST_MAX {
        return Err(msg!(web_request_too_long));
    }
    let written = writer.write_all(&line).await;
    written.map_err(|_| msg!(web_engine_ended))
}

/// Dispatches incoming lines to the two channels, and closes them when the connection ends.
async fn read(
    reader: OwnedReadHalf,
    answers: mpsc::Sender<String>,
    batches: mpsc::UnboundedSender<EventsReport>,
) {
    let mut reader = BufReader::new(reader);
    loop {
        let mut line = String::new();
        let read = (&mut reader).take(LINE_MAX).read_line(&mut line).await;
        if !matches!(read, Ok(1..)) {
            return;
        }
        let is_batch = serde_json::from_slice::<PushMarker>(line.as_bytes())
            .is_ok_and(|marker| marker.more.is_some());
        if is_batch {
            if let Ok(events) = serde_json::from_slice(line.as_bytes())
                && batches.send(events).is_err()
            {
                return;
            }
        } else if answers.send(line).await.is_err() {
            return;
        }
    }
}
