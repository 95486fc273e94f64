//! A network namespace with a dedicated thread that runs inside it.
use super::error::{ErrorContext, LabError, LabResult};

use std::fs::File;
use std::os::fd::{AsFd, BorrowedFd};
use std::sync::mpsc::{Sender, channel};
use std::thread::JoinHandle;

type NamespaceJob = Box<dyn FnOnce() + Send>;

/// An anonymous network namespace. The kernel removes it with its last process and descriptor, even
/// if the laboratory crashes.
///
/// A socket stays in the namespace in which it was opened, so any thread can use a socket opened
/// through [`Namespace::run`].
#[derive(Debug)]
pub struct Namespace {
    file: File,
    jobs: Option<Sender<NamespaceJob>>,
    thread: Option<JoinHandle<()>>,
}

impl Namespace {
    /// Creates an empty namespace. `name` is used in messages and in the thread's name.
    pub fn new(name: &str) -> LabResult<Namespace> {
        let (jobs, queue) = channel::<NamespaceJob>();
        let (report, arrived) = channel();
        let thread = std::thread::Builder::new()
            .name(name.to_owned())
            .spawn(move || {
                let file = latido_platform::namespace::new_network()
                    .and_then(|()| File::open("/proc/thread-self/ns/net"));
                let failed = file.is_err();
                if report.send(file).is_err() || failed {
                    return;
                }
                for job in queue {
                    job();
                }
            })
            .doing(format!("starting the thread of {name}"))?;
        let file = arrived
            .recv()
            .map_err(|_| LabError::new(format!("the thread of {name} died")))?
            .doing(format!("creating the network namespace of {name}"))?;
        Ok(Namespace { file, jobs: Some(jobs), thread: Some(thread) })
    }

    /// Runs `job` in the namespace and returns its result.
    ///
    /// # Panics
    /// When `job` panicked, in this call or an earlier one.
    pub fn run<T: Send + 'static>(&self, job: impl FnOnce() -> T + Send + 'static) -> T {
        let (report, arrived) = channel();
        let job: NamespaceJob = Box::new(move || {
            // Cannot fail: the caller blocks on the receiver below.
            let _ = report.send(job());
        });
        let sent = self.jobs.as_ref().is_some_and(|jobs| jobs.send(job).is_ok());
        assert!(sent, "the namespace's thread has panicked");
        arrived.recv().expect("the job panicked")
    }
}

impl AsFd for Namespace {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.file.as_fd()
    }
}

impl Drop for Namespace {
    fn drop(&mut self) {
        self.jobs = None;
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}
