//! Two nodes and `latido witness` with the real programs, in network namespaces; needs root.
mod clusters;
mod fleet;
pub(crate) mod scene;
mod votes;
