//! The machine's voltage, temperature and disk health, read from sysfs and `/proc`. Missing sensors
//! are omitted.
use super::firmware;
use latido_messages::Message;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

/// The sysfs files that may contain a Raspberry Pi's throttling flags.
const THROTTLED: [&str; 2] = [
    "sys/devices/platform/soc/soc:firmware/get_throttled",
    "sys/devices/platform/axi/axi:firmware/get_throttled",
];
/// The flags for the current state.
const UNDER_VOLTAGE: u32 = 1;
const THROTTLING: u32 = 1 << 2;

/// A snapshot of the machine's health readings.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct HealthSample {
    /// The temperature of the hottest thermal zone, in thousandths of a degree Celsius.
    pub temperature: Option<i64>,
    /// Whether the supply voltage is currently too low.
    pub under_voltage: Option<bool>,
    /// Whether the CPU is currently throttled because of heat or low voltage.
    pub throttled: Option<bool>,
    /// The paths that must be writable but are on a read-only mount.
    pub read_only: Vec<String>,
    /// The total error count of all ext4 file systems.
    pub disk_errors: Option<u64>,
}

/// The reasons why this machine is unhealthy. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct Unfit(Arc<Mutex<Vec<Message>>>);

impl Unfit {
    /// What is wrong.
    pub fn reasons(&self) -> Vec<Message> {
        self.0.lock().map(|list| list.clone()).unwrap_or_default()
    }

    /// Replaces the reasons.
    pub fn note(&self, reasons: Vec<impl Into<Message>>) {
        if let Ok(mut list) = self.0.lock() {
            *list = reasons.into_iter().map(Into::into).collect();
        }
    }
}

/// A reader of the machine's health sensors.
#[derive(Clone, Debug)]
pub struct HealthSensors {
    root: PathBuf,
}

impl Default for HealthSensors {
    fn default() -> HealthSensors {
        HealthSensors::at(Path::new("/"))
    }
}

impl HealthSensors {
    /// Reads `sys` and `proc` below `root`.
    pub fn at(root: &Path) -> HealthSensors {
        HealthSensors { root: root.to_owned() }
    }

    /// Takes a sample. `writable` lists the paths that must be writable.
    pub fn feel(&self, writable: &[String]) -> HealthSample {
        let flags = self.throttled();
        let alarm = self.entries("sys/class/hwmon").into_iter().find_map(|chip| {
            let name = fs::read_to_string(chip.join("name")).ok()?;
            let alarm = fs::read_to_string(chip.join("in0_lcrit_alarm")).ok()?;
            (name.trim() == "rpi_volt").then_some(alarm.trim() == "1")
        });
        let low = flags.map(|flags| flags & UNDER_VOLTAGE != 0);
        HealthSample {
            temperature: self.hottest(),
            under_voltage: match (low, alarm) {
                (None, None) => None,
                (low, alarm) => Some(low == Some(true) || alarm == Some(true)),
            },
            throttled: flags.map(|flags| flags & THROTTLING != 0),
            read_only: self.read_only(writable),
            disk_errors: self.disk_errors(),
        }
    }

    /// The flags of `vcgencmd get_throttled`, if available. The low 16 bits are the current state;
    /// the high 16 bits record what has occurred since boot.
    pub fn throttled(&self) -> Option<u32> {
        let own = (self.root == Path::new("/")).then(firmware::throttled).flatten();
        own.or_else(|| {
            let text = THROTTLED.iter().find_map(|path| self.text(path))?;
            u32::from_str_radix(text.trim_start_matches("0x"), 16).ok()
        })
    }

    /// The default temperature limit in °C. It is `usual` on machines with a device tree, such as a
    /// Raspberry Pi, whose firmware throttles below that. A PC runs that hot normally, so its limit
    /// is 10 °C below its critical trip point, and at least `usual`.
    pub fn bearable(&self, usual: u32) -> u32 {
        const BELOW: i64 = 10;
        if self.root.join("sys/firmware/devicetree/base").exists() {
            return usual;
        }
        let critical = |zone: &PathBuf| {
            let point = |number: u32, what: &str| zone.join(format!("trip_point_{number}_{what}"));
            let is_it = |number: &u32| {
                fs::read_to_string(point(*number, "type")).is_ok_and(|it| it.trim() == "critical")
            };
            (0..12).find(is_it).and_then(|found| number(&point(found, "temp")))
        };
        let zones = self.entries("sys/class/thermal");
        let least = zones.iter().filter_map(critical).filter(|heat| *heat > 0).min();
        let limit = least.map_or(0, |heat| heat / 1000 - BELOW);
        usual.max(u32::try_from(limit).unwrap_or(0))
    }

    fn hottest(&self) -> Option<i64> {
        let zones = self.entries("sys/class/thermal").into_iter();
        let zones = zones.filter(|zone| {
            zone.file_name().is_some_and(|name| name.to_string_lossy().starts_with("thermal_zone"))
        });
        zones.filter_map(|zone| number(&zone.join("temp"))).max()
    }

    fn disk_errors(&self) -> Option<u64> {
        let counts = self.entries("sys/fs/ext4").into_iter();
        let counts: Vec<u64> = counts
            .filter_map(|disk| number(&disk.join("errors_count")))
            .filter_map(|count| u64::try_from(count).ok())
            .collect();
        (!counts.is_empty()).then(|| counts.iter().sum())
    }

    /// The paths in `writable` that are mounted read-only, as happens after disk errors.
    fn read_only(&self, writable: &[String]) -> Vec<String> {
        // Prefer the mounts of process 1: a hardened unit sees nearly everything as read-only.
        let mounts = self.text("proc/1/mounts").or_else(|| self.text("proc/mounts"));
        let mounts = mounts.unwrap_or_default();
        // Of several mounts on one directory, the last is visible.
        let mount = |path: &str| {
            let parts = mounts.lines().map(|line| line.split(' ').collect::<Vec<_>>());
            let fits = |place: &str| {
                place == "/" || path == place || {
                    path.strip_prefix(place).is_some_and(|rest| rest.starts_with('/'))
                }
            };
            let place = |parts: &Vec<&str>| parts.get(1).is_some_and(|place| fits(place));
            parts.filter(place).max_by_key(|parts| parts.get(1).map_or(0, |place| place.len()))
        };
        let forbids =
            |option: &str| option == "ro" || crate::mount_table::ABORTED.contains(&option);
        let locked = |path: &&String| {
            mount(path).is_some_and(|parts| {
                parts.get(3).is_some_and(|options| options.split(',').any(forbids))
            })
        };
        writable.iter().filter(locked).cloned().collect()
    }

    fn text(&self, path: &str) -> Option<String> {
        let text = fs::read_to_string(self.root.join(path)).ok()?;
        Some(text.trim().to_owned())
    }

    fn entries(&self, path: &str) -> Vec<PathBuf> {
        let entries = fs::read_dir(self.root.join(path)).into_iter().flatten().flatten();
        entries.map(|entry| entry.path()).collect()
    }
}

fn number(path: &Path) -> Option<i64> {
    fs::read_to_string(path).ok()?.trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    struct Machine(TempDir);

    impl Machine {
        fn new() -> Machine {
            Machine(TempDir::new())
        }

        fn write(&self, path: &str, text: &str) {
            let path = self.0.join(path);
            fs::create_dir_all(path.parent().expect("a folder")).expect("a folder");
            fs::write(path, text).expect("written");
        }

        fn feel(&self) -> HealthSample {
            HealthSensors::at(&self.0).feel(&["/".into(), "/var/lib/db".into()])
        }
    }

    #[test]
    fn missing_sensors_are_omitted() {
        assert_eq!(Machine::new().feel(), HealthSample::default());
    }

    #[test]
    fn the_temperature_limit_follows_the_trip_point_only_on_a_pc() {
        let machine = Machine::new();
        let bearable = || HealthSensors::at(&machine.0).bearable(85);
        assert_eq!(bearable(), 85);
        machine.write("sys/class/thermal/thermal_zone0/trip_point_0_type", "passive\n");
        machine.write("sys/class/thermal/thermal_zone0/trip_point_1_type", "critical\n");
        machine.write("sys/class/thermal/thermal_zone0/trip_point_1_temp", "105000\n");
        assert_eq!(bearable(), 95);
        machine.write("sys/firmware/devicetree/base/model", "Raspberry Pi 4 Model B Rev 1.4");
        assert_eq!(bearable(), 85);
    }

    #[test]
    fn the_sensors_of_a_raspberry_pi_are_read() {
        let pi = Machine::new();
        pi.write("sys/class/thermal/thermal_zone0/temp", "48312\n");
        pi.write("sys/class/thermal/thermal_zone1/temp", "61000\n");
        pi.write("sys/class/thermal/cooling_device0/temp", "99000\n");
        // These flags record past events, not the current state.
        pi.write(THROTTLED[0], "50000\n");
        pi.write("sys/class/hwmon/hwmon1/name", "rpi_volt\n");
        pi.write("sys/class/hwmon/hwmon1/in0_lcrit_alarm", "0\n");
        pi.write("sys/fs/ext4/mmcblk0p2/errors_count", "3\n");
        pi.write("sys/fs/ext4/features/lazy_itable_init", "supported\n");
        let mounts = "/dev/root / ext4 rw,noatime 0 0\n/dev/sda1 /var/lib ext4 rw 0 0\n\
                      /dev/sda1 /var/lib ext4 ro,noatime 0 0\n/dev/sdb /var/libel ext4 ro 0 0\n";
        pi.write("proc/mounts", mounts);
        let healthy = pi.feel();
        let expected = HealthSample {
            temperature: Some(61_000),
            under_voltage: Some(false),
            throttled: Some(false),
            read_only: vec!["/var/lib/db".into()],
            disk_errors: Some(3),
        };
        assert_eq!(healthy, expected);
        pi.write(THROTTLED[0], "0x50005\n");
        assert_eq!((pi.feel().under_voltage, pi.feel().throttled), (Some(true), Some(true)));
        pi.write(THROTTLED[0], "0\n");
        pi.write("sys/class/hwmon/hwmon1/in0_lcrit_alarm", "1\n");
        assert_eq!(pi.feel().under_voltage, Some(true));
        pi.write("proc/mounts", "/dev/root / ext4 ro 0 0\n");
        assert_eq!(pi.feel().read_only, ["/", "/var/lib/db"]);
        pi.write("proc/mounts", "/dev/root / ext4 rw,emergency_ro 0 0\n");
        assert_eq!(pi.feel().read_only, ["/", "/var/lib/db"]);
    }

    #[test]
    fn this_machine_answers() {
        let sample = HealthSensors::default().feel(&["/proc".into()]);
        assert!(sample.read_only.is_empty(), "{sample:?}");
    }
}
