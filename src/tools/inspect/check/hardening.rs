//! The comparison of the configured features with what systemd lets `latido.service` do.
//!
//! The comparison uses the effective settings, so it also covers an older or modified
//! hardening.conf.
use super::local_machine::written;
use crate::Finding;
use latido_config::monitor::{AlertBy, MonitorBy};
use latido_config::{
    CheckKind, DeviceKind, Footprint, Medium, NodeConfig, NotifyMethod, ResourceSpec,
};
use latido_platform::systemd;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

const LIMIT: Duration = Duration::from_secs(5);
/// Settings that give a unit its own mount namespace (systemd.exec(5)).
const OWN_MOUNTS: [&str; 8] = [
    "PrivateDevices",
    "PrivateTmp",
    "ProtectControlGroups",
    "ProtectHome",
    "ProtectKernelLogs",
    "ProtectKernelModules",
    "ProtectKernelTunables",
    "ProtectSystem",
];
/// Directories, and the setting that hides them.
const HIDDEN: [(&str, &str); 5] = [
    ("/home", "ProtectHome"),
    ("/root", "ProtectHome"),
    ("/run/user", "ProtectHome"),
    ("/tmp", "PrivateTmp"),
    ("/var/tmp", "PrivateTmp"),
];
/// The spool directories of common `sendmail` implementations.
const SPOOLS: [&str; 5] = ["postfix", "exim4", "nullmailer", "dma", "mqueue-client"];
const GAINS_PRIVILEGES: UnitNeed = UnitNeed::Off("NoNewPrivileges");
const REMOVE: &str = "remove hardening.conf (`systemctl cat latido` shows where it is)";

/// A requirement that a feature places on the unit.
enum UnitNeed {
    Off(&'static str),
    Capability(&'static str),
    Read(PathBuf),
    Write(PathBuf),
    Device(PathBuf),
    WholeProc,
}

/// The output of `systemctl show`.
struct UnitSettings(String);

/// A warning for each feature that the unit breaks, with the unit settings that fix it.
pub(super) fn check(config: &NodeConfig) -> Vec<Finding> {
    let shown = systemd::is_running().then(|| systemd::run(&["show", "latido.service"], LIMIT));
    let unit = UnitSettings(shown.flatten().unwrap_or_default());
    if !unit.values("LoadState").eq(["loaded"]) {
        return Vec::new();
    }
    let mut found = Vec::new();
    if OWN_MOUNTS.iter().any(|setting| unit.is_on(setting)) {
        found.extend(confined(config));
    }
    for (word, feature, needs) in features(config) {
        let mut lines: Vec<String> = needs.iter().flat_map(|need| unit.lacks(need)).collect();
        lines.sort();
        lines.dedup();
        if !lines.is_empty() {
            let message = format!("the hardening of latido.service breaks {feature}");
            let lines = lines.join("`, `");
            let fix = format!(
                "run `systemctl edit latido`, add `{lines}` under [Service], and restart it"
            );
            found.push(Finding::warning(&word, message, fix));
        }
    }
    found.dedup();
    found
}

/// Warns about resources that need the host's mounts, and root programs whose needs are unknown.
fn confined(config: &NodeConfig) -> Vec<Finding> {
    let mut found = Vec::new();
    let mut programs: Vec<String> = Vec::new();
    for resource in config.groups.iter().flat_map(|group| &group.resources) {
        let Some((key, name)) = written(&resource.kind) else { continue };
        match &resource.kind {
            ResourceSpec::Service { script_dirs, .. }
                if !script_dirs.iter().any(|dir| dir.join(&name).is_file()) => {}
            kind if matches!(kind.facts().footprint, Footprint::Device | Footprint::FileSystem) => {
                let message = format!(
                    "the hardening of latido.service breaks {key} {name}: the unit has private \
                     mounts and no access to disks"
                );
                found.push(Finding::warning(&name, message, REMOVE));
            }
            _ => programs.push(name),
        }
    }
    for device in &config.fencing.devices {
        match &device.kind {
            DeviceKind::Command(words) => programs.extend(words.first().cloned()),
            DeviceKind::Agent { agent: name, .. } | DeviceKind::Stonith { plugin: name, .. } => {
                programs.push(name.clone());
            }
            DeviceKind::Gpio(_) | DeviceKind::Witness(_) => {}
        }
    }
    let others = config.programs.iter().map(|program| &program.command);
    let others = others.chain(config.hooks.iter().map(|hooks| &hooks.program));
    let others = others.chain(config.fencing.own.iter().map(|own| &own.command));
    programs.extend(others.filter_map(|command| command.first().cloned()));
    found.extend(programs.iter().map(|name| {
        let message = format!(
            "the hardening of latido.service may break {name}: it and its child processes \
             inherit read-only file systems and few capabilities"
        );
        Finding::warning(name, message, format!("test it under this unit, or {REMOVE}"))
    }));
    found
}

/// For each feature: the word that configures it, its name, and what it needs.
fn features(config: &NodeConfig) -> Vec<(String, String, Vec<UnitNeed>)> {
    use UnitNeed::{Capability, Device, Off, Write};
    let mut all = Vec::new();
    let mut add = |word: &str, feature: &str, needs: Vec<UnitNeed>| {
        all.push((word.to_owned(), feature.to_owned(), needs));
    };
    if !config.syncs.is_empty() {
        // sshd chroots into /run/sshd; rsync sets arbitrary owners and modes.
        let mut needs = vec![Write("/run".into()), Off("RestrictSUIDSGID")];
        let rsync = ["CAP_DAC_OVERRIDE", "CAP_FSETID", "CAP_MKNOD", "CAP_SETFCAP"];
        needs.extend(["CAP_SYS_CHROOT"].into_iter().chain(rsync).map(Capability));
        if !latido_platform::confinement::has_landlock() {
            // A mount namespace confines the sending rsync instead.
            needs.extend([Off("RestrictNamespaces"), Capability("CAP_SYS_ADMIN")]);
        }
        needs.extend(config.syncs.iter().flat_map(|sync| sync.paths.iter().cloned().map(Write)));
        add("[[sync]]", "[[sync]]: no file is copied", needs);
    }
    if config.balance.is_used() {
        let needs = vec![Off("ProtectKernelTunables"), UnitNeed::WholeProc];
        add("[[balance]]", "load balancing, which sets net.ipv4.vs.* and reads /proc/net", needs);
    }
    let (sends_mail, programs) = programs(config);
    if sends_mail {
        let spools = SPOOLS.iter().map(|name| Path::new("/var/spool").join(name));
        let needs = spools.filter(|spool| spool.exists()).map(Write).chain([GAINS_PRIVILEGES]);
        add("mail", "mail via `sendmail`", needs.collect());
    }
    for program in programs {
        let feature = format!("{program}, if it calls ping, sudo or sendmail");
        add(&program, &feature, vec![GAINS_PRIVILEGES]);
    }
    let logs = [&config.log.file, &config.log.debug_file].into_iter().flatten();
    let mon = ["logdir", "statedir"].map(|keyword| config.monitor.path(keyword));
    let mon = mon.iter().filter(|dir| config.monitor.is_wanted() && dir.is_dir());
    for dir in logs.filter_map(|file| file.parent()).chain(mon.map(PathBuf::as_path)) {
        let name = dir.display().to_string();
        add(&name, &format!("writing to {name}"), vec![Write(dir.to_owned())]);
    }
    let serial = config.links.iter().filter_map(|link| match &link.medium {
        Medium::Serial { device, .. } => Some(device),
        _ => None,
    });
    for device in serial.chain(config.watchdog.iter().map(|watchdog| &watchdog.device)) {
        let name = device.display().to_string();
        add(&name, &format!("the device {name}"), vec![Device(device.clone())]);
    }
    // Check every file that the configuration names, such as keys, passwords, certificates and
    // programs.
    let text = fs::read_to_string(config.source.path()).unwrap_or_default();
    let lines = text.lines().filter(|line| !line.trim_start().starts_with('#'));
    for name in lines.flat_map(|line| line.split(['"', '\''])).filter(|it| it.starts_with('/')) {
        if Path::new(name).is_file() {
            add(name, &format!("reading {name}"), vec![UnitNeed::Read(name.into())]);
        }
    }
    all
}

/// Returns whether mail is sent through `sendmail`, and the programs that checks, watches and
/// notifications run.
fn programs(config: &NodeConfig) -> (bool, Vec<String>) {
    let (mut sends_mail, mut programs) = (false, Vec::new());
    for notify in &config.web.notify {
        match &notify.way {
            NotifyMethod::Mail(mail) => sends_mail |= mail.server.is_none(),
            NotifyMethod::Exec { command } => programs.extend(command.first().cloned()),
            _ => {}
        }
    }
    let plan = super::mon::plan(config);
    let resources = config.groups.iter().flat_map(|group| &group.resources);
    let checks = resources.flat_map(|resource| &resource.checks).chain(config.balance.checks());
    let checks = checks.chain(config.groups.iter().flat_map(|it| &it.tracks).map(|it| &it.check));
    programs.extend(
        config.groups.iter().flat_map(|it| &it.notify).filter_map(|it| it.command.first().cloned()),
    );
    for check in checks.chain(plan.services().filter_map(|(_, service)| service.check.as_ref())) {
        if let CheckKind::Exec { command, .. } = &check.kind {
            programs.extend(command.first().cloned());
        }
    }
    for (_, service) in plan.services() {
        let monitor = service.settings.text("monitor").and_then(|line| plan.monitor_by(line).ok());
        if let Some((MonitorBy::Program(program, _), _)) = monitor {
            programs.push(program.display().to_string());
        }
        for (by, _) in service.alerts().filter_map(|line| plan.alert_by(line).ok()) {
            sends_mail |= by == AlertBy::Mail;
            if let AlertBy::Program(program) = by {
                programs.push(program.display().to_string());
            }
        }
    }
    programs.sort();
    programs.dedup();
    (sends_mail, programs)
}

impl UnitSettings {
    fn values(&self, name: &str) -> impl Iterator<Item = &str> {
        self.0.lines().filter_map(move |line| line.strip_prefix(name)?.strip_prefix('='))
    }

    fn is_on(&self, name: &str) -> bool {
        self.values(name).any(|value| value != "no")
    }

    /// The lines to add to the unit to satisfy `need`.
    fn lacks(&self, need: &UnitNeed) -> Vec<String> {
        let line = |lacks: bool, line: String| lacks.then_some(line).into_iter().collect();
        match need {
            UnitNeed::Off(name) => line(self.is_on(name), format!("{name}=no")),
            UnitNeed::Capability(name) => {
                let mut kept = self.values("CapabilityBoundingSet").flat_map(str::split_whitespace);
                let has = kept.any(|kept| kept.eq_ignore_ascii_case(name));
                line(!has, format!("CapabilityBoundingSet={name}"))
            }
            UnitNeed::Read(path) => {
                let hidden = HIDDEN.iter().filter(|(dir, _)| path.starts_with(dir));
                let mut needs: Vec<UnitNeed> = hidden.map(|(_, by)| UnitNeed::Off(by)).collect();
                // Without this capability, normal file permissions apply to root.
                let is_closed = |it: fs::Metadata| {
                    it.uid() != 0 && it.mode() & if it.is_dir() { 0o001 } else { 0o004 } == 0
                };
                if path.ancestors().any(|path| path.metadata().is_ok_and(is_closed)) {
                    needs.push(UnitNeed::Capability("CAP_DAC_OVERRIDE"));
                }
                needs.iter().flat_map(|need| self.lacks(need)).collect()
            }
            UnitNeed::Write(path) => {
                let mut lines = self.lacks(&UnitNeed::Read(path.clone()));
                let name = path.display();
                lines.extend(self.protects(path).then(|| format!("ReadWritePaths=\"-{name}\"")));
                lines
            }
            UnitNeed::WholeProc => {
                line(self.values("ProcSubset").eq(["pid"]), "ProcSubset=all".to_owned())
            }
            UnitNeed::Device(path) => {
                line(!self.allows(path), format!("DeviceAllow={} rw", path.display()))
            }
        }
    }

    /// Whether `ProtectSystem` makes `path` read-only.
    fn protects(&self, path: &Path) -> bool {
        let dirs: &[&str] = match self.values("ProtectSystem").next() {
            Some("strict") => &["/"],
            Some("full") => &["/usr", "/boot", "/etc"],
            Some("yes") => &["/usr", "/boot"],
            _ => &[],
        };
        // Paths with spaces are quoted. After splitting at quotes, they have odd indices and must
        // not be split further.
        let parts = self.values("ReadWritePaths").flat_map(|all| all.split('"').enumerate());
        let open = parts.flat_map(|(at, part)| part.split(move |c| c == ' ' && at % 2 == 0));
        let open = open.map(|dir| dir.trim_start_matches(['-', '+'])).filter(|dir| !dir.is_empty());
        let mut open = open.chain(["/dev", "/run/latido", "/var/lib/latido"]);
        dirs.iter().any(|dir| path.starts_with(dir)) && !open.any(|dir| path.starts_with(dir))
    }

    /// Whether a device may be opened: by its path, or by the name of its driver.
    fn allows(&self, device: &Path) -> bool {
        let Ok(number) = device.metadata().map(|found| found.rdev()) else { return true };
        let major = rustix::fs::major(number).to_string();
        let drivers = fs::read_to_string("/proc/devices").unwrap_or_default();
        let fits = |allowed: &str| match allowed.strip_prefix("char-") {
            Some(name) => drivers.lines().any(|line| line.split_whitespace().eq([&*major, name])),
            None => fs::metadata(allowed).is_ok_and(|found| found.rdev() == number),
        };
        let mut allowed = self.values("DeviceAllow").filter_map(|it| it.split(' ').next());
        // Terminals are always allowed.
        !self.is_on("DeviceAllow") || allowed.any(fits) || fits("char-pts")
    }
}
