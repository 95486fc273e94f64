//! One node's files and the values in their statements.
use super::notes::ConversionNotes;
use super::syntax::{self, ConfStatement, KeywordSet};
use super::{KeepalivedNode, KeepalivedVersion, lines};
use latido_config::diagnostic::At;
use latido_config::files;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

/// Maximum number of entries read from one directory.
pub(super) const NAMES_MAX: usize = 4096;
/// The maximum number of entries of one kind in a block.
const ITEMS_MAX: usize = 256;

/// Access to the files and users of a node, which may be another machine.
pub trait HostFiles {
    /// The content of a file.
    ///
    /// # Errors
    /// The file cannot be read. The message gives the reason but not the path.
    fn read(&self, path: &Path) -> Result<Vec<u8>, String>;
    /// The names in a directory, in any order; empty if there is no such directory.
    fn list(&self, dir: &Path) -> Vec<String>;
    /// Whether this is an executable file.
    fn is_program(&self, path: &Path) -> bool;
    /// Whether the mode of a file or of its directory keeps other users from reading it.
    fn is_private(&self, _: &Path) -> bool {
        false
    }
    /// Why root must not run this command, if it must not.
    fn distrust(&self, _command: &[String]) -> Option<String> {
        None
    }
    /// Whether this user exists.
    fn has_user(&self, name: &str) -> bool;
}

/// Access to this machine's files. Reads only regular files of up to 128 KiB.
pub struct LocalFiles;

impl HostFiles for LocalFiles {
    fn read(&self, path: &Path) -> Result<Vec<u8>, String> {
        files::read(path).map(|content| content.bytes)
    }

    fn list(&self, dir: &Path) -> Vec<String> {
        let Ok(entries) = std::fs::read_dir(dir) else { return Vec::new() };
        let entries = entries.take(NAMES_MAX + 1).flatten();
        entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect()
    }

    fn is_program(&self, path: &Path) -> bool {
        path.metadata().is_ok_and(|it| it.is_file() && it.permissions().mode() & 0o111 != 0)
    }

    fn is_private(&self, path: &Path) -> bool {
        let lacks =
            |it: &Path, bit: u32| it.metadata().is_ok_and(|it| it.permissions().mode() & bit == 0);
        lacks(path, 0o004) || path.parent().is_some_and(|dir| lacks(dir, 0o001))
    }

    fn distrust(&self, command: &[String]) -> Option<String> {
        latido_platform::permissions::reject_untrusted_command(command).err().map(String::from)
    }

    fn has_user(&self, name: &str) -> bool {
        latido_platform::user::User::lookup(name, None).is_ok()
    }
}

pub(super) struct KeepalivedHost<'a> {
    /// The node's name in lower case.
    pub(super) name: String,
    pub(super) version: Option<KeepalivedVersion>,
    pub(super) files: &'a dyn HostFiles,
    pub(super) notes: &'a ConversionNotes,
    pub(super) root: ConfStatement,
    /// The content of all `global_defs`.
    pub(super) globals: ConfStatement,
}

impl<'a> KeepalivedHost<'a> {
    pub(super) fn read(node: &KeepalivedNode<'a>, notes: &'a ConversionNotes) -> Self {
        let mut root = syntax::nest(lines::read(node, notes), node.version, notes);
        let mut globals = ConfStatement::default();
        for block in root.body.iter_mut().filter(|block| block.is("global_defs")) {
            globals.body.append(&mut block.body);
            block.mark_read();
        }
        let (name, version) = (node.name.to_ascii_lowercase(), node.version);
        Self { name, version, files: node.files, notes, root, globals }
    }

    /// Reports a statement that cannot be parsed. keepalived may use it, or a part of it.
    pub(super) fn invalid(&self, line: &ConfStatement) {
        let problem = format!("`{}` is not understood, so it is not converted", line.text);
        self.notes.loss(line.at, problem, "correct or remove it");
    }

    pub(super) fn unknown_word(&self, line: &ConfStatement, word: &str) {
        let problem = format!("`{word}` after `{}` is not understood", line.word(0));
        self.notes.loss(line.at, problem, "correct or remove it, or give it its own line");
    }

    /// Reports the word at `index`, if the statement is that long.
    pub(super) fn expect_end(&self, line: &ConfStatement, index: usize) {
        if let Some(word) = line.words.get(index) {
            self.unknown_word(line, word);
        }
    }

    /// See [`ConversionNotes::quirk`].
    pub(super) fn quirk(&self, at: At, problem: impl AsRef<str>, fix: &str) {
        self.notes.quirk(self.version, at, problem.as_ref(), fix);
    }

    /// Reports a statement that is converted as written, unless this keepalived supports it.
    pub(super) fn requires(&self, first: KeepalivedVersion, line: &ConfStatement) {
        if self.version < Some(first) {
            let problem =
                format!("`{}` is converted as keepalived {first} and later read it", line.text);
            self.notes.loss(line.at, problem, "make sure that this is what you want");
        }
    }

    /// The last valid integer value of any of the `keywords`.
    pub(super) fn number(
        &self,
        block: &ConfStatement,
        keywords: impl KeywordSet,
        (least, most): (u32, u32),
    ) -> Option<u32> {
        let mut found = None;
        for line in block.all(keywords) {
            match line.word(1).parse() {
                Ok(number) if (least..=most).contains(&number) => found = Some(number),
                _ => self.invalid(line),
            }
        }
        found
    }

    /// The last valid duration (at most a day), in milliseconds. Zero means the default: `None`.
    pub(super) fn millis(&self, block: &ConfStatement, keywords: impl KeywordSet) -> Option<u32> {
        let mut found = None;
        for line in block.all(keywords) {
            match line.word(1).parse::<f64>() {
                Ok(seconds @ 0.0..=86_400.0) => found = Some((seconds * 1000.0 + 0.5) as u32),
                _ => self.invalid(line),
            }
        }
        found.filter(|millis| *millis > 0)
    }

    /// The entries of all lists with one of the `keywords`.
    pub(super) fn items<'s>(
        &self,
        block: &'s ConfStatement,
        keywords: impl KeywordSet,
    ) -> Vec<&'s ConfStatement> {
        let mut items = Vec::new();
        for list in block.all(keywords) {
            list.body.iter().for_each(ConfStatement::mark_read);
            items.extend(&list.body);
            if items.len() > ITEMS_MAX {
                let problem = format!("`{}` has more than 256 entries", list.word(0));
                self.notes.error(list.at, problem, "remove some");
                return Vec::new();
            }
        }
        items
    }
}
