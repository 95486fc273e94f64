//! x
#![allow(missing_docs, deprecated)]

pub mod board {
    pub use crate::setup::{
        Gpio, Profile, Trap, Uart, Watchdog, Wish, all, detect, first_config, named,
    };

    pub mod card {
        pub use crate::setup::card::{Cargo, Done, add};
    }

    pub mod doctor {
        pub use crate::setup::doctor::{Finding, Level, look};
    }
}

pub mod config {
    pub use latido_config::{
        Address, Announcing, Bus, CLUSTERS_MAX, Check, Config, Copied, Copier, Cost, Ddns,
        DdnsFamily, DdnsProvider, Deaf, Desk, Device, DeviceKind, Diagnostic, Direction,
        Disagreement, ETHERTYPE, Enclosed, Failback, Fencing, FileSync, Flow, Group, HA_DIR,
        Health, Hooks, KEYS_FILE, KeyFile, Keys, Kind, LATIDO_TOML, Line, Link, Loaded, Log, Login,
        Mac, Mail, Medium, Method, Metrics, Modem, Monitoring, Mount, Mqtt, Notify, Ocf, Options,
        PAGE_PORT, PORT, Pace, Page, Panel, Parameters, Program, Protocol, Question, References,
        Relay, Resource, Route, Rule, Run, SERVICE_TIMEOUT, SYNC_PORT, Security, SelfFence,
        Severity, Source, StopFailure, Stray, TIMEOUT, TRIES, Timing, Tls, TsigAlgorithm,
        UNAUTHENTICATED_ID, UNAUTHENTICATED_KEY, UPLINK_CONDITION, Uplink, Ward, Watchdog, Way,
        Webhook, Wire, WitnessConfig, check_keys, deaf_links, derive, differences, disagreements,
        format_duration, interface_of, key_file, link_of, load, load_for_another, log_all, migrate,
        migrate_with_keys, name_hash, parse_duration, plan_of, print_all, read_copier, tag_of,
    };

    pub mod lease {
        pub use latido_config::lease::{Account, KERNEL_LIFETIME, Part, Silencer, whole_ms};
    }

    pub mod line {
        pub use latido_config::line::{
            Bus, Direction, Flow, Line, Modem, Pace, bytes_us, frame_on_line,
        };
    }

    pub mod monitor {
        pub use latido_config::monitor::{
            AlertAfter, AlertBy, Auth, Builtin, Dependency, Dns, EACH_HOST, MON_PORT, Moment,
            Monitor, MonitorBy, On, Period, Plan, Sameness, Service, Settings, WATCH_PORT, Watch,
            complete_plan, depends_on, holds, is_in_period, read_mon_cf, words,
        };
    }
}

pub mod control {
    pub use latido_api::{
        Answer, ChecksReport, Client, ClientError, ConditionReport, DeskReport, DeviceReport,
        DifferenceReport, EventsReport, FenceReport, HEARD, LastReport, LinesReport,
        MeasuredReport, Order, Quality, Request, RivalReport, SyncPeerReport, SyncReport, SyncRole,
        SyncSettings, UNNAMED, UNSERVED, UNTOLD, UplinkReport, UplinkSettings, UplinkState,
        UplinksReport, group_problem, problems, refusal,
    };
    pub use latido_engine::control::{
        Conditions, CopySender, Defects, EnginePort, EnginePort as Port, Hooks, OtherFiles,
        Reloaded, Server, Snapshot, Told, Trouble, Troubles,
    };

    pub mod board {
        pub use latido_api::board::BoardReport;
    }

    pub mod checks {
        pub use latido_api::checks::{Finding, Place, PlacedCheck};
    }

    pub mod facts {
        pub use latido_engine::control::facts::{Facts, GateFact, takeovers};
    }

    pub mod quorum {
        pub use latido_api::quorum::Quorum;
    }

    pub mod report {
        pub use latido_api::report::{
            CheckReport, ConfigReport, CounterReport, EventReport, GateReport, GroupReport,
            LinkReport, MaintenanceReport, NodeReport, PeerLinkReport, Quorum, Realtime, Report,
            ResourceReport, SCHEMA, TermReport, TrialReport, WatchdogReport, WhyReport,
        };
        pub use latido_engine::control::facts::{Facts, GateFact, takeovers};
        pub use latido_engine::control::report::report;
    }

    pub mod safety {
        pub use latido_engine::control::safety::{
            Basis, Doubts, Evidence, Gate, Judgement, Power, Voter, judge,
        };
    }

    pub mod watched {
        pub use latido_api::watched::{
            CrossRow, CrossView, LAST_ALERTS, MonitorSettings, Overview, PastAlert, Standing,
            WatchReport, WatchedService, WatchesReport, ask, at_socket, escape, place, take_turn,
            wait_for_last_alerts,
        };
    }

    pub mod words {
        pub use latido_api::words::{
            Mismatch, PowerState, ResourceKind, ResourceState, SelfTest, WatchdogKind, Word, Worded,
        };
    }
}

pub mod core {
    pub use latido_core::{
        Cluster, Config, ConfigError, GroupSettings, Identity, MEMORY_MAX, Outline, Rule, Settings,
        StopFailure, Wishes, Witness, rename_groups, seal_for_replay,
    };

    pub mod config {
        pub use latido_core::config::{
            Config, ConfigError, GroupSettings, Identity, Rule, Settings, StopFailure,
        };
    }

    pub mod framing {
        pub use latido_core::framing::{
            Deframer, ENCODED_MAX, FRAME_AT, Tally, encode, encode_in_place,
        };
    }

    pub mod id {
        pub use latido_core::id::{
            GroupId, GroupSet, Incarnation, JobId, LinkId, LinkSet, NodeId, NodeSet, Term,
        };
    }

    pub mod io {
        pub use latido_core::io::{
            Command, Counters, Deadline, Doubt, Event, Fenced, GroupStatus, Held, Input, LinkState,
            NodeState, NodeStatus, Outcome, Output, PeerLink, Phase, Proof, Reason, Refusal, Reply,
            Status, StopReason, Stranger, Subject, Timer, Trial, Watchdog,
        };
    }

    pub mod limits {
        pub use latido_core::limits::{FRAME_MAX, GROUPS_MAX, LINKS_MAX, VOTERS_MAX};
    }

    pub mod mutation {
        pub use latido_core::mutation::Mutation;
    }

    pub mod outline {
        pub use latido_core::outline::{File, GroupOutline, Outline, Parts, Piece, Tail};
    }

    pub mod provision {
        pub use latido_core::provision::{
            BOARD_MAX, BoardAnswer as Answer, BoardAnswer, BoardRequest, BoardRequest as Request,
            Identity, Known, MARK, Settings, decode, encode,
        };
    }

    pub mod quality {
        pub use latido_core::quality::{
            BUCKETS, Counted, Histogram, LinkQuality, Loss, OUTAGE, PathQuality, PeerQuality,
            Reception,
        };
    }

    pub mod seal {
        pub use latido_core::seal::{KEYS_MAX, Keys, VerifyError};
    }

    pub mod time {
        pub use latido_core::time::{Duration, Instant};
    }

    pub mod wire {
        pub use latido_core::wire::{
            BODY_MAX, Body, ClaimPart, DecodeError, FRAME_MIN, FrameBuf, GrantPart, GroupFlags,
            GroupPart, HEADER_LEN, Header, Heard, NameHash, NodeFlags, SEAL_LEN, VERSION,
        };
    }

    pub mod witness {
        pub use latido_core::witness::{
            Counters, Event, Input, KEYS_MAX, Key, KeyError, Note, Output, Witness,
        };

        pub mod health {
            pub use latido_core::witness::health::{
                Cause, Health, HealthAndRest as Board, HealthAndRest, Version,
            };
        }

        pub mod power {
            pub use latido_core::witness::power::{
                DARK, HOLD, Outcome, RELAYS, SETTLE, SwitchAnswer as Answer, SwitchAnswer,
                SwitchRequest as Request, SwitchRequest,
            };
        }
    }
}

pub mod desk {
    pub use latido_web::{
        ASKED_AGAIN, NameReport, Open, names_told, open_notices, run, way_labels,
    };
}

pub mod engine {
    pub use latido_engine::{EXIT_AGAIN, Options, run};
}

pub mod fence {
    pub use latido_node::fence::{
        DeviceState, FenceResult, FenceResult as Report, FenceStatus as Board, FenceStatus, Fences,
        LastFence, NodeFencing, NodeFencing as NodeState, Own, Post, Test, missing,
    };
}

pub mod flight {
    pub use latido_recorder::{
        Difference, Head, Part, Reason, Record, Recorded, Replayed, Step, Tape, Unreadable, What,
    };

    pub mod records {
        pub use latido_recorder::records::{all, dir, find, next, read, thin_out};
    }
}

pub mod history {
    pub use latido_api::history::{
        Availability, BATCH, Day, ELSEWHERE, EVENTS, Journal, Objective, Outage, Record, Ring,
        Span, Term, availability, merge, others, place, places, read, settle_times,
    };
}

pub mod lab {
    pub use latido_lab::{
        CLIENT, CROSSOVER, Client, Error, Exit, LAN, Lab, Node, Pair, Plan, Probe, Question,
        Result, Switch, subcommand,
    };

    pub mod cable {
        pub use latido_lab::cable::{End, NullModem};
    }

    pub mod client {
        pub use latido_lab::client::{Client, Probe, Question};
    }

    pub mod control {}

    pub mod error {
        pub use latido_lab::error::{Error, Result};
    }

    pub mod heartbeat {
        pub use latido_lab::heartbeat::{Copy, directories};
    }

    pub mod impostor {
        pub use latido_lab::impostor::Impostor;
    }

    pub mod init {
        pub use latido_lab::init::main;
    }

    pub mod namespace {
        pub use latido_lab::namespace::Namespace;
    }

    pub mod node {
        pub use latido_lab::node::{Exit, Node};
    }

    pub mod outlet {
        pub use latido_lab::outlet::{OutletAnswer as Answer, OutletAnswer, Outlets, main};
    }

    pub mod ownership {
        pub use latido_lab::ownership::{Held, Holding, Ownership};
    }

    pub mod pair {
        pub use latido_lab::pair::{Expect, GROUP, Link, Pair, Settings, Step, write_keys};
    }

    pub mod permission {
        pub use latido_lab::permission::acquire;
    }

    pub mod plan {
        pub use latido_lab::plan::{
            CLIENT, CROSSOVER, Cable, LAN, Machine, Network, Plan, Port, Switch, Trunk,
        };
    }

    pub mod process {
        pub use latido_lab::process::{Process, Usage, descendants, usage};
    }

    pub mod record {
        pub use latido_lab::record::{AnsweredRequest as Answer, AnsweredRequest, Missed, Record};
    }

    pub mod relay {
        pub use latido_lab::relay::{Fate, Recorded, Relay};
    }

    pub mod serve {
        pub use latido_lab::serve::main;
    }

    pub mod trunk {
        pub use latido_lab::trunk::{SwitchCable, SwitchCable as Wire, Way};
    }

    pub mod wait {
        pub use latido_lab::wait::{interrupt, is_interrupted, never, pass, until};
    }
}

pub mod link {
    pub use latido_node::link::{
        Cable, LinesSeen, Loss, OpenError, Opener, Port, Received, Sent, Tally, unsuitable,
    };
}

pub mod monitor {
    pub use latido_mon::{Trap, downtimes, run, run_watcher};
}

pub mod platform {

    pub mod bpf {
        pub use latido_platform::bpf::{
            Direction, LoadError, Map, Program, SharedWords, attached, detach_by_id,
        };
    }

    pub mod calendar {
        pub use latido_platform::calendar::{Calendar, first_of, is_set, midnight, month_of};
    }

    pub mod changes {
        pub use latido_platform::changes::{
            Change, Changes, Coverage, Means, Seen, What, disks_below, missing_mount, mount_of,
        };
    }

    pub mod clock {
        pub use latido_platform::clock::{BOOT_ID, boot, now};
    }

    pub mod closer {
        pub use latido_platform::closer::{Closer, connect, prepare};
    }

    pub mod estate {
        pub use latido_platform::closer::{
            Closer as Settled, connect as find_heir, prepare as settle,
        };
    }

    pub mod family {
        pub use latido_platform::family::{Family, Head, MARK};
    }

    pub mod filter {
        pub use latido_platform::filter::{Cast, EthernetForm, FRAME_MIN, HeaderFilter, TAGS_MAX};
    }

    pub mod firmware {
        pub use latido_platform::firmware::throttled;
    }

    pub mod gate {
        pub use latido_platform::gate::{
            Cover, Gate, Others, Tag, Unavailable, Ungated, look_after_others, places, strangers,
            sweep, sweep_directory, try_out,
        };
    }

    pub mod gpio {
        pub use latido_platform::gpio::{Input, Output, Pin, Rest, input, output};
    }

    pub mod health {
        pub use latido_platform::health::{Feeling, Senses, Unfit};
    }

    pub mod icmp {
        pub use latido_platform::icmp::Echo;
    }

    pub mod local {
        pub use latido_platform::local::{addresses, listed};
    }

    pub mod mailbox {
        pub use latido_platform::mailbox::{Mailbox, Sender, mailbox};
    }

    pub mod modem {
        pub use latido_platform::modem::{
            FileLines, Lines, ModemLines, Own, kernel_rs485, read, set,
        };
    }

    pub mod namespace {
        pub use latido_platform::namespace::{
            in_mounts_of, new_machine, new_network, new_pids_for_children, new_user,
        };
    }

    pub mod neighbour {
        pub use latido_platform::neighbour::{
            ADVERTISEMENT, ARP_SENDER_AT, ETHERTYPE_ARP, ETHERTYPE_IPV6, Holder, TARGET_END_AT,
            holder, learnt, probe, show,
        };
    }

    pub mod netlink {
        pub use latido_platform::netlink::{
            Address, Change, Error, Filter, Flags, Hook, Ipv4Setting, Lifetime, Link, LinkKind,
            Monitor, Name, Namespace, OperState, Result, Route, Rule, Scope, Socket, TableRoute,
        };
    }

    pub mod output {
        pub use latido_platform::output::Output;
    }

    pub mod packet {
        pub use latido_platform::packet::{Hardware, Socket};
    }

    pub mod prepared {
        pub use latido_platform::prepared::{Prepared, Running};
    }

    pub mod presence {
        pub use latido_platform::presence::{Part, Presence, Process, directories, is_there, of};
    }

    pub mod process {
        pub use latido_platform::process::{
            Child, End, Group, Launch, Wake, file_of, printed_by, spawn, spawn_as, spawn_between,
            spawn_connected, spawn_serving, spawn_to_stay, spawn_told, wait_readable,
        };
    }

    pub mod reset {
        pub use latido_platform::reset::now;
    }

    pub mod sched {
        pub use latido_platform::sched::{
            Refused, STACK_BYTES, give_back_stack, hurry, inherited, keep_for_myself, lend,
            lock_memory, ordinary, own, prefault_stack, realtime,
        };
    }

    pub mod signal {
        pub use latido_platform::signal::{
            CHILD, HANGUP, INTERRUPT, Signals, TERMINATE, ended_child, hold_back_in,
        };
    }

    pub mod slew {
        pub use latido_platform::slew::{Slew, look};
    }

    pub mod tap {
        pub use latido_platform::tap::{OFFLOAD_HEADER, TAP_FRAME_MAX, Tap};
    }

    pub mod terminal {
        pub use latido_platform::terminal::{ask_secret, is_there};
    }

    pub mod thread {
        pub use latido_platform::thread::{lock, start};
    }

    pub mod tty {
        pub use latido_platform::tty::descriptor;
    }

    pub mod user {
        pub use latido_platform::user::{User, behind};
    }

    pub mod virtual_mac {
        pub use latido_platform::virtual_mac::{
            ensure, is_ours, name, remove, remove_link, set_back,
        };
    }

    pub mod watchdog {
        pub use latido_platform::watchdog::{
            APART, Applies, Armed, Drawer, Driver, Fact, Holder, Info, Kernel, Known, Marks,
            Measured, Refused, Support, Wanted, WatchdogStatus as Board, WatchdogStatus, expected,
            holder, inherit, kept_by_init, known, measured, open, software, stop,
        };
    }

    pub mod ways {
        pub use latido_platform::ways::{
            WAYS_MAX, Way, remove, set_route, set_rules, table, use_route, used,
        };
    }

    pub mod words {
        pub use latido_platform::words::Words;
    }
}

pub mod probe {
    pub use latido_checks::{
        Answer, Limit, Records, Trouble, Way, ask, ask_echo, ask_names, ask_page, converse,
        exchange, look_up, plain, records,
    };
}

pub mod quality {
    pub use latido_api::link_stats::{
        Advice, Bound, Link, Measured, MeasuredGaps, Now, Peer, TARGET, TOO_FEW, Verdict, advise,
        lines,
    };
    pub use latido_node::link_stats::{Qualities, QualityReader as Board, QualityReader, Recorder};
}

pub mod reference {
    pub use latido_api::Cause;
    pub use latido_node::reachability::{
        Asking, Case, Finding, Found, Guards, Inquest, Inquests, Origin, ReferenceStatus as Board,
        ReferenceStatus, Rival, Seen,
    };
    pub use latido_platform::echoes::Echoes;
}

pub mod resource {
    pub use latido_node::resource::{
        Board, Contest, Health, JobResult, JobResult as Report, Known, Leftovers, Moment, Orders,
        Parts, Resources, Roles, Seen, Step, Trouble, Who, act, answer, described, is_same,
        missing, own_address, processes_of, read_on, refuse_own, started_at_boot,
    };
}

pub mod runtime {
    pub use latido_api::socket_path;
    pub use latido_node::run_dir::{
        BootId, DEFAULT_DIR, Error, Gaps, MEMORY_FILE_MAX, MEMORY_FILE_MAX as MEMORY_MAX, Memory,
        NotedAddress, NotedService, Running, RuntimeDir, STATE_DIR, Vouch, Whose, draw_incarnation,
        is_locked, not_stopped, noted_addresses, noted_services, occupied, others, rival, running,
        supervisor,
    };
}

pub mod supervisor {
    pub use latido_engine::supervisor::{
        EXIT_AGAIN, EXIT_BUSY, EXIT_CONFIG, EXIT_REFUSED, Guard, Hands, Patience, Plan, Release,
        addresses, guardian, guardian_pid, is_gone, is_started_again, release_addresses,
        release_noted, run, services,
    };
}

pub mod sync {
    pub use latido_sync::{run, serve};
}

pub mod tell {
    pub use latido_api::{Level, Names};
    pub use latido_node::logging::{
        Calls, History, Notice, NoticeSender, NoticeSender as Tongue, Past, Sentence, Settings,
        Teller, call, event, start, stderr,
    };

    pub mod notify {
        pub use latido_node::logging::notify::Notify;
    }
}

pub mod uplink {
    pub use latido_uplink::run;
}

pub mod watch {
    pub use latido_checks::companion::{Answer, Trouble, ask, run};
}

pub mod witness {
    pub use latido_engine::witness::run;
}
