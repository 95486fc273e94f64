//! A node's folder, as `latido image new` writes it.
use latido_config::{KEYS_FILE, LATIDO_TOML, directory};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// The folder's name on a boot partition.
pub const FOLDER: &str = "latido";
/// Its file with the node's name. That is deleted when the node has joined.
pub const NODE_FILE: &str = "node.txt";
/// Its directory with the files for /etc/latido.
pub const CONFIG_DIR: &str = "config";
/// What its programs' names begin with. The target follows.
pub const PROGRAM_PREFIX: &str = "latido-";
/// What a card that replaces a dead node has instead of a configuration.
pub const INVITATION_FILE: &str = "/etc/latido/invitation.json";
/// Its token, instead of the cluster key.
pub const TOKEN_FILE: &str = "/etc/latido/invitation.key";
/// The ssh host keys of the node that accepts the token.
pub const HOST_KEYS_FILE: &str = "/etc/latido/invitation.hosts";
/// The most that a folder may hold: four programs, even unoptimised ones.
const BYTES_MAX: u64 = 1 << 30;

/// What is to be installed on a node.
#[derive(Clone, Debug, Default)]
pub struct NodeFolder {
    /// The node's name, if the folder is for a certain one.
    pub node: Option<String>,
    /// Each program's name and contents.
    pub programs: Vec<(String, Vec<u8>)>,
    /// The script that installs it, if that is there.
    pub script: Vec<u8>,
    /// The other files, by their paths on the node.
    pub files: BTreeMap<PathBuf, Vec<u8>>,
}

/// The files below a directory, by their relative paths. Hidden ones, which macOS adds, are left
/// out.
///
/// # Errors
/// A file cannot be read, or there is more than a node's folder can hold.
pub fn files_in(dir: &Path) -> io::Result<BTreeMap<PathBuf, Vec<u8>>> {
    let (mut files, mut waiting, mut size) = (BTreeMap::new(), vec![PathBuf::new()], 0);
    while let Some(below) = waiting.pop() {
        for entry in fs::read_dir(dir.join(&below))? {
            let entry = entry?;
            let path = below.join(entry.file_name());
            size += entry.metadata()?.len();
            if size > BYTES_MAX {
                return Err(io::Error::other("it holds more than 1 GiB"));
            } else if entry.file_name().as_encoded_bytes().starts_with(b".") {
                continue;
            } else if entry.file_type()?.is_dir() {
                waiting.push(path);
            } else {
                files.insert(path, fs::read(entry.path())?);
            }
        }
    }
    Ok(files)
}

impl NodeFolder {
    /// Reads a folder.
    ///
    /// # Errors
    /// It cannot be read, or is not a node's folder.
    pub fn read(dir: &Path) -> Result<NodeFolder, String> {
        let node = fs::read_to_string(dir.join(NODE_FILE)).map_err(|error| {
            format!(
                "{} is not a folder that `latido image new` has written, or it has been \
                 installed already ({NODE_FILE}: {error})",
                dir.display()
            )
        })?;
        let mut folder = NodeFolder { node: Some(node.trim().into()), ..NodeFolder::default() };
        for (path, bytes) in files_in(dir).map_err(|it| format!("{}: {it}", dir.display()))? {
            let name = path.display().to_string();
            if let Ok(inside) = path.strip_prefix(CONFIG_DIR) {
                folder.files.insert(directory(Path::new(LATIDO_TOML)).join(inside), bytes);
            } else if name == "install.sh" {
                folder.script = bytes;
            } else if name.starts_with(PROGRAM_PREFIX) {
                folder.programs.push((name, bytes));
            }
        }
        Ok(folder)
    }

    /// Whether its key or token is still there. An installation overwrites it with zeros, and
    /// deletes it.
    pub fn has_key(&self) -> bool {
        let mut keys =
            [KEYS_FILE, TOKEN_FILE].into_iter().filter_map(|it| self.files.get(Path::new(it)));
        keys.any(|bytes| bytes.first().is_some_and(|first| *first != 0))
    }
}
