//! This machine's serial ports, and warnings about missing ones.
use crate::Finding;
use latido_config::{Medium, NodeConfig};
use std::path::Path;

/// The sysfs directory of terminals, including serial ports.
const TERMINALS: &str = "/sys/class/tty";
/// Name prefixes of serial ports.
const PORTS: [&str; 5] = ["ttyS", "ttyUSB", "ttyACM", "ttyAMA", "ttymxc"];

/// Warns about missing serial ports. They are not errors: an adapter may be plugged in later.
pub(super) fn missing(config: &NodeConfig) -> Vec<Finding> {
    let devices = config.links.iter().filter_map(|link| match &link.medium {
        Medium::Serial { device, .. } => Some(device),
        _ => None,
    });
    let warning = |device: &Path| {
        let shown = device.display().to_string();
        let message = match device.canonicalize() {
            Err(_) => format!("serial port {shown} does not exist on this machine"),
            Ok(real) if is_empty(&real) => {
                format!("{shown} exists, but has no serial port behind it")
            }
            Ok(_) => return None,
        };
        let there = ports();
        let fix = match there.is_empty() {
            true => "no serial ports found: plug in the adapter, or remove the link".to_owned(),
            false => format!("plug it in, or use another port; available: {}", there.join(", ")),
        };
        Some(Finding::warning(&shown, message, fix))
    };
    devices.filter_map(|device| warning(device)).collect()
}

/// Whether a device such as `/dev/ttyS3` is only a placeholder, with no hardware behind it.
fn is_empty(device: &Path) -> bool {
    let Some(name) = device.file_name() else { return false };
    // 0 is PORT_UNKNOWN in linux/serial_core.h; other kinds of terminal have no `type` file.
    let kind = std::fs::read_to_string(Path::new(TERMINALS).join(name).join("type"));
    kind.is_ok_and(|kind| kind.trim() == "0")
}

/// The serial ports of this machine.
pub fn ports() -> Vec<String> {
    let Ok(all) = std::fs::read_dir("/dev") else { return Vec::new() };
    let names = all.flatten().map(|one| one.file_name().to_string_lossy().into_owned());
    let serial = names.filter(|name| PORTS.iter().any(|port| name.starts_with(port)));
    let devices = serial.map(|name| format!("/dev/{name}"));
    let mut there: Vec<String> =
        devices.filter(|it| Path::new(it).exists() && !is_empty(Path::new(it))).collect();
    there.sort();
    there
}
