//! A client for a node's daemon through its control socket.
use super::error::{ErrorContext, LabError, LabResult};
use super::node::Node;
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Read, Write};
use std::os::unix::net::UnixStream;
use std::time::Duration;

/// The maximum size of a reply, in bytes.
const REPLY_MAX: u64 = 1 << 20;
/// The reply timeout. Long, because a command is answered only when it finishes, and a switchover
/// may run slow scripts.
const TIMEOUT: Duration = Duration::from_secs(60);

impl Node {
    /// Sends a request to the daemon's control socket and returns its reply.
    ///
    /// # Errors
    /// When there is no daemon or it does not answer in JSON.
    pub fn ask(&self, request: &Value) -> LabResult<Value> {
        let path = self.runtime_dir().join("control.sock");
        let doing = || format!("asking the daemon of {}", self.name());
        let mut stream = UnixStream::connect(&path).doing(doing())?;
        stream.set_read_timeout(Some(TIMEOUT)).doing(doing())?;
        stream.set_write_timeout(Some(TIMEOUT)).doing(doing())?;
        let mut line = request.to_string();
        line.push('\n');
        stream.write_all(line.as_bytes()).doing(doing())?;
        let mut reply = String::new();
        BufReader::new(stream.take(REPLY_MAX)).read_line(&mut reply).doing(doing())?;
        serde_json::from_slice(reply.as_bytes()).doing(format!("{}: reply {reply:?}", doing()))
    }

    /// The daemon's status, as printed by `latido status --json`.
    ///
    /// # Errors
    /// As [`Node::ask`].
    pub fn status(&self) -> LabResult<Value> {
        let reply = self.ask(&json!({ "command": "status" }))?;
        // Accept the status with or without an enclosing object.
        match reply.get("status") {
            Some(status) => Ok(status.clone()),
            None if reply.get("nodes").is_some() => Ok(reply),
            None => Err(LabError::new(format!("{}: no status: {reply}", self.name()))),
        }
    }

    /// The owner of a group according to this node; `None` if there is none or the daemon does not
    /// answer.
    pub fn owner(&self, group: &str) -> Option<String> {
        let status = self.status().ok()?;
        let groups = status.get("groups")?.as_array()?;
        let found =
            groups.iter().find(|one| one.get("name").and_then(Value::as_str) == Some(group));
        found?.get("owner")?.as_str().map(str::to_owned)
    }
}
