//! The released names of `latido::fence`.

use std::io;

use latido::{config, core, fence};

use crate::unnamed;

use latido::fence as _;
use latido::fence::Board as _;
use latido::fence::NodeState as _;
use latido::fence::Report as _;

signature!(fence::missing: fn(&config::Config) -> Vec<&str>);

alias!(fence::Board = fence::FenceStatus);
open_fields!(fence::Board {});
signature!(fence::Board::of: fn(&fence::FenceStatus, core::id::NodeId) -> fence::NodeFencing);

fields!(fence::DeviceState {
    name: String,
    test: fence::Test,
    tested: Option<core::time::Instant>,
    power: Option<bool>,
    messages: unnamed::MessageTable,
});
default!(fence::DeviceState);

fields!(fence::FenceResult { node: core::id::NodeId, request: core::id::JobId, confirmed: bool });

open_fields!(fence::FenceStatus {});
signature!(fence::FenceStatus::of: fn(&fence::FenceStatus, core::id::NodeId) -> fence::NodeFencing);
default!(fence::FenceStatus);

open_fields!(fence::Fences {});
signature!(fence::Fences::start:
    fn(&config::Config, usize, fn(fence::FenceResult)) -> io::Result<fence::Fences>);
signature!(fence::Fences::fence: fn(&fence::Fences, core::id::NodeId, core::id::JobId) -> bool);
signature!(fence::Fences::post: fn(&fence::Fences) -> &fence::Post);
signature!(fence::Fences::board: fn(&fence::Fences) -> &fence::FenceStatus);
signature!(fence::Fences::finish: fn(&mut fence::Fences));

fields!(fence::LastFence {
    at: core::time::Instant,
    outcome: Result<String, String>,
    dark: Option<String>,
    messages: unnamed::MessageTable,
});

fields!(fence::NodeFencing {
    devices: Vec<fence::DeviceState>,
    last: Option<fence::LastFence>,
    count: u32,
    since: Option<core::time::Instant>,
});
default!(fence::NodeFencing);

alias!(fence::NodeState = fence::NodeFencing);
fields!(fence::NodeState {
    devices: Vec<fence::DeviceState>,
    last: Option<fence::LastFence>,
    count: u32,
    since: Option<core::time::Instant>,
});

open_fields!(fence::Own {});
signature!(fence::Own::start: fn(Option<&config::SelfFence>, &str) -> io::Result<fence::Own>);
signature!(fence::Own::reset: fn(&fence::Own));

open_fields!(fence::Post {});
signature!(fence::Post::wanted: fn(&fence::Post) -> Option<core::witness::power::SwitchRequest>);
signature!(fence::Post::answered: fn(&fence::Post, u32, core::witness::power::Outcome));
default!(fence::Post);

alias!(fence::Report = fence::FenceResult);
fields!(fence::Report { node: core::id::NodeId, request: core::id::JobId, confirmed: bool });

variants!(fence::Test { Pending, Good, Failed(String) });
default!(fence::Test);
