//! The configuration as an argument of released methods.
use super::NodeConfig;
use std::borrow::Cow;
use std::ops::Deref;

/// A [`NodeConfig`], or its released copy in the crate `latido`. A released method takes either, so
/// that its type needs no wrapper.
pub trait ToNodeConfig {
    /// The configuration, converted if necessary.
    fn to_node_config(&self) -> Cow<'_, NodeConfig>;
}

impl ToNodeConfig for NodeConfig {
    fn to_node_config(&self) -> Cow<'_, NodeConfig> {
        Cow::Borrowed(self)
    }
}

/// A generic argument is not coerced, and callers pass `&Arc<NodeConfig>` and the like.
impl<T: Deref<Target: ToNodeConfig>> ToNodeConfig for T {
    fn to_node_config(&self) -> Cow<'_, NodeConfig> {
        (**self).to_node_config()
    }
}
