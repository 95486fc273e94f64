//! The origin of a request, which may have come through a reverse proxy.
use hyper::Version;
use hyper::header::HeaderMap;
use latido_platform::connection_limit::network;
use std::net::IpAddr;

/// Headers that only a proxy adds.
const MARKS: [&str; 6] =
    ["forwarded", "via", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto", "x-real-ip"];

/// The client as described by the headers. They can be forged, so they never grant access.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct RequestOrigin {
    /// The request came through a proxy, so the connection's address is not the client's.
    pub(super) is_proxied: bool,
    /// The client's address or IPv6 network, according to the last proxy.
    pub(super) client: Option<IpAddr>,
    /// The client has reached the proxy by TLS.
    pub(super) is_https: bool,
    /// The proxy says that a client on another machine has reached it without TLS.
    pub(super) is_cleartext: bool,
    /// Whether a form comes from our own page, or `None` if the proxy has hidden the host name.
    pub(super) is_our_page: Option<bool>,
}

impl RequestOrigin {
    /// Evaluates a request's headers. `port` is the local port that received it.
    pub(super) fn of(head: &HeaderMap, version: Version, port: u16) -> RequestOrigin {
        let text = |name: &str| head.get_all(name).iter().next_back()?.to_str().ok();
        let last = |name: &str| Some(text(name)?.rsplit(',').next()?.trim());
        let host = text("host").map(split_port);
        // Also detect an nginx proxy that adds no header: a bare `proxy_pass` speaks HTTP/1.0, and
        // `Host $host` drops the port.
        let lacks_port =
            host.is_some_and(|(_, named)| named.is_none()) && ![80, 443].contains(&port);
        let is_proxied = MARKS.iter().any(|name| head.contains_key(*name))
            || version == Version::HTTP_10
            || lacks_port;
        let is_our_page = match (text("sec-fetch-site"), text("origin")) {
            // Browsers send `Sec-Fetch-Site` only over HTTPS.
            (Some(site), _) => Some(["same-origin", "none"].contains(&site)),
            // The client is not a browser.
            (None, None) => Some(!head.contains_key("origin")),
            (None, Some(origin)) => {
                let origin = split_port(origin.split_once("://").map_or("", |(_, host)| host));
                let forwarded = last("x-forwarded-host").map(split_port);
                let is_it = |(name, port): (&str, Option<u16>)| {
                    name.eq_ignore_ascii_case(origin.0)
                        && (port == origin.1 || is_proxied && port.is_none())
                };
                let is_hidden =
                    is_proxied && forwarded.is_none() && host.is_some_and(|it| it.1 == Some(port));
                match host.into_iter().chain(forwarded).any(is_it) && !origin.0.is_empty() {
                    true => Some(true),
                    false => (!is_hidden).then_some(false),
                }
            }
        };
        let client = last("x-forwarded-for").or(last("x-real-ip"));
        let client = client.and_then(|address| address.parse::<IpAddr>().ok());
        let is_local = client.is_some_and(|it| it.to_canonical().is_loopback());
        RequestOrigin {
            is_proxied,
            client: client.map(network),
            is_cleartext: last("x-forwarded-proto") == Some("http") && !is_local,
            is_https: last("x-forwarded-proto") == Some("https"),
            is_our_page,
        }
    }
}

/// Parses a host with an optional port, such as `pi:8080` or `[::1]`.
fn split_port(host: &str) -> (&str, Option<u16>) {
    let split = host.rsplit_once(':').and_then(|(name, port)| Some((name, port.parse().ok()?)));
    split.map_or((host, None), |(name, port)| (name, Some(port)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(lines: &'static str) -> RequestOrigin {
        let mut head = HeaderMap::new();
        for (name, value) in lines.split('|').filter_map(|line| line.split_once('=')) {
            head.append(name, value.parse().expect("a value"));
        }
        RequestOrigin::of(&head, Version::HTTP_11, 7694)
    }

    #[test]
    fn a_form_is_ours_only_if_its_page_has_our_host() {
        for (lines, ours) in [
            ("host=pi:7694", Some(true)),
            ("host=[::1]:7694|origin=http://[::1]:7694", Some(true)),
            ("host=pi:7694|origin=http://pi:8080", Some(false)),
            ("host=pi:7694|origin=null", Some(false)),
            ("host=pi|origin=http://pi:8080", Some(true)),
            ("host=pi|origin=http://other", Some(false)),
            ("host=localhost:7694|x-forwarded-host=pi|origin=https://pi", Some(true)),
            ("host=localhost:7694|x-forwarded-host=pi|origin=https://other", Some(false)),
            ("host=localhost:7694|via=1.1 it|origin=http://pi", None),
            ("host=localhost:7694|origin=https://pi|sec-fetch-site=same-origin", Some(true)),
            ("host=pi|origin=https://pi:8443|sec-fetch-site=same-site", Some(false)),
        ] {
            assert_eq!(of(lines).is_our_page, ours, "{lines}");
        }
    }

    #[test]
    fn only_the_address_that_the_last_proxy_has_added_counts() {
        let origin = of("host=pi:7694|x-forwarded-for=127.0.0.1|x-forwarded-for=::1, 192.0.2.7");
        assert!(origin.is_proxied && origin.client == Some([192, 0, 2, 7].into()));
        assert!(of("host=pi:7694|forwarded=for=unknown").is_proxied);
        assert!(!of("host=pi:7694").is_proxied && !of("host=[::1]:7694").is_proxied);
    }
}
