//! The search for the files and directories that configure a node's services.
use crate::ResourceDefinition;
use latido_config::NodeConfig;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// Where packages keep their programs, which are the package manager's to update.
const PACKAGED: [&str; 4] = ["/usr", "/bin", "/sbin", "/lib"];

/// A file or a directory that is compared. It need not exist.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileRoot {
    /// Its absolute path.
    pub path: String,
    /// The groups that use it.
    pub groups: BTreeSet<String>,
    /// The files there that `latido.toml` or a unit names, so that a node cannot do without them.
    pub named: BTreeSet<String>,
    /// The package of its service, with the upstream version.
    pub release: Option<String>,
}

/// A package's name and version, and what it keeps under `/etc`.
type PackageRoots = (String, Vec<PathBuf>);

/// The search, which remembers what the package manager has said of each resource.
#[derive(Default)]
pub struct RootSearch(BTreeMap<String, Option<PackageRoots>>);

impl RootSearch {
    /// The roots of the node with this index, none below another. May block for seconds.
    ///
    /// `offered` are a peer's roots. Its units may name files that this node's do not name yet.
    pub fn roots(
        &mut self,
        config: &NodeConfig,
        me: usize,
        offered: Vec<FileRoot>,
    ) -> Vec<FileRoot> {
        let mut all: Vec<FileRoot> = Vec::new();
        let mut add =
            |path: &Path, groups: &[&String], is_named: bool, release: Option<&String>| {
                let is_packaged = PACKAGED.iter().any(|it| path.starts_with(it))
                    && !path.starts_with("/usr/local");
                if let Some(path) = path.to_str().filter(|_| path.is_absolute() && !is_packaged) {
                    all.push(FileRoot {
                        path: path.to_owned(),
                        groups: groups.iter().copied().cloned().collect(),
                        named: is_named.then(|| path.to_owned()).into_iter().collect(),
                        release: release.cloned(),
                    });
                }
            };
        let groups = Vec::from_iter(config.groups.iter().filter(|it| it.prefer.contains(&me)));
        for group in &groups {
            for definition in crate::definitions(group, &config.groups) {
                let known = self.0.entry(definition.name.clone());
                let package = known.or_insert_with(|| package_roots(&definition)).as_ref();
                let (name, release) = (&[&group.name], package.map(|it| &it.0));
                let packaged = package.into_iter().flat_map(|it| it.1.clone());
                for path in packaged.chain(definition.settings()) {
                    add(&path, name, false, release);
                }
                definition.environment_files().iter().for_each(|it| add(it, name, true, release));
                // A package brings its own unit, so one in /etc only overrides that.
                let is_named = package.is_none();
                definition.own_files().iter().for_each(|path| add(path, name, is_named, release));
            }
        }
        config.named_files().iter().for_each(|path| add(path, &[], true, None));
        let names = Vec::from_iter(groups.iter().map(|group| &group.name));
        config.service_files.add.iter().for_each(|path| add(path.as_ref(), &names, false, None));
        let release = |group: &String| {
            let mut own = all.iter().filter(|root| root.groups.contains(group));
            own.find_map(|root| root.release.clone())
        };
        let needed = offered.into_iter().filter(|root| !root.named.is_empty()).filter_map(|root| {
            let group = names.iter().find(|name| root.groups.contains(**name))?;
            let is_same = all.iter().any(|own| own.release == root.release);
            Some(FileRoot { release: if is_same { root.release } else { release(group) }, ..root })
        });
        let needed = Vec::from_iter(needed);
        outermost([all, needed].concat())
    }
}

/// Merges each root into the one that it lies in. A link there is then compared as a link.
fn outermost(mut all: Vec<FileRoot>) -> Vec<FileRoot> {
    all.sort_by(|a, b| Path::new(&a.path).cmp(Path::new(&b.path)));
    all.dedup_by(|inner, outer| {
        let is_within = Path::new(&inner.path).starts_with(&outer.path);
        if is_within {
            outer.groups.append(&mut inner.groups);
            outer.named.append(&mut inner.named);
            outer.release = outer.release.take().or(inner.release.take());
        }
        is_within
    });
    all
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
