//! The settings that route a Pi's UART to its pins, and keep the console and Bluetooth off it.
use super::{CardSteps, read, write};
use latido_inspect::board::Profile;
use latido_inspect::card::{CONFIG_TXT, UartNeeds, cmdline_path};
use std::os::unix::fs::symlink;
use std::path::Path;
use std::{fs, io};

/// What was done.
#[derive(Default)]
pub(super) struct UartChanges {
    pub(super) steps: CardSteps,
    /// The boot partition has changed.
    pub(super) needs_boot: bool,
}

/// Changes what is not yet right, on the partitions at `boot` and `root`.
pub(super) fn set_up(profile: &Profile, boot: &Path, root: &Path) -> Result<UartChanges, String> {
    if profile.uart.boot.is_empty() {
        return Ok(UartChanges::default());
    }
    let config_file = boot.join(CONFIG_TXT);
    let mut config = read(&config_file)?;
    let cmdline_file = boot.join(cmdline_path(&String::from_utf8_lossy(&config)));
    let cmdline = fs::read_to_string(&cmdline_file).unwrap_or_default();
    let needs = UartNeeds::of(profile, &String::from_utf8_lossy(&config), &cmdline);
    let mut steps = Vec::new();
    for unit in &profile.uart.services {
        let link = root.join("etc/systemd/system").join(unit);
        if link.symlink_metadata().is_err() {
            let describe = |error: io::Error| format!("{}: {error}", link.display());
            fs::create_dir_all(root.join("etc/systemd/system")).map_err(describe)?;
            symlink("/dev/null", &link).map_err(describe)?;
            steps.push(format!("{unit} masked: it uses the serial port"));
        }
    }
    if needs.lines.is_empty() {
        steps.push(format!("{} already routes the UART to the pins", config_file.display()));
    } else {
        config.extend(config.last().is_some_and(|last| *last != b'\n').then_some(b'\n'));
        // Without [all], the lines would apply only to a preceding section such as [pi4].
        config.extend(b"\n[all]\n# Latido: the full UART on pins 8 and 10.\n");
        config.extend((needs.lines.join("\n") + "\n").bytes());
        steps.push(write(&config, &config_file, None)?);
    }
    if !needs.consoles.is_empty() {
        let words = cmdline.split_whitespace();
        let kept = Vec::from_iter(words.filter(|word| needs.consoles.iter().all(|it| it != word)));
        steps.push(write((kept.join(" ") + "\n").as_bytes(), &cmdline_file, None)?);
    }
    Ok(UartChanges { steps, needs_boot: needs.steps().is_some() })
}
