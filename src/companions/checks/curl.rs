//! Requests through `curl`: all `https` checks of the small build, and otherwise only those that
//! the built-in client cannot make.
use crate::certificate::ServerCertificate;
use crate::connect;
use crate::http::HttpCheck;
use crate::outcome::{CheckError, CheckLimit, not_run};
use crate::program::CheckProcess;
use crate::redirect::HttpHop;
use crate::url::HttpTarget;
use jiff::civil::DateTime;
use latido_messages::msg;
use latido_platform::user::User;
use latido_platform::user_program;
use std::io::{self, Read};
use std::net::{IpAddr, SocketAddr};
use std::process::Command;

pub(super) fn is_installed() -> bool {
    user_program::find("curl".as_ref(), &[]).is_some()
}

/// Sends one request, and returns the raw response or the error message of `curl`.
pub(super) fn send(
    page: HttpCheck<'_>,
    hop: &HttpHop,
    user: Option<&User>,
    limit: CheckLimit,
    certificate: &mut ServerCertificate,
) -> Result<Box<dyn Read>, CheckError> {
    if *certificate == ServerCertificate::NotSeen {
        *certificate = ServerCertificate::BehindCurl;
    }
    let mut command = command(&hop.url, hop.name.as_deref(), limit)?;
    command.args(["--show-error", "--include", "--raw"]);
    if page.options.head {
        command.arg("--head");
    }
    if !page.verify {
        command.arg("--insecure");
    }
    match CheckProcess::start(command, user, limit) {
        Ok(running) => Ok(Box::new(running)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => not_run(msg!(answer_no_curl)),
        Err(error) => not_run(msg!(answer_cannot_run, program = "`curl`", error)),
    }
}

/// Reads the expiry date of a server's certificate. `curl` prints it only for a certificate that it
/// accepts, so this connection is unverified, and carries neither the check's login nor its path.
pub(super) fn read_expiry(
    site: &str,
    name: Option<&str>,
    user: Option<&User>,
    limit: CheckLimit,
) -> Option<i64> {
    let mut command = command(&format!("https://{site}/"), name, limit).ok()?;
    command.args(["--insecure", "--verbose", "--head", "--output", "/dev/null"]);
    let mut output = connect::reader(CheckProcess::start(command, user, limit).ok()?);
    let mut lines = std::iter::from_fn(|| connect::line(&mut output).ok().flatten());
    lines.find_map(|line| expire_date(&String::from_utf8_lossy(&line)))
}

/// Parses curl's line `* expire date: Mar  7 11:00:00 2027 GMT`, or with GnuTLS `… Sun, 07 Mar 2027
/// 11:00:00 GMT`.
fn expire_date(line: &str) -> Option<i64> {
    let date = line.strip_prefix('*')?.trim_start().strip_prefix("expire date:")?.trim();
    let formats = ["%b %e %T %Y GMT", "%a, %d %b %Y %T GMT"];
    let time = formats.into_iter().find_map(|format| DateTime::strptime(format, date).ok())?;
    Some(time.duration_since(DateTime::constant(1970, 1, 1, 0, 0, 0, 0)).as_secs())
}

/// The command line for `url`. `name` replaces its host in the `Host` header and for TLS.
///
/// The host is resolved here, because `curl` reports a DNS timeout like one of the web server,
/// which would restart the service.
fn command(url: &str, name: Option<&str>, limit: CheckLimit) -> Result<Command, CheckError> {
    let mut command = Command::new("curl");
    // `--disable` ignores ~/.curlrc, and must come first.
    command.args(["--disable", "--silent", "--http1.1"]);
    command.args(["--user-agent", concat!("latido/", env!("CARGO_PKG_VERSION"))]);
    command.args(["--globoff", "--noproxy", "*", "--proto", "=http,https"]);
    if let Some(HttpTarget { host, port, .. }) = HttpTarget::parse(url).filter(needs_lookup) {
        let written = |address: &SocketAddr| match address.ip() {
            IpAddr::V4(address) => address.to_string(),
            IpAddr::V6(address) => format!("[{address}]"),
        };
        let found: Vec<String> = connect::resolve(host, port, limit)?.iter().map(written).collect();
        command.args(["--resolve", &format!("{host}:{port}:{}", found.join(","))]);
    }
    let mut url = url.to_owned();
    if let (Some(name), Some(target)) = (name, HttpTarget::parse(&url)) {
        command.args(["--connect-to", &format!("::{}", target.with_port(target.port))]);
        url = format!("{}://{}{name}{}", target.scheme, target.login, target.path);
    }
    command.args(["--max-time", &limit.remaining()?.as_secs_f64().to_string(), "--url", &url]);
    Ok(command)
}

/// Whether the host is resolved here. International names and `*.localhost` are left to `curl`.
fn needs_lookup(HttpTarget { host, site, .. }: &HttpTarget<'_>) -> bool {
    let is_address = site.starts_with('[') || host.parse::<IpAddr>().is_ok();
    !is_address && host.is_ascii() && !host.ends_with(".localhost")
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn the_date_is_found_in_what_curl_prints() {
        const MARCH_2027: i64 = 1_804_417_200;
        for (line, expected) in [
            ("*  expire date: Mar  7 11:00:00 2027 GMT\n", Some(MARCH_2027)),
            ("* \t expire date: Sun, 07 Mar 2027 11:00:00 GMT\n", Some(MARCH_2027)),
            ("*  start date: Mar  7 11:00:00 2027 GMT\n", None),
            ("< expire date: Mar  7 11:00:00 2027 GMT\n", None),
        ] {
            assert_eq!(expire_date(line), expected, "{line}");
        }
    }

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
