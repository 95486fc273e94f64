//! The parts of an `http` or `https` URL (RFC 3986, 3), as they are written.

/// The components of a URL. Nothing is decoded, and `{placeholders}` are preserved.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct UrlParts<'a> {
    /// The scheme, without `://`.
    pub scheme: &'a str,
    /// The credentials, as `user:password`.
    pub login: Option<&'a str>,
    /// The host, and the port if one is written.
    pub server: &'a str,
    /// The path, which is empty or starts with `/`.
    pub path: &'a str,
    /// The query, without the `?`.
    pub query: Option<&'a str>,
    /// The fragment, without the `#`.
    pub fragment: Option<&'a str>,
}

impl<'a> UrlParts<'a> {
    /// Splits a URL without validating it. Missing parts are empty or `None`.
    pub fn of(url: &'a str) -> UrlParts<'a> {
        let cut = |text: &'a str, mark| match text.split_once(mark) {
            Some((before, after)) => (before, Some(after)),
            None => (text, None),
        };
        let (scheme, rest) = url.split_once("://").unwrap_or(("", url));
        let (rest, fragment) = cut(rest, '#');
        let (rest, query) = cut(rest, '?');
        let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        let (login, server) = match authority.rsplit_once('@') {
            Some((login, server)) => (Some(login), server),
            None => (None, authority),
        };
        UrlParts { scheme, login, server, path, query, fragment }
    }

    /// The host without brackets, and the port. `None`: there is no host, or the port is invalid.
    pub fn host_and_port(&self) -> Option<(&'a str, u16)> {
        let (host, port) = match self.server.rsplit_once(':') {
            Some((host, port)) if !port.ends_with(']') => (host, port),
            _ => (self.server, ""),
        };
        let usual = if self.scheme == "https" { 443 } else { 80 };
        let port = if port.is_empty() { usual } else { port.parse().ok()? };
        (!host.is_empty()).then(|| (host.trim_matches(['[', ']']), port))
    }

    /// The query parameters, each as its name and its whole `name=value` text.
    pub fn parameters(&self) -> impl Iterator<Item = (&'a str, &'a str)> + use<'a> {
        let pairs = self.query.unwrap_or_default().split('&').filter(|pair| !pair.is_empty());
        pairs.map(|pair| (pair.split_once('=').map_or(pair, |(name, _)| name), pair))
    }
}

/// Reassembles the URL without the fragment, which is never sent.
impl std::fmt::Display for UrlParts<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}://", self.scheme)?;
        self.login.iter().try_for_each(|login| write!(f, "{login}@"))?;
        write!(f, "{}{}", self.server, self.path)?;
        self.query.iter().try_for_each(|query| write!(f, "?{query}"))
    }
}
