//! A trait that lets released methods accept either configuration type.
use super::NodeConfig;
use std::borrow::Cow;
use std::ops::Deref;

/// A [`NodeConfig`], or its released counterpart in the crate `latido`. Released methods accept
/// both, so the types that define them need no wrappers.
pub trait ToNodeConfig {
    /// The configuration, converted if necessary.
    fn to_node_config(&self) -> Cow<'_, NodeConfig>;
}

impl ToNodeConfig for NodeConfig {
    fn to_node_config(&self) -> Cow<'_, NodeConfig> {
        Cow::Borrowed(self)
    }
}

/// Accepts `&Arc<NodeConfig>` and similar: deref coercion does not apply to generic arguments.
impl<T: Deref<Target: ToNodeConfig>> ToNodeConfig for T {
    fn to_node_config(&self) -> Cow<'_, NodeConfig> {
        (**self).to_node_config()
    }
}
