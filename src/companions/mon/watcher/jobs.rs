//! The watcher's connection to the executor. Any thread can submit a job and wait for its result.
use super::spawn;
use crate::executor::ExecJob;
use crate::scheduler::RunResult;
use latido_platform::thread::lock;
use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::os::unix::net::UnixStream;
use std::sync::{Arc, Condvar, Mutex, PoisonError};

pub(super) struct ExecutorClient {
    /// The connection, and the number of the last job.
    writer: Mutex<(UnixStream, u64)>,
    done: Arc<(Mutex<JobResults>, Condvar)>,
}

#[derive(Default)]
struct JobResults {
    /// Results by job number, until they are fetched.
    outcomes: BTreeMap<u64, RunResult>,
    /// The executor has exited.
    gone: bool,
}

impl ExecutorClient {
    pub(super) fn at(stream: UnixStream) -> Result<ExecutorClient, String> {
        let reader = BufReader::new(stream.try_clone().map_err(|error| error.to_string())?);
        let done = Arc::new((Mutex::new(JobResults::default()), Condvar::new()));
        let shared = done.clone();
        let read = move || {
            for line in reader.split(b'\n').map_while(Result::ok) {
                let Ok((number, outcome)) = serde_json::from_slice(&line) else { break };
                lock(&shared.0).outcomes.insert(number, outcome);
                shared.1.notify_all();
            }
            lock(&shared.0).gone = true;
        };
        spawn("keeper", read).then_some(()).ok_or("cannot start a thread")?;
        Ok(ExecutorClient { writer: Mutex::new((stream, 0)), done })
    }

    pub(super) fn is_running(&self) -> bool {
        !lock(&self.done.0).gone
    }

    /// Runs a job and waits for its result. Never returns if the executor has exited: this process
    /// then exits too, and its successor sends any pending alert.
    pub(super) fn call(&self, job: ExecJob) -> RunResult {
        let number = {
            let (stream, count) = &mut *lock(&self.writer);
            *count += 1;
            let mut line =
                serde_json::to_vec(&ExecJob { number: *count, ..job }).unwrap_or_default();
            line.push(b'\n');
            let _ = stream.write_all(&line);
            *count
        };
        let mut done = lock(&self.done.0);
        loop {
            if let Some(outcome) = done.outcomes.remove(&number) {
                return outcome;
            }
            done = self.done.1.wait(done).unwrap_or_else(PoisonError::into_inner);
        }
    }
}
