//! The state of an interface in NetworkManager, and the interfaces that it must leave alone.
use latido_platform::process::printed_by;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

const RUNTIME: &str = "/run/NetworkManager";
const LIMIT: Duration = Duration::from_secs(2);
/// `NMDeviceState`: unavailable, disconnected, deactivating and failed.
const INACTIVE: [&str; 4] = ["20", "30", "110", "120"];
/// `NMDeviceState`: unmanaged and activated.
const SETTLED: [&str; 2] = ["10", "100"];
/// Configuration that makes NetworkManager ignore our interfaces. It says so in two ways, because a
/// setting in /etc can override either.
const UNMANAGED: &str = "# Written by Latido: these interfaces carry its virtual MAC addresses.
[keyfile]
unmanaged-devices+=interface-name:latido????????

[device-latido]
match-device=interface-name:latido????????
managed=0
";

pub(super) fn is_running() -> bool {
    Path::new(RUNTIME).exists()
}

/// Whether NetworkManager is between two attempts to configure this interface. If an address
/// appeared now, it would show the interface as "connected (externally)" and never try again.
pub(super) fn would_give_up(interface: &str) -> bool {
    state(interface).is_some_and(|state| INACTIVE.contains(&state.as_str()))
}

/// Whether NetworkManager has yet to configure this interface. It would also remove a foreign
/// address after each attempt that fails.
pub(super) fn is_unfinished(interface: &str) -> bool {
    state(interface).is_some_and(|state| !SETTLED.contains(&state.as_str()))
}

fn state(interface: &str) -> Option<String> {
    let mut command = Command::new("nmcli");
    command.args(["--get-values", "GENERAL.STATE", "device", "show", interface]);
    let printed = is_running().then(|| printed_by(command, LIMIT))??;
    printed.split(' ').next().map(str::to_owned)
}

/// Tells NetworkManager to ignore the interfaces of virtual MAC addresses, once after each boot.
/// Otherwise it may take over a new one, remove its addresses and disable IPv6 on it.
///
/// Returns false if NetworkManager is not running.
pub(super) fn exclude_virtual_macs() -> bool {
    let dir = Path::new(RUNTIME).join("conf.d");
    let file = dir.join("latido-virtual-mac.conf");
    if !is_running() || file.exists() {
        return is_running();
    }
    if let Err(error) = fs::create_dir_all(&dir).and_then(|()| fs::write(&file, UNMANAGED)) {
        log::warn!(
            "cannot write {}: {error}; NetworkManager may remove addresses that have a virtual \
             MAC. Add interface-name:latido* to unmanaged-devices in NetworkManager.conf",
            file.display()
        );
        return true;
    }
    // Make NetworkManager read the file now. If it is stopped, it does so at its next start.
    let mut command = Command::new("nmcli");
    command.args(["general", "reload", "conf"]);
    if printed_by(command, LIMIT).is_none() {
        log::warn!(
            "NetworkManager has not confirmed that it has read {}, so it may remove addresses that \
             have a virtual MAC. If it is running, run `nmcli general reload conf`",
            file.display()
        );
    }
    true
}
