//! The search for the files and directories that configure a node's services.
use crate::ResourceDefinition;
use latido_config::NodeConfig;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// Where packages keep their programs, which are the package manager's to update.
const PACKAGED: [&str; 4] = ["/usr", "/bin", "/sbin", "/lib"];

/// A file or a directory that is compared. It need not exist.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileRoot {
    /// Its absolute path.
    pub path: String,
    /// The group whose resource uses it.
    pub group: Option<String>,
    /// Whether `latido.toml` names it, so that a node cannot do without it.
    pub is_named: bool,
    /// The package of its service, with the upstream version.
    pub release: Option<String>,
}

/// A package's name and version, and what it keeps under `/etc`.
type PackageRoots = (String, Vec<PathBuf>);

/// The search, which remembers what the package manager has said of each resource.
#[derive(Default)]
pub struct RootSearch(BTreeMap<String, Option<PackageRoots>>);

impl RootSearch {
    /// The roots of the node with this index. May block for seconds.
    pub fn roots(&mut self, config: &NodeConfig, me: usize) -> Vec<FileRoot> {
        let mut all: Vec<FileRoot> = Vec::new();
        let mut add = |path: &Path, group: Option<&String>, is_named, release: Option<&String>| {
            let is_packaged =
                PACKAGED.iter().any(|it| path.starts_with(it)) && !path.starts_with("/usr/local");
            if let Some(path) = path.to_str().filter(|_| path.is_absolute() && !is_packaged)
                && all.iter().all(|known| known.path != path)
            {
                let (group, release) = (group.cloned(), release.cloned());
                all.push(FileRoot { path: path.to_owned(), group, is_named, release });
            }
        };
        for group in config.groups.iter().filter(|group| group.prefer.contains(&me)) {
            for definition in crate::definitions(group, &config.groups) {
                let known = self.0.entry(definition.name.clone());
                let package = known.or_insert_with(|| package_roots(&definition)).as_ref();
                let (name, release) = (Some(&group.name), package.map(|it| &it.0));
                let packaged = package.into_iter().flat_map(|it| it.1.clone());
                for path in packaged.chain(definition.settings()) {
                    add(&path, name, false, release);
                }
                definition.own_files().iter().for_each(|path| add(path, name, true, release));
            }
        }
        config.named_files().iter().for_each(|path| add(path, None, true, None));
        config.service_files.add.iter().for_each(|path| add(path.as_ref(), None, false, None));
        all
    }
}

fn package_roots(definition: &ResourceDefinition) -> Option<PackageRoots> {
    let (name, version) = definition.package()?;
    let listed = crate::definition::dpkg_query(&["--listfiles", &name])?;
    let roots = own_entries(&name, &listed);
    Some((format!("{name} {version}"), roots))
}

/// A package's files under `/etc`, and the directories there that are named after it. The other
/// directories, such as `/etc/logrotate.d`, are shared.
fn own_entries(package: &str, listed: &str) -> Vec<PathBuf> {
    let listed = Vec::from_iter(listed.lines().filter(|it| it.starts_with("/etc/")).map(Path::new));
    let mut roots: Vec<PathBuf> = Vec::new();
    for path in &listed {
        let name = path.file_name().and_then(|it| it.to_str()).unwrap_or_default();
        let word = name.split(|c: char| !c.is_ascii_alphabetic()).next().unwrap_or_default();
        let is_directory = path.is_dir() || listed.iter().any(|it| it.parent() == Some(path));
        let is_own = !is_directory || word.len() > 2 && package.contains(word);
        if is_own && !roots.iter().any(|root| path.starts_with(root)) {
            roots.push(path.into());
        }
    }
    roots
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_package_has_its_own_directory_whole_and_only_its_files_in_shared_ones() {
        let listed = "/.\n/etc\n/etc/default\n/etc/default/mariadb\n/etc/mysql\n\
            /etc/mysql/debian-start\n/etc/mysql/mariadb.conf.d\n\
            /etc/mysql/mariadb.conf.d/50-server.cnf\n/usr/sbin/mariadbd\n";
        let own = ["/etc/default/mariadb", "/etc/mysql/debian-start", "/etc/mysql/mariadb.conf.d"];
        assert_eq!(own_entries("mariadb-server", listed), own.map(PathBuf::from));
    }
}
