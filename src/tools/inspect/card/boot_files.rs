//! The files on a Raspberry Pi's boot partition that decide how it boots, and what Raspberry Pi
//! Imager has put into them.
use super::Processor;
use crate::board::holds_for_all;
use saphyr_parser::{Event, Parser};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The firmware's settings.
pub const CONFIG_TXT: &str = "config.txt";
/// The kernel's command line, unless [`cmdline_path`] says otherwise.
pub const CMDLINE: &str = "cmdline.txt";
/// Imager's settings for cloud-init, from Raspberry Pi OS Trixie on.
pub const USER_DATA: &str = "user-data";
/// Imager's settings for earlier systems.
pub const FIRSTRUN: &str = "firstrun.sh";
/// Names the first user of a system that Imager has not customised.
const USERCONF: [&str; 2] = ["userconf.txt", "userconf"];
const KERNELS_32: [&str; 3] = ["kernel.img", "kernel7.img", "kernel7l.img"];
const KERNELS_64: [&str; 2] = ["kernel8.img", "kernel_2712.img"];

/// The settings of a boot partition, and the names of its kernels.
#[derive(Clone, Debug, Default)]
pub struct BootFiles {
    texts: BTreeMap<&'static str, String>,
    kernels: Vec<&'static str>,
    has_userconf: bool,
}

/// Why cloud-init could not read this `user-data`. It would then ignore all of it.
pub fn yaml_error(text: &str) -> Option<String> {
    let mut documents = 0;
    for event in Parser::new_from_str(text) {
        match event {
            Ok((Event::DocumentStart(..), _)) => documents += 1,
            Ok(_) => {}
            Err(error) => return Some(error.to_string()),
        }
    }
    (documents > 1).then(|| "it has more than one document".to_owned())
}

/// Where a `config.txt` puts the kernel's command line, for every board.
pub fn cmdline_path(config: &str) -> String {
    let (mut for_all, mut lines) = (true, Vec::new());
    for line in config.lines().map(|line| line.split('#').next().unwrap_or(line).trim()) {
        for_all = if line.starts_with('[') { line == "[all]" } else { for_all };
        lines.extend(for_all.then_some(line));
    }
    let value = |key: &str| {
        lines.iter().rev().find_map(|line| line.strip_prefix(key)).filter(|it| !it.contains(".."))
    };
    let name = value("cmdline=").unwrap_or(CMDLINE);
    let prefix = value("os_prefix=").filter(|_| !name.starts_with('/')).unwrap_or_default();
    format!("{prefix}{name}").trim_start_matches('/').to_owned()
}

impl BootFiles {
    /// Reads a partition through two functions of a file's name. `None`: it has no `config.txt`.
    pub fn read(
        read: impl Fn(&str) -> Option<Vec<u8>>,
        exists: impl Fn(&str) -> bool,
    ) -> Option<BootFiles> {
        let cmdline = cmdline_path(&String::from_utf8_lossy(&read(CONFIG_TXT)?));
        let text = |name| {
            let bytes = read(if name == CMDLINE { &cmdline } else { name })?;
            Some((name, String::from_utf8_lossy(&bytes).into_owned()))
        };
        let names = [CONFIG_TXT, CMDLINE, USER_DATA, FIRSTRUN];
        let kernels = KERNELS_32.into_iter().chain(KERNELS_64).filter(|name| exists(name));
        let has_userconf = USERCONF.into_iter().any(&exists);
        let texts = names.into_iter().filter_map(text).collect();
        Some(BootFiles { texts, kernels: kernels.collect(), has_userconf })
    }

    /// Reads a mounted partition.
    pub fn in_directory(dir: &Path) -> Option<BootFiles> {
        BootFiles::read(|name| std::fs::read(dir.join(name)).ok(), |name| dir.join(name).exists())
    }

    /// Where the boot partition of the system at `root` is mounted: in it, or beside it under the
    /// name that a desktop gives it. Next to `/boot/firmware`, `/boot` has only placeholders.
    pub fn place_for(root: &Path) -> Option<PathBuf> {
        let firmware = root.join("boot/firmware");
        let inside = if firmware.is_dir() { firmware } else { root.join("boot") };
        let number = root.file_name().and_then(|name| name.to_str()?.strip_prefix("rootfs"));
        let beside = number.map(|number| root.with_file_name(format!("bootfs{number}")));
        [inside].into_iter().chain(beside).find(|dir| dir.join(CONFIG_TXT).is_file())
    }

    /// The text of one of the four files of settings.
    pub fn text(&self, name: &str) -> Option<&str> {
        self.texts.get(name).map(String::as_str)
    }

    /// Whether the next boot runs `firstrun.sh`.
    pub fn runs_firstrun(&self) -> bool {
        let mut words = self.text(CMDLINE).unwrap_or_default().split_whitespace();
        self.text(FIRSTRUN).is_some()
            && words.any(|word| word.starts_with("systemd.run=") && word.ends_with(FIRSTRUN))
    }

    /// The host name that was entered in Imager.
    pub fn host_name(&self) -> Option<String> {
        let (file, before) = match self.runs_firstrun() {
            true => (FIRSTRUN, "/usr/lib/raspberrypi-sys-mods/imager_custom set_hostname "),
            false => (USER_DATA, "hostname:"),
        };
        // In YAML an indented key belongs to something else.
        let lines =
            self.text(file)?.lines().map(|it| if file == FIRSTRUN { it.trim() } else { it });
        let value = lines.filter_map(|line| line.strip_prefix(before)).next_back()?;
        Some(value.split_whitespace().next()?.trim_matches(['"', '\'']).to_owned())
    }

    /// The lines of the settings that the next boot applies, without comments.
    fn settings(&self) -> impl Iterator<Item = &str> {
        let file = if self.runs_firstrun() { FIRSTRUN } else { USER_DATA };
        self.text(file).unwrap_or_default().lines().filter(|line| !line.trim().starts_with('#'))
    }

    /// What to do if `user-data` is still the system's own, which has only comments.
    pub fn imager_advice(&self) -> Option<&'static str> {
        let is_bare =
            self.text(USER_DATA).is_some() && self.settings().all(|it| it.trim().is_empty());
        is_bare.then_some(
            "write the card again with Raspberry Pi Imager 2 or newer, because Imager 1 drops all \
             settings for this system",
        )
    }

    /// Whether a Pi 5 boots a kernel with pages of 16 KiB.
    pub(super) fn has_large_pages(&self) -> bool {
        self.kernels.contains(&KERNELS_64[1])
    }

    /// Whether the next boot runs the script of a node's folder.
    pub(super) fn starts_folder(&self) -> bool {
        self.settings().any(|line| line.contains("/latido/install.sh"))
    }

    /// Whether the next boot creates a user.
    pub(super) fn creates_user(&self) -> bool {
        let names_user = |line: &str| {
            line.starts_with("user:") || line.starts_with("users:") || line.contains("userconf")
        };
        self.has_userconf || self.settings().any(names_user)
    }

    /// Whether cloud-init will put a login console on the UART.
    pub(super) fn will_enable_console(&self) -> bool {
        let lines = self.text(USER_DATA).unwrap_or_default().lines();
        let section = lines.skip_while(|line| line.trim_end() != "rpi:").skip(1);
        let mut section = section.take_while(|line| line.starts_with(' '));
        section.any(|line| ["serial: true", "console: true"].contains(&line.trim()))
    }

    /// The processor of the system's own programs, as far as its kernels show it.
    pub(super) fn processor(&self) -> Option<Processor> {
        let has = |names: &[&str]| self.kernels.iter().any(|kernel| names.contains(kernel));
        has(&KERNELS_32).then_some(Processor::Arm).or(has(&KERNELS_64).then_some(Processor::Arm64))
    }

    /// Whether a 32-bit system boots its 64-bit kernel. A Pi 4 or 5 does so unless told otherwise.
    pub(super) fn boots_64_bits(&self, board: Option<&str>) -> bool {
        let config = self.text(CONFIG_TXT).unwrap_or_default();
        let is_set = |line| holds_for_all(config, line);
        let is_default = matches!(board, Some("pi-4" | "pi-5")) && !is_set("arm_64bit=0");
        self.kernels.contains(&KERNELS_64[0]) && (is_default || is_set("arm_64bit=1"))
    }
}
