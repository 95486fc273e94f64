//! The version of a node's keepalived, on which the meaning of some files depends.
use std::fmt;

/// A release of keepalived.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct KeepalivedVersion(u16, u16, u16);

impl KeepalivedVersion {
    /// The release whose treatment of mistakes the converter imitates.
    pub const MODEL: Self = Self(2, 2, 7);
    /// The first release with a MAC address in `use_vmac`.
    pub(super) const OWN_MAC: Self = Self(2, 2, 5);
    /// The first release with fractions of a second in `vrrp_script`.
    pub(super) const SCRIPT_FRACTIONS: Self = Self(2, 3, 2);
    /// The first release with `auth_hmac`.
    pub(super) const HMAC: Self = Self(2, 4, 0);

    /// Finds the version in the output of `keepalived --version`.
    pub fn printed_in(output: &str) -> Option<Self> {
        let mut numbers = output.split_once("Keepalived v")?.1.split(|c: char| !c.is_ascii_digit());
        let mut next = || numbers.next()?.parse().ok();
        Some(Self(next()?, next()?, next()?))
    }
}

impl fmt::Display for KeepalivedVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.0, self.1, self.2)
    }
}
