//! A bounded queue into an event loop, with an eventfd that becomes readable on each message.
use rustix::event::{EventfdFlags, eventfd};
use rustix::fd::{AsFd, BorrowedFd, OwnedFd};
use std::io;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, SyncSender, TrySendError, sync_channel};

/// The receiving half, used by the event loop.
#[derive(Debug)]
pub struct Mailbox<T> {
    queue: Receiver<T>,
    wake: Arc<OwnedFd>,
}

/// The sending half, used by other threads.
#[derive(Debug)]
pub struct Sender<T> {
    queue: SyncSender<T>,
    wake: Arc<OwnedFd>,
}

impl<T> Clone for Sender<T> {
    fn clone(&self) -> Self {
        Sender { queue: self.queue.clone(), wake: self.wake.clone() }
    }
}

/// Creates a mailbox with room for `capacity` messages.
///
/// # Errors
/// The eventfd cannot be created.
pub fn mailbox<T>(capacity: usize) -> io::Result<(Mailbox<T>, Sender<T>)> {
    let wake = Arc::new(eventfd(0, EventfdFlags::NONBLOCK | EventfdFlags::CLOEXEC)?);
    let (sender, queue) = sync_channel(capacity);
    Ok((Mailbox { queue, wake: wake.clone() }, Sender { queue: sender, wake }))
}

impl<T> AsFd for Mailbox<T> {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.wake.as_fd()
    }
}

impl<T> Mailbox<T> {
    /// Clears the descriptor's readiness. Call this before [`Mailbox::take`].
    pub fn hush(&self) {
        let _ = rustix::io::read(&*self.wake, &mut [0u8; 8]);
    }

    /// Removes the oldest message, without blocking or allocating.
    pub fn take(&self) -> Option<T> {
        self.queue.try_recv().ok()
    }
}

impl<T> Sender<T> {
    /// Sends a message, blocking while the mailbox is full. Returns false if the receiver is gone.
    pub fn put(&self, message: T) -> bool {
        let put = match self.queue.try_send(message) {
            Ok(()) => true,
            Err(TrySendError::Full(message)) => self.queue.send(message).is_ok(),
            Err(TrySendError::Disconnected(_)) => false,
        };
        // This fails only if the counter is full, and then the eventfd is already readable.
        let _ = rustix::io::write(&*self.wake, &1u64.to_ne_bytes());
        put
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustix::event::{PollFd, PollFlags, Timespec, poll};

    fn readable(fd: BorrowedFd<'_>) -> bool {
        let mut fds = [PollFd::from_borrowed_fd(fd, PollFlags::IN)];
        let at_once = Timespec { tv_sec: 0, tv_nsec: 0 };
        poll(&mut fds, Some(&at_once)).unwrap() == 1
    }

    #[test]
    fn messages_wake_the_loop_and_arrive_in_order() {
        let (mailbox, sender) = mailbox(4).unwrap();
        assert!(!readable(mailbox.as_fd()));
        assert!(sender.put(1) && sender.clone().put(2));
        assert!(readable(mailbox.as_fd()));
        mailbox.hush();
        assert_eq!((mailbox.take(), mailbox.take(), mailbox.take()), (Some(1), Some(2), None));
        assert!(!readable(mailbox.as_fd()));
        drop(mailbox);
        assert!(!sender.put(3));
    }
}
