//! Diagnosis of serial lines: present, free of consoles and services, and not suspended.
use super::Diagnosis;
use crate::FindingLevel;
use crate::board::{Profile, Uart};
use crate::card::{BootFiles, CMDLINE, CONFIG_TXT, UartNeeds};

pub(super) fn check(diagnosis: &mut Diagnosis<'_>) {
    let devices = diagnosis.serial_devices();
    if devices.is_empty() {
        without_link(diagnosis);
    }
    for device in &devices {
        one(diagnosis, device);
    }
    boot(diagnosis, &devices);
    services(diagnosis, &devices);
}

/// Says what a serial cable would need on this board.
fn without_link(diagnosis: &mut Diagnosis<'_>) {
    let mut fix = "a null-modem cable is unaffected by network failures; see docs/cables.md".into();
    if let Some((profile, needs)) = uart_needs(diagnosis) {
        let steps = needs.steps().map(|steps| format!("{steps}. Then ")).unwrap_or_default();
        let Uart { device, pins, level, .. } = &profile.uart;
        fix = format!(
            "for a cable on {device}: {steps}wire it ({pins}; {level}) and run `latido pair`"
        );
    }
    diagnosis.report("serial", FindingLevel::Note, "no serial link is configured", fix);
}

fn uart_needs<'a>(diagnosis: &Diagnosis<'a>) -> Option<(&'a Profile, UartNeeds)> {
    let profile = diagnosis.profile.filter(|profile| !profile.uart.boot.is_empty())?;
    let boot = BootFiles::in_directory(&BootFiles::place_for(diagnosis.root)?)?;
    let [config, cmdline] = [CONFIG_TXT, CMDLINE].map(|name| boot.text(name).unwrap_or_default());
    Some((profile, UartNeeds::of(profile, config, cmdline)))
}

fn one(diagnosis: &mut Diagnosis<'_>, device: &str) {
    if let Some((what, fix)) = diagnosis.profile.and_then(|it| it.wrong_port(device)) {
        diagnosis.report("serial", FindingLevel::Warning, what, fix);
    }
    if !diagnosis.exists(device) {
        let fix =
            match diagnosis.profile.filter(|it| it.uart.device == device || it.is_header(device)) {
                Some(profile) if !profile.uart.boot.is_empty() => {
                    format!("set {} in config.txt, then reboot", profile.uart.boot.join(" and "))
                }
                _ => "plug in the adapter; `ls /dev/serial/by-id` shows stable names".into(),
            };
        // A fault only if the configuration uses the device.
        let level =
            if diagnosis.config.is_some() { FindingLevel::Fault } else { FindingLevel::Note };
        diagnosis.report("serial", level, format!("{device} does not exist"), fix);
        return;
    }
    if console(diagnosis, device) {
        return;
    }
    let holders = diagnosis.holders(device);
    let others: Vec<String> = holders
        .iter()
        .filter(|(_, name)| !name.starts_with("latido"))
        .map(|(pid, name)| format!("{name} (process {pid})"))
        .collect();
    if others.is_empty() {
        diagnosis.good("serial", format!("{device} is free for heartbeats"));
    } else {
        let what = format!("{device} is held by {}", others.join(", "));
        diagnosis.report("serial", FindingLevel::Fault, what, "stop and disable that program");
    }
    if device.starts_with("/dev/ttyUSB") || device.starts_with("/dev/ttyACM") {
        let what = format!("the name {device} can change when the adapter is reconnected");
        diagnosis.report(
            "serial",
            FindingLevel::Warning,
            what,
            "use its name under /dev/serial/by-id",
        );
    }
    asleep(diagnosis, device);
}

/// Reports a kernel console or a getty on the port. Returns whether one was found.
fn console(diagnosis: &mut Diagnosis<'_>, device: &str) -> bool {
    let name = device.rsplit('/').next().unwrap_or(device).to_owned();
    let mut names = vec![name.clone()];
    if let Some(profile) =
        diagnosis.profile.filter(|it| it.uart.device == device || it.is_header(device))
    {
        names.extend(profile.uart.console.iter().cloned());
    }
    let files = ["proc/cmdline", "boot/firmware/cmdline.txt", "boot/cmdline.txt"];
    let line = files.into_iter().find_map(|file| diagnosis.word(file)).unwrap_or_default();
    let consoles = line.split_ascii_whitespace().filter_map(|word| word.strip_prefix("console="));
    let consoles = consoles.map(|word| word.split(',').next().unwrap_or(word).to_owned());
    if let Some(console) = consoles.into_iter().find(|console| names.contains(console)) {
        diagnosis.report(
            "serial",
            FindingLevel::Fault,
            format!("{device} is the kernel's console ({console}): its messages go to the peer"),
            format!("remove console={console},… from cmdline.txt (PC: GRUB_CMDLINE_LINUX)"),
        );
        return true;
    }
    let logins = diagnosis.names("run/systemd/generator/getty.target.wants");
    let wanted = diagnosis.names("etc/systemd/system/getty.target.wants");
    let login = logins
        .into_iter()
        .chain(wanted)
        .find(|unit| names.iter().any(|name| *unit == format!("serial-getty@{name}.service")));
    if let Some(unit) = login {
        diagnosis.report(
            "serial",
            FindingLevel::Fault,
            format!("a getty runs on {device} ({unit}): it answers heartbeats with a login prompt"),
            format!("systemctl disable --now {unit}"),
        );
        return true;
    }
    false
}

/// Checks for USB autosuspend: a suspended adapter loses the first bytes when it resumes.
fn asleep(diagnosis: &mut Diagnosis<'_>, device: &str) {
    let path = diagnosis.root.join(device.trim_start_matches('/'));
    let Some(name) = path.canonicalize().ok().and_then(|path| Some(path.file_name()?.to_owned()))
    else {
        return;
    };
    let name = name.to_string_lossy().into_owned();
    // …/usb1/1-1/1-1:1.0/ttyUSB0: the USB device is two levels above the port.
    let link = diagnosis.root.join(format!("sys/class/tty/{name}/device"));
    let Ok(at) = link.canonicalize() else { return };
    for above in at.ancestors().take(4) {
        let control = std::fs::read_to_string(above.join("power/control")).unwrap_or_default();
        if above.join("idVendor").exists() && control.trim() == "auto" {
            diagnosis.report(
                "serial",
                FindingLevel::Warning,
                format!("{device}: USB autosuspend is enabled"),
                "udev rule: ACTION==\"add\", SUBSYSTEM==\"usb\", TEST==\"power/control\", \
                 ATTR{power/control}=\"on\"",
            );
        }
    }
}

/// Checks the boot loader's configuration.
fn boot(diagnosis: &mut Diagnosis<'_>, devices: &[String]) {
    let Some(profile) = diagnosis.profile else { return };
    if !devices.iter().any(|device| profile.is_header(device)) {
        return;
    }
    match uart_needs(diagnosis).map(|(_, needs)| needs.lines.join(", ")) {
        None => {
            let what = "the boot loader's config.txt was not found";
            let fix = format!("it must contain: {}", profile.uart.boot.join(", "));
            diagnosis.report("boot", FindingLevel::Note, what, fix);
        }
        Some(missing) if missing.is_empty() => {
            diagnosis.good("boot", "config.txt routes the full UART to the pins");
        }
        Some(missing) => {
            let what = format!("config.txt is missing: {missing}");
            diagnosis.report("boot", FindingLevel::Warning, what, "add the lines and reboot");
        }
    }
}

fn services(diagnosis: &mut Diagnosis<'_>, devices: &[String]) {
    let Some(profile) = diagnosis.profile else { return };
    if devices.is_empty() {
        return;
    }
    for unit in profile.uart.services.clone() {
        let wanted = diagnosis.names("etc/systemd/system/multi-user.target.wants");
        if wanted.contains(&unit) {
            diagnosis.report(
                "serial",
                FindingLevel::Warning,
                format!("{unit} interferes with serial ports"),
                format!("systemctl disable --now {unit}"),
            );
        }
    }
}
