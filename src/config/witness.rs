//! The configuration of `latido witness`: a name, the keys of its clusters, its links, and nothing
//! else.
use super::check::name_links;
use super::diagnostic::{Diagnostic, Diagnostics, Severity};
use super::latido::witness::read;
use super::{ClusterKeys, Link, Medium, keys, tag_of, values};
use latido_core::limits::LINKS_MAX;
use latido_core::witness::KEYS_MAX;
use std::path::{Path, PathBuf};

/// Maximum number of clusters per witness.
pub const CLUSTERS_MAX: usize = 16;

/// A witness.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WitnessConfig {
    /// Its name in the clusters' configurations, in lower case.
    pub name: String,
    /// The clusters that it serves.
    pub clusters: Vec<ServedCluster>,
    /// Its links.
    pub links: Vec<Link>,
}

/// A cluster that a witness serves.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServedCluster {
    /// The cluster's name.
    pub cluster: String,
    /// Its key file.
    pub file: PathBuf,
    /// Its keys.
    pub keys: ClusterKeys,
}

impl WitnessConfig {
    /// Reads the file, if any, adds the command-line options, and validates the result.
    ///
    /// Returns the configuration and the diagnostics for the files.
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
            0 => config.check().map_err(|(what, cure)| format!("{what}: {cure}")),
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
            && let Err((what, cure)) = config.check()
        {
            found.insert(0, Diagnostic::whole(Severity::Error, file, &what, &cure));
        }
        ((!found.iter().any(Diagnostic::is_error)).then_some(config), found)
    }

    fn read(
        file: Option<&Path>,
        name: Option<&str>,
        (clusters, media): (&[(String, PathBuf)], &[Medium]),
        report: &mut Diagnostics,
    ) -> WitnessConfig {
        let (written, mut wards, mut links) =
            file.and_then(|file| read(file, report)).unwrap_or_default();
        wards.extend_from_slice(clusters);
        links.extend_from_slice(media);
        let name = name.map(str::to_owned).or(written).unwrap_or_default();
        let clusters = wards
            .into_iter()
            .filter_map(|(cluster, file)| {
                Some(ServedCluster { keys: keys::read(report, &file)?, cluster, file })
            })
            .collect();
        let name = name.to_ascii_lowercase();
        WitnessConfig { name, clusters, links: name_links(links.iter()) }
    }

    /// Checks consistency. The error is a message and a fix.
    fn check(&self) -> Result<(), (String, String)> {
        let refuse = |what: &str, cure: &str| Err((what.to_owned(), cure.to_owned()));
        if self.name.is_empty() {
            return refuse(
                "this witness has no name",
                "add --name, matching the name under [[witness]] in the nodes' latido.toml",
            );
        }
        if let Err(cure) = values::node_name(&self.name) {
            return refuse(&format!("`{}` is not a valid witness name", self.name), &cure);
        }
        if self.clusters.is_empty() {
            return refuse(
                "no cluster",
                "add --cluster NAME=KEYFILE with the name under [cluster] in the nodes' \
                 latido.toml and a copy of their key file",
            );
        }
        if self.clusters.len() > CLUSTERS_MAX {
            return refuse(&format!("more than {CLUSTERS_MAX} clusters"), "start a second witness");
        }
        for (index, ward) in self.clusters.iter().enumerate() {
            let tag = tag_of(&ward.cluster);
            if let Some(other) =
                self.clusters[..index].iter().find(|other| tag_of(&other.cluster) == tag)
            {
                let (one, other) = (&other.cluster, &ward.cluster);
                let what = format!("clusters {one} and {other} are indistinguishable");
                return refuse(&what, "list each once, with a unique name");
            }
            if ward.keys.keys.len() > KEYS_MAX {
                let what = format!("{} has more than {KEYS_MAX} keys", ward.file.display());
                return refuse(&what, "remove unused keys");
            }
        }
        if self.links.is_empty() {
            return refuse("no link", "add --udp eth0 or --serial /dev/ttyUSB0");
        }
        if self.links.len() > LINKS_MAX {
            return refuse(&format!("{} links", self.links.len()), &format!("at most {LINKS_MAX}"));
        }
        for (index, link) in self.links.iter().enumerate() {
            if self.links[..index].iter().any(|other| other.medium == link.medium) {
                return refuse(&format!("link {} appears twice", link.name), "list it once");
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
        let (told, _) = WitnessConfig::load(None, Some("pico"), &clusters, &media);
        assert_eq!(written, told.expect("complete"));
        assert_eq!(written.name, "pico");
        let (faulty, said) = WitnessConfig::load(Some(&file), None, &clusters[..1], &[]);
        let why = faulty.expect_err("ftp twice");
        assert!(why.contains("ftp and ftp are indistinguishable"), "{why} {said:?}");
        assert_eq!(WitnessConfig::diagnose(&file).0, Some(written));
        fs::write(&file, text.replace("\"web\"", "\"ftp\"")).expect("file");
        let (faulty, said) = WitnessConfig::diagnose(&file);
        assert_eq!((faulty, &*said[0].cure), (None, "list each once, with a unique name"));
        fs::write(&file, text.replace("keys =", "key =")).expect("file");
        let (faulty, said) = WitnessConfig::load(Some(&file), None, &[], &[]);
        assert!(faulty.is_err());
        assert!(said.iter().any(|one| one.cure.contains("`keys`")), "{said:?}");
    }

    #[test]
    fn what_is_missing_is_named_with_its_cure() {
        let dir = dir();
        let ftp = [("ftp".to_owned(), dir.join("ftp.keys"))];
        let eth0 = [Medium::Broadcast { interface: "eth0".into(), port: 694 }];
        for (name, clusters, media, cure) in [
            (None, &ftp[..], &eth0[..], "--name"),
            (Some("p co"), &ftp[..], &eth0[..], "letters, digits"),
            (Some("pico"), &[][..], &eth0[..], "--cluster"),
            (Some("pico"), &ftp[..], &[][..], "--udp eth0"),
        ] {
            let (refused, _) = WitnessConfig::load(None, name, clusters, media);
            let why = refused.expect_err(cure);
            assert!(why.contains(cure), "{why}");
        }
        let (refused, _) =
            WitnessConfig::load(None, Some("pico"), &ftp, &[eth0[0].clone(), eth0[0].clone()]);
        assert!(refused.expect_err("twice").contains("twice"));
    }
}
