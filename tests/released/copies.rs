//! The traits and coercions that a copy in `src/released` could lose unnoticed.

use std::fmt::Debug;
use std::sync::{Arc, MutexGuard};

use latido::{cli, config, control, linktest, resource, tell};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// A type implements these traits.
macro_rules! traits {
    ($type:ty: $($trait:path),+) => {
        const _: () = {
            const fn check<T: $($trait +)+>() {}
            check::<$type>();
        };
    };
}

traits!(cli::check::Outcome: Debug, Send, Sync);
traits!(config::Config: Clone, Debug, PartialEq, Send, Sync);
traits!(config::Copied: Clone, Debug, Send, Sync);
traits!(config::FileSync: Clone, Debug, Eq, Send, Sync, Serialize, DeserializeOwned);
traits!(config::Group: Clone, Debug, PartialEq, Send, Sync);
traits!(config::Kind: Clone, Debug, Eq, Send, Sync);
traits!(config::Loaded: Clone, Debug, Send, Sync);
traits!(config::Resource: Clone, Debug, Eq, Send, Sync);
traits!(control::Client: Debug, Send, Sync);
traits!(control::Hooks: Send);
traits!(control::Order: Copy, Debug, Eq, Send, Sync, Serialize, DeserializeOwned);
traits!(control::Request: Clone, Debug, PartialEq, Send, Sync, Serialize, DeserializeOwned);
traits!(control::facts::Facts: Clone, Debug, Send);
traits!(control::report::GroupReport: Clone, Debug, Send, Sync, Serialize, DeserializeOwned);
traits!(control::report::NodeReport: Clone, Debug, Send, Sync, Serialize, DeserializeOwned);
traits!(control::report::Report: Clone, Debug, Send, Sync, Serialize, DeserializeOwned);
traits!(control::SyncSettings: Clone, Debug, PartialEq, Send, Sync, Serialize, DeserializeOwned);
traits!(linktest::Plan: Clone, Debug, Send, Sync);
traits!(resource::Leftovers: Send, Sync);
traits!(resource::Parts: Clone, Send, Sync);
traits!(resource::Resources: Send, Sync);
traits!(resource::Step: Clone, Debug, Send, Sync);

fn pointers_to_a_configuration_are_accepted() {
    tell::Names::of(crate::any::<&&config::Config>());
    tell::Names::of(crate::any::<&mut config::Config>());
    tell::Names::of(crate::any::<&Arc<config::Config>>());
    tell::Names::of(crate::any::<&MutexGuard<'_, config::Config>>());
}
