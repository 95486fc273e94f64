//! The released names of `latido::core`.

use std::hash::DefaultHasher;
use std::ops::Deref;
use std::vec;

use latido::{config, core};

use crate::unnamed;

use latido::core as _;
use latido::core::config as _;
use latido::core::framing as _;
use latido::core::id as _;
use latido::core::io as _;
use latido::core::io::Reply as _;
use latido::core::limits as _;
use latido::core::mutation as _;
use latido::core::outline as _;
use latido::core::provision as _;
use latido::core::provision::Answer as _;
use latido::core::provision::Request as _;
use latido::core::quality as _;
use latido::core::seal as _;
use latido::core::time as _;
use latido::core::wire as _;
use latido::core::wire::FrameBuf as _;
use latido::core::witness as _;
use latido::core::witness::health as _;
use latido::core::witness::health::Board as _;
use latido::core::witness::health::HealthAndRest as _;
use latido::core::witness::power as _;
use latido::core::witness::power::Answer as _;
use latido::core::witness::power::Request as _;

constant!(core::MEMORY_MAX: usize);
signature!(core::rename_groups:
    fn(&[u8], &[(core::wire::NameHash, core::wire::NameHash)], &mut [u8]) -> Option<usize>);
signature!(core::seal_for_replay:
    fn(&core::wire::Header, &[u8], &mut core::wire::FrameBuf) -> Option<usize>);

open_fields!(core::Cluster {});
signature!(core::Cluster::new:
    fn(core::Config, &core::Identity<'_>, core::time::Instant) -> core::Cluster);
signature!(core::Cluster::handle: fn(&mut core::Cluster, core::time::Instant, core::io::Input<'_>));
signature!(core::Cluster::handle_showing:
    fn(&mut core::Cluster, core::time::Instant, core::io::Input<'_>, Box<dyn FnOnce(&[u8]) + 'a>));
signature!(core::Cluster::poll:
    fn(&mut core::Cluster, &mut core::wire::FrameBuf) -> Option<core::io::Output>);
signature!(core::Cluster::deadline: fn(&core::Cluster) -> core::io::Deadline);
signature!(core::Cluster::not_stopped:
    fn(&core::Cluster) -> (core::id::GroupSet, core::id::GroupSet));
signature!(core::Cluster::recall_leases:
    fn(&mut core::Cluster, &[core::time::Duration; core::limits::GROUPS_MAX], bool));
signature!(core::Cluster::longest_lease:
    fn(&core::Cluster, core::id::GroupId) -> core::time::Duration);
signature!(core::Cluster::leases_settled: fn(&core::Cluster) -> bool);
signature!(core::Cluster::memory: fn(&core::Cluster, &mut [u8]) -> Option<usize>);
signature!(core::Cluster::goes_on: fn(&mut core::Cluster, &[u8]));
signature!(core::Cluster::succession: fn(&core::Cluster) -> core::time::Duration);
signature!(core::Cluster::piece:
    fn(&core::Cluster) -> Option<(core::id::NodeId, core::outline::Piece<'_>)>);
signature!(core::Cluster::tells_its_times: fn(&core::Cluster, core::id::NodeId) -> bool);
signature!(core::Cluster::waits_for_times: fn(&core::Cluster, core::id::NodeId) -> bool);
signature!(core::Cluster::received: fn(&mut core::Cluster) -> Option<core::quality::Reception>);
signature!(core::Cluster::vouched_until:
    fn(&core::Cluster, core::id::GroupId) -> Option<core::time::Instant>);
signature!(core::Cluster::key_of: fn(&core::Cluster, core::id::NodeId) -> Option<u8>);
signature!(core::Cluster::trial: fn(&core::Cluster) -> Option<core::io::Trial>);
signature!(core::Cluster::save: fn(&core::Cluster, &mut [u8]) -> Option<usize>);
signature!(core::Cluster::restore: fn(&[u8], &'static str) -> Option<core::Cluster>);
signature!(core::Cluster::settings: fn(&core::Cluster) -> &core::Settings);
signature!(core::Cluster::time: fn(&core::Cluster) -> core::time::Instant);
signature!(core::Cluster::text_len: fn(&core::Cluster) -> usize);
signature!(core::Cluster::status: fn(&core::Cluster) -> core::io::Status);
signature!(core::Cluster::unsealed:
    fn(&core::Cluster, core::id::NodeId, core::time::Duration) -> Option<core::id::LinkId>);
signature!(core::Cluster::is_worthless: fn(&core::Cluster, core::id::LinkId) -> bool);
signature!(core::Cluster::is_copy: fn(&core::Cluster) -> bool);
signature!(core::Cluster::is_renamed: fn(&core::Cluster, core::id::NodeId) -> bool);
signature!(core::Cluster::stopped_until:
    fn(&core::Cluster, core::id::GroupId) -> Option<core::time::Instant>);
signature!(core::Cluster::must_end:
    fn(&core::Cluster, core::id::GroupId, core::time::Instant) -> Option<core::time::Instant>);
signature!(core::Cluster::wishes: fn(&core::Cluster) -> core::Wishes);
signature!(core::Cluster::recall_wishes: fn(&mut core::Cluster, &core::Wishes));
signature!(core::Cluster::balance_of:
    fn(&core::Cluster, core::id::NodeId) -> (core::io::NodeState, Option<unnamed::BalanceNote>));
signature!(core::Cluster::inspect: fn(&core::Cluster, core::id::GroupId) -> unnamed::Inspected);
signature!(core::Cluster::me: fn(&core::Cluster) -> core::id::NodeId);
signature!(core::Cluster::incarnation: fn(&core::Cluster) -> core::id::Incarnation);
signature!(core::Cluster::predecessor: fn(&core::Cluster) -> Option<core::id::Incarnation>);
signature!(core::Cluster::counts:
    fn(&core::Cluster, core::id::GroupId, core::id::NodeId, core::time::Instant) -> bool);
signature!(core::Cluster::is_true_to: fn(
    &core::Cluster,
    core::id::GroupId,
    (core::id::NodeId, core::id::Incarnation),
    core::time::Instant,
) -> bool);
signature!(core::Cluster::hears: fn(&core::Cluster, core::id::NodeId) -> bool);
signature!(core::Cluster::is_leaving: fn(&core::Cluster) -> bool);
signature!(core::Cluster::is_ready: fn(&core::Cluster) -> bool);
signature!(core::Cluster::identify: fn(&core::Cluster, &mut DefaultHasher));
signature!(core::Cluster::inherit_groups:
    fn(&mut core::Cluster, core::id::GroupSet, core::id::GroupSet));
signature!(core::Cluster::disks: fn(&core::Cluster) -> &_);
signature!(core::Cluster::role:
    fn(&core::Cluster, core::id::GroupId) -> Option<unnamed::GroupRole>);
signature!(core::Cluster::seal_for_witness:
    fn(&core::Cluster, core::id::NodeId, &[u8], &'a mut core::wire::FrameBuf) -> Option<&'a [u8]>);
signature!(core::Cluster::admit_from_witness:
    fn(&core::Cluster, core::id::NodeId, &mut core::wire::FrameBuf, usize) -> Option<usize>);

open_fields!(core::Config {});
signature!(core::Config::new: fn(core::Settings) -> Result<core::Config, core::ConfigError>);
signature!(core::Config::with_outline: fn(core::Config, core::Outline) -> core::Config);
signature!(core::Config::outline: fn(&core::Config) -> &core::Outline);
signature!(core::Config::others:
    fn(&'a core::Config) -> impl Iterator<Item = core::id::NodeId> + use<>);
signature!(core::Config::voters:
    fn(&'a core::Config) -> impl Iterator<Item = core::id::NodeId> + use<>);
signature!(core::Config::members: fn(&core::Config) -> core::id::NodeSet);
signature!(core::Config::witness: fn(usize) -> Option<core::id::NodeId>);
signature!(core::Config::names:
    fn(&'a core::Config) -> impl Iterator<Item = core::wire::NameHash> + Clone);
signature!(core::Config::group_ids:
    fn(&'a core::Config) -> impl Iterator<Item = core::id::GroupId> + use<>);
signature!(core::Config::links: fn(&core::Config) -> core::id::LinkSet);
signature!(core::Config::prefer: fn(&core::Config, core::id::GroupId) -> &[core::id::NodeId]);
signature!(core::Config::lease: fn(&core::Config, core::id::GroupId) -> core::time::Duration);
signature!(core::Config::lease_for: fn(core::time::Duration) -> core::time::Duration);
signature!(core::Config::counted: fn(&core::Config, core::id::GroupId) -> core::time::Duration);
signature!(core::Config::stop_budget: fn(&core::Config, core::id::GroupId) -> core::time::Duration);
signature!(core::Config::ask_window: fn(&core::Config) -> core::time::Duration);
signature!(core::Config::ask_window_for: fn(core::time::Duration) -> core::time::Duration);
signature!(core::Config::others_needed: fn(&core::Config) -> usize);
alias!(<core::Config as Deref>::Target = core::Settings);

variants!(core::ConfigError { Voters, Node, Reset, Times, Link });

fields!(core::GroupSettings {
    name: core::wire::NameHash,
    prefer: _,
    failback: bool,
    stop_budget: core::time::Duration,
    ask: bool,
    reset: bool,
});
elements!(core::GroupSettings { prefer: core::id::NodeId });

fields!(core::Identity<'a> {
    incarnation: core::id::Incarnation,
    memory: Option<&'a [u8]>,
    held_until: [core::time::Instant; core::limits::GROUPS_MAX],
    seed: u64,
});

fields!(core::Outline { nodes: _, references: u32, groups: _, text: &'static str });
default!(core::Outline);
elements!(core::Outline { nodes: core::wire::NameHash });
elements!(core::Outline { groups: core::outline::GroupOutline });

alias!(core::Rule = config::Rule);
variants!(core::Rule { AssumeDead, Fencing, Majority });

fields!(core::Settings {
    me: core::id::NodeId,
    nodes: usize,
    witnesses: _,
    in_force: bool,
    interval: core::time::Duration,
    warn: core::time::Duration,
    dead: core::time::Duration,
    initial_dead: core::time::Duration,
    failback_delay: core::time::Duration,
    rule: config::Rule,
    blackout: core::time::Duration,
    stop_failure: config::StopFailure,
    fence_delay: core::time::Duration,
    fence_retry: core::time::Duration,
    switched: core::id::NodeSet,
    off_first: core::id::GroupSet,
    reset_takes: Option<core::time::Duration>,
    watchdog: Option<core::time::Duration>,
    references: u8,
    settle: Option<core::time::Duration>,
    groups: _,
    every: _,
    tag: u32,
    digest: u32,
    voters_digest: u32,
    keys: core::seal::Keys,
});
elements!(core::Settings { witnesses: core::wire::NameHash });
elements!(core::Settings { groups: core::GroupSettings });
elements!(core::Settings { every: u8 });

alias!(core::StopFailure = config::StopFailure);
variants!(core::StopFailure { Release, Block, Reset, Fence });

open_fields!(core::Wishes { standby: bool });
signature!(core::Wishes::is_empty: fn(&core::Wishes) -> bool);
signature!(core::Wishes::encode: fn(&core::Wishes, &mut [u8]) -> Option<usize>);
signature!(core::Wishes::decode: fn(&[u8]) -> Option<core::Wishes>);
default!(core::Wishes);

open_fields!(core::Witness<4> {});
signature!(core::Witness::new: fn(
    core::wire::NameHash,
    &[core::witness::Key],
    core::id::Incarnation,
    core::time::Instant,
) -> Result<core::Witness<4>, core::witness::KeyError>);
constant!(core::Witness::<4>::DUMB: core::Witness<4>);
signature!(core::Witness::begin:
    fn(&mut core::Witness<4>, core::wire::NameHash, core::id::Incarnation, core::time::Instant));
signature!(core::Witness::accept:
    fn(&mut core::Witness<4>, &core::witness::Key) -> Result<(), core::witness::KeyError>);
signature!(core::Witness::handle:
    fn(&mut core::Witness<4>, core::time::Instant, core::witness::Input<'_>));
signature!(core::Witness::handle_in_place:
    fn(&mut core::Witness<4>, core::time::Instant, core::id::LinkId, &mut [u8]));
signature!(core::Witness::poll:
    fn(&mut core::Witness<4>, &mut core::wire::FrameBuf) -> Option<core::witness::Output>);
signature!(core::Witness::set_health:
    fn(&mut core::Witness<4>, Option<core::witness::health::Health>));
signature!(core::Witness::switch: fn(&mut core::Witness<4>, [bool; 2]) -> [bool; 2]);
signature!(core::Witness::deadline: fn(&core::Witness<4>) -> core::time::Instant);
signature!(core::Witness::counters: fn(&core::Witness<4>) -> &core::witness::Counters);
signature!(core::Witness::identify: fn(&core::Witness<4>, &mut DefaultHasher));
signature!(core::Witness::nodes:
    fn(&'a core::Witness<1>) -> impl Iterator<Item = unnamed::WitnessedNode>);
signature!(core::Witness::votes: fn(
    &'a core::Witness<1>,
    core::time::Instant,
) -> impl Iterator<Item = (core::wire::NameHash, Option<core::id::NodeId>)>);
signature!(core::Witness::is_blind: fn(&core::Witness<1>, core::time::Instant) -> bool);
signature!(core::Witness::readmit: fn(&mut core::Witness<1>, core::time::Instant));
signature!(core::Witness::rekey:
    fn(&mut core::Witness<1>, &[core::witness::Key]) -> Result<(), core::witness::KeyError>);
signature!(core::Witness::poll_addressed: fn(
    &mut core::Witness<4>,
    &mut core::wire::FrameBuf,
    Box<dyn FnMut(core::id::Incarnation) -> Option<u16> + 'a>,
) -> Option<core::witness::Output>);

alias!(core::config::Config = core::Config);
open_fields!(core::config::Config {});
signature!(core::config::Config::new:
    fn(core::Settings) -> Result<core::Config, core::ConfigError>);
signature!(core::config::Config::with_outline: fn(core::Config, core::Outline) -> core::Config);
signature!(core::config::Config::outline: fn(&core::Config) -> &core::Outline);
signature!(core::config::Config::others:
    fn(&'a core::Config) -> impl Iterator<Item = core::id::NodeId> + use<>);
signature!(core::config::Config::voters:
    fn(&'a core::Config) -> impl Iterator<Item = core::id::NodeId> + use<>);
signature!(core::config::Config::members: fn(&core::Config) -> core::id::NodeSet);
signature!(core::config::Config::witness: fn(usize) -> Option<core::id::NodeId>);
signature!(core::config::Config::names:
    fn(&'a core::Config) -> impl Iterator<Item = core::wire::NameHash> + Clone);
signature!(core::config::Config::group_ids:
    fn(&'a core::Config) -> impl Iterator<Item = core::id::GroupId> + use<>);
signature!(core::config::Config::links: fn(&core::Config) -> core::id::LinkSet);
signature!(core::config::Config::prefer:
    fn(&core::Config, core::id::GroupId) -> &[core::id::NodeId]);
signature!(core::config::Config::lease:
    fn(&core::Config, core::id::GroupId) -> core::time::Duration);
signature!(core::config::Config::lease_for: fn(core::time::Duration) -> core::time::Duration);
signature!(core::config::Config::counted:
    fn(&core::Config, core::id::GroupId) -> core::time::Duration);
signature!(core::config::Config::stop_budget:
    fn(&core::Config, core::id::GroupId) -> core::time::Duration);
signature!(core::config::Config::ask_window: fn(&core::Config) -> core::time::Duration);
signature!(core::config::Config::ask_window_for: fn(core::time::Duration) -> core::time::Duration);
signature!(core::config::Config::others_needed: fn(&core::Config) -> usize);

alias!(core::config::ConfigError = core::ConfigError);
variants!(core::config::ConfigError { Voters, Node, Reset, Times, Link });

alias!(core::config::GroupSettings = core::GroupSettings);
fields!(core::config::GroupSettings {
    name: core::wire::NameHash,
    prefer: _,
    failback: bool,
    stop_budget: core::time::Duration,
    ask: bool,
    reset: bool,
});

alias!(core::config::Identity<'a> = core::Identity<'a>);
fields!(core::config::Identity<'a> {
    incarnation: core::id::Incarnation,
    memory: Option<&'a [u8]>,
    held_until: [core::time::Instant; core::limits::GROUPS_MAX],
    seed: u64,
});

alias!(core::config::Rule = config::Rule);
variants!(core::config::Rule { AssumeDead, Fencing, Majority });

alias!(core::config::Settings = core::Settings);
fields!(core::config::Settings {
    me: core::id::NodeId,
    nodes: usize,
    witnesses: _,
    in_force: bool,
    interval: core::time::Duration,
    warn: core::time::Duration,
    dead: core::time::Duration,
    initial_dead: core::time::Duration,
    failback_delay: core::time::Duration,
    rule: config::Rule,
    blackout: core::time::Duration,
    stop_failure: config::StopFailure,
    fence_delay: core::time::Duration,
    fence_retry: core::time::Duration,
    switched: core::id::NodeSet,
    off_first: core::id::GroupSet,
    reset_takes: Option<core::time::Duration>,
    watchdog: Option<core::time::Duration>,
    references: u8,
    settle: Option<core::time::Duration>,
    groups: _,
    every: _,
    tag: u32,
    digest: u32,
    voters_digest: u32,
    keys: core::seal::Keys,
});

alias!(core::config::StopFailure = config::StopFailure);
variants!(core::config::StopFailure { Release, Block, Reset, Fence });

constant!(core::framing::ENCODED_MAX: usize);
constant!(core::framing::FRAME_AT: usize);
signature!(core::framing::encode: fn(&[u8], &mut [u8]) -> Option<usize>);
signature!(core::framing::encode_in_place:
    fn(&mut [u8; core::framing::ENCODED_MAX], usize) -> Option<usize>);

open_fields!(core::framing::Deframer {});
signature!(core::framing::Deframer::new: fn() -> core::framing::Deframer);
signature!(core::framing::Deframer::push:
    fn(&'a mut core::framing::Deframer, &mut &[u8]) -> Option<&'a [u8]>);
signature!(core::framing::Deframer::push_mut:
    fn(&'a mut core::framing::Deframer, &mut &[u8]) -> Option<&'a mut [u8]>);
signature!(core::framing::Deframer::last: fn(&core::framing::Deframer) -> &[u8]);
signature!(core::framing::Deframer::tally: fn(&core::framing::Deframer) -> core::framing::Tally);
default!(core::framing::Deframer);

fields!(core::framing::Tally { good: u64, damaged: u64 });
default!(core::framing::Tally);

open_fields!(core::id::GroupId {});
signature!(core::id::GroupId::new: fn(usize) -> Option<core::id::GroupId>);
signature!(core::id::GroupId::index: fn(core::id::GroupId) -> usize);
signature!(core::id::GroupId::all: fn() -> impl Iterator<Item = core::id::GroupId>);
default!(core::id::GroupId);

fields!(core::id::GroupSet { 0: u32 });
signature!(core::id::GroupSet: fn(u32) -> core::id::GroupSet);
constant!(core::id::GroupSet::EMPTY: core::id::GroupSet);
signature!(core::id::GroupSet::first: fn(usize) -> core::id::GroupSet);
signature!(core::id::GroupSet::contains: fn(core::id::GroupSet, core::id::GroupId) -> bool);
signature!(core::id::GroupSet::with:
    fn(core::id::GroupSet, core::id::GroupId) -> core::id::GroupSet);
signature!(core::id::GroupSet::without:
    fn(core::id::GroupSet, core::id::GroupId) -> core::id::GroupSet);
signature!(core::id::GroupSet::set: fn(&mut core::id::GroupSet, core::id::GroupId, bool));
signature!(core::id::GroupSet::len: fn(core::id::GroupSet) -> u32);
signature!(core::id::GroupSet::is_empty: fn(core::id::GroupSet) -> bool);
signature!(core::id::GroupSet::iter:
    fn(core::id::GroupSet) -> impl Iterator<Item = core::id::GroupId>);
default!(core::id::GroupSet);

fields!(core::id::Incarnation { 0: u64 });
signature!(core::id::Incarnation: fn(u64) -> core::id::Incarnation);
default!(core::id::Incarnation);

fields!(core::id::JobId { 0: u32 });
signature!(core::id::JobId: fn(u32) -> core::id::JobId);
default!(core::id::JobId);

open_fields!(core::id::LinkId {});
signature!(core::id::LinkId::new: fn(usize) -> Option<core::id::LinkId>);
signature!(core::id::LinkId::index: fn(core::id::LinkId) -> usize);
signature!(core::id::LinkId::all: fn() -> impl Iterator<Item = core::id::LinkId>);
default!(core::id::LinkId);

fields!(core::id::LinkSet { 0: u8 });
signature!(core::id::LinkSet: fn(u8) -> core::id::LinkSet);
constant!(core::id::LinkSet::EMPTY: core::id::LinkSet);
signature!(core::id::LinkSet::first: fn(usize) -> core::id::LinkSet);
signature!(core::id::LinkSet::contains: fn(core::id::LinkSet, core::id::LinkId) -> bool);
signature!(core::id::LinkSet::with: fn(core::id::LinkSet, core::id::LinkId) -> core::id::LinkSet);
signature!(core::id::LinkSet::without:
    fn(core::id::LinkSet, core::id::LinkId) -> core::id::LinkSet);
signature!(core::id::LinkSet::set: fn(&mut core::id::LinkSet, core::id::LinkId, bool));
signature!(core::id::LinkSet::len: fn(core::id::LinkSet) -> u32);
signature!(core::id::LinkSet::is_empty: fn(core::id::LinkSet) -> bool);
signature!(core::id::LinkSet::iter:
    fn(core::id::LinkSet) -> impl Iterator<Item = core::id::LinkId>);
default!(core::id::LinkSet);

open_fields!(core::id::NodeId {});
signature!(core::id::NodeId::new: fn(usize) -> Option<core::id::NodeId>);
signature!(core::id::NodeId::index: fn(core::id::NodeId) -> usize);
signature!(core::id::NodeId::all: fn() -> impl Iterator<Item = core::id::NodeId>);
default!(core::id::NodeId);

fields!(core::id::NodeSet { 0: u8 });
signature!(core::id::NodeSet: fn(u8) -> core::id::NodeSet);
constant!(core::id::NodeSet::EMPTY: core::id::NodeSet);
signature!(core::id::NodeSet::first: fn(usize) -> core::id::NodeSet);
signature!(core::id::NodeSet::contains: fn(core::id::NodeSet, core::id::NodeId) -> bool);
signature!(core::id::NodeSet::with: fn(core::id::NodeSet, core::id::NodeId) -> core::id::NodeSet);
signature!(core::id::NodeSet::without:
    fn(core::id::NodeSet, core::id::NodeId) -> core::id::NodeSet);
signature!(core::id::NodeSet::set: fn(&mut core::id::NodeSet, core::id::NodeId, bool));
signature!(core::id::NodeSet::len: fn(core::id::NodeSet) -> u32);
signature!(core::id::NodeSet::is_empty: fn(core::id::NodeSet) -> bool);
signature!(core::id::NodeSet::iter:
    fn(core::id::NodeSet) -> impl Iterator<Item = core::id::NodeId>);
default!(core::id::NodeSet);

fields!(core::id::Term { count: u32, node: core::id::NodeId });
default!(core::id::Term);

variants!(core::io::Command {
    Standby,
    HandOver(core::id::GroupSet),
    Takeover(core::id::GroupSet),
    Failback(core::id::GroupSet),
    Fence(core::id::NodeId),
    ConfirmDead(core::id::NodeId),
    KeepStopped(core::id::GroupSet),
    Start(core::id::GroupSet),
    TryKey(u8),
    Shutdown,
    Force(core::id::GroupSet),
    CallOff(core::id::GroupSet),
    Everywhere(unnamed::ClusterOrder),
});

fields!(core::io::Counters {
    sent: u64,
    fresh: u64,
    doubled: u64,
    stale: u64,
    malformed: u64,
    foreign: u64,
    unsealed: u64,
    unreadable: u64,
    own: u64,
    replaced: u64,
    outdated_reports: u64,
});
default!(core::io::Counters);

fields!(core::io::Deadline { at: core::time::Instant, timer: core::io::Timer });

variants!(core::io::Doubt { Answers, References(u8, u8), Beats });

variants!(core::io::Event {
    NodeSeen(core::id::NodeId),
    NodeAlive(core::id::NodeId),
    NodeLate(core::id::NodeId, core::time::Duration),
    NodeDead(core::id::NodeId, core::time::Duration),
    NodeDeaf(core::id::NodeId),
    NodeLeft(core::id::NodeId),
    NodeRestarted(core::id::NodeId),
    ConfigurationDiffers(core::id::NodeId),
    ConfigurationAgrees(core::id::NodeId),
    PeerKey(core::id::NodeId, u8),
    Unsealed(core::id::NodeId, core::id::LinkId),
    Twins(core::id::NodeId),
    Fencing(core::id::NodeId),
    FenceWaits(core::id::NodeId, core::time::Duration),
    FenceFailed(core::id::NodeId),
    FenceUnseen(core::id::NodeId),
    FenceLate(core::id::NodeId),
    Proven(core::id::NodeId, core::io::Proof),
    Refuted(core::id::NodeId, core::io::Proof),
    PeerLink(core::id::NodeId, core::id::LinkId, core::io::LinkState),
    LinkUp(core::id::LinkId),
    LinkDown(core::id::LinkId),
    HungUp(core::id::LinkId),
    CarrierLost(core::id::LinkId),
    OtherCluster(core::id::LinkId, core::io::Stranger),
    Claim(core::id::GroupId, core::id::Term, core::io::Reason),
    ClaimWithdrawn(core::id::GroupId),
    Starting(core::id::GroupId, core::id::Term),
    Running(core::id::GroupId, core::id::Term),
    Adopted(core::id::GroupId, core::id::Term),
    Completing(core::id::GroupId, core::id::Term),
    Stopping(core::id::GroupId, core::io::StopReason),
    Released(core::id::GroupId),
    ByHand(core::id::GroupId, bool),
    StartFailed(core::id::GroupId),
    StopFailed(core::id::GroupId, bool),
    Reset(core::id::GroupId),
    NobodyAble(core::id::GroupId),
    HeldBack(core::id::GroupId, core::id::NodeId, core::io::Doubt),
    Rival(core::id::GroupId, core::id::NodeId, core::id::Term, core::io::Held),
    Ready,
    InForce,
    Stalled(core::time::Duration),
    NotRemembered,
    Clone(core::id::NodeId),
    Namesake(core::id::NodeId),
    Lost(u32),
    SwitchoverRefused(core::id::GroupId, core::id::NodeId),
    Health(core::id::GroupId, unnamed::HealthChange),
});
signature!(core::io::Event::subject: fn(core::io::Event) -> core::io::Subject);

variants!(core::io::Fenced { Confirmed, Failed });

fields!(core::io::GroupStatus {
    health: unnamed::GroupHealth,
    owner: Option<core::id::NodeId>,
    phase: core::io::Phase,
    local: core::io::Phase,
    term: core::id::Term,
    lease_left: Option<core::time::Duration>,
    blind_left: Option<core::time::Duration>,
    failed_here: bool,
    held_back: Option<(core::id::NodeId, core::io::Doubt)>,
    pinned: bool,
    by_hand: bool,
    left: core::id::NodeSet,
    able: bool,
    failing: bool,
    unsuited: bool,
    candidates: core::id::NodeSet,
    varies: bool,
    waits_for: Option<core::id::NodeId>,
    copies: unnamed::CopiesStatus,
});
default!(core::io::GroupStatus);

fields!(core::io::Held { ours: core::time::Duration, theirs: core::time::Duration });
default!(core::io::Held);

variants!(core::io::Input<'a> {
    Tick,
    Frame { link: core::id::LinkId, bytes: &'a [u8] },
    Link { link: core::id::LinkId, up: bool },
    HungUp { link: core::id::LinkId },
    CarrierLost { link: core::id::LinkId },
    Able { group: core::id::GroupId, able: bool },
    Failing { group: core::id::GroupId, failing: Option<core::time::Duration> },
    Suits { group: core::id::GroupId, suits: bool },
    Maintained { on: bool },
    Report { group: core::id::GroupId, job: core::id::JobId, outcome: core::io::Outcome },
    Fenced { node: core::id::NodeId, request: core::id::JobId, outcome: core::io::Fenced },
    References { reached: u8 },
    Apart { reached: u8, of: u8 },
    Confirmed { references: u8 },
    Answered { group: core::id::GroupId },
    Contested { group: core::id::GroupId },
    Power { request: Option<core::witness::power::SwitchRequest> },
    Beat { node: core::id::NodeId },
    NotRemembered,
    Noted { number: core::id::JobId },
    Command { id: u32, command: core::io::Command },
    Replica { group: core::id::GroupId, replica: unnamed::Replica },
    Copied { group: core::id::GroupId, job: core::id::JobId, all: bool },
    Disk { step: unnamed::Step },
    Health { group: core::id::GroupId, health: unnamed::LocalHealth },
    Balance { note: unnamed::BalanceNote },
    Tracked { group: core::id::GroupId, result: unnamed::Tracking, since: core::time::Instant },
    Keys { keys: &'a core::seal::Keys },
});

variants!(core::io::LinkState { Down, OneWay, Up });
default!(core::io::LinkState);

variants!(core::io::NodeState { Unknown, Seen, Alive, Late, Dead, Left });
default!(core::io::NodeState);

fields!(core::io::NodeStatus {
    state: core::io::NodeState,
    silence: core::time::Duration,
    standby: bool,
    differs: bool,
    other_voters: bool,
    besides: [core::wire::NameHash; core::limits::GROUPS_MAX],
    references: u8,
    proof: Option<core::io::Proof>,
    fencing: bool,
    lied: bool,
    elsewhere: bool,
    deaf: bool,
    twins: bool,
    unsealed: Option<core::time::Instant>,
    seen: bool,
    key: Option<u8>,
    board: Option<core::witness::health::Health>,
    links: [core::io::PeerLink; 8],
});
default!(core::io::NodeStatus);

variants!(core::io::Outcome { Running, Stopped, Partial, Failed });

variants!(core::io::Output {
    Remember,
    Stop { group: core::id::GroupId, job: core::id::JobId },
    Probe { group: core::id::GroupId, job: core::id::JobId },
    Transmit { links: core::id::LinkSet, len: u16 },
    Start { group: core::id::GroupId, job: core::id::JobId },
    Ask { on: bool, groups: core::id::GroupSet, every: core::time::Duration },
    Fence { node: core::id::NodeId, request: core::id::JobId },
    Power { number: u32, outcome: core::witness::power::Outcome },
    Watchdog(core::io::Watchdog),
    InForce,
    Note { number: core::id::JobId },
    Announce { group: core::id::GroupId },
    Reply { id: u32, reply: core::io::Reply },
    Event(core::io::Event),
    Restart,
    Renew,
    Exit,
    Copy { group: core::id::GroupId, to: core::id::NodeId, job: core::id::JobId },
    Obey(unnamed::ClusterOrder),
});

fields!(core::io::PeerLink {
    state: core::io::LinkState,
    fresh: bool,
    rtt: Option<core::time::Duration>,
});
default!(core::io::PeerLink);

variants!(core::io::Phase { Unknown, Stopped, Starting, Running, Stopping, Blocked });
default!(core::io::Phase);

variants!(core::io::Proof { Fence, Goodbye, Word });

variants!(core::io::Reason { Free, OwnerDead(core::id::NodeId), HandedOver });

variants!(core::io::Refusal {
    Starting,
    ShuttingDown,
    NobodyToTake(core::id::GroupId),
    NotAble(core::id::GroupId),
    PreferredAway(core::id::GroupId),
    ConfigurationsDiffer,
    Blocked(core::id::GroupId),
    StoppedByHand(core::id::GroupId),
    OlderVersion(core::id::NodeId),
    NoSuchNode(core::id::NodeId),
    Fencing(core::id::NodeId),
    NodeIsThere(core::id::NodeId),
    WordDoesNotCount,
    NoSuchKey(u8),
});

alias!(core::io::Reply = Result<(), core::io::Refusal>);

fields!(core::io::Status {
    cut_off: bool,
    maintained: core::id::NodeSet,
    me: core::id::NodeId,
    incarnation: core::id::Incarnation,
    ready: bool,
    standby: bool,
    shutting_down: bool,
    nodes: [core::io::NodeStatus; 8],
    groups: [core::io::GroupStatus; core::limits::GROUPS_MAX],
    links_up: core::id::LinkSet,
    references: u8,
    in_force: bool,
    unsaved: bool,
    key: u8,
    trial: Option<core::io::Trial>,
    stranger: Option<core::io::Stranger>,
    namesake: Option<core::time::Instant>,
    counters: core::io::Counters,
});
default!(core::io::Status);

variants!(core::io::StopReason {
    LeaseOver,
    Rival(core::id::NodeId),
    Connected,
    HandOver,
    StartFailed,
    Leftover,
    Shutdown,
    Again,
    ByHand,
    Contested,
    Failing,
    Unsuited,
    BetterFiles(core::id::NodeId),
    Tracking,
});

fields!(core::io::Stranger {
    node: core::id::NodeId,
    tag: u32,
    same_voters: bool,
    at: core::time::Instant,
});
default!(core::io::Stranger);

variants!(core::io::Subject {
    Node(core::id::NodeId),
    Path(core::id::NodeId, core::id::LinkId),
    Link(core::id::LinkId),
    Group(core::id::GroupId),
    This,
});

variants!(core::io::Timer { Heartbeat, Silence, InitialDead, Lease, Fence, Placement });

fields!(core::io::Trial { key: u8, opened: core::id::NodeSet, over: bool });
default!(core::io::Trial);

variants!(core::io::Watchdog { Pet, Reset(core::id::GroupId) });

constant!(core::limits::FRAME_MAX: usize);
constant!(core::limits::GROUPS_MAX: usize);
constant!(core::limits::LINKS_MAX: usize);
constant!(core::limits::VOTERS_MAX: usize);

variants!(core::mutation::Mutation {
    NewestOnly,
    ClaimNumbered,
    CountsFromReceipt,
    GrantsBlindly,
    ForgetsGrants,
    NoDrift,
    OwnVoteTwice,
    AnySuccessor,
    NoStopBudget,
    SilenceIsProof,
    AnyGoodbye,
    HalfIsEnough,
    AdoptsAfresh,
    VouchesLonger,
    TermReused,
    StaleEcho,
    KeepsProof,
    LateFence,
    WitnessTwice,
    PetsToTheEnd,
    GrantsUnsaved,
    ForgetsLeases,
    StartsBesideWhatHangs,
    OldProofs,
    StartsBesideWhatIsHeard,
    IgnoresHeirs,
    IgnoresOtherNames,
    OwnTimesOnly,
    FailedTakesBack,
    StartsOnOlderFiles,
    StaysOnOlderFiles,
    TermBeatsFiles,
    IgnoresIntegrity,
    ServesPartOfTheFiles,
    TrustsNewChains,
    ForgetsLastOwner,
    NeverWaits,
    HandsOverUncopied,
    StartsUnchecked,
    StaysWhereForbidden,
    OutlivesSeat,
    SkipsSeatWait,
});
constant!(core::mutation::Mutation::ALL: [core::mutation::Mutation; 29]);
constant!(core::mutation::Mutation::OF_SEATS: [core::mutation::Mutation; 2]);
constant!(core::mutation::Mutation::OF_TRACKING: [core::mutation::Mutation; 2]);
constant!(core::mutation::Mutation::OF_FILES: [core::mutation::Mutation; 9]);

fields!(core::outline::File<'a> {
    interval: u64,
    dead: u64,
    rule: u8,
    references: u32,
    nodes: _,
    first: u8,
    groups: _,
    text: core::outline::Piece<'a>,
});
default!(core::outline::File<'a>);
elements!(core::outline::File<'a> { nodes: core::wire::NameHash });
elements!(core::outline::File<'a> { groups: core::outline::GroupOutline });

fields!(core::outline::GroupOutline { contents: u32, parts: core::outline::Parts });
default!(core::outline::GroupOutline);

alias!(core::outline::Outline = core::Outline);
fields!(core::outline::Outline { nodes: _, references: u32, groups: _, text: &'static str });

variants!(core::outline::Parts { Few(_), Many(u128) });
signature!(core::outline::Parts::of: fn(vec::IntoIter<u16>) -> core::outline::Parts);
signature!(core::outline::Parts::overlap: fn(&core::outline::Parts, &core::outline::Parts) -> bool);
default!(core::outline::Parts);

fields!(core::outline::Piece<'a> { len: u16, at: u16, bytes: &'a [u8] });
default!(core::outline::Piece<'a>);

fields!(core::outline::Tail<'a> {
    name: core::wire::NameHash,
    left: u32,
    file: Option<core::outline::File<'a>>,
});
signature!(core::outline::Tail::behind: fn(&[u8]) -> Option<core::outline::Tail<'_>>);

constant!(core::provision::BOARD_MAX: usize);
constant!(core::provision::MARK: u8);
signature!(core::provision::decode: fn(&'a [u8]) -> Option<Result<u8, ()>>);
signature!(core::provision::encode: fn(&u8, &mut [u8]) -> Option<usize>);

alias!(core::provision::Answer = core::provision::BoardAnswer);
variants!(core::provision::Answer {
    Identity(core::provision::Identity),
    Done,
    Provisioned,
    Flash,
    What,
});

variants!(core::provision::BoardAnswer {
    Identity(core::provision::Identity),
    Done,
    Provisioned,
    Flash,
    What,
});

variants!(core::provision::BoardRequest {
    Identify(u32),
    Provision(core::provision::Settings),
    Erase,
});

fields!(core::provision::Identity {
    question: u32,
    board: [u8; 16],
    serial: Option<u64>,
    version: core::witness::health::Version,
    uptime: u32,
    starts: u32,
    cause: core::witness::health::Cause,
    millivolts: Option<u16>,
    stack: Option<u16>,
    memory: u16,
    damaged: u32,
    settings: Option<core::provision::Known>,
});
default!(core::provision::Identity);

fields!(core::provision::Known { name: core::wire::NameHash, tag: u32, keys: _ });
default!(core::provision::Known);
elements!(core::provision::Known { keys: u8 });

alias!(core::provision::Request = core::provision::BoardRequest);
variants!(core::provision::Request { Identify(u32), Provision(core::provision::Settings), Erase });

fields!(core::provision::Settings { name: core::wire::NameHash, tag: u32, keys: _ });
default!(core::provision::Settings);
elements!(core::provision::Settings { keys: (u8, [u8; 32]) });

constant!(core::quality::BUCKETS: usize);
constant!(core::quality::OUTAGE: core::time::Duration);

fields!(core::quality::Counted { gap: Option<usize>, echo: Option<usize>, link: Option<usize> });
default!(core::quality::Counted);

open_fields!(core::quality::Histogram {});
signature!(core::quality::Histogram::record:
    fn(&mut core::quality::Histogram, core::time::Duration) -> usize);
signature!(core::quality::Histogram::restore: fn(&mut core::quality::Histogram, usize, u32));
signature!(core::quality::Histogram::restore_sums:
    fn(&mut core::quality::Histogram, u64, core::time::Duration));
signature!(core::quality::Histogram::count: fn(&core::quality::Histogram, usize) -> u32);
signature!(core::quality::Histogram::sum: fn(&core::quality::Histogram) -> u64);
signature!(core::quality::Histogram::longest:
    fn(&core::quality::Histogram) -> core::time::Duration);
signature!(core::quality::Histogram::total: fn(&core::quality::Histogram) -> u64);
signature!(core::quality::Histogram::bucket: fn(core::time::Duration) -> usize);
signature!(core::quality::Histogram::bounds:
    fn(usize) -> (core::time::Duration, core::time::Duration));
default!(core::quality::Histogram);

fields!(core::quality::LinkQuality {
    silence: Option<core::time::Duration>,
    recent: core::quality::Loss,
    total: core::quality::Loss,
    jitter: Option<core::time::Duration>,
    rtt_mean: Option<core::time::Duration>,
    rtt_max: Option<core::time::Duration>,
});
default!(core::quality::LinkQuality);

fields!(core::quality::Loss { sent: u64, lost: u64 });
signature!(core::quality::Loss::ppm: fn(core::quality::Loss) -> Option<u32>);
default!(core::quality::Loss);

open_fields!(core::quality::PathQuality {});
signature!(core::quality::PathQuality::gaps:
    fn(&core::quality::PathQuality) -> &core::quality::Histogram);
signature!(core::quality::PathQuality::gaps_mut:
    fn(&mut core::quality::PathQuality) -> &mut core::quality::Histogram);
default!(core::quality::PathQuality);

open_fields!(core::quality::PeerQuality {});
signature!(core::quality::PeerQuality::heard: fn(
    &mut core::quality::PeerQuality,
    core::time::Instant,
    &core::quality::Reception,
    u8,
) -> core::quality::Counted);
signature!(core::quality::PeerQuality::link: fn(
    &core::quality::PeerQuality,
    core::id::LinkId,
    core::time::Instant,
    u8,
) -> core::quality::LinkQuality);
signature!(core::quality::PeerQuality::gaps:
    fn(&core::quality::PeerQuality) -> &core::quality::Histogram);
signature!(core::quality::PeerQuality::gaps_mut:
    fn(&mut core::quality::PeerQuality) -> &mut core::quality::Histogram);
signature!(core::quality::PeerQuality::echoes:
    fn(&core::quality::PeerQuality) -> &core::quality::Histogram);
signature!(core::quality::PeerQuality::echoes_mut:
    fn(&mut core::quality::PeerQuality) -> &mut core::quality::Histogram);
signature!(core::quality::PeerQuality::outages: fn(&core::quality::PeerQuality) -> u32);
signature!(core::quality::PeerQuality::restore_outages: fn(&mut core::quality::PeerQuality, u32));
signature!(core::quality::PeerQuality::path:
    fn(&core::quality::PeerQuality, core::id::LinkId) -> &core::quality::PathQuality);
signature!(core::quality::PeerQuality::path_mut:
    fn(&mut core::quality::PeerQuality, core::id::LinkId) -> &mut core::quality::PathQuality);
default!(core::quality::PeerQuality);

fields!(core::quality::Reception {
    node: core::id::NodeId,
    incarnation: core::id::Incarnation,
    link: core::id::LinkId,
    sequence: u64,
    count: u16,
    gap: Option<core::time::Duration>,
    echo: Option<core::time::Duration>,
    rtt: Option<core::time::Duration>,
});

constant!(core::seal::KEYS_MAX: usize);

open_fields!(core::seal::Keys {});
signature!(core::seal::Keys::new: fn(u8, &[(u8, [u8; 32])]) -> Option<core::seal::Keys>);
signature!(core::seal::Keys::sealing: fn(&core::seal::Keys) -> u8);
signature!(core::seal::Keys::seal: fn(
    &core::seal::Keys,
    &core::wire::Header,
    &core::wire::Body,
    &mut core::wire::FrameBuf,
) -> Option<usize>);
signature!(core::seal::Keys::seal_with: fn(
    &core::seal::Keys,
    &core::wire::Header,
    &core::wire::Body,
    Option<core::witness::power::SwitchRequest>,
    &mut core::wire::FrameBuf,
) -> Option<usize>);
signature!(core::seal::Keys::seal_all: fn(
    &core::seal::Keys,
    &core::wire::Header,
    &core::wire::Body,
    Option<core::witness::power::SwitchRequest>,
    Option<&core::outline::Tail<'_>>,
    &mut core::wire::FrameBuf,
) -> Option<usize>);
signature!(core::seal::Keys::accepts: fn(&core::seal::Keys, u8) -> bool);
signature!(core::seal::Keys::open: fn(
    &core::seal::Keys,
    &core::wire::Header,
    &[u8],
    &'a mut core::wire::FrameBuf,
) -> Result<&'a [u8], core::seal::VerifyError>);
signature!(core::seal::Keys::vote_key:
    fn(&core::seal::Keys, u8, u32, core::wire::NameHash) -> Option<[u8; 32]>);
signature!(core::seal::Keys::seal_sections: fn(
    &core::seal::Keys,
    &core::wire::Header,
    (
        &core::wire::Body,
        Option<core::witness::power::SwitchRequest>,
        Option<&core::outline::Tail<'_>>,
    ),
    Box<dyn FnOnce(&mut [u8]) -> usize + 'a>,
    &mut core::wire::FrameBuf,
) -> Option<usize>);

variants!(core::seal::VerifyError { UnknownKey, Seal });

open_fields!(core::time::Duration {});
constant!(core::time::Duration::ZERO: core::time::Duration);
signature!(core::time::Duration::from_micros: fn(u64) -> core::time::Duration);
signature!(core::time::Duration::from_millis: fn(u64) -> core::time::Duration);
signature!(core::time::Duration::micros: fn(core::time::Duration) -> u64);
signature!(core::time::Duration::millis: fn(core::time::Duration) -> u64);
signature!(core::time::Duration::times: fn(core::time::Duration, u64) -> core::time::Duration);
signature!(core::time::Duration::ratio: fn(core::time::Duration, u64, u64) -> core::time::Duration);
default!(core::time::Duration);

open_fields!(core::time::Instant {});
constant!(core::time::Instant::NEVER: core::time::Instant);
signature!(core::time::Instant::from_micros: fn(u64) -> core::time::Instant);
signature!(core::time::Instant::micros: fn(core::time::Instant) -> u64);
signature!(core::time::Instant::since:
    fn(core::time::Instant, core::time::Instant) -> core::time::Duration);
default!(core::time::Instant);

constant!(core::wire::BODY_MAX: usize);
constant!(core::wire::FRAME_MIN: usize);
constant!(core::wire::HEADER_LEN: usize);
constant!(core::wire::SEAL_LEN: usize);
constant!(core::wire::VERSION: u8);

fields!(core::wire::Body {
    count: u16,
    flags: core::wire::NodeFlags,
    digest: u32,
    voters: u32,
    predecessor: Option<core::id::Incarnation>,
    references: u8,
    longest: u32,
    witnesses: _,
    heard: _,
    groups: _,
    grants: _,
});
signature!(core::wire::Body::encode: fn(&core::wire::Body, &mut [u8]) -> Option<usize>);
signature!(core::wire::Body::decode:
    fn(&[u8]) -> Result<core::wire::Body, core::wire::DecodeError>);
signature!(core::wire::Body::with_board: fn(&[u8]) -> Result<
    (core::wire::Body, Option<core::witness::health::HealthAndRest<'_>>),
    core::wire::DecodeError,
>);
signature!(core::wire::Body::with_rest:
    fn(&[u8]) -> Result<(core::wire::Body, &[u8]), core::wire::DecodeError>);
signature!(core::wire::Body::align: fn(&mut core::wire::Body, vec::IntoIter<core::wire::NameHash>));
signature!(core::wire::Body::grant: fn(
    &core::wire::Body,
    core::id::GroupId,
) -> Option<(core::id::NodeId, core::id::Incarnation, u64)>);
default!(core::wire::Body);
elements!(core::wire::Body { witnesses: core::wire::NameHash });
elements!(core::wire::Body { heard: core::wire::Heard });
elements!(core::wire::Body { groups: core::wire::GroupPart });
elements!(core::wire::Body { grants: core::wire::GrantPart });

fields!(core::wire::ClaimPart { behind: u64, lease: u64 });

variants!(core::wire::DecodeError { Length, Version, Node, Body });

alias!(core::wire::FrameBuf = [u8; core::limits::FRAME_MAX]);

variants!(core::wire::GrantPart {
    None,
    Heard { node: core::id::NodeId, behind: u64 },
    Other { node: core::id::NodeId, incarnation: core::id::Incarnation, sequence: u64 },
});
default!(core::wire::GrantPart);

open_fields!(core::wire::GroupFlags {});
signature!(core::wire::GroupFlags::wanted: fn(core::wire::GroupFlags) -> bool);
signature!(core::wire::GroupFlags::with_wanted:
    fn(core::wire::GroupFlags, bool) -> core::wire::GroupFlags);
signature!(core::wire::GroupFlags::pinned: fn(core::wire::GroupFlags) -> bool);
signature!(core::wire::GroupFlags::with_pinned:
    fn(core::wire::GroupFlags, bool) -> core::wire::GroupFlags);
signature!(core::wire::GroupFlags::declined: fn(core::wire::GroupFlags) -> bool);
signature!(core::wire::GroupFlags::with_declined:
    fn(core::wire::GroupFlags, bool) -> core::wire::GroupFlags);
signature!(core::wire::GroupFlags::blind: fn(core::wire::GroupFlags) -> bool);
signature!(core::wire::GroupFlags::with_blind:
    fn(core::wire::GroupFlags, bool) -> core::wire::GroupFlags);
signature!(core::wire::GroupFlags::failed: fn(core::wire::GroupFlags) -> bool);
signature!(core::wire::GroupFlags::with_failed:
    fn(core::wire::GroupFlags, bool) -> core::wire::GroupFlags);
signature!(core::wire::GroupFlags::word: fn(core::wire::GroupFlags) -> u8);
signature!(core::wire::GroupFlags::with_word:
    fn(core::wire::GroupFlags, u8) -> core::wire::GroupFlags);
default!(core::wire::GroupFlags);

fields!(core::wire::GroupPart {
    name: core::wire::NameHash,
    phase: core::io::Phase,
    flags: core::wire::GroupFlags,
    claim: Option<core::wire::ClaimPart>,
    term: core::id::Term,
    score: u8,
});
default!(core::wire::GroupPart);

fields!(core::wire::Header {
    key: u8,
    tag: u32,
    node: core::id::NodeId,
    incarnation: core::id::Incarnation,
    sequence: u64,
});
signature!(core::wire::Header::decode:
    fn(&[u8]) -> Result<core::wire::Header, core::wire::DecodeError>);
signature!(core::wire::Header::encode: fn(&core::wire::Header) -> [u8; 23]);

fields!(core::wire::Heard {
    node: core::id::NodeId,
    incarnation: core::id::Incarnation,
    sequence: u64,
    age: u64,
    links: core::id::LinkSet,
});

fields!(core::wire::NameHash { 0: u32 });
signature!(core::wire::NameHash: fn(u32) -> core::wire::NameHash);
default!(core::wire::NameHash);

open_fields!(core::wire::NodeFlags {});
signature!(core::wire::NodeFlags::standby: fn(core::wire::NodeFlags) -> bool);
signature!(core::wire::NodeFlags::with_standby:
    fn(core::wire::NodeFlags, bool) -> core::wire::NodeFlags);
signature!(core::wire::NodeFlags::leaving: fn(core::wire::NodeFlags) -> bool);
signature!(core::wire::NodeFlags::with_leaving:
    fn(core::wire::NodeFlags, bool) -> core::wire::NodeFlags);
signature!(core::wire::NodeFlags::goodbye: fn(core::wire::NodeFlags) -> bool);
signature!(core::wire::NodeFlags::with_goodbye:
    fn(core::wire::NodeFlags, bool) -> core::wire::NodeFlags);
signature!(core::wire::NodeFlags::ready: fn(core::wire::NodeFlags) -> bool);
signature!(core::wire::NodeFlags::with_ready:
    fn(core::wire::NodeFlags, bool) -> core::wire::NodeFlags);
signature!(core::wire::NodeFlags::witness: fn(core::wire::NodeFlags) -> bool);
signature!(core::wire::NodeFlags::with_witness:
    fn(core::wire::NodeFlags, bool) -> core::wire::NodeFlags);
signature!(core::wire::NodeFlags::testing: fn(core::wire::NodeFlags) -> bool);
signature!(core::wire::NodeFlags::with_testing:
    fn(core::wire::NodeFlags, bool) -> core::wire::NodeFlags);
signature!(core::wire::NodeFlags::asks: fn(core::wire::NodeFlags) -> bool);
signature!(core::wire::NodeFlags::with_asks:
    fn(core::wire::NodeFlags, bool) -> core::wire::NodeFlags);
signature!(core::wire::NodeFlags::heeds: fn(core::wire::NodeFlags) -> bool);
signature!(core::wire::NodeFlags::with_heeds:
    fn(core::wire::NodeFlags, bool) -> core::wire::NodeFlags);
default!(core::wire::NodeFlags);

constant!(core::witness::KEYS_MAX: usize);

fields!(core::witness::Counters {
    sent: u64,
    fresh: u64,
    doubled: u64,
    unproven: u64,
    replaced: u64,
    refused: u64,
    malformed: u64,
    foreign: u64,
    unsealed: u64,
    unlisted: u64,
    own: u64,
    namesakes: u64,
});
default!(core::witness::Counters);

variants!(core::witness::Event {
    Alive(core::id::NodeId),
    Silent(core::id::NodeId),
    Left(core::id::NodeId),
    Restarted(core::id::NodeId),
    Granted(core::id::NodeId, core::wire::NameHash, core::time::Instant),
    UnknownCluster(core::id::LinkId),
    Unsealed(core::id::NodeId, core::id::LinkId),
    Namesake(core::id::NodeId),
    NotListed(core::id::NodeId),
    Full(core::id::NodeId),
    Lost(u32),
});

variants!(core::witness::Input<'a> {
    Tick,
    Frame { link: core::id::LinkId, bytes: &'a [u8] },
    Link { link: core::id::LinkId, up: bool },
});

fields!(core::witness::Key { tag: u32, number: u8, key: [u8; 32] });

variants!(core::witness::KeyError { Clusters, Keys, Twice });

fields!(core::witness::Note { tag: u32, event: core::witness::Event });

variants!(core::witness::Output {
    Transmit { links: core::id::LinkSet, len: u16 },
    Event(core::witness::Note),
    Restart,
});

alias!(core::witness::Witness<4> = core::Witness<4>);
open_fields!(core::witness::Witness<4> {});
signature!(core::witness::Witness::new: fn(
    core::wire::NameHash,
    &[core::witness::Key],
    core::id::Incarnation,
    core::time::Instant,
) -> Result<core::Witness<4>, core::witness::KeyError>);
constant!(core::witness::Witness::<4>::DUMB: core::Witness<4>);
signature!(core::witness::Witness::begin:
    fn(&mut core::Witness<4>, core::wire::NameHash, core::id::Incarnation, core::time::Instant));
signature!(core::witness::Witness::accept:
    fn(&mut core::Witness<4>, &core::witness::Key) -> Result<(), core::witness::KeyError>);
signature!(core::witness::Witness::handle:
    fn(&mut core::Witness<4>, core::time::Instant, core::witness::Input<'_>));
signature!(core::witness::Witness::handle_in_place:
    fn(&mut core::Witness<4>, core::time::Instant, core::id::LinkId, &mut [u8]));
signature!(core::witness::Witness::poll:
    fn(&mut core::Witness<4>, &mut core::wire::FrameBuf) -> Option<core::witness::Output>);
signature!(core::witness::Witness::set_health:
    fn(&mut core::Witness<4>, Option<core::witness::health::Health>));
signature!(core::witness::Witness::switch: fn(&mut core::Witness<4>, [bool; 2]) -> [bool; 2]);
signature!(core::witness::Witness::deadline: fn(&core::Witness<4>) -> core::time::Instant);
signature!(core::witness::Witness::counters: fn(&core::Witness<4>) -> &core::witness::Counters);

alias!(core::witness::health::Board<'a> = core::witness::health::HealthAndRest<'a>);

variants!(core::witness::health::Cause { Power, Watchdog, Asked, Pin });
signature!(core::witness::health::Cause::words: fn(core::witness::health::Cause) -> &'static str);
default!(core::witness::health::Cause);

fields!(core::witness::health::Health {
    version: core::witness::health::Version,
    uptime: u32,
    starts: u32,
    cause: core::witness::health::Cause,
    millivolts: Option<u16>,
});
signature!(core::witness::health::Health::behind:
    fn(&[u8]) -> Option<core::witness::health::HealthAndRest<'_>>);
default!(core::witness::health::Health);

alias!(core::witness::health::HealthAndRest<'a> = (core::witness::health::Health, &'a [u8]));

fields!(core::witness::health::Version { major: u8, minor: u8, patch: u8 });
default!(core::witness::health::Version);

constant!(core::witness::power::DARK: core::time::Duration);
constant!(core::witness::power::HOLD: core::time::Duration);
constant!(core::witness::power::RELAYS: usize);
constant!(core::witness::power::SETTLE: core::time::Duration);

alias!(core::witness::power::Answer = core::witness::power::SwitchAnswer);
fields!(core::witness::power::Answer {
    to: core::id::NodeId,
    number: u32,
    outcome: core::witness::power::Outcome,
});
signature!(core::witness::power::Answer::to:
    fn(core::id::NodeId, &[u8]) -> Option<core::witness::power::SwitchAnswer>);

variants!(core::witness::power::Outcome {
    Ready,
    Cutting,
    Off,
    On,
    StillOn,
    NoRelay,
    Yourself,
    NotHolder,
    Lately,
    Young,
});
constant!(core::witness::power::Outcome::ALL: [core::witness::power::Outcome; 10]);

alias!(core::witness::power::Request = core::witness::power::SwitchRequest);
fields!(core::witness::power::Request {
    witness: core::id::NodeId,
    node: core::id::NodeId,
    number: u32,
    test: bool,
});
signature!(core::witness::power::Request::behind:
    fn(&[u8]) -> Option<core::witness::power::SwitchRequest>);

fields!(core::witness::power::SwitchAnswer {
    to: core::id::NodeId,
    number: u32,
    outcome: core::witness::power::Outcome,
});
signature!(core::witness::power::SwitchAnswer::to:
    fn(core::id::NodeId, &[u8]) -> Option<core::witness::power::SwitchAnswer>);

fields!(core::witness::power::SwitchRequest {
    witness: core::id::NodeId,
    node: core::id::NodeId,
    number: u32,
    test: bool,
});
signature!(core::witness::power::SwitchRequest::behind:
    fn(&[u8]) -> Option<core::witness::power::SwitchRequest>);

alias!(core::provision::BoardIdentity = core::provision::Identity);
alias!(core::provision::BoardSettings = core::provision::Settings);
alias!(core::witness::WitnessCounters = core::witness::Counters);
alias!(core::witness::WitnessEvent = core::witness::Event);
variants!(core::witness::WitnessEvent {
    Alive(core::id::NodeId),
    Silent(core::id::NodeId),
    Left(core::id::NodeId),
    Restarted(core::id::NodeId),
    Granted(core::id::NodeId, core::wire::NameHash, core::time::Instant),
    UnknownCluster(core::id::LinkId),
    Unsealed(core::id::NodeId, core::id::LinkId),
    Namesake(core::id::NodeId),
    NotListed(core::id::NodeId),
    Full(core::id::NodeId),
    Lost(u32),
});
alias!(core::witness::WitnessInput<'a> = core::witness::Input<'a>);
variants!(core::witness::WitnessInput<'a> {
    Tick,
    Frame { link: core::id::LinkId, bytes: &'a [u8] },
    Link { link: core::id::LinkId, up: bool },
});
alias!(core::witness::WitnessOutput = core::witness::Output);
variants!(core::witness::WitnessOutput {
    Transmit { links: core::id::LinkSet, len: u16 },
    Event(core::witness::Note),
    Restart,
});
alias!(core::witness::power::SwitchOutcome = core::witness::power::Outcome);
variants!(core::witness::power::SwitchOutcome {
    Ready,
    Cutting,
    Off,
    On,
    StillOn,
    NoRelay,
    Yourself,
    NotHolder,
    Lately,
    Young,
});
