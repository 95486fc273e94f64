//! The `latido keygen` command, which writes a new key to a file that only its owner can read.

use latido_config::{Durability, KEYS_FILE, NewFile, directory, new_key_file};
use latido_inspect::forgotten::FilePurpose;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::{fs, io};

/// Generate the cluster key; copy the file to every node.
#[derive(clap::Args, Debug)]
pub struct KeygenArgs {
    /// The file to write
    #[arg(long, value_name = "FILE", default_value = KEYS_FILE)]
    pub file: PathBuf,
    /// Overwrite an existing file, locking out nodes that still have the old key
    #[arg(long)]
    pub force: bool,
}

/// Runs the command.
pub fn run(args: KeygenArgs) -> ExitCode {
    match generate(&args.file, args.force) {
        Ok(()) => {
            super::forgotten::warn_of(FilePurpose::Keys, &args.file);
            super::show(&format!(
                "wrote a new key to {} (mode 0600); copy this file to every node\n",
                args.file.display()
            ));
            ExitCode::SUCCESS
        }
        Err(message) => {
            eprintln!("latido: {message}");
            ExitCode::FAILURE
        }
    }
}

/// Writes a new random key to `path`. The error message includes a fix.
pub fn generate(path: &Path, force: bool) -> Result<(), String> {
    if !force && path.symlink_metadata().is_ok() {
        return Err(format!(
            "{} already exists; --force replaces it, which locks out nodes that have the old key",
            path.display()
        ));
    }
    write(path, &new_key_file()?, force)
}

/// Atomically writes a file that only its owner may read.
pub(super) fn write(path: &Path, text: &str, force: bool) -> Result<(), String> {
    let describe = |error: io::Error| format!("cannot write {}: {error}", path.display());
    if !force && path.symlink_metadata().is_ok() {
        return Err(format!(
            "{} already exists and may contain keys in use: choose another file",
            path.display()
        ));
    }
    let dir = directory(path);
    // Create only Latido's own directory; any other missing directory is probably a typo.
    if Path::new(KEYS_FILE).parent() == Some(dir) {
        fs::DirBuilder::new().recursive(true).mode(0o755).create(dir).map_err(describe)?;
    } else if !dir.is_dir() {
        return Err(format!(
            "cannot write {}: directory {dir} does not exist; correct the path or run `mkdir -p \
             {dir}`",
            path.display(),
            dir = dir.display()
        ));
    }
    let new = NewFile::write(path, text.as_bytes(), 0o600).map_err(describe)?;
    let named = match force {
        true => new.replace(Durability::PowerCut),
        false => new.name_if_free(Durability::PowerCut),
    };
    named.map_err(describe)
}
