//! The state machine that decides who owns what: no I/O, no clock, no allocator.
//!
//! [`latido_core`] explains how to drive it, with an example.
#[cfg(feature = "config")]
pub use latido_core::seal_for_replay;
pub use latido_core::{
    Cluster, Config, ConfigError, GroupSettings, Identity, MEMORY_MAX, Outline, Rule, Settings,
    StopFailure, Wishes, Witness, rename_groups,
};

/// The released items of [`latido_core::config`].
pub mod config {
    pub use latido_core::config::{
        Config, ConfigError, GroupSettings, Identity, Rule, Settings, StopFailure,
    };
}

/// The released items of [`latido_core::framing`].
pub mod framing {
    pub use latido_core::framing::{
        Deframer, ENCODED_MAX, FRAME_AT, Tally, encode, encode_in_place,
    };
}

/// The released items of [`latido_core::id`].
pub mod id {
    pub use latido_core::id::{
        GroupId, GroupSet, Incarnation, JobId, LinkId, LinkSet, NodeId, NodeSet, Term,
    };
}

/// The released items of [`latido_core::io`].
pub mod io {
    pub use latido_core::io::{
        Command, Counters, Deadline, Doubt, Event, Fenced, GroupStatus, Held, Input, LinkState,
        NodeState, NodeStatus, Outcome, Output, PeerLink, Phase, Proof, Reason, Refusal, Reply,
        Status, StopReason, Stranger, Subject, Timer, Trial, Watchdog,
    };
}

/// The released items of [`latido_core::limits`].
pub mod limits {
    pub use latido_core::limits::{FRAME_MAX, GROUPS_MAX, LINKS_MAX, VOTERS_MAX};
}

/// The released items of [`latido_core::mutation`].
pub mod mutation {
    pub use latido_core::mutation::Mutation;
}

/// The released items of [`latido_core::outline`].
pub mod outline {
    pub use latido_core::outline::{File, GroupOutline, Outline, Parts, Piece, Tail};
}

/// The released items of [`latido_core::provision`].
pub mod provision {
    pub use latido_core::provision::{
        BOARD_MAX, BoardAnswer, BoardIdentity, BoardRequest, BoardSettings, Known, MARK, decode,
        encode,
    };

    #[doc(hidden)]
    pub use latido_core::provision::{BoardAnswer as Answer, BoardRequest as Request};

    renamed! {
        Identity = latido_core::provision::BoardIdentity;
        Settings = latido_core::provision::BoardSettings;
    }
}

/// The released items of [`latido_core::quality`].
pub mod quality {
    pub use latido_core::quality::{
        BUCKETS, Counted, Histogram, LinkQuality, Loss, OUTAGE, PathQuality, PeerQuality, Reception,
    };
}

/// The released items of [`latido_core::seal`].
pub mod seal {
    pub use latido_core::seal::{KEYS_MAX, Keys, VerifyError};
}

/// The released items of [`latido_core::time`].
pub mod time {
    pub use latido_core::time::{Duration, Instant};
}

/// The released items of [`latido_core::wire`].
pub mod wire {
    pub use latido_core::wire::{
        BODY_MAX, Body, ClaimPart, DecodeError, FRAME_MIN, FrameBuf, GrantPart, GroupFlags,
        GroupPart, HEADER_LEN, Header, Heard, NameHash, NodeFlags, SEAL_LEN, VERSION,
    };
}

/// The released items of [`latido_core::witness`].
pub mod witness {
    pub use latido_core::witness::{
        KEYS_MAX, Key, KeyError, Note, Witness, WitnessCounters, WitnessEvent, WitnessInput,
        WitnessOutput,
    };

    #[doc(hidden)]
    pub use latido_core::witness::{
        WitnessEvent as Event, WitnessInput as Input, WitnessOutput as Output,
    };

    renamed! {
        Counters = latido_core::witness::WitnessCounters;
    }

    /// The released items of [`latido_core::witness::health`].
    pub mod health {
        pub use latido_core::witness::health::{Cause, Health, HealthAndRest, Version};

        renamed! {
            Board<'a> = latido_core::witness::health::HealthAndRest<'a>;
        }
    }

    /// The released items of [`latido_core::witness::power`].
    pub mod power {
        pub use latido_core::witness::power::{
            DARK, HOLD, RELAYS, SETTLE, SwitchAnswer, SwitchOutcome, SwitchRequest,
        };

        #[doc(hidden)]
        pub use latido_core::witness::power::SwitchOutcome as Outcome;

        renamed! {
            Answer = latido_core::witness::power::SwitchAnswer;
            Request = latido_core::witness::power::SwitchRequest;
        }
    }
}
