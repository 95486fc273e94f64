//! The judgement of a card as it will boot, for `image add`, `doctor --root` and the first boot.
//!
//! Each of them sees another part of it. What none of its parts shows is reported as not seen.
mod boot_files;
mod first_boot;
mod folder;
mod identity;
mod program;
mod serial;
#[cfg(test)]
mod tests;

pub use boot_files::{
    BootFiles, CMDLINE, CONFIG_TXT, FIRSTRUN, USER_DATA, cmdline_path, yaml_error,
};
pub use folder::{
    CONFIG_DIR, FOLDER, HOST_KEYS_FILE, INVITATION_FILE, NODE_FILE, NodeFolder, PROGRAM_PREFIX,
    TOKEN_FILE, files_in,
};
pub use identity::DEFAULT_HOST_NAME;
pub use program::Processor;
pub use serial::{UartNeeds, serial_devices, uses_header};

use crate::board::Profile;
use crate::{Finding, FindingLevel};
use latido_config::NodeConfig;
use std::path::Path;

/// A card, and what is about to be installed on it.
pub struct CardView<'a> {
    /// The board that will boot it, if that is known.
    pub profile: Option<&'a Profile>,
    /// Its first partition, if that can be read.
    pub boot: Option<&'a BootFiles>,
    /// The mount point of its second partition.
    pub root: Option<&'a Path>,
    /// What is about to be installed. That includes the UART's settings.
    pub additions: Option<&'a NodeFolder>,
    /// The configuration to assume if the card has none.
    pub config: Option<&'a NodeConfig>,
}

/// The findings about one card.
struct CardVerdict(Vec<Finding>);

impl CardVerdict {
    fn add(&mut self, topic: &'static str, level: FindingLevel, what: String, fix: &str) {
        self.0.push(Finding::new(level, what, fix).about(topic));
    }

    fn good(&mut self, topic: &'static str, what: String) {
        self.add(topic, FindingLevel::Good, what, "");
    }

    fn not_seen(&mut self, topic: &'static str, what: &str) {
        self.add(topic, FindingLevel::Note, format!("not seen: {what}"), "");
    }
}

impl CardView<'_> {
    /// The contents of a file, by its path on the booted system.
    fn file(&self, path: &Path) -> Option<Vec<u8>> {
        let added = self.additions.and_then(|it| it.files.get(path)).cloned();
        added.or_else(|| std::fs::read(self.root?.join(path.strip_prefix("/").ok()?)).ok())
    }
}

/// Judges the program, the host name, the configuration with its files, and the serial port.
pub fn judge(card: &CardView<'_>) -> Vec<Finding> {
    let mut verdict = CardVerdict(Vec::new());
    let is_replacement = card.file(INVITATION_FILE.as_ref()).is_some();
    let config = match is_replacement {
        true => identity::check_replacement(card, &mut verdict),
        false => identity::check(card, &mut verdict),
    };
    program::check(card, is_replacement || config.is_some(), &mut verdict);
    serial::check(card, config.as_ref().or(card.config), &mut verdict);
    first_boot::check(card, &mut verdict);
    verdict.0
}

/// Judges a card whose second partition is mounted at `root`, and a folder that waits on it.
pub(crate) fn judge_mounted(
    root: &Path,
    profile: Option<&Profile>,
    config: Option<&NodeConfig>,
) -> Vec<Finding> {
    let place = BootFiles::place_for(root);
    let boot = place.as_deref().and_then(BootFiles::in_directory);
    let folder = place.and_then(|it| NodeFolder::read(&it.join(FOLDER)).ok());
    let additions = folder.as_ref().filter(|it| it.has_key());
    let card = CardView { profile, boot: boot.as_ref(), root: Some(root), additions, config };
    let mut verdict = CardVerdict(judge(&card));
    first_boot::check_hook(&card, &mut verdict);
    verdict.0
}
