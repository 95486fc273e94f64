//! Checks of the prerequisites of the web page: users, passwords and certificates that are missing
//! on this machine, and secrets that everybody can read.
use super::local_machine::HostFinding;
use super::notify::{missing, secret_file};
use latido_config::{NodeConfig, Tls};
use std::fmt::Write as _;

/// Warnings about `[page]`, and about all that the companion `desk` does if this program has none.
pub(super) fn look(config: &NodeConfig) -> Vec<HostFinding> {
    let mut found = Vec::new();
    if cfg!(not(feature = "desk")) && config.desk.is_wanted() {
        let message = "this latido was built without pages, metrics, notifications and dynamic DNS";
        let cure = "build it with its usual features, or remove [page], [metrics], [[notify]] and \
                    [[ddns]]";
        found.push(HostFinding::warning("desk", message, cure));
    }
    let Some(page) = &config.desk.page else { return found };
    let users = page.users.display().to_string();
    if page.users.exists() {
        found.extend(secret_file(&page.users));
    } else if page.login {
        let message =
            format!("nobody can read the page: it needs a login, and there is no {users}");
        let cure = "`latido page user add NAME`, and copy that file to the other nodes";
        found.push(HostFinding::warning("login", message, cure));
    }
    if let Some(Tls::Given { certificate, key }) = &page.tls {
        let cure = "name the certificate of the page, or write `tls = true`: then Latido makes one";
        found.extend(missing(certificate, cure));
        found.extend(secret_file(key));
    }
    found
}

/// Where the page is, and how people are told: a line for each.
pub(super) fn summary(config: &NodeConfig) -> String {
    let mut text = String::new();
    if let Some(page) = &config.desk.page {
        let scheme = if page.tls.is_some() { "https" } else { "http" };
        let places: Vec<String> =
            page.listen.iter().map(|at| format!("{scheme}://{at}/")).collect();
        let _ = writeln!(text, "page      {}", places.join(", "));
    }
    #[cfg(feature = "desk")]
    for way in latido_web::way_labels(&config.desk.notify) {
        let _ = writeln!(text, "told by   {way}");
    }
    for ddns in &config.desk.ddns {
        let (names, provider) = (ddns.names.join(", "), ddns.provider.word());
        let _ = writeln!(text, "names     {names} ({provider}): whoever owns {}", ddns.group);
    }
    text
}
