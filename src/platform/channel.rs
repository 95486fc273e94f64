//! An unbounded channel with one copy of its code in the program.
//!
//! The standard library's channel is instantiated for each type of value, at 7 kB each. This one
//! sends boxes through it, so it allocates: on the engine's thread, use `sync_channel`.
use std::any::Any;
use std::fmt;
use std::marker::PhantomData;
use std::sync::mpsc::{self, RecvError, RecvTimeoutError, SendError};
use std::time::Duration;

type AnyBox = Box<dyn Any + Send>;

/// Like [`mpsc::Sender`].
pub struct ChannelSender<T>(mpsc::Sender<AnyBox>, PhantomData<fn(T) -> T>);

/// Like [`mpsc::Receiver`].
pub struct ChannelReceiver<T>(mpsc::Receiver<AnyBox>, PhantomData<fn(T) -> T>);

/// Like [`mpsc::channel`].
pub fn channel<T>() -> (ChannelSender<T>, ChannelReceiver<T>) {
    let (sender, receiver) = mpsc::channel();
    (ChannelSender(sender, PhantomData), ChannelReceiver(receiver, PhantomData))
}

fn unbox<T: Any>(value: AnyBox) -> T {
    *value.downcast().expect("both ends of a channel have the same type")
}

impl<T> fmt::Debug for ChannelSender<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl<T> Clone for ChannelSender<T> {
    fn clone(&self) -> Self {
        ChannelSender(self.0.clone(), PhantomData)
    }
}

impl<T: Any + Send> ChannelSender<T> {
    /// Sends without waiting.
    ///
    /// # Errors
    /// The receiver is gone.
    pub fn send(&self, value: T) -> Result<(), SendError<T>> {
        self.0.send(Box::new(value)).map_err(|unsent| SendError(unbox(unsent.0)))
    }
}

impl<T: Any> ChannelReceiver<T> {
    /// Waits for the next value.
    ///
    /// # Errors
    /// The channel is empty, and all senders are gone.
    pub fn recv(&self) -> Result<T, RecvError> {
        self.0.recv().map(unbox)
    }

    /// Waits for the next value for at most `limit`.
    ///
    /// # Errors
    /// As [`recv`](Self::recv), or the time is up.
    pub fn recv_timeout(&self, limit: Duration) -> Result<T, RecvTimeoutError> {
        self.0.recv_timeout(limit).map(unbox)
    }

    /// All values, until all senders are gone.
    pub fn iter(&self) -> impl Iterator<Item = T> {
        self.0.iter().map(unbox)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_come_in_order_until_the_senders_are_gone() {
        let (sender, receiver) = channel();
        assert_eq!(receiver.recv_timeout(Duration::ZERO), Err(RecvTimeoutError::Timeout));
        std::thread::spawn(move || (1..5).try_for_each(|value| sender.clone().send(value)));
        assert_eq!(receiver.recv(), Ok(1));
        assert_eq!(receiver.recv_timeout(Duration::MAX), Ok(2));
        assert_eq!(Vec::from_iter(receiver.iter()), [3, 4]);
        assert_eq!(receiver.recv(), Err(RecvError));
    }

    #[test]
    fn a_value_comes_back_if_the_receiver_is_gone() {
        let (sender, _) = channel();
        assert_eq!(sender.send("late"), Err(SendError("late")));
    }
}
