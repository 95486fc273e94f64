//! The command line of `curl`, which speaks TLS for the checks.
use super::answer::{CheckError, CheckLimit};
use super::connect;
use super::http::HttpTarget;
use std::net::{IpAddr, SocketAddr};
use std::process::Command;

/// Asks for `url` within the limit. `name` replaces its host in the `Host` header and for TLS.
///
/// The name is looked up here: with a silent name server `curl` would run out of time just as with
/// a silent web server, and the service would be restarted for it.
pub(super) fn command(
    url: &str,
    name: Option<&str>,
    limit: CheckLimit,
) -> Result<Command, CheckError> {
    let mut command = Command::new("curl");
    // The first one: what somebody has in ~/.curlrc is not meant for this.
    command.args(["--disable", "--silent", "--http1.1"]);
    command.args(["--user-agent", concat!("latido/", env!("CARGO_PKG_VERSION"))]);
    command.args(["--globoff", "--noproxy", "*", "--proto", "=http,https"]);
    if let Some(HttpTarget { host, port, .. }) = HttpTarget::of_any(url).filter(needs_lookup) {
        let written = |address: &SocketAddr| match address.ip() {
            IpAddr::V4(address) => address.to_string(),
            IpAddr::V6(address) => format!("[{address}]"),
        };
        let found: Vec<String> = connect::find(host, port, limit)?.iter().map(written).collect();
        command.args(["--resolve", &format!("{host}:{port}:{}", found.join(","))]);
    }
    let mut url = url.to_owned();
    if let (Some(name), Some(target)) = (name, HttpTarget::of_any(&url)) {
        command.args(["--connect-to", &format!("::{}", target.with_port(target.port))]);
        url = format!("{}://{}{name}{}", target.scheme, target.login, target.path);
    }
    command.args(["--max-time", &limit.left()?.as_secs_f64().to_string(), "--url", &url]);
    Ok(command)
}

/// Only `curl` knows how to spell an international name, and it answers for `*.localhost` itself.
fn needs_lookup(HttpTarget { host, site, .. }: &HttpTarget<'_>) -> bool {
    let is_address = site.starts_with('[') || host.parse::<IpAddr>().is_ok();
    !is_address && host.is_ascii() && !host.ends_with(".localhost")
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn curl_is_given_the_addresses_of_a_name() {
        let resolved = |url| {
            let command =
                command(url, None, CheckLimit::within(Duration::from_secs(20))).expect(url);
            let mut words = command.get_args().skip_while(|word| *word != "--resolve");
            words.nth(1).map(|word| word.to_string_lossy().into_owned())
        };
        let given = resolved("https://me:secret@localhost/a@b").expect("looked up");
        assert!(given.starts_with("localhost:443:") && given.contains("127.0.0.1"), "{given}");
        for url in ["https://127.0.0.1:8443/", "https://[::1]/", "https://web.localhost/"] {
            assert_eq!(resolved(url), None, "{url}");
        }
    }
}
