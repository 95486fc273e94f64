//! `latido migrate`: conversion of Heartbeat's or keepalived's files to a `latido.toml`, and of
//! incron, lsyncd, mon and ldirectord configurations to sections of one.

use super::keygen;
use latido_config::{
    ConfigSource, HA_DIR, KEYS_FILE, Loaded, NodeConfig, ResourceSpec, Severity, key_file,
    migrate_with_keys, print_all,
};
use latido_import::load;
use latido_inspect::forgotten::FilePurpose;
use latido_messages::printable;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// Convert a Heartbeat, keepalived, incron, lsyncd, mon or ldirectord configuration to latido.toml.
#[derive(clap::Args, Debug)]
pub struct MigrateArgs {
    /// The Heartbeat directory (ha.cf, haresources, authkeys); default /etc/ha.d
    #[arg(long, value_name = "DIR")]
    pub ha_dir: Option<PathBuf>,
    /// Use the scripts in resource.d even where Latido has a built-in equivalent (Filesystem,
    /// drbddisk, IPsrcaddr, LVM, Raid1, MailTo, SendArp)
    #[arg(long)]
    pub prefer_scripts: bool,
    /// When converting a copy, write paths as if the files were in DIR, such as /etc/ha.d
    #[arg(long = "as", value_name = "DIR")]
    pub place: Option<PathBuf>,
    /// Write the keys to this file (mode 0600), and refer to it in the output
    #[arg(long, value_name = "FILE")]
    pub keys: Option<PathBuf>,
    /// Overwrite the key file if it exists
    #[arg(long, requires = "keys")]
    pub force: bool,
    /// Convert keepalived.conf instead; give it once for each node. Write NODE@ID=FILE if
    /// keepalived runs with --config-id ID
    #[arg(long, value_name = "NODE=FILE")]
    #[arg(conflicts_with_all = ["ha_dir", "prefer_scripts", "place", "group"])]
    #[arg(conflicts_with_all = ["incron", "lsyncd", "mon", "ldirectord"])]
    pub keepalived: Vec<String>,
    /// Convert an incrontab that copies files to `[[sync]]` tables instead
    #[arg(long, value_name = "FILE", conflicts_with_all = ["ha_dir", "keys"])]
    pub incron: Vec<PathBuf>,
    /// Convert an lsyncd configuration to `[[sync]]` tables instead
    #[arg(long, value_name = "FILE", conflicts_with_all = ["ha_dir", "keys"])]
    pub lsyncd: Vec<PathBuf>,
    /// Convert a mon.cf to `[monitor]` and `[[watch]]` tables instead
    #[arg(long, value_name = "FILE", conflicts_with_all = ["ha_dir", "keys", "incron", "lsyncd"])]
    pub mon: Option<PathBuf>,
    /// Convert an ldirectord.cf to `[[balance]]` tables instead
    #[arg(long, value_name = "FILE")]
    #[arg(conflicts_with_all = ["ha_dir", "keys", "incron", "lsyncd", "mon"])]
    pub ldirectord: Option<PathBuf>,
    /// With --incron or --lsyncd: the group whose owner has the authoritative files. With
    /// --ldirectord: the group whose owner is the director
    #[arg(long, value_name = "NAME", conflicts_with = "ha_dir")]
    pub group: Option<String>,
}

/// Runs the command. Prints the converted configuration to stdout, and everything else to stderr.
pub fn run(args: MigrateArgs) -> ExitCode {
    if !args.keepalived.is_empty() {
        return super::keepalived::migrate(&args.keepalived, args.keys.as_deref(), args.force);
    }
    if let Some(path) = &args.mon {
        return super::mon::migrate(path);
    }
    if let Some(path) = &args.ldirectord {
        return super::ldirectord::migrate(path, args.group.as_deref());
    }
    let copiers = super::copiers::files(&args.incron, &args.lsyncd);
    if !copiers.is_empty() {
        return super::copiers::migrate(&copiers, args.group.as_deref());
    }
    let dir = args.ha_dir.unwrap_or_else(|| PathBuf::from(latido_config::HA_DIR));
    let loaded = load(&ConfigSource::Heartbeat(dir.clone()).with_scripts(args.prefer_scripts));
    let Some(text) = converted_text(&dir, &loaded, args.keys.as_deref(), args.place.as_deref())
    else {
        print_all(&loaded.diagnostics);
        eprintln!("latido: {} has errors: correct them first", dir.display());
        return ExitCode::FAILURE;
    };
    loaded.config.iter().for_each(super::ldirectord::suggest_built_in);
    let keys = loaded.config.as_ref().map(|config| &config.keys).filter(|keys| keys.authenticated);
    match (keys, &args.keys) {
        (Some(keys), Some(path)) => {
            if let Err(message) = keygen::write(path, &key_file(keys), args.force) {
                eprintln!("latido: {message}");
                return ExitCode::FAILURE;
            }
            super::forgotten::warn_of(FilePurpose::Keys, path);
            eprintln!("wrote the keys to {}; copy that file to every node too", path.display());
        }
        (Some(_), None) => eprintln!(
            "the output does not include the keys: rerun with --keys {KEYS_FILE}, then copy that \
             file to every node"
        ),
        (None, _) => eprintln!(
            "there are no keys (crc): run `latido keygen`, and replace `authenticated = false` \
             with `file = \"{KEYS_FILE}\"`"
        ),
    }
    if super::show(&text) { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// The text of the `latido.toml`, starting with comments on what could not be converted; `None` if
/// there are errors.
///
/// `place` is the directory that `dir` was copied from. Without it, script paths point into `dir`,
/// and a comment says so. If `dir` has no scripts, only the default directories are searched.
pub fn converted_text(
    dir: &Path,
    loaded: &Loaded,
    keys: Option<&Path>,
    place: Option<&Path>,
) -> Option<String> {
    let mut config = loaded.config.clone()?;
    let note = place_scripts(&mut config, dir, place);
    let origin = printable(&dir.to_string_lossy());
    let mut text = format!("# latido.toml, generated from {origin}\n");
    let warnings = loaded.diagnostics.iter().filter(|item| item.severity == Severity::Warning);
    for (index, warning) in warnings.enumerate() {
        if index == 0 {
            text.push_str("#\n# Warnings about the original:\n");
        }
        let name = printable(&warning.file.file_name().unwrap_or_default().to_string_lossy());
        let message = printable(&warning.message);
        match warning.line {
            0 => text.push_str(&format!("#   {name}: {message}\n")),
            line => text.push_str(&format!("#   {name} line {line}: {message}\n")),
        }
    }
    text.extend(note.map(|note| format!("#\n# {}\n", printable(&note))));
    let keys = keys.unwrap_or(Path::new(KEYS_FILE));
    // Make the path absolute: a relative one would depend on where latido.toml is saved.
    let keys = std::path::absolute(keys).unwrap_or_else(|_| keys.to_path_buf());
    text.push('\n');
    text.push_str(&migrate_with_keys(&config, &keys));
    Some(text)
}

/// Rewrites the script directory of a copied configuration; returns a note for the output.
fn place_scripts(config: &mut NodeConfig, dir: &Path, place: Option<&Path>) -> Option<String> {
    let absolute = |dir: &Path| std::path::absolute(dir).unwrap_or_else(|_| dir.to_path_buf());
    let here = absolute(dir).join("resource.d");
    if place.is_none() && absolute(dir) == Path::new(HA_DIR) {
        return None;
    }
    let there = match place {
        Some(place) => Some(absolute(place).join("resource.d")),
        None => here.is_dir().then(|| here.clone()),
    };
    let mut found = false;
    for resource in config.groups.iter_mut().flat_map(|group| &mut group.resources) {
        let (ResourceSpec::Service { script_dirs, .. } | ResourceSpec::Script { script_dirs, .. }) =
            &mut resource.kind
        else {
            continue;
        };
        found |= script_dirs.contains(&here);
        let mut dirs: Vec<PathBuf> = Vec::new();
        for old in script_dirs.drain(..) {
            let new = if old == here { there.clone() } else { Some(old) };
            dirs.extend(new.filter(|new| !dirs.contains(new)));
        }
        *script_dirs = dirs;
    }
    match (found, place, there) {
        (false, ..) | (_, Some(_), _) => None,
        (true, None, Some(there)) => Some(format!(
            "Scripts are looked up in {} first. If that is a copy, migrate again with --as \
             {HA_DIR}",
            there.display()
        )),
        (true, None, None) => Some(format!(
            "{} has no resource.d: scripts are looked up in {HA_DIR}/resource.d and /etc/init.d",
            dir.display()
        )),
    }
}
