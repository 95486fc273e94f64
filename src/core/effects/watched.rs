//! Fields whose changes are saved, or sent to the peers at once, or both.
use crate::effects::Effects;
use serde::{Deserialize, Serialize};

/// A value that can be read freely, but changed only with [`Effects`] at hand.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Watched<T, const SAVE: bool, const SEND: bool>(T);

/// A change is written to the memory.
pub(crate) type Saved<T> = Watched<T, true, false>;
/// A change causes an urgent frame.
pub(crate) type Urgent<T> = Watched<T, false, true>;
/// A change is written to the memory, and causes an urgent frame.
pub(crate) type SavedUrgent<T> = Watched<T, true, true>;

impl<T: Copy, const SAVE: bool, const SEND: bool> Watched<T, SAVE, SEND> {
    pub(crate) fn new(value: T) -> Self {
        Watched(value)
    }

    pub(crate) fn get(&self) -> T {
        self.0
    }

    /// Sets the value, and returns whether it has changed. An equal value has no effect.
    pub(crate) fn set(&mut self, value: T, fx: &mut Effects) -> bool
    where
        T: PartialEq,
    {
        let has_changed = self.0 != value;
        if has_changed {
            *self.edit(fx) = value;
        }
        has_changed
    }

    /// Applies `change`, which has an effect only if the result of `significant` changes.
    pub(crate) fn update<V: PartialEq>(
        &mut self,
        significant: impl Fn(&T) -> V,
        change: impl FnOnce(&mut T),
        fx: &mut Effects,
    ) {
        let before = significant(&self.0);
        change(&mut self.0);
        if significant(&self.0) != before {
            self.edit(fx);
        }
    }

    /// Write access that always counts as a change.
    pub(crate) fn edit(&mut self, fx: &mut Effects) -> &mut T {
        fx.save_if(SAVE);
        fx.send_if(SEND);
        &mut self.0
    }

    /// Write access without effects: to restore the value, or for a change that can wait.
    pub(crate) fn quietly(&mut self) -> &mut T {
        &mut self.0
    }
}

impl<T, const SAVE: bool, const SEND: bool> core::ops::Deref for Watched<T, SAVE, SEND> {
    type Target = T;
    fn deref(&self) -> &T {
        &self.0
    }
}
