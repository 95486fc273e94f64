//! Installation of Latido onto a mounted Raspberry Pi OS card: program, unit, configuration, UART.
use latido_config::{Diagnostic, Durability, NewFile, check_keys, load_for_another};
use latido_inspect::board::{Profile, holds_for_all};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;
use std::{fs, io};

pub(crate) const UNIT: &str = include_str!("packaging/latido.service");
pub(crate) const SYSUSERS: &str = include_str!("packaging/sysusers.conf");
const TMPFILES: &str = include_str!("packaging/tmpfiles.conf");
/// The directory for the symlink that enables the unit.
const WANTS: &str = "etc/systemd/system/multi-user.target.wants";
/// ELF architectures (`e_machine`).
pub(crate) const AARCH64: u16 = 183;
pub(crate) const ARM: u16 = 40;
pub(crate) const X86_64: u16 = 62;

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

/// A description of each completed step.
pub type CardSteps = Vec<String>;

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
        // A file that others cannot read may contain passwords.
        let is_private = config.metadata().is_ok_and(|it| it.permissions().mode() & 0o004 == 0);
        put(&read(config)?, "etc/latido/latido.toml", if is_private { 0o600 } else { 0o644 })?;
    }
    if let Some(keys) = cargo.keys {
        put(&read(keys)?, "etc/latido/keys", 0o600)?;
    }
    if cargo.enable {
        done.push(enable(root)?);
    }
    done.extend(uart(profile, boot, root)?);
    Ok(done)
}

/// Validates everything before anything is written.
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
    let program = read(cargo.program)?;
    let runs = |kind: &str| profile.targets.iter().any(|target| target.starts_with(kind));
    match elf_machine(&program) {
        Some(AARCH64) if runs("aarch64") => {}
        Some(ARM) if runs("arm") => {}
        Some(X86_64) if runs("x86_64") => {}
        _ => {
            let target = profile.targets.first().map_or("", String::as_str);
            let build = match target {
                "aarch64-unknown-linux-musl" => "cargo release-pi".to_owned(),
                "x86_64-unknown-linux-musl" => "cargo release-musl".to_owned(),
                _ => format!("packaging/build-all {target}"),
            };
            return Err(format!(
                "{} is not a binary for {}: run `{build}` in the source tree to build one \
                 (target/{target})",
                cargo.program.display(),
                profile.title,
            ));
        }
    }
    let found = match (cargo.config, cargo.keys) {
        (Some(config), keys) => load_for_another(config, keys).diagnostics,
        (None, Some(keys)) => check_keys(keys),
        (None, None) => Vec::new(),
    };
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

/// The `e_machine` of an ELF program.
pub(crate) fn elf_machine(program: &[u8]) -> Option<u16> {
    let field = program.get(18..20).filter(|_| program.starts_with(b"\x7fELF"))?;
    Some(u16::from_le_bytes([field[0], field[1]]))
}

fn read(path: &Path) -> Result<Vec<u8>, String> {
    fs::read(path).map_err(|error| format!("{}: {error}", path.display()))
}

/// Writes atomically, unless the content is unchanged. `mode` is `None` on a file system without
/// permissions.
fn write(bytes: &[u8], place: &Path, mode: Option<u32>) -> Result<String, String> {
    let describe = |error: io::Error| format!("{}: {error}", place.display());
    if fs::read(place).is_ok_and(|there| there == bytes) {
        let now = fs::metadata(place).map_err(describe)?.permissions().mode() & 0o777;
        let Some(mode) = mode.filter(|mode| *mode != now) else {
            return Ok(format!("{} is already up to date", place.display()));
        };
        fs::set_permissions(place, fs::Permissions::from_mode(mode)).map_err(describe)?;
        return Ok(format!("{} already exists; mode changed to {mode:o}", place.display()));
    }
    if let Some(dir) = place.parent() {
        fs::create_dir_all(dir).map_err(describe)?;
    }
    let new = NewFile::write(place, bytes, mode.unwrap_or(0o644)).map_err(describe)?;
    if let Some(mode) = mode {
        new.set_mode(mode).map_err(describe)?;
    }
    new.replace(Durability::PowerCut).map_err(describe)?;
    Ok(format!("{} written", place.display()))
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

/// Routes the UART to the pins and removes the console from it.
fn uart(profile: &Profile, boot: &Path, root: &Path) -> Result<CardSteps, String> {
    let mut done = Vec::new();
    if profile.uart.boot.is_empty() {
        return Ok(done);
    }
    let file = boot.join("config.txt");
    let text = String::from_utf8_lossy(&read(&file)?).into_owned();
    let has = |wanted: &str| holds_for_all(&text, wanted);
    let missing: Vec<&str> =
        profile.uart.boot.iter().map(String::as_str).filter(|line| !has(line)).collect();
    if missing.is_empty() {
        done.push(format!("{} already routes the UART to the pins", file.display()));
    } else {
        let mut new = text.clone();
        if !new.ends_with('\n') && !new.is_empty() {
            new.push('\n');
        }
        // Without [all], the lines would apply only to a preceding section such as [pi4].
        new += "\n[all]\n# Latido: the full UART on pins 8 and 10.\n";
        missing.iter().for_each(|line| new += &format!("{line}\n"));
        done.push(write(new.as_bytes(), &file, None)?);
    }
    let file = boot.join("cmdline.txt");
    if let Ok(text) = fs::read_to_string(&file) {
        let console = |word: &str| {
            let name = word.strip_prefix("console=").and_then(|rest| rest.split(',').next());
            name.is_some_and(|name| profile.uart.console.iter().any(|known| known == name))
        };
        let words: Vec<&str> = text.split_ascii_whitespace().collect();
        let kept: Vec<&str> = words.iter().copied().filter(|word| !console(word)).collect();
        if kept.len() < words.len() {
            done.push(write((kept.join(" ") + "\n").as_bytes(), &file, None)?);
        }
    }
    for unit in &profile.uart.services {
        let link = root.join("etc/systemd/system").join(unit);
        if link.symlink_metadata().is_err() {
            let describe = |error: io::Error| format!("{}: {error}", link.display());
            fs::create_dir_all(root.join("etc/systemd/system")).map_err(describe)?;
            symlink("/dev/null", &link).map_err(describe)?;
            done.push(format!("{unit} masked: it uses the serial port"));
        }
    }
    Ok(done)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::initial_config::{InitialConfig, first_config};
    use latido_inspect::board::named;
    use latido_testing::TempDir;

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
            let mut elf = vec![0; 64];
            elf[..4].copy_from_slice(b"\x7fELF");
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
