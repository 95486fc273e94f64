//! The reader of a witness's `cluster_dir`. An invalid file affects only its own cluster.
use super::{CLUSTERS_MAX, RefusedCluster, WitnessConfig, key_file};
use crate::diagnostic::{At, Diagnostic, Diagnostics, Severity};
use std::io;
use std::path::{Path, PathBuf};

/// The clusters in `dir` with their key files, sorted by name. Stops once over `CLUSTERS_MAX`.
pub(super) fn list(dir: &Path, report: &mut Diagnostics) -> Vec<(String, PathBuf)> {
    let mut files = Vec::new();
    let mut read = || -> io::Result<()> {
        for entry in std::fs::read_dir(dir)? {
            let path = entry?.path();
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            if name.ends_with(".KEYS") || name.ends_with(".keys.txt") {
                let at = At::file(report.file(&path, ""));
                report.warning(at, "this file is ignored", "make its name end in `.keys`");
            }
            // Skip dot files, such as the temporary files of editors and rsync.
            let name = name.strip_suffix(".keys").filter(|_| !name.starts_with('.'));
            files.extend(name.map(|name| (name.to_owned(), path.clone())));
            if files.len() > CLUSTERS_MAX {
                break;
            }
        }
        Ok(())
    };
    if let Err(error) = read() {
        let at = At::file(report.file(dir, ""));
        let fix = "create it, correct `cluster_dir`, or run this as root";
        report.error(at, format!("cannot read this directory: {error}"), fix);
    }
    files.sort();
    files
}

/// Adds each of `files` to the served or to the refused clusters.
pub(super) fn add(config: &mut WitnessConfig, files: Vec<(String, PathBuf)>) {
    let listed = config.clusters.len();
    for (cluster, file) in files {
        let mut report = Diagnostics::default();
        let served = key_file::read(&config.name, cluster.clone(), file, &mut report);
        match report.finish().into_iter().find(Diagnostic::is_error) {
            Some(why) => config.refused.push(RefusedCluster { cluster, why }),
            None => config.clusters.extend(served),
        }
    }
    for (index, what, fix) in config.ambiguous() {
        if index >= listed {
            let later = config.clusters.remove(index);
            let why = Diagnostic::whole(Severity::Error, &later.file, &what, fix);
            config.refused.push(RefusedCluster { cluster: later.cluster, why });
        }
    }
}
