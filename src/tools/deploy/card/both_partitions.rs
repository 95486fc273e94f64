//! Installation onto both partitions of a mounted card: program, unit, configuration and UART.
use super::{CardSteps, read, refuse_faults, remarks, uart, write};
use crate::init_system::{SYSUSERS, TMPFILES, UNIT};
use latido_config::{Diagnostic, KEYS_FILE, LATIDO_TOML, check_keys};
use latido_inspect::FindingLevel;
use latido_inspect::board::Profile;
use latido_inspect::card::{BootFiles, CardView, NodeFolder, judge};
use std::os::unix::fs::symlink;
use std::path::Path;
use std::{fs, io};

/// The directory for the symlink that enables the unit.
const WANTS: &str = "etc/systemd/system/multi-user.target.wants";

/// The files to install on the card.
#[derive(Clone, Debug)]
pub struct CardContents<'a> {
    /// The binary for the machine that will boot from the card.
    pub program: &'a Path,
    /// The configuration file to install on the card.
    pub config: Option<&'a Path>,
    /// The key file to install on the card.
    pub keys: Option<&'a Path>,
    /// Whether the daemon starts at boot.
    pub enable: bool,
}

/// Installs Latido, as described by `cargo`, on the card whose partitions are mounted at `boot` and
/// `root`. Idempotent.
///
/// # Errors
/// Invalid input, detected before anything is written, or a failed write.
pub fn add(
    profile: &Profile,
    boot: &Path,
    root: &Path,
    cargo: &CardContents<'_>,
) -> Result<CardSteps, String> {
    validate(profile, boot, root, cargo)?;
    let remarks = examine(profile, boot, root, cargo)?;
    let mut done = Vec::new();
    let mut put = |bytes: &[u8], place: &str, mode: u32| -> Result<(), String> {
        done.push(write(bytes, &root.join(place), Some(mode))?);
        Ok(())
    };
    put(&read(cargo.program)?, "usr/bin/latido", 0o755)?;
    put(UNIT.as_bytes(), "etc/systemd/system/latido.service", 0o644)?;
    put(SYSUSERS.as_bytes(), "etc/sysusers.d/latido.conf", 0o644)?;
    put(TMPFILES.as_bytes(), "etc/tmpfiles.d/latido.conf", 0o644)?;
    // Remove this stamp, so that systemd creates the users at the next boot
    // (ConditionNeedsUpdate=).
    let _ = fs::remove_file(root.join("etc/.updated"));
    if let Some(config) = cargo.config {
        put(&read(config)?, "etc/latido/latido.toml", 0o600)?;
    }
    if let Some(keys) = cargo.keys {
        put(&read(keys)?, "etc/latido/keys", 0o600)?;
    }
    if cargo.enable {
        done.push(enable(root)?);
    }
    done.extend(uart::set_up(profile, boot, root)?.steps);
    done.extend(remarks);
    Ok(done)
}

/// Validates the arguments.
fn validate(
    profile: &Profile,
    boot: &Path,
    root: &Path,
    cargo: &CardContents<'_>,
) -> Result<(), String> {
    if !root.join("etc").is_dir() || !root.join("usr").is_dir() {
        return Err(format!(
            "{} is not a Linux system: mount the card's second partition and pass its mount \
             point to --root",
            root.display()
        ));
    }
    if !profile.uart.boot.is_empty() && !boot.join("config.txt").is_file() {
        return Err(format!(
            "{} has no config.txt: mount the card's first partition and pass its mount point to \
             --boot",
            boot.display()
        ));
    }
    let found = cargo.keys.map(check_keys).unwrap_or_default();
    if let Some(error) = found.into_iter().find(Diagnostic::is_error) {
        return Err(format!("{error}; nothing was written"));
    }
    let wants = |given: bool, file: &str| given || root.join(file).exists();
    let keys = wants(cargo.keys.is_some(), "etc/latido/keys");
    if cargo.enable && !(keys && wants(cargo.config.is_some(), "etc/latido/latido.toml")) {
        let why = "Latido would fail at boot: the card has no configuration or no key";
        return Err(format!("{why}; pass --config and --keys, or omit --enable"));
    }
    Ok(())
}

/// Judges the card as it will be, and returns what a person should read.
fn examine(
    profile: &Profile,
    boot: &Path,
    root: &Path,
    cargo: &CardContents<'_>,
) -> Result<CardSteps, String> {
    let programs = vec![(cargo.program.display().to_string(), read(cargo.program)?)];
    let mut additions = NodeFolder { programs, ..NodeFolder::default() };
    for (place, file) in [(LATIDO_TOML, cargo.config), (KEYS_FILE, cargo.keys)] {
        additions.files.extend(file.map(read).transpose()?.map(|bytes| (place.into(), bytes)));
    }
    let mut findings = judge(&CardView {
        profile: Some(profile),
        boot: BootFiles::in_directory(boot).as_ref(),
        root: Some(root),
        additions: Some(&additions),
        config: None,
    });
    // A node that does not start by itself can still be completed after its boot.
    let is_written = |topic| topic == "program" || topic == "config" && cargo.config.is_some();
    for found in findings.iter_mut().filter(|it| !cargo.enable && !is_written(it.topic)) {
        found.level = found.level.min(FindingLevel::Warning);
    }
    refuse_faults(&findings).map_err(|why| format!("{why}; nothing was written"))?;
    Ok(remarks(&findings))
}

fn enable(root: &Path) -> Result<String, String> {
    let link = root.join(WANTS).join("latido.service");
    if link.symlink_metadata().is_ok() {
        return Ok("latido.service is already enabled".into());
    }
    let describe = |error: io::Error| format!("{}: {error}", link.display());
    fs::create_dir_all(root.join(WANTS)).map_err(describe)?;
    symlink("/etc/systemd/system/latido.service", &link).map_err(describe)?;
    Ok("latido.service enabled: it starts at boot".into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::initial_config::{InitialConfig, first_config};
    use latido_inspect::board::{holds_for_all, named};
    use latido_testing::TempDir;
    use std::os::unix::fs::PermissionsExt;

    /// ELF architectures (`e_machine`).
    const AARCH64: u16 = 183;
    const X86_64: u16 = 62;

    struct Card(TempDir);

    impl Card {
        fn new() -> Card {
            let dir = TempDir::new();
            for sub in ["boot", "root/etc", "root/usr"] {
                fs::create_dir_all(dir.join(sub)).expect("a directory");
            }
            let card = Card(dir);
            card.write("boot/config.txt", "dtparam=audio=on\n[pi4]\narm_boost=1\n");
            card.write("boot/cmdline.txt", "console=serial0,115200 console=tty1 root=PARTUUID=1\n");
            card.write("boot/kernel8.img", "");
            card.write("root/etc/hostname", "pi\n");
            card
        }

        fn write(&self, place: &str, text: &str) {
            fs::write(self.0.join(place), text).expect("written");
        }

        fn read(&self, place: &str) -> String {
            fs::read_to_string(self.0.join(place)).expect("readable")
        }

        fn add(&self, machine: u16) -> Result<CardSteps, String> {
            self.put(machine, &first_config(&named("pi-4").expect("known"), &initial_config()))
        }

        fn put(&self, machine: u16, config: &str) -> Result<CardSteps, String> {
            let mut elf = fs::read("/bin/true").expect("coreutils");
            elf[18..20].copy_from_slice(&machine.to_le_bytes());
            fs::write(self.0.join("latido"), elf).expect("written");
            let profile = named("pi-4").expect("known");
            self.write("latido.toml", config);
            self.write("keys", &format!("use 1\n1 {}\n", "5a".repeat(32)));
            let private = fs::Permissions::from_mode(0o600);
            fs::set_permissions(self.0.join("keys"), private).expect("set");
            let (program, config) = (self.0.join("latido"), self.0.join("latido.toml"));
            let keys = self.0.join("keys");
            let cargo = CardContents {
                program: &program,
                config: Some(&config),
                keys: Some(&keys),
                enable: true,
            };
            add(&profile, &self.0.join("boot"), &self.0.join("root"), &cargo)
        }
    }

    fn initial_config() -> InitialConfig {
        InitialConfig {
            cluster: "home".into(),
            nodes: ["pi".into(), "laptop".into()],
            interface: "eth0".into(),
            address: "192.168.0.20/24".into(),
            serial: true,
            keys: "/etc/latido/keys".into(),
        }
    }

    #[test]
    fn a_card_gets_everything_once() {
        let card = Card::new();
        card.add(AARCH64).expect("it fits");
        let config = card.read("boot/config.txt");
        assert!(config.ends_with(
            "[all]\n# Latido: the full UART on pins 8 and \
             10.\nenable_uart=1\ndtoverlay=disable-bt\n"
        ));
        assert_eq!(card.read("boot/cmdline.txt"), "console=tty1 root=PARTUUID=1\n");
        assert!(card.read("root/etc/sysusers.d/latido.conf").contains("latido-web"));
        assert!(card.read("root/etc/systemd/system/latido.service").contains("latido run"));
        assert_eq!(card.read("root/etc/latido/latido.toml"), card.read("latido.toml"));
        let keys = fs::metadata(card.0.join("root/etc/latido/keys")).expect("there");
        assert_eq!(keys.permissions().mode() & 0o777, 0o600);
        let wanted = card.0.join("root").join(WANTS).join("latido.service");
        assert!(wanted.symlink_metadata().is_ok());

        let again = card.add(AARCH64).expect("it fits still");
        assert!(again.iter().all(|line| line.contains("already")), "{again:?}");
        assert_eq!(card.read("boot/config.txt"), config);

        // A world-readable key file, as if copied by hand.
        let keys = card.0.join("root/etc/latido/keys");
        fs::set_permissions(&keys, fs::Permissions::from_mode(0o644)).expect("set");
        let again = card.add(AARCH64).expect("it fits still");
        assert!(again.iter().any(|line| line.contains("mode changed to 600")), "{again:?}");

        // A private configuration stays private.
        let private = fs::Permissions::from_mode(0o600);
        fs::set_permissions(card.0.join("latido.toml"), private).expect("set");
        card.add(AARCH64).expect("it fits still");
        let copy = fs::metadata(card.0.join("root/etc/latido/latido.toml")).expect("there");
        assert_eq!(copy.permissions().mode() & 0o777, 0o600);
    }

    #[test]
    fn what_is_said_for_one_board_is_not_said_for_all() {
        let (uart, overlay) = ("enable_uart=1", "dtoverlay=disable-bt");
        let elsewhere = format!("[pi5]\n{uart}\n{overlay}\n");
        assert!(!holds_for_all(&elsewhere, uart) && !holds_for_all(&elsewhere, overlay));
        let for_all = format!("{elsewhere}[all]\n{uart} # the pins\ndtoverlay=vc4\n{overlay}\n");
        assert!(holds_for_all(&for_all, uart) && holds_for_all(&for_all, overlay));
        assert!(!holds_for_all(&format!("{for_all}enable_uart=0\n"), uart), "called off");
        let spoilt = format!("[all]\n{overlay} # no Bluetooth\n");
        assert!(!holds_for_all(&spoilt, overlay), "the firmware looks for another overlay");
    }

    #[test]
    fn what_does_not_fit_is_refused_before_anything_is_written() {
        let card = Card::new();
        let error = card.add(X86_64).expect_err("a PC's program");
        assert!(error.contains("aarch64-unknown-linux-musl"), "{error}");
        let error = card.put(AARCH64, "hello = garbage\n").expect_err("no configuration");
        assert!(error.contains("invalid TOML") && error.contains("nothing was written"), "{error}");
        assert!(!card.0.join("root/usr/bin").exists());
        fs::remove_dir_all(card.0.join("root/usr")).expect("removed");
        let error = card.add(AARCH64).expect_err("no system");
        assert!(error.contains("--root"), "{error}");
    }
}
