//! The configuration: `latido.toml` or Heartbeat's files, read and checked by [`load`].
mod group;
mod loading;
mod new_key;
mod node;
mod sync;

pub use group::{GroupConfig, Resource, ResourceSpec};
pub use loading::{Loaded, load, load_for_another};
pub(crate) use new_key::NewKey;
pub use node::{NodeConfig, deaf_links, differences, disagreements, migrate, migrate_with_keys};
pub use sync::{Copied, FileSync, read_copier};

pub use latido_config::{
    AddressConfig, Announcing, Bus, BusTiming, Check, ClusterKeys, ConfigSource, Cost, Ddns,
    DdnsFamily, DdnsProvider, DeviceKind, DeviceOptions, Diagnostic, Direction, Disagreement,
    ETHERTYPE, Failback, FenceDevice, Fencing, Flow, HA_DIR, HealthLimits, Hooks, InlinedFile,
    KEYS_FILE, KeyFile, LATIDO_TOML, Link, LinkMismatch, Log, Login, Mac, Mail, Medium, Method,
    Metrics, Modem, Monitoring, Mount, Mqtt, Notify, NotifyMethod, Ocf, PAGE_PORT, PORT, Page,
    Panel, Parameters, Program, Protocol, Question, References, Relay, Route, Rule, RunSpec,
    SERVICE_TIMEOUT, SYNC_PORT, Security, SelfFence, SerialLine, ServedCluster, Severity,
    StopFailure, Stray, TIMEOUT, TRIES, Timing, Tls, TsigAlgorithm, UNAUTHENTICATED_ID,
    UNAUTHENTICATED_KEY, UPLINK_CONDITION, Uplink, WatchdogConfig, WebConfig, Webhook, Wire,
    WitnessConfig, check_keys, derive, format_duration, interface_of, key_file, link_of, log_all,
    name_hash, parse_duration, plan_of, print_all, tag_of,
};
pub use latido_import::Copier;

#[doc(hidden)]
pub use group::ResourceSpec as Kind;
#[doc(hidden)]
pub use latido_config::{ConfigSource as Source, DeviceOptions as Options, NotifyMethod as Way};

renamed! {
    Address = latido_config::AddressConfig;
    Config = NodeConfig;
    Deaf = latido_config::LinkMismatch;
    Desk = latido_config::WebConfig;
    Device = latido_config::FenceDevice;
    Enclosed = latido_config::InlinedFile;
    Group = GroupConfig;
    Health = latido_config::HealthLimits;
    Keys = latido_config::ClusterKeys;
    Line = latido_config::SerialLine;
    Pace = latido_config::BusTiming;
    Run = latido_config::RunSpec;
    Ward = latido_config::ServedCluster;
    Watchdog = latido_config::WatchdogConfig;
}

/// The released items of [`latido_config::lease`].
pub mod lease {
    pub use latido_config::lease::{Account, KERNEL_LIFETIME, Silencer, TimePart, whole_ms};

    renamed! {
        Part = latido_config::lease::TimePart;
    }
}

/// The released items of [`latido_config::line`].
pub mod line {
    pub use latido_config::line::{
        Bus, BusTiming, Direction, Flow, Modem, SerialLine, bytes_us, frame_on_line,
    };

    renamed! {
        Line = latido_config::line::SerialLine;
        Pace = latido_config::line::BusTiming;
    }
}

/// The released items of [`latido_config::monitor`].
pub mod monitor {
    pub use latido_config::monitor::{
        AlertAfter, AlertBy, Auth, Builtin, Dependency, Dns, EACH_HOST, MON_PORT, Moment, MonPlan,
        MonSettings, MonitorBy, MonitorKind, On, Period, Sameness, Service, WATCH_PORT, Watch,
        complete_plan, depends_on, holds, is_in_period, read_mon_cf, words,
    };

    #[doc(hidden)]
    pub use latido_config::monitor::MonitorKind as Monitor;

    renamed! {
        Plan = latido_config::monitor::MonPlan;
        Settings = latido_config::monitor::MonSettings;
    }
}

/// A cluster count small enough for a `Witness` to fit on the stack. `latido witness` supports more
/// clusters.
pub const CLUSTERS_MAX: usize = 16;
