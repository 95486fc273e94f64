//! The target of an HTTP redirect (RFC 9110, section 10.2.2).
use crate::url::{HttpTarget, remove_dot_segments};
use latido_config::CheckOptions;

/// One request of a check.
pub(super) struct HttpHop {
    /// The URL, whose host is the server to connect to.
    pub(super) url: String,
    /// Replaces the URL's host in the `Host` header and for TLS.
    pub(super) name: Option<String>,
}

impl HttpHop {
    /// Returns the request that follows a redirect to `location`, or `None` if `location` is not a
    /// valid HTTP URL. `first` is the check's initial request.
    pub(super) fn redirected(&self, location: &str, first: &HttpHop) -> Option<HttpHop> {
        if location.is_empty() || location.contains(char::is_control) {
            return None;
        }
        let location = location.replace(' ', "%20");
        let HttpTarget { scheme, login, site, path, .. } = HttpTarget::parse(&self.url)?;
        if location.starts_with("//") {
            return first.absolute(&format!("{scheme}:{location}"));
        }
        if let Some((scheme, rest)) = location.split_once(':')
            && !scheme.contains(['/', '?', '#'])
        {
            return first.absolute(&format!("{}:{rest}", scheme.to_ascii_lowercase()));
        }
        let path = path.split('?').next()?;
        let base = match location.as_bytes().first()? {
            b'/' => "",
            b'?' | b'#' => path,
            _ => path.rfind('/').map_or("/", |last| &path[..=last]),
        };
        let target = remove_dot_segments(&format!("{base}{location}"));
        let url = format!("{scheme}://{login}{site}{target}");
        Some(HttpHop { url, name: self.name.clone() })
    }

    /// Returns the request for the absolute `url`. `self` must be the check's initial request.
    fn absolute(&self, url: &str) -> Option<HttpHop> {
        let (to, checked) = (HttpTarget::parse(url)?, HttpTarget::parse(&self.url)?);
        if !["http", "https"].contains(&to.scheme) || !CheckOptions::is_host(to.site) {
            return None;
        }
        let public =
            format!("{}://{}", checked.scheme, self.name.as_deref().unwrap_or(checked.site));
        let public = HttpTarget::parse(&public)?;
        // Keep redirects to the public name on this server: the balancer could pick another.
        let is_named = to.host.eq_ignore_ascii_case(public.host);
        if !is_named && to.host != checked.host {
            return Some(HttpHop { url: url.to_owned(), name: None });
        }
        // Accept either port: with NAT, the server's differs from the public one.
        let is_same = to.scheme == checked.scheme && [public.port, checked.port].contains(&to.port);
        let (login, port) = if is_same { (checked.login, checked.port) } else { ("", to.port) };
        Some(HttpHop {
            url: format!("{}://{login}{}{}", to.scheme, checked.with_port(port), to.path),
            name: if is_named { Some(to.site.to_owned()) } else { self.name.clone() },
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn redirects_stay_on_the_server_and_credentials_on_its_port() {
        let first = HttpHop { url: "http://a:b@[::1]:81/x/y?q=/".into(), name: Some("web".into()) };
        for (location, url, name) in [
            ("/z z?u=http://x", "http://a:b@[::1]:81/z%20z?u=http://x", Some("web")),
            ("z", "http://a:b@[::1]:81/x/z", Some("web")),
            ("../z", "http://a:b@[::1]:81/z", Some("web")),
            ("?r", "http://a:b@[::1]:81/x/y?r", Some("web")),
            ("HTTP://WEB/z", "http://a:b@[::1]:81/z", Some("WEB")),
            ("//web:82/z", "http://[::1]:82/z", Some("web:82")),
            ("https://web", "https://[::1]:443", Some("web")),
            ("http://[::1]:81/z", "http://a:b@[::1]:81/z", Some("web")),
            ("http://other/z", "http://other/z", None),
        ] {
            let next = first.redirected(location, &first).expect(location);
            assert_eq!((&*next.url, next.name.as_deref()), (url, name));
        }
        for location in ["", "/a\rb: c", "ftp://web/", "mailto:a", "http://", "http://a\\b/"] {
            assert!(first.redirected(location, &first).is_none(), "{location}");
        }
    }
}
