//! The configuration of `latido witness`.
mod directory;
mod key_file;

pub use key_file::{ClusterLabels, vote_key_file};

use super::check::name_links;
use super::diagnostic::{At, Diagnostic, Diagnostics, Severity};
use super::latido::witness::read;
use super::{ClusterKeys, InlinedFile, Link, Login, Medium, tag_of, values};
use latido_core::limits::LINKS_MAX;
use serde::{Deserialize, Serialize};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

/// Maximum number of clusters per witness.
pub const CLUSTERS_MAX: usize = 10_000;

/// The validated configuration of a witness.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WitnessConfig {
    /// The witness's name in the clusters' configurations, in lower case.
    pub name: String,
    /// The clusters that the witness serves.
    pub clusters: Vec<ServedCluster>,
    /// The witness's links.
    pub links: Vec<Link>,
    /// The UDP addresses to listen on. Replies go to the source address of each node's frames.
    pub listen: Vec<SocketAddr>,
    /// A directory with a file `NAME.keys` for each further cluster.
    pub cluster_dir: Option<PathBuf>,
    /// The clusters in `cluster_dir` whose key files cannot be used.
    pub refused: Vec<RefusedCluster>,
    /// The TCP addresses on which the witness serves `/metrics`.
    pub metrics: Vec<SocketAddr>,
    /// The etcd seat that this witness must hold in order to vote.
    pub etcd: Option<EtcdConfig>,
}

/// A cluster that a witness serves.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServedCluster {
    /// The cluster's name.
    pub cluster: String,
    /// Its key file.
    pub file: PathBuf,
    /// The keys for this cluster.
    pub keys: ClusterKeys,
    /// The witness, node and group names from the key file.
    pub labels: ClusterLabels,
}

/// A cluster whose key file cannot be used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RefusedCluster {
    /// The cluster's name.
    pub cluster: String,
    /// The first error.
    pub why: Diagnostic,
}

/// The `[etcd]` settings, including the contents of the files that they name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EtcdConfig {
    /// The seat's name, in lower case.
    pub seat: String,
    /// The members' client URLs, without a path.
    pub endpoints: Vec<String>,
    /// The credentials for etcd.
    pub login: Option<Login>,
    /// An additional certificate authority.
    pub ca: Option<InlinedFile>,
    /// A client certificate and its key.
    pub identity: Option<(InlinedFile, InlinedFile)>,
}

impl ServedCluster {
    /// Whether the two clusters have a key in common.
    pub fn shares_a_key(&self, other: &ServedCluster) -> bool {
        self.keys.keys.iter().any(|key| other.keys.keys.contains(key))
    }
}

impl WitnessConfig {
    /// Reads the file, if any, adds the command-line options, and validates the result.
    ///
    /// Returns the configuration and the diagnostics for the files. An error in a file of
    /// `cluster_dir` affects only its cluster, and is returned in [`refused`](Self::refused).
    ///
    /// # Errors
    /// One line that describes the inconsistency and its fix. If the files have errors, it
    /// says only that nothing was started.
    pub fn load(
        file: Option<&Path>,
        name: Option<&str>,
        clusters: &[(String, PathBuf)],
        media: &[Medium],
    ) -> (Result<WitnessConfig, String>, Vec<Diagnostic>) {
        let mut report = Diagnostics::default();
        let config = WitnessConfig::read(file, name, (clusters, media), &mut report);
        let checked = match report.errors() {
            0 => config.check().map_err(|(what, fix)| format!("{what}: {fix}")),
            _ => Err("nothing was started; see the errors above".to_owned()),
        };
        (checked.map(|()| config), report.finish())
    }

    /// Validates a file on its own; an inconsistency becomes one of the diagnostics.
    pub fn diagnose(file: &Path) -> (Option<WitnessConfig>, Vec<Diagnostic>) {
        let mut report = Diagnostics::default();
        let config = WitnessConfig::read(Some(file), None, (&[], &[]), &mut report);
        let mut found = report.finish();
        if !found.iter().any(Diagnostic::is_error)
            && let Err((what, fix)) = config.check()
        {
            found.insert(0, Diagnostic::whole(Severity::Error, file, &what, &fix));
        }
        found.extend(config.refused.iter().map(|refused| refused.why.clone()));
        ((!found.iter().any(Diagnostic::is_error)).then_some(config), found)
    }

    /// The clusters' names, or their number if there are many.
    pub fn cluster_summary(&self) -> String {
        let names: Vec<&str> = self.clusters.iter().map(|served| &*served.cluster).collect();
        match names.len() {
            1..=16 => names.join(", "),
            count => format!("{count} clusters"),
        }
    }

    /// The links' names and the `listen` addresses.
    pub fn link_summary(&self) -> String {
        let mut names: Vec<String> = self.links.iter().map(|link| link.name.clone()).collect();
        names.extend(self.listen.iter().map(|address| format!("UDP {address}")));
        names.join(", ")
    }

    fn read(
        file: Option<&Path>,
        name: Option<&str>,
        (clusters, media): (&[(String, PathBuf)], &[Medium]),
        report: &mut Diagnostics,
    ) -> WitnessConfig {
        let mut raw = file.and_then(|file| read(file, report)).unwrap_or_default();
        raw.clusters.extend_from_slice(clusters);
        raw.links.extend_from_slice(media);
        let mut config = WitnessConfig {
            name: name.map(str::to_owned).or(raw.name).unwrap_or_default().to_ascii_lowercase(),
            links: name_links(raw.links.iter()),
            listen: raw.listen,
            metrics: raw.metrics,
            etcd: raw.etcd,
            cluster_dir: raw.cluster_dir,
            ..WitnessConfig::default()
        };
        let dir = config.cluster_dir.as_deref();
        let files = dir.map(|dir| directory::list(dir, report)).unwrap_or_default();
        if raw.clusters.len() + files.len() > CLUSTERS_MAX {
            let at = At::file(report.file(dir.or(file).unwrap_or(Path::new("--cluster")), ""));
            let message = format!("more than {CLUSTERS_MAX} clusters, the limit of one witness");
            report.error(at, message, "move some to a second witness (docs/fleet.md)");
            return config;
        }
        for (cluster, file) in raw.clusters {
            config.clusters.extend(key_file::read(&config.name, cluster, file, report));
        }
        directory::add(&mut config, files);
        config
    }

    /// Finds the clusters whose frames cannot be distinguished from those of an earlier cluster.
    /// Returns their indices in descending order, each with a message and a fix. Colliding tags are
    /// allowed if the names and keys differ.
    fn ambiguous(&self) -> Vec<(usize, String, &'static str)> {
        let tags = self.clusters.iter().map(|served| tag_of(&served.cluster));
        let mut tags: Vec<(u32, usize)> = tags.zip(0..).collect();
        tags.sort();
        let mut found = Vec::new();
        for same in tags.chunk_by(|one, other| one.0 == other.0) {
            for (place, (_, index)) in same.iter().enumerate() {
                let later = &self.clusters[*index];
                let mut earlier = same[..place].iter().map(|(_, index)| &self.clusters[*index]);
                let twin = earlier.find(|it| it.cluster == later.cluster || it.shares_a_key(later));
                let Some(twin) = twin else { continue };
                let (one, other) = (&twin.cluster, &later.cluster);
                let fix = match one == other {
                    true => "list each once, with a unique name",
                    false => "their names have the same hash: give one a new name or its own key",
                };
                let what = format!("clusters {one} and {other} are indistinguishable");
                found.push((*index, what, fix));
            }
        }
        found.sort_by_key(|one| std::cmp::Reverse(one.0));
        found
    }

    /// Checks consistency. The error is a message and a fix.
    fn check(&self) -> Result<(), (String, String)> {
        let refuse = |what: &str, fix: &str| Err((what.to_owned(), fix.to_owned()));
        if self.name.is_empty() {
            return refuse(
                "this witness has no name",
                "add --name, matching the name under [[witness]] in the nodes' latido.toml",
            );
        }
        if let Err(fix) = values::node_name(&self.name) {
            return refuse(&format!("`{}` is not a valid witness name", self.name), &fix);
        }
        if self.clusters.is_empty() && self.cluster_dir.is_none() {
            return refuse(
                "no cluster",
                "add --cluster NAME=KEYFILE with the name under [cluster] in the nodes' \
                 latido.toml and a copy of their key file",
            );
        }
        if let Some((_, what, fix)) = self.ambiguous().pop() {
            return refuse(&what, fix);
        }
        if self.links.is_empty() && self.listen.is_empty() {
            let fix = "add --udp eth0 or --serial /dev/ttyUSB0, or set `listen` in the file";
            return refuse("no link", fix);
        }
        if self.links.len() > LINKS_MAX {
            return refuse(&format!("{} links", self.links.len()), &format!("at most {LINKS_MAX}"));
        }
        for (index, link) in self.links.iter().enumerate() {
            if self.links[..index].iter().any(|other| other.medium == link.medium) {
                return refuse(&format!("link {} appears twice", link.name), "list it once");
            }
            if let Medium::Broadcast { port, .. }
            | Medium::Multicast { port, .. }
            | Medium::Unicast { port, .. } = link.medium
                && self.listen.iter().any(|address| address.port() == port)
            {
                let what = format!("`listen` and link {} both use UDP port {port}", link.name);
                return refuse(&what, "give one of them another port");
            }
            if let Medium::Serial { line, .. } = &link.medium
                && line.bus.is_some()
            {
                let what = format!("{}: only nodes can send on an RS-485 bus", link.name);
                return refuse(&what, "give the witness a serial line to each node");
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;
    use std::fs;
    use std::os::unix::fs::PermissionsExt;

    fn dir() -> TempDir {
        let dir = TempDir::new();
        for (file, digit) in [("ftp.keys", "1"), ("web.keys", "2")] {
            let path = dir.join(file);
            fs::write(&path, format!("use 1\n1 {}\n", digit.repeat(64))).expect("keys");
            fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).expect("mode");
        }
        dir
    }

    #[test]
    fn a_file_and_a_command_line_say_the_same() {
        let dir = dir();
        let file = dir.join("witness.toml");
        let text = "name = \"Pico\"\n[[cluster]]\nname = \"ftp\"\nkeys = \"ftp.keys\"\n\
                    [[cluster]]\nname = \"web\"\nkeys = \"web.keys\"\n[[link]]\nudp = \
                    \"broadcast\"\ninterface = \"eth0\"\n[[link]]\nserial = \"/dev/ttyS9\"\n\
                    baud = 9600\n";
        fs::write(&file, text).expect("file");
        let (written, said) = WitnessConfig::load(Some(&file), None, &[], &[]);
        let written = written.unwrap_or_else(|error| panic!("{error} {said:?}"));
        let clusters = ["ftp", "web"].map(|name| (name.into(), dir.join(format!("{name}.keys"))));
        let media = [
            Medium::Broadcast { interface: "eth0".into(), port: 694 },
            Medium::Serial {
                device: "/dev/ttyS9".into(),
                baud: 9600,
                line: crate::SerialLine::default(),
            },
        ];
        let (reported, _) = WitnessConfig::load(None, Some("pico"), &clusters, &media);
        assert_eq!(written, reported.expect("complete"));
        assert_eq!(written.name, "pico");
        let (faulty, said) = WitnessConfig::load(Some(&file), None, &clusters[..1], &[]);
        let why = faulty.expect_err("ftp twice");
        assert!(why.contains("ftp and ftp are indistinguishable"), "{why} {said:?}");
        assert_eq!(WitnessConfig::diagnose(&file).0, Some(written));
        fs::write(&file, text.replace("\"web\"", "\"ftp\"")).expect("file");
        let (faulty, said) = WitnessConfig::diagnose(&file);
        assert_eq!((faulty, &*said[0].fix), (None, "list each once, with a unique name"));
        fs::write(&file, text.replace("keys =", "key =")).expect("file");
        let (faulty, said) = WitnessConfig::load(Some(&file), None, &[], &[]);
        assert!(faulty.is_err());
        assert!(said.iter().any(|one| one.fix.contains("`keys`")), "{said:?}");
    }

    #[test]
    fn what_is_missing_is_named_with_its_fix() {
        let dir = dir();
        let ftp = [("ftp".to_owned(), dir.join("ftp.keys"))];
        let eth0 = [Medium::Broadcast { interface: "eth0".into(), port: 694 }];
        for (name, clusters, media, fix) in [
            (None, &ftp[..], &eth0[..], "--name"),
            (Some("p co"), &ftp[..], &eth0[..], "letters, digits"),
            (Some("pico"), &[][..], &eth0[..], "--cluster"),
            (Some("pico"), &ftp[..], &[][..], "--udp eth0"),
        ] {
            let (refused, _) = WitnessConfig::load(None, name, clusters, media);
            let why = refused.expect_err(fix);
            assert!(why.contains(fix), "{why}");
        }
        let (refused, _) =
            WitnessConfig::load(None, Some("pico"), &ftp, &[eth0[0].clone(), eth0[0].clone()]);
        assert!(refused.expect_err("twice").contains("twice"));
    }
}
