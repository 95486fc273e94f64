//! The test of this kernel's support for the lease gate.

/// Whether this machine's kernel supports the lease gate.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Tried {
    /// Not tested, so support is assumed. Contains the reason.
    Not(&'static str),
    /// Supported.
    Works,
    /// Unsupported. Contains the reason.
    Missing(String),
    /// Not tested, because the configuration may be for another machine.
    #[default]
    Elsewhere,
}

impl Tried {
    /// Tests the kernel if permitted, without attaching anything.
    pub fn here() -> Tried {
        if !rustix::process::geteuid().is_root() {
            return Tried::Not("requires root");
        }
        match latido_platform::gate::try_out() {
            Ok(()) => Tried::Works,
            Err(why) => Tried::Missing(why.to_string()),
        }
    }
}
