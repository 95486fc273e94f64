//! Diagnosis of the machine: watchdog, clock, scheduling, power, sleep.
use super::{Diagnosis, FindingLevel};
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

pub(super) fn look(patient: &mut Diagnosis<'_>) {
    watchdog(patient);
    clock(patient);
    scheduling(patient);
    power(patient);
    sleep(patient);
    kernel(patient);
}

fn watchdog(patient: &mut Diagnosis<'_>) {
    let devices = patient.names("sys/class/watchdog");
    let driver = patient.profile.map(|profile| profile.watchdog.driver.clone());
    if devices.is_empty() {
        let driver = driver.unwrap_or_else(|| "softdog".into());
        patient.say(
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
            patient.word(&format!("{at}/identity")).unwrap_or_else(|| "a watchdog".into());
        let device = format!("/dev/{name}");
        let holders = patient.holders(&device);
        let holder = holders.iter().find(|(_, name)| !name.starts_with("latido"));
        match holder {
            Some((1, _)) => patient.say(
                "watchdog",
                FindingLevel::Warning,
                format!("{device} ({identity}) is held by init (RuntimeWatchdogSec)"),
                "`latido watchdog setup` prints a drop-in that releases it",
            ),
            Some((pid, program)) => patient.say(
                "watchdog",
                FindingLevel::Warning,
                format!("{device} ({identity}) is held by {program}, process {pid}"),
                format!("stop and disable {program}: only one program can use a watchdog"),
            ),
            None => patient.good("watchdog", format!("{device}: {identity}")),
        }
        if patient.word(&format!("{at}/nowayout")).as_deref() == Some("1") {
            patient.say(
                "watchdog",
                FindingLevel::Note,
                format!("{device} cannot be stopped once started (nowayout)"),
                "stopping Latido for longer than its timeout resets the machine",
            );
        }
    }
}

fn clock(patient: &mut Diagnosis<'_>) {
    let at = "sys/devices/system/clocksource/clocksource0/current_clocksource";
    match patient.word(at) {
        Some(clock) if GOOD_CLOCKS.contains(&clock.as_str()) => {
            patient.good("clock", format!("{clock} is stable"));
        }
        Some(clock) => patient.say(
            "clock",
            FindingLevel::Note,
            format!("the clock source is {clock}"),
            "it is slower to read than others and may jump: watch for late heartbeats",
        ),
        None => {}
    }
    if patient.names("sys/class/rtc").is_empty() {
        patient.say(
            "clock",
            FindingLevel::Note,
            "no real-time clock: after boot the time is wrong until NTP syncs",
            "nothing to do: no decision depends on it; early log lines show the uptime",
        );
    }
    if patient.running() {
        match slew::look() {
            Ok(slew) if slew.ppm > 10_000 => patient.say(
                "clock",
                FindingLevel::Fault,
                format!("the clock is being slewed by {} ppm; leases allow 10000", slew.ppm),
                "set `maxslewrate 5000` in chrony; wait until the time is correct",
            ),
            _ => {}
        }
    }
}

fn scheduling(patient: &mut Diagnosis<'_>) {
    if patient.word("proc/sys/kernel/sched_rt_runtime_us").as_deref() == Some("0") {
        patient.say(
            "realtime",
            FindingLevel::Fault,
            "realtime threads get no CPU time (sched_rt_runtime_us is 0)",
            "sysctl kernel.sched_rt_runtime_us=950000",
        );
        return;
    }
    if !patient.running() {
        return;
    }
    // Use a temporary thread, so that the priority does not persist.
    let asked = std::thread::spawn(|| sched::realtime(1)).join();
    match asked {
        Ok(Ok(())) => patient.good("realtime", "realtime scheduling is permitted"),
        Ok(Err(refused)) => {
            let what = format!("{}: {}", refused.what, refused.why);
            patient.say("realtime", FindingLevel::Warning, what, refused.cure);
        }
        Err(_) => {}
    }
}

fn power(patient: &mut Diagnosis<'_>) {
    if let Some(bits) = HealthSensors::at(patient.root).throttled() {
        let told = |shift: u32, verb: &str| -> Vec<String> {
            let set = THROTTLED.iter().filter(|(bit, ..)| bits >> (bit + shift) & 1 == 1);
            set.map(|(_, what, how)| format!("{what} {verb} {how}")).collect()
        };
        let (now, once) = (told(0, "is"), told(16, "was"));
        let cure = "use a stronger power supply, a shorter and thicker cable, or a heat sink";
        if !now.is_empty() {
            patient.say("power", FindingLevel::Fault, format!("now {}", now.join(", ")), cure);
        } else if !once.is_empty() {
            let what = format!("since boot {}", once.join(", "));
            patient.say("power", FindingLevel::Warning, what, cure);
        } else {
            patient.good("power", "no under-voltage or throttling since boot");
        }
    }
    for name in patient.names("sys/class/power_supply") {
        let at = format!("sys/class/power_supply/{name}");
        if patient.word(&format!("{at}/type")).as_deref() == Some("Battery") {
            let state = patient.word(&format!("{at}/status")).unwrap_or_default();
            if state == "Discharging" {
                let what = format!("{name} is discharging: this machine is on battery power");
                patient.say("power", FindingLevel::Warning, what, "plug it in");
            } else {
                patient.good("power", format!("{name} ({}): a built-in UPS", state.to_lowercase()));
            }
        }
    }
}

fn sleep(patient: &mut Diagnosis<'_>) {
    let lids = patient.names("proc/acpi/button/lid");
    if lids.is_empty() {
        return;
    }
    let mut text = patient.read("etc/systemd/logind.conf").unwrap_or_default();
    for name in patient.names("etc/systemd/logind.conf.d") {
        text += &patient.read(&format!("etc/systemd/logind.conf.d/{name}")).unwrap_or_default();
    }
    let says = |key: &str| text.lines().any(|line| line.trim() == format!("{key}=ignore"));
    let masked = patient.root.join("etc/systemd/system/suspend.target").read_link();
    let masked = masked.is_ok_and(|target| target.ends_with("dev/null"));
    if masked || says("HandleLidSwitch") {
        patient.good("sleep", "closing the lid has no effect");
    } else {
        patient.say(
            "sleep",
            FindingLevel::Fault,
            "closing the lid suspends this machine: its peer considers it dead",
            "set HandleLidSwitch=ignore in /etc/systemd/logind.conf, then run `systemctl restart \
             systemd-logind`",
        );
    }
}

fn kernel(patient: &mut Diagnosis<'_>) {
    if !patient.running() {
        return;
    }
    match gate::try_out() {
        Ok(()) => patient.good("gate", "the kernel can block addresses whose lease has expired"),
        Err(why) => patient.say(
            "gate",
            FindingLevel::Warning,
            format!("no lease gate: {why}"),
            "addresses have a kernel lifetime instead, and leases are longer: docs/gate.md",
        ),
    }
}
