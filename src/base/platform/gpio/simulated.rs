//! In-memory pins for tests.
use super::{GpioInput, GpioOutput};
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

/// A pin that is both input and output. Clones share its state.
#[derive(Clone, Debug, Default)]
pub struct SimulatedPin {
    active: Arc<AtomicBool>,
    broken: Arc<AtomicBool>,
    history: Arc<Mutex<Vec<bool>>>,
}

impl SimulatedPin {
    /// Its current state.
    pub fn is_active(&self) -> bool {
        self.active.load(Ordering::SeqCst)
    }

    /// Simulates an external signal on the pin.
    pub fn drive(&self, active: bool) {
        self.active.store(active, Ordering::SeqCst);
    }

    /// Makes reads and writes fail, or work again.
    pub fn refuse(&self, broken: bool) {
        self.broken.store(broken, Ordering::SeqCst);
    }

    /// All values that the pin has been set to.
    pub fn history(&self) -> Vec<bool> {
        self.history.lock().map(|history| history.clone()).unwrap_or_default()
    }

    fn check(&self) -> io::Result<()> {
        let broken = self.broken.load(Ordering::SeqCst);
        if broken { Err(io::Error::other("the wire is broken")) } else { Ok(()) }
    }
}

impl GpioOutput for SimulatedPin {
    fn set(&mut self, active: bool) -> io::Result<()> {
        self.check()?;
        self.drive(active);
        if let Ok(mut history) = self.history.lock() {
            history.push(active);
        }
        Ok(())
    }
}

impl GpioInput for SimulatedPin {
    fn is_active(&mut self) -> io::Result<bool> {
        self.check()?;
        Ok(SimulatedPin::is_active(self))
    }
}
