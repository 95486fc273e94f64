//! The connection to the engine's control socket: requests and their answers, and events in
//! between.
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

/// The engine answers within two seconds, even if it hangs.
const PATIENCE: Duration = Duration::from_secs(10);
/// Longest line of an answer, in bytes: enough for a report on 2,000 real servers.
const LINE_MAX: u64 = 4 << 20;

/// Who asks; one question at a time.
pub(super) struct EngineClient {
    connection: Mutex<EngineConn>,
}

struct EngineConn {
    writer: OwnedWriteHalf,
    answers: mpsc::Receiver<String>,
    /// Answers that will still come: some belong to questions that were given up.
    owed: u32,
}

/// Tells news from answers: only those have this field.
#[derive(Deserialize)]
struct PushMarker {
    more: Option<bool>,
}

impl EngineClient {
    /// Over an open connection. The second value gets the events that are asked for.
    ///
    /// # Errors
    /// The connection is none.
    pub(super) fn connect(
        connection: UnixStream,
    ) -> io::Result<(EngineClient, mpsc::Receiver<EventsReport>)> {
        connection.set_nonblocking(true)?;
        let (reader, writer) = tokio::net::UnixStream::from_std(connection)?.into_split();
        let (answers, answered) = mpsc::channel(4);
        let (news, events) = mpsc::channel(64);
        tokio::spawn(read(reader, answers, news));
        Ok((
            EngineClient {
                connection: Mutex::new(EngineConn { writer, answers: answered, owed: 0 }),
            },
            events,
        ))
    }

    /// Asks, and reads the answer.
    ///
    /// # Errors
    /// It was refused, or the engine has ended: why, and what to do.
    pub(super) async fn ask<T: DeserializeOwned>(
        &self,
        request: &ControlRequest,
    ) -> Result<T, Message> {
        let line = self.send(request).await?;
        let answer: ControlReply = read_json(&line)?;
        if answer.ok { read_json(&line) } else { Err(answer.refusal()) }
    }

    /// Has it do something; what it answers.
    pub(super) async fn order(&self, request: &ControlRequest) -> ControlReply {
        let answer = self.send(request).await.and_then(|line| read_json(&line));
        answer.unwrap_or_else(|why| ControlReply::refused(why, Message::default()))
    }

    /// Has events told from now on.
    ///
    /// # Errors
    /// The engine has ended.
    pub(super) async fn follow(&self, request: &ControlRequest) -> Result<(), Message> {
        write(&mut self.connection.lock().await.writer, request).await
    }

    async fn send(&self, request: &ControlRequest) -> Result<String, Message> {
        let mut talk = self.connection.lock().await;
        write(&mut talk.writer, request).await?;
        talk.owed += 1;
        let answer = async {
            loop {
                let line = talk.answers.recv().await?;
                talk.owed = talk.owed.saturating_sub(1);
                if talk.owed == 0 {
                    return Some(line);
                }
            }
        };
        let line = tokio::time::timeout(PATIENCE, answer).await.ok().flatten();
        line.ok_or_else(|| msg!(web_engine_silent))
    }
}

fn read_json<T: DeserializeOwned>(line: &str) -> Result<T, Message> {
    serde_json::from_str(line).map_err(|error| error.to_string().into())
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

/// Ends with the connection, and with it both channels.
async fn read(
    reader: OwnedReadHalf,
    answers: mpsc::Sender<String>,
    news: mpsc::Sender<EventsReport>,
) {
    let mut reader = BufReader::new(reader);
    loop {
        let mut line = String::new();
        let read = (&mut reader).take(LINE_MAX).read_line(&mut line).await;
        if !matches!(read, Ok(1..)) {
            return;
        }
        let is_news =
            serde_json::from_str::<PushMarker>(&line).is_ok_and(|news| news.more.is_some());
        if is_news {
            if let Ok(events) = serde_json::from_str(&line)
                && news.send(events).await.is_err()
            {
                return;
            }
        } else if answers.send(line).await.is_err() {
            return;
        }
    }
}
