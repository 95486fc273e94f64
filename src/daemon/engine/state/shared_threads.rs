//! The threads that several sensors share. Each sensor is called when it has something to do.
use latido_platform::threads::ThreadRole;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fd::BorrowedFd;
use std::cell::RefCell;
use std::io;
use std::time::{Duration, Instant};

/// Work that needs no thread of its own.
pub(crate) trait Sensor: Send {
    /// The descriptors that become readable when it has something to do.
    fn descriptors(&self) -> Vec<BorrowedFd<'_>> {
        Vec::new()
    }

    /// Does what is due. Returns the longest pause until the next call; `None` is no limit.
    fn poll(&mut self) -> Option<Duration>;
}

/// A sensor that only has a timer.
impl<F: FnMut() -> Option<Duration> + Send> Sensor for F {
    fn poll(&mut self) -> Option<Duration> {
        self()
    }
}

type SensorList = Vec<Box<dyn Sensor>>;

/// The sensors of each thread, collected during start-up.
#[derive(Default)]
pub(crate) struct SharedThreads(RefCell<Vec<(ThreadRole, SensorList)>>);

impl SharedThreads {
    pub(crate) fn add(&self, role: ThreadRole, sensor: impl Sensor + 'static) {
        let mut all = self.0.borrow_mut();
        match all.iter_mut().find(|(known, _)| *known == role) {
            Some((_, sensors)) => sensors.push(Box::new(sensor)),
            None => all.push((role, vec![Box::new(sensor)])),
        }
    }

    /// Starts the threads. Each calls all its sensors at once.
    pub(crate) fn start(&self) -> io::Result<()> {
        for (role, sensors) in self.0.take() {
            role.start(move || run(sensors))?;
        }
        Ok(())
    }
}

fn run(mut sensors: SensorList) {
    let mut due = vec![Some(Instant::now()); sensors.len()];
    loop {
        let readable = wait(&sensors, due.iter().flatten().min().copied());
        for (index, (sensor, due)) in sensors.iter_mut().zip(&mut due).enumerate() {
            if readable.contains(&index) || due.is_some_and(|at| at <= Instant::now()) {
                *due = sensor.poll().and_then(|pause| Instant::now().checked_add(pause));
            }
        }
    }
}

/// Returns the indices of the sensors that have a readable descriptor.
fn wait(sensors: &SensorList, until: Option<Instant>) -> Vec<usize> {
    let (mut owners, mut fds) = (Vec::new(), Vec::new());
    for (index, sensor) in sensors.iter().enumerate() {
        for fd in sensor.descriptors() {
            owners.push(index);
            fds.push(PollFd::from_borrowed_fd(fd, PollFlags::IN));
        }
    }
    let limit = until.map(|at| at.saturating_duration_since(Instant::now()));
    // After EINTR, nothing is readable and the caller waits again.
    let _ = poll(&mut fds, limit.and_then(|it| Timespec::try_from(it).ok()).as_ref());
    owners.into_iter().zip(&fds).filter(|it| !it.1.revents().is_empty()).map(|it| it.0).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_platform::process::Wake;
    use latido_platform::threads;
    use rustix::fd::AsFd;
    use std::sync::Arc;
    use std::sync::mpsc::{Sender, channel};

    struct Woken(Arc<Wake>, Sender<&'static str>);

    impl Sensor for Woken {
        fn descriptors(&self) -> Vec<BorrowedFd<'_>> {
            vec![self.0.as_fd()]
        }

        fn poll(&mut self) -> Option<Duration> {
            self.0.clear();
            let _ = self.1.send("woken");
            None
        }
    }

    #[test]
    fn each_sensor_is_called_only_for_its_own_descriptor_or_timer() {
        let (wake, (sender, calls)) = (Arc::new(Wake::new().expect("an eventfd")), channel());
        let (shared, mut pauses) = (SharedThreads::default(), [1, 1].into_iter());
        shared.add(threads::SENSES, Woken(wake.clone(), sender.clone()));
        shared.add(threads::SENSES, move || {
            let _ = sender.send("timer");
            pauses.next().map(Duration::from_millis)
        });
        shared.start().expect("a thread");
        let next = || calls.recv_timeout(Duration::from_secs(30)).expect("a call");
        assert_eq!([(); 4].map(|()| next()), ["woken", "timer", "timer", "timer"]);
        for _ in 0..2 {
            wake.set();
            assert_eq!(next(), "woken");
        }
    }
}
