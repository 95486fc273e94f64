//! The `--keepalived` option of `latido migrate`.
use super::keygen;
use latido_config::{KEYS_FILE, print_all};
use latido_import::{KeepalivedNode, LocalFiles, convert_keepalived};
use latido_inspect::old_daemons::installed_keepalived;
use std::path::Path;
use std::process::ExitCode;

/// Converts the files given as `NODE=FILE`: the result goes to stdout, everything else to stderr.
pub(super) fn migrate(files: &[String], keys: Option<&Path>, force: bool) -> ExitCode {
    match convert(files, keys, force) {
        Ok(text) if super::show(&text) => return ExitCode::SUCCESS,
        Ok(_) => {}
        Err(message) => super::complain(message),
    }
    ExitCode::FAILURE
}

fn convert(files: &[String], keys: Option<&Path>, force: bool) -> Result<String, String> {
    let (mut nodes, version) = (Vec::new(), installed_keepalived());
    for file in files {
        let (name, path) = file.split_once('=').ok_or(
            "--keepalived needs NODE=FILE, with the node's name as `uname -n` prints it: \
             --keepalived pi1=pi1.conf --keepalived pi2=pi2.conf",
        )?;
        let (name, id) = name.split_once('@').map_or((name, None), |it| (it.0, Some(it.1.into())));
        nodes.push(KeepalivedNode {
            name: name.into(),
            id,
            path: path.into(),
            version,
            files: &LocalFiles,
        });
    }
    let path = keys.unwrap_or(Path::new(KEYS_FILE));
    let result = convert_keepalived(&nodes, std::path::absolute(path).as_deref().unwrap_or(path));
    print_all(&result.diagnostics);
    if let Some(text) = &result.invalid {
        super::show(text);
        return Err("the converted file has these errors: correct it by hand".to_owned());
    }
    let text = result.toml.ok_or("nothing was converted: correct the errors first")?;
    if result.is_private {
        eprintln!("keepalived's files are private, and may hold passwords: `chmod 600` the result");
    }
    if keys.is_some() {
        keygen::generate(path, force)?;
        eprintln!("wrote a new key to {}; copy that file to every node too", path.display());
    } else {
        eprintln!("the cluster needs a key: run `latido keygen`, and copy its file to every node");
    }
    Ok(text)
}
