//! Size limits for all tables, enforced by configuration validation.
//!
//! The exhaustive search copies nodes millions of times, so it uses smaller tables.

const SEARCH: bool = cfg!(feature = "_search");
/// Whether tables are sized for a microcontroller with one serial line to each of two nodes.
const SMALL: bool = cfg!(feature = "small");

/// The maximum number of voters (nodes and witnesses).
pub const VOTERS_MAX: usize = if SEARCH { 4 } else { 8 };
/// The maximum number of heartbeat links per node.
pub const LINKS_MAX: usize = if SEARCH { 2 } else { 8 };
/// The maximum number of groups.
pub const GROUPS_MAX: usize = if SEARCH {
    2
} else if SMALL {
    16
} else {
    32
};
// The bit sets in `id` have these widths.
const _: () = assert!(VOTERS_MAX <= 8 && LINKS_MAX <= 8 && GROUPS_MAX <= 32);

/// The maximum number of unproven incarnations tracked for one peer.
pub(super) const VOICES_MAX: usize = if SEARCH { 1 } else { 4 };
/// The maximum frame length, including the seal. It fits an Ethernet MTU with UDP and IPv6 headers.
pub const FRAME_MAX: usize = if SMALL { 768 } else { 1280 };
