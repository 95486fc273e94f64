//! Diagnosis of the machine: watchdog, clock, scheduling, power, sleep.
use super::Diagnosis;
use crate::FindingLevel;
use latido_platform::health::HealthSensors;
use latido_platform::{gate, sched, slew};

/// Stable clock sources; others jump or are slow to read.
const GOOD_CLOCKS: [&str; 5] = ["tsc", "arch_sys_counter", "kvm-clock", "stc", "timer"];
/// Bits of `get_throttled` for the current state; the since-boot bits are 16 higher.
const THROTTLED: [(u32, &str, &str); 4] = [
    (0, "the voltage", "too low"),
    (1, "the frequency", "capped"),
    (2, "it", "throttled"),
    (3, "it", "near its temperature limit"),
];

pub(super) fn check(diagnosis: &mut Diagnosis<'_>) {
    watchdog(diagnosis);
    clock(diagnosis);
    scheduling(diagnosis);
    power(diagnosis);
    sleep(diagnosis);
    kernel(diagnosis);
}

fn watchdog(diagnosis: &mut Diagnosis<'_>) {
    let devices = diagnosis.names("sys/class/watchdog");
    let driver = diagnosis.profile.map(|profile| profile.watchdog.driver.clone());
    if devices.is_empty() {
        let driver = driver.unwrap_or_else(|| "softdog".into());
        diagnosis.report(
            "watchdog",
            FindingLevel::Warning,
            "no watchdog: a hung kernel keeps its resources until reset manually",
            format!(
                "modprobe {driver} (or softdog), and add it to /etc/modules-load.d/latido.conf"
            ),
        );
        return;
    }
    for name in devices {
        let at = format!("sys/class/watchdog/{name}");
        let identity =
            diagnosis.word(&format!("{at}/identity")).unwrap_or_else(|| "a watchdog".into());
        let device = format!("/dev/{name}");
        let holders = diagnosis.holders(&device);
        let holder = holders.iter().find(|(_, name)| !name.starts_with("latido"));
        match holder {
            Some((1, _)) => diagnosis.report(
                "watchdog",
                FindingLevel::Warning,
                format!("{device} ({identity}) is held by init (RuntimeWatchdogSec)"),
                "`latido watchdog setup` prints a drop-in that releases it",
            ),
            Some((pid, program)) => diagnosis.report(
                "watchdog",
                FindingLevel::Warning,
                format!("{device} ({identity}) is held by {program}, process {pid}"),
                format!("stop and disable {program}: only one program can use a watchdog"),
            ),
            None => diagnosis.good("watchdog", format!("{device}: {identity}")),
        }
        if diagnosis.word(&format!("{at}/nowayout")).as_deref() == Some("1") {
            diagnosis.report(
                "watchdog",
                FindingLevel::Note,
                format!("{device} cannot be stopped once started (nowayout)"),
                "stopping Latido for longer than its timeout resets the machine",
            );
        }
    }
}

fn clock(diagnosis: &mut Diagnosis<'_>) {
    let at = "sys/devices/system/clocksource/clocksource0/current_clocksource";
    match diagnosis.word(at) {
        Some(clock) if GOOD_CLOCKS.contains(&clock.as_str()) => {
            diagnosis.good("clock", format!("{clock} is stable"));
        }
        Some(clock) => diagnosis.report(
            "clock",
            FindingLevel::Note,
            format!("the clock source is {clock}"),
            "it is slower to read than others and may jump: watch for late heartbeats",
        ),
        None => {}
    }
    if diagnosis.names("sys/class/rtc").is_empty() {
        diagnosis.report(
            "clock",
            FindingLevel::Note,
            "no real-time clock: after boot the time is wrong until NTP syncs",
            "nothing to do: no decision depends on it; early log lines show the uptime",
        );
    }
    if diagnosis.running() {
        match slew::look() {
            Ok(slew) if slew.ppm > 10_000 => diagnosis.report(
                "clock",
                FindingLevel::Fault,
                format!("the clock is being slewed by {} ppm; leases allow 10000", slew.ppm),
                "set `maxslewrate 5000` in chrony; wait until the time is correct",
            ),
            _ => {}
        }
    }
}

fn scheduling(diagnosis: &mut Diagnosis<'_>) {
    if diagnosis.word("proc/sys/kernel/sched_rt_runtime_us").as_deref() == Some("0") {
        diagnosis.report(
            "realtime",
            FindingLevel::Fault,
            "realtime threads get no CPU time (sched_rt_runtime_us is 0)",
            "sysctl kernel.sched_rt_runtime_us=950000",
        );
        return;
    }
    if !diagnosis.running() {
        return;
    }
    // Use a temporary thread, so that the priority does not persist.
    let asked = std::thread::spawn(|| sched::realtime(1)).join();
    match asked {
        Ok(Ok(())) => diagnosis.good("realtime", "realtime scheduling is permitted"),
        Ok(Err(refused)) => {
            let what = format!("{}: {}", refused.what, refused.why);
            diagnosis.report("realtime", FindingLevel::Warning, what, refused.fix);
        }
        Err(_) => {}
    }
}

fn power(diagnosis: &mut Diagnosis<'_>) {
    if let Some(bits) = HealthSensors::at(diagnosis.root).throttled() {
        let describe = |shift: u32, verb: &str| -> Vec<String> {
            let set = THROTTLED.iter().filter(|(bit, ..)| bits >> (bit + shift) & 1 == 1);
            set.map(|(_, what, how)| format!("{what} {verb} {how}")).collect()
        };
        let (now, once) = (describe(0, "is"), describe(16, "was"));
        let fix = "use a stronger power supply, a shorter and thicker cable, or a heat sink";
        if !now.is_empty() {
            diagnosis.report("power", FindingLevel::Fault, format!("now {}", now.join(", ")), fix);
        } else if !once.is_empty() {
            let what = format!("since boot {}", once.join(", "));
            diagnosis.report("power", FindingLevel::Warning, what, fix);
        } else {
            diagnosis.good("power", "no under-voltage or throttling since boot");
        }
    }
    for name in diagnosis.names("sys/class/power_supply") {
        let at = format!("sys/class/power_supply/{name}");
        if diagnosis.word(&format!("{at}/type")).as_deref() == Some("Battery") {
            let state = diagnosis.word(&format!("{at}/status")).unwrap_or_default();
            if state == "Discharging" {
                let what = format!("{name} is discharging: this machine is on battery power");
                diagnosis.report("power", FindingLevel::Warning, what, "plug it in");
            } else {
                diagnosis
                    .good("power", format!("{name} ({}): a built-in UPS", state.to_lowercase()));
            }
        }
    }
}

fn sleep(diagnosis: &mut Diagnosis<'_>) {
    let lids = diagnosis.names("proc/acpi/button/lid");
    if lids.is_empty() {
        return;
    }
    let mut text = diagnosis.read("etc/systemd/logind.conf").unwrap_or_default();
    for name in diagnosis.names("etc/systemd/logind.conf.d") {
        text += &diagnosis.read(&format!("etc/systemd/logind.conf.d/{name}")).unwrap_or_default();
    }
    let says = |key: &str| text.lines().any(|line| line.trim() == format!("{key}=ignore"));
    let masked = diagnosis.root.join("etc/systemd/system/suspend.target").read_link();
    let masked = masked.is_ok_and(|target| target.ends_with("dev/null"));
    if masked || says("HandleLidSwitch") {
        diagnosis.good("sleep", "closing the lid has no effect");
    } else {
        diagnosis.report(
            "sleep",
            FindingLevel::Fault,
            "closing the lid suspends this machine: its peer considers it dead",
            "set HandleLidSwitch=ignore in /etc/systemd/logind.conf, then run `systemctl restart \
             systemd-logind`",
        );
    }
}

fn kernel(diagnosis: &mut Diagnosis<'_>) {
    if !diagnosis.running() {
        return;
    }
    match gate::try_out() {
        Ok(()) => diagnosis.good("gate", "the kernel can block addresses whose lease has expired"),
        Err(why) => diagnosis.report(
            "gate",
            FindingLevel::Warning,
            format!("no lease gate: {why}"),
            "addresses have a kernel lifetime instead, and leases are longer: docs/gate.md",
        ),
    }
}
