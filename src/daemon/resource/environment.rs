//! The environment of every program that is started here.
use std::path::Path;

/// Heartbeat's environment variables: the node's name and, if given, Heartbeat's directories.
pub fn environment(node: &str, ha_dir: Option<&Path>) -> Vec<(String, String)> {
    let mut all = vec![("HA_CURHOST", node.to_owned()), ("OCF_ROOT", "/usr/lib/ocf".to_owned())];
    if std::env::var_os("PATH").is_none() {
        let usual = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
        all.push(("PATH", usual.to_owned()));
    }
    if let Some(dir) = ha_dir {
        let below = |name: &str| dir.join(name).display().to_string();
        all.extend([
            ("HA_DIR", dir.display().to_string()),
            ("HA_RCDIR", below("rc.d")),
            ("HA_RESOURCEDIR", below("resource.d")),
            ("HA_FUNCS", below("shellfuncs")),
            ("HA_BIN", "/usr/lib/heartbeat".to_owned()),
            ("HA_DATEFMT", "%Y/%m/%d_%T ".to_owned()),
            ("HA_DONTASK", "yes".to_owned()),
            ("HA_NICEFAILBACK", "yes".to_owned()),
            ("HA_debug", "0".to_owned()),
        ]);
    }
    all.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}
