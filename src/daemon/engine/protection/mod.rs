//! The lease gate and the watchdog, which silence this node when its engine hangs.
pub(crate) mod gate;
pub(crate) mod watchdog;
