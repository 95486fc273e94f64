//! The URL of an HTTP check, and the request for it.
use base64::prelude::{BASE64_STANDARD, Engine};
use latido_config::UrlParts;
use latido_messages::Secrets;
use percent_encoding::{AsciiSet, CONTROLS, percent_decode_str, utf8_percent_encode};

/// What cannot be part of a request target, besides bytes outside ASCII.
const ESCAPED: &AsciiSet = &CONTROLS.add(b' ');

/// A parsed URL.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct HttpTarget<'a> {
    pub(super) scheme: &'a str,
    /// `user:password@`, or empty.
    pub(super) login: &'a str,
    pub(super) host: &'a str,
    pub(super) port: u16,
    /// Host and port as written in the URL.
    pub(super) site: &'a str,
    pub(super) path: &'a str,
}

impl HttpTarget<'_> {
    /// Whether it is an ASCII `http` URL without credentials, which is requested exactly as
    /// written.
    pub(super) fn is_plain(&self) -> bool {
        self.scheme == "http"
            && self.login.is_empty()
            && self.site.is_ascii()
            && self.path.is_ascii()
    }

    /// Parses any `http` or `https` URL.
    pub(super) fn parse(url: &str) -> Option<HttpTarget<'_>> {
        let parts = UrlParts::of(url);
        let (host, port) = parts.host_and_port()?;
        let (login, rest) =
            url.split_once("://")?.1.split_at(parts.login.map_or(0, |it| it.len() + 1));
        let (site, path) = rest.split('#').next()?.split_at(parts.server.len());
        // An empty port, or an IPv6 address without brackets, is left to `curl`.
        let is_irregular = site.ends_with(':') || host.contains(':') && !site.starts_with('[');
        let target = HttpTarget { scheme: parts.scheme, login, host, port, site, path };
        (!host.is_empty() && !is_irregular).then_some(target)
    }

    /// Formats the URL's host and `port` as `host:port`, with brackets around an IPv6 address.
    pub(super) fn with_port(&self, port: u16) -> String {
        let host = self.host;
        if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
    }

    /// The complete request. `name` replaces the host in the `Host` header.
    pub(super) fn request(&self, method: &str, name: Option<&str>) -> String {
        let root = if self.path.starts_with('/') { "" } else { "/" };
        let (mut path, mut site) = (format!("{root}{}", self.path), name.unwrap_or(self.site));
        // Normalise the path as `curl` does, so that every build sends the same request.
        if !self.is_plain() {
            path = utf8_percent_encode(&remove_dot_segments(&path), ESCAPED).to_string();
            let default_port = if self.scheme == "https" { ":443" } else { ":80" };
            site = site.strip_suffix(default_port).unwrap_or(site);
        }
        let authorization = match self.login.strip_suffix('@') {
            None | Some("") => String::new(),
            Some(login) => format!("Authorization: {}\r\n", basic_authorization(login)),
        };
        format!(
            "{method} {path} HTTP/1.1\r\nHost: {site}\r\n{authorization}\
             User-Agent: latido/{}\r\nAccept: */*\r\nConnection: close\r\n\r\n",
            env!("CARGO_PKG_VERSION")
        )
    }
}

/// The value of the `Authorization` header (RFC 7617) for the `user:password` of a URL.
pub fn basic_authorization(login: &str) -> String {
    let mut decoded = Vec::from_iter(percent_decode_str(login));
    if !decoded.contains(&b':') {
        decoded.push(b':');
    }
    basic_credentials(decoded)
}

/// The forms in which a server sees the login of a URL: as in the header, and the decoded password.
pub fn login_secrets(url: &str) -> Secrets {
    let mut secrets = Secrets::default();
    if let Some(login) = UrlParts::of(url).login {
        secrets.insert(basic_authorization(login).trim_start_matches("Basic "));
        let password = login.split_once(':').map_or(login, |(_, password)| password);
        secrets.insert(&percent_decode_str(password).decode_utf8_lossy());
    }
    secrets
}

/// The same header value for a `user:password` that is not percent-encoded.
pub fn basic_credentials(login: impl AsRef<[u8]>) -> String {
    format!("Basic {}", BASE64_STANDARD.encode(login))
}

/// Resolves `.` and `..` in a path that may have a query (RFC 3986, section 5.2.4).
pub(super) fn remove_dot_segments(target: &str) -> String {
    let (path, query) = target.split_at(target.find('?').unwrap_or(target.len()));
    let mut kept = Vec::new();
    for segment in path.split('/').skip(1) {
        match segment {
            "." => {}
            ".." => _ = kept.pop(),
            _ => kept.push(segment),
        }
    }
    if path.ends_with("/.") || path.ends_with("/..") {
        kept.push("");
    }
    format!("/{}{query}", kept.join("/"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_is_parsed() {
        let plain = |url| HttpTarget::parse(url).filter(HttpTarget::is_plain);
        let whole = plain("http://[2001:db8::1]:8080/a?b#c");
        let site = "[2001:db8::1]:8080";
        let known = HttpTarget {
            scheme: "http",
            login: "",
            host: "2001:db8::1",
            port: 8080,
            site,
            path: "/a?b",
        };
        assert_eq!(whole, Some(known));
        let short = plain("http://web");
        assert_eq!(
            short,
            Some(HttpTarget { host: "web", port: 80, site: "web", path: "", ..known })
        );
        for other in ["https://web/", "http://me:secret@web/", "http://wéb/", "http://web:x/"] {
            assert_eq!(plain(other), None, "{other}");
        }
        for irregular in ["web", "http://", "http://web:/", "http://::1:80/", "http://[]/"] {
            assert_eq!(HttpTarget::parse(irregular), None, "{irregular}");
        }
        let login = HttpTarget::parse("http://é@b:c@web?d@e#f@g");
        assert_eq!(login, short.map(|it| HttpTarget { login: "é@b:c@", path: "?d@e", ..it }));
    }

    #[test]
    fn requests_are_normalised_as_by_curl() {
        for (url, path, headers) in [
            ("https://web:443?a", "/?a", "web"),
            ("https://web:80/a/b/.././c/..?d/..", "/a/?d/..", "web:80"),
            ("https://web/../año %41\r\n", "/a%C3%B1o%20%41%0D%0A", "web"),
            ("http://me:a%40b@web/", "/", "web\r\nAuthorization: Basic bWU6YUBi"),
            ("https://me@web//", "//", "web\r\nAuthorization: Basic bWU6"),
            ("http://web:80/a/..", "/a/..", "web:80"),
        ] {
            let request = HttpTarget::parse(url).expect(url).request("GET", None);
            let expected = format!("GET {path} HTTP/1.1\r\nHost: {headers}\r\nUser-Agent");
            assert!(request.starts_with(&expected), "{request}");
        }
    }
}
