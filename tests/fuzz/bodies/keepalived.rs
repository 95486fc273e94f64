//! The fuzz target for `keepalived.conf`. Files are in memory, because the input can name any path.
use latido_import::{
    HostFiles, KeepalivedNode, KeepalivedVersion, convert_keepalived, keepalived_addresses,
};
use std::path::Path;

/// The parts of the input between form feeds are the files `a`, `b` and `c` of every directory.
struct InputFiles<'a>(Vec<&'a [u8]>);

const NAMES: [&str; 3] = ["a", "b", "c"];

impl HostFiles for InputFiles<'_> {
    fn read(&self, path: &Path) -> Result<Vec<u8>, String> {
        let index = NAMES.iter().position(|name| path.ends_with(name)).ok_or("no such file")?;
        Ok(self.0[index % self.0.len()].to_vec())
    }

    fn list(&self, _: &Path) -> Vec<String> {
        NAMES.map(str::to_owned).to_vec()
    }

    fn is_program(&self, path: &Path) -> bool {
        !path.starts_with("/usr/local")
    }

    fn has_user(&self, name: &str) -> bool {
        name.len() < 6
    }
}

/// Converts arbitrary bytes for one, two and three nodes.
pub(crate) fn keepalived_conf(data: &[u8]) {
    let files = InputFiles(data.split(|byte| *byte == 0x0c).collect());
    let newer = KeepalivedVersion::printed_in("Keepalived v2.4.0");
    let version = |name: &str| if name == "b" { newer } else { Some(KeepalivedVersion::MODEL) };
    let node = |it: &str| KeepalivedNode {
        name: it.into(),
        id: None,
        path: it.into(),
        version: version(it),
        files: &files,
    };
    let nodes = NAMES.map(node);
    keepalived_addresses(&nodes[0]);
    for count in 1..=3 {
        let result = convert_keepalived(&nodes[..count], Path::new("/keys"));
        let found = &result.diagnostics;
        assert!(found.iter().all(|one| !one.render(true).is_empty()));
        assert_eq!(result.toml.is_none(), found.iter().any(|one| one.is_error()), "{found:?}");
        assert!(result.losses.iter().all(|loss| found.iter().any(|one| one.message == *loss)));
        assert!(!result.toml.unwrap_or_default().contains(|c: char| c.is_control() && c != '\n'));
    }
}
