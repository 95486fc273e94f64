//! Profiles of machines: their serial lines, pins and watchdogs, and their known problems.
//!
//! The profiles in `boards/NAME.toml` are compiled in. They are included through symbolic links,
//! because a published crate contains only the files under its own directory.
use serde::Deserialize;
use std::fs;
use std::path::Path;

const PROFILES: [&str; 6] = [
    include_str!("../../../boards/pi-zero.toml"),
    include_str!("../../../boards/pi-3.toml"),
    include_str!("../../../boards/pi-4.toml"),
    include_str!("../../../boards/pi-5.toml"),
    include_str!("../../../boards/x86-laptop.toml"),
    include_str!("../../../boards/qemu-virt-arm64.toml"),
];
/// The UART on pins 8 and 10 of every Raspberry Pi whose `config.txt` has its profile's lines.
pub const PI_HEADER_PORT: &str = "/dev/ttyAMA0";
/// The profile used for any PC.
const PC: &str = "x86-laptop";

/// The profile of one kind of machine.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Profile {
    /// The name for `--board`.
    pub name: String,
    /// The display name.
    pub title: String,
    /// Prefixes of the board's model name in the device tree.
    pub models: Vec<String>,
    /// The Rust targets for this board, in order of preference.
    pub targets: Vec<String>,
    /// Possible names of the board's network interface, most likely first.
    pub interfaces: Vec<String>,
    /// The serial port for the heartbeat cable.
    pub uart: Uart,
    /// The board's watchdog.
    pub watchdog: BoardWatchdog,
    /// Its GPIO pins, if any.
    pub gpio: Option<Gpio>,
    /// Known problems, each with its solution.
    #[serde(default, rename = "trap")]
    pub traps: Vec<KnownIssue>,
}

impl Profile {
    /// Whether a device is the UART on pins 8 and 10 of this board.
    pub fn is_header(&self, device: &str) -> bool {
        !self.uart.boot.is_empty() && [&self.uart.device, PI_HEADER_PORT].contains(&device)
    }

    /// The problem and its fix, if a device is on the pins of other boards only.
    pub(crate) fn wrong_port(&self, device: &str) -> Option<(String, String)> {
        let is_pi = !self.uart.boot.is_empty();
        (is_pi && device == "/dev/serial0" && !self.is_header(device)).then(|| {
            let what = format!("on a {}, {device} is the debug connector", self.title);
            (what, format!("for pins 8 and 10, use {PI_HEADER_PORT}"))
        })
    }
}

/// A serial line.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Uart {
    /// The path of the port's device.
    pub device: String,
    /// The maximum speed, in bit/s.
    pub max: u32,
    /// The voltage level of the port's pins.
    pub level: String,
    /// A description of the pins to connect.
    pub pins: String,
    /// Lines that the boot loader's configuration must have.
    pub boot: Vec<String>,
    /// Consoles that must not be on the kernel's command line.
    pub console: Vec<String>,
    /// Services that use the port.
    pub services: Vec<String>,
}

/// A board's hardware watchdog.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BoardWatchdog {
    /// The path of the watchdog device.
    pub device: String,
    /// The name of the kernel module.
    pub driver: String,
    /// The maximum timeout.
    pub max: String,
}

/// Pins by function; the numbers are line offsets on the chip.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Gpio {
    /// The chip's label.
    pub label: String,
    /// LED: this node owns a group.
    pub owner: u32,
    /// LED: this node is ready to take over.
    pub standby: u32,
    /// LED: a problem needs attention.
    pub alarm: u32,
    /// Push button.
    pub button: u32,
    /// Relay that cuts the peer's power.
    pub relay: u32,
    /// Input that senses whether the peer has power.
    pub sense: u32,
    /// Output that toggles with each heartbeat.
    pub beat_out: u32,
    /// Input connected to the peer's `beat_out`.
    pub beat_in: u32,
    /// Output to an external watchdog chip.
    pub watchdog: Option<u32>,
}

/// A known problem, and its solution.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KnownIssue {
    /// The problem.
    pub what: String,
    /// The fix.
    #[serde(rename = "cure")]
    pub fix: String,
}

/// Every profile, in the order of `boards/`.
///
/// # Panics
/// Never: the profiles are a part of the program, and a test reads them all.
pub fn all() -> Vec<Profile> {
    PROFILES.iter().map(|text| toml::from_str(text).expect("tested")).collect()
}

/// Returns the profile with the given name.
///
/// # Errors
/// The name is unknown; the error lists the valid ones.
pub fn named(name: &str) -> Result<Profile, String> {
    let all = all();
    let names: Vec<&str> = all.iter().map(|profile| profile.name.as_str()).collect();
    let known = format!("unknown board {name}; available: {}", names.join(", "));
    all.iter().find(|profile| profile.name == name).cloned().ok_or(known)
}

/// The profile for a model name from the device tree.
pub fn of_model(model: &str) -> Option<Profile> {
    let fits = |profile: &Profile| {
        let begins = profile.models.iter().filter(|name| model.starts_with(name.as_str()));
        begins.map(String::len).max()
    };
    let best = all().into_iter().filter_map(|profile| Some((fits(&profile)?, profile)));
    best.max_by_key(|(len, _)| *len).map(|(_, profile)| profile)
}

/// The model from the device tree or DMI, and its profile. `root` is the machine's root directory.
pub fn detect(root: &Path) -> (Option<String>, Option<Profile>) {
    let tree = read(root, "proc/device-tree/model").or_else(|| {
        // Some kernels expose the model only at this path.
        read(root, "sys/firmware/devicetree/base/model")
    });
    if let Some(model) = tree {
        let model = model.trim_end_matches('\0').trim().to_owned();
        let profile = of_model(&model);
        return (Some(model), profile);
    }
    let maker = read(root, "sys/class/dmi/id/sys_vendor");
    let product = read(root, "sys/class/dmi/id/product_name");
    let parts: Vec<String> =
        [maker, product].into_iter().flatten().map(|part| part.trim().to_owned()).collect();
    // Without DMI data, assume a PC only on a running x86-64 system. A mounted SD card never has
    // DMI data, whichever board it is for.
    if parts.is_empty() && (root != Path::new("/") || !cfg!(target_arch = "x86_64")) {
        return (None, None);
    }
    let model = (!parts.is_empty()).then(|| parts.join(" "));
    (model, named(PC).ok())
}

/// The text of a file under `root`; `None` if it is missing or unreadable.
pub(crate) fn read(root: &Path, path: &str) -> Option<String> {
    let bytes = fs::read(root.join(path)).ok()?;
    Some(String::from_utf8_lossy(&bytes).into_owned())
}

/// Whether `config.txt` sets `wanted` for every board: outside sections such as `[pi4]`, and not
/// overridden later.
pub fn holds_for_all(text: &str, wanted: &str) -> bool {
    let (mut for_all, mut holds) = (true, false);
    let key = wanted.rsplit_once('=').map_or(wanted, |(key, _)| key);
    for line in text.lines() {
        // Comments need their own line. A trailing comment is harmless after a number, but after an
        // overlay name the firmware reads it as part of the name and loads nothing.
        let named = line.trim_start().starts_with("dtoverlay");
        let line = if named { line } else { line.split('#').next().unwrap_or("") }.trim();
        if let Some(section) = line.strip_prefix('[') {
            for_all = section == "all]";
        } else if line == wanted {
            holds |= for_all;
        } else if key != "dtoverlay" && line.rsplit_once('=').is_some_and(|(name, _)| name == key) {
            holds = false;
        }
    }
    holds
}

#[cfg(test)]
mod tests {
    use crate::board::*;
    use latido_testing::TempDir;

    #[test]
    fn every_profile_is_read_and_speaks_of_itself() {
        for (profile, text) in all().iter().zip(PROFILES) {
            let name = format!("--board {}`", profile.name);
            assert!(text.contains(&name), "{}", profile.name);
            assert!(!profile.targets.is_empty() && !profile.interfaces.is_empty());
            assert_eq!(named(&profile.name).as_ref(), Ok(profile));
        }
        let error = named("pi-9").expect_err("there is none");
        assert!(
            error.contains("pi-zero, pi-3, pi-4, pi-5, x86-laptop, qemu-virt-arm64"),
            "{error}"
        );
    }

    #[test]
    fn machines_are_known_by_their_device_tree() {
        let dir = TempDir::new();
        fs::create_dir_all(dir.join("proc/device-tree")).expect("a directory");
        for (model, board) in [
            ("Raspberry Pi 4 Model B Rev 1.4\0", Some("pi-4")),
            ("Raspberry Pi 400 Rev 1.0\0", Some("pi-4")),
            ("Raspberry Pi 5 Model B Rev 1.0\0", Some("pi-5")),
            ("Raspberry Pi 500 Rev 1.0\0", Some("pi-5")),
            ("Raspberry Pi 3 Model B Plus Rev 1.3\0", Some("pi-3")),
            ("Raspberry Pi Zero 2 W Rev 1.0\0", Some("pi-zero")),
            ("linux,dummy-virt\0", Some("qemu-virt-arm64")),
            ("Banana Pi\0", None),
        ] {
            fs::write(dir.join("proc/device-tree/model"), model).expect("written");
            let (text, found) = detect(&dir);
            assert_eq!(text.as_deref(), Some(model.trim_end_matches('\0')));
            assert_eq!(found.map(|profile| profile.name).as_deref(), board, "{model}");
        }
    }
}
