//! Conversion of Heartbeat's `ha.cf`, `haresources` and `authkeys` to `Raw`, with the semantics of
//! version 3.0.6.
//!
//! Every directive is supported, mapped, or ignored with a warning that gives the reason. Sensible
//! values that Heartbeat rejected silently (`keepalive 1s`) are accepted; invalid ones that it
//! accepted (`udpport 99999`) cause an error or a warning.
mod directives;
mod hacf;
mod haresources;
mod load_balancing;
mod media;
mod references;
mod script_replacements;
mod spelling;
mod stonith;
mod uplink_scripts;

use latido_config::characters::Syntax;
use latido_config::diagnostic::{At, Diagnostics, Located};
use latido_config::fence::{RawFencing, default_stop_failure};
use latido_config::keys::unauthenticated;
use latido_config::raw::{Raw, RawTiming};
use latido_config::watchdog::RawWatchdog;
use latido_config::{ConfigSource, KeyRing, Panel, Rule, WatchdogConfig, authkeys, files};
use std::time::Duration;

use hacf::HaCf;
pub use load_balancing::for_reload;
use script_replacements::Scripts;

/// A word and its position in the file.
#[derive(Clone, Copy, Debug)]
struct ConfigWord<'a> {
    text: &'a str,
    at: At,
}

/// Reads a directory such as `/etc/ha.d`; `None` if `ha.cf` is unreadable.
pub(super) fn read(
    source: &ConfigSource,
    ring: KeyRing<'_>,
    report: &mut Diagnostics,
) -> Option<Raw> {
    let dir = source.path();
    let fix = "pass the directory with ha.cf, haresources and authkeys to --ha-dir";
    let (file, text) = files::text(report, &dir.join("ha.cf"), Syntax::Words, fix)?;
    let hacf = hacf::parse(&text, file, report);
    let fix = "write the same file on both nodes: `node address service…`, one line for each group";
    let resources = files::text(report, &dir.join("haresources"), Syntax::Words, fix);
    let scripts = Scripts::of(dir, source.prefers_scripts());
    let mut groups = match &resources {
        Some((file, text)) => haresources::parse(text, *file, &hacf, &scripts, report),
        None => Vec::new(),
    };
    let cluster = cluster_name(&hacf.nodes);
    let keys = match ring {
        KeyRing::Named => authkeys::read(&dir.join("authkeys"), &cluster, report),
        KeyRing::Is(path) => authkeys::read(path, &cluster, report),
        KeyRing::Elsewhere => Some(unauthenticated()),
    };
    let balance =
        load_balancing::replace(&mut groups, dir, (&hacf, At::file(file)), &scripts, report);
    let timing = timing(&hacf, At::file(file), report);
    let errors = report.errors();
    let watchdog = watchdog(&hacf, timing.dead.value);
    let devices = stonith::devices(&hacf, report);
    let unread = report.errors() > errors;
    let references = hacf.references.finish(timing.interval.value, timing.dead.value, report);
    let interface = hacf.media.iter().find_map(|link| link.value.interface());
    uplink_scripts::name(&groups, &references.hosts, interface, report);
    // With a fence device, a silent node is fenced before the takeover; without one, it is assumed
    // dead.
    let rule = if devices.is_empty() { Rule::AssumeDead } else { Rule::Fencing };
    let fencing = RawFencing { devices, unread, ..RawFencing::none(At::file(file)) };
    Some(Raw {
        source: source.clone(),
        whole: At::file(file),
        cluster,
        timing,
        probe: latido_config::references::probe_by_default(rule),
        references,
        rule,
        takeover_max: None,
        stop_failure: default_stop_failure(rule, false),
        is_stop_failure_set: false,
        allow_shared_disks: false,
        fencing,
        watchdog,
        wires: Vec::new(),
        panel: Panel::default(),
        drill: None,
        service_files: latido_config::ServiceFilesConfig::default(),
        health: None,
        hooks: None,
        web: latido_config::WebConfig::default(),
        syncs: Vec::new(),
        volumes: Vec::new(),
        uplinks: Vec::new(),
        balance,
        monitor: latido_config::monitor::MonPlan::default(),
        programs: hacf.programs,
        environment: hacf.environment,
        keys,
        nodes: hacf.nodes,
        witnesses: Vec::new(),
        links: hacf.media,
        direct: Vec::new(),
        to_witnesses: Vec::new(),
        link_nodes: Vec::new(),
        links_unread: hacf.media_unread,
        groups,
        log: hacf.log,
        realtime: if hacf.realtime { Some(hacf.priority) } else { None },
    })
}

/// The watchdog with Heartbeat's timeout, which expires no sooner than the peer would take over.
fn watchdog(hacf: &HaCf, dead: Duration) -> Option<RawWatchdog> {
    let device = hacf.watchdog.as_ref()?;
    let seconds = (dead + Duration::from_millis(10)).as_millis().div_ceil(1000);
    let timeout = Duration::from_secs(u64::try_from(seconds).unwrap_or(u64::MAX));
    let watchdog =
        WatchdogConfig { device: device.value.clone(), timeout, ..WatchdogConfig::default() };
    Some(RawWatchdog { at: device.at, watchdog })
}

/// Heartbeat clusters have no name, so one is derived from the node names.
fn cluster_name(nodes: &[Located<String>]) -> String {
    let mut names: Vec<&str> = nodes.iter().map(|node| node.value.as_str()).collect();
    names.sort();
    format!("heartbeat:{}", names.join(","))
}

/// Fills in Heartbeat's defaults, and corrects unworkable values with a warning.
fn timing(hacf: &HaCf, file: At, report: &mut Diagnostics) -> RawTiming {
    let or = |value: Option<Located<Duration>>, default: Duration| {
        value.unwrap_or(Located::new(default, file))
    };
    let interval = or(hacf.keepalive.clone(), Duration::from_secs(1));
    let dead = or(hacf.deadtime.clone(), Duration::from_secs(30));
    let half = dead.value / 2;
    let mut warn = or(hacf.warntime.clone(), half);
    let usable = hacf.times_readable && interval.value < dead.value;
    if usable && (warn.value <= interval.value || warn.value >= dead.value) {
        let middle = if half > interval.value { half } else { (interval.value + dead.value) / 2 };
        if hacf.warntime.is_some() {
            let message = "warntime is not between keepalive and deadtime";
            let fix = format!("{} is used", latido_config::format_duration(middle));
            report.warning(warn.at, message, fix);
        }
        warn.value = middle;
    }
    let seconds = Duration::from_secs;
    let initial = match dead.value {
        short if short < seconds(6) => seconds(12),
        long if long > seconds(10) => long,
        other => other * 2,
    };
    RawTiming {
        readable: hacf.times_readable,
        initial_dead: or(hacf.initdead.clone(), initial),
        failback_delay: Located::new(seconds(5), file),
        interval,
        warn,
        dead,
    }
}
