//! The DynDNS protocol, which most providers and many routers support, and the Duck DNS protocol.
//!
//! <https://help.dyn.com/remote-access-api/return-codes/>,
//! <https://www.noip.com/integrate/response>, <https://www.duckdns.org/spec.jsp>
use super::provider::{DdnsError, ask, line};
use crate::http::{HttpCall, HttpReply, host};
use latido_config::{Ddns, DdnsProvider, UrlParts};
use latido_messages::{Message, msg};
use std::collections::BTreeMap;
use std::net::IpAddr;

/// Updates the addresses of host names; returns a result for each name.
pub(super) async fn update(
    ddns: &Ddns,
    names: &[&str],
    addresses: &[IpAddr],
) -> Vec<Result<(), DdnsError>> {
    let mut outcomes: Vec<Option<Result<(), DdnsError>>> = vec![None; names.len()];
    let mut requests = batches(ddns, names);
    while let Some(batch) = requests.pop() {
        let asked: Vec<&str> = batch.iter().map(|index| names[*index]).collect();
        let results = match ask(ddns, request(ddns, &asked, addresses)).await {
            // Retry each name separately, so that a wrong one does not block the others.
            Ok(answer) if batch.len() > 1 && blames_some_name(&answer) => {
                requests.extend(batch.iter().rev().map(|index| vec![*index]));
                continue;
            }
            Ok(answer) if ddns.provider == DdnsProvider::DuckDns => {
                vec![parse_duck_reply(ddns, &answer); batch.len()]
            }
            Ok(answer) => parse_reply(ddns, &asked, &answer),
            Err(error) => vec![Err(error); batch.len()],
        };
        batch.into_iter().zip(results).for_each(|(index, one)| outcomes[index] = Some(one));
    }
    outcomes.into_iter().flatten().collect()
}

/// The indices of the names that share a request. deSEC accepts one domain per request and
/// rate-limits each domain; the domain boundary can only be guessed.
fn batches(ddns: &Ddns, names: &[&str]) -> Vec<Vec<usize>> {
    let mut domains: BTreeMap<Vec<&str>, Vec<usize>> = BTreeMap::new();
    for (index, name) in names.iter().enumerate() {
        let labels = match ddns.provider {
            DdnsProvider::DeSec => 2 + usize::from(name.ends_with(".dedyn.io")),
            _ => 0,
        };
        domains.entry(name.rsplit('.').take(labels).collect()).or_default().push(index);
    }
    domains.into_values().collect()
}

/// Whether a single response rejects all names because one is wrong or there are too many.
fn blames_some_name(answer: &HttpReply) -> bool {
    let text = answer.text.trim();
    let word = text.split_whitespace().next().unwrap_or_default();
    let of_names = ["nohost", "!yours", "notfqdn", "numhost", "KO"].contains(&word);
    of_names && text.lines().count() == 1 || [400, 404].contains(&answer.status) && word != "badsys"
}

/// Builds the update request.
fn request(ddns: &Ddns, names: &[&str], addresses: &[IpAddr]) -> HttpCall {
    let find = |ipv6: bool| addresses.iter().find(|address| address.is_ipv6() == ipv6);
    let (v4, v6) = (find(false).map(IpAddr::to_string), find(true).map(IpAddr::to_string));
    let list = |parts: &[&str]| parts.join(",");
    let mut query = form_urlencoded::Serializer::new(String::new());
    let mut head = Vec::new();
    let login = &ddns.login;
    if ddns.provider == DdnsProvider::DuckDns {
        let own = |name: &&str| name.strip_suffix(".duckdns.org").unwrap_or(name).to_owned();
        let names: Vec<String> = names.iter().map(own).collect();
        query.append_pair("domains", &names.join(",")).append_pair("token", &login.password);
        v4.iter().for_each(|address| _ = query.append_pair("ip", address));
        v6.iter().for_each(|address| _ = query.append_pair("ipv6", address));
    } else {
        query.append_pair("hostname", &list(names));
        if ddns.provider == DdnsProvider::DeSec {
            // Send `preserve`: the provider would delete an omitted address, or guess it.
            let keep = || "preserve".to_owned();
            query.append_pair("myipv4", &v4.unwrap_or_else(keep));
            query.append_pair("myipv6", &v6.unwrap_or_else(keep));
        } else {
            let both: Vec<String> = v4.into_iter().chain(v6).collect();
            query.append_pair("myip", &both.join(","));
        }
        head.push((
            "Authorization".to_owned(),
            latido_checks::basic_credentials(format!("{}:{}", login.user, login.password)),
        ));
    }
    // Leave commas and colons unencoded: some providers reject a percent-encoded comma.
    let query = query.finish().replace("%2C", ",").replace("%3A", ":");
    let server = UrlParts::of(&ddns.server);
    let given = server.parameters().filter(|(it, _)| !ddns.provider.own_parameters().contains(it));
    let pairs: Vec<&str> = given.map(|(_, pair)| pair).chain([&*query]).collect();
    let url = UrlParts { query: Some(&pairs.join("&")), ..server }.to_string();
    HttpCall { url, head, ..HttpCall::default() }
}

fn parse_duck_reply(ddns: &Ddns, answer: &HttpReply) -> Result<(), DdnsError> {
    match answer.text.trim() {
        "OK" => Ok(()),
        text if text.starts_with("KO") => {
            Err(DdnsError::Refused(msg!(ddns_duck_refused, file = ddns.login.password_file)))
        }
        _ => Err(unexpected(ddns, answer)),
    }
}

/// Parses the response: one line per name, or with some providers one line for all.
fn parse_reply(ddns: &Ddns, names: &[&str], answer: &HttpReply) -> Vec<Result<(), DdnsError>> {
    let lines: Vec<&str> = answer.text.lines().filter(|line| !line.trim().is_empty()).collect();
    let outcome = |index: usize| {
        let line = lines.get(index).or(lines.last()).copied().unwrap_or_default();
        read(ddns, line, answer)
    };
    (0..names.len()).map(outcome).collect()
}

fn read(ddns: &Ddns, said: &str, answer: &HttpReply) -> Result<(), DdnsError> {
    let (server, file) = (host(&ddns.server), ddns.login.password_file.display());
    let refused =
        |why: Message| Err(DdnsError::Refused(msg!(ddns_refused, server, said = line(said), why)));
    let status = &answer.status_text;
    let mut words = said.split_whitespace();
    match words.next().unwrap_or_default() {
        // The provider's response to a request that it ignores.
        "good" if words.next() == Some("127.0.0.1") => refused(msg!(ddns_ignored)),
        "good" | "nochg" if answer.status == 200 => Ok(()),
        "badauth" => refused(msg!(ddns_bad_login, file)),
        _ if answer.status == 401 => {
            Err(DdnsError::Refused(msg!(ddns_unauthorized, server, status, file)))
        }
        "badsys" => refused(msg!(ddns_bad_system)),
        "badagent" => refused(msg!(ddns_agent_blocked)),
        "!donator" => refused(msg!(ddns_paid_feature)),
        "abuse" => refused(msg!(ddns_abuse)),
        "nohost" | "!yours" => refused(msg!(ddns_no_host)),
        "notfqdn" => refused(msg!(ddns_not_fqdn)),
        "numhost" => refused(msg!(ddns_too_many)),
        "dnserr" | "911" => {
            Err(DdnsError::after(30, msg!(ddns_server_error, server, said = line(said))))
        }
        _ if answer.status == 404 => Err(DdnsError::Refused(msg!(ddns_not_found, server, status))),
        _ => Err(unexpected(ddns, answer)),
    }
}

/// The error for an unexpected response.
fn unexpected(ddns: &Ddns, answer: &HttpReply) -> DdnsError {
    let (server, status) = (host(&ddns.server), &answer.status_text);
    let (page, said) = (answer.text.trim_start().starts_with('<'), line(&answer.text));
    let why = match page {
        true => msg!(ddns_unexpected_page, server, status),
        false => msg!(ddns_unexpected, server, status, said),
    };
    DdnsError::after(30, why)
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_config::{DdnsFamily, Login, TsigAlgorithm};
    use std::time::Duration;

    fn ddns(provider: DdnsProvider) -> Ddns {
        let login = Login {
            user: "ana@example.org".into(),
            password_file: "/etc/latido/dyn".into(),
            password: "a&b=c".into(),
        };
        Ddns {
            provider,
            server: "https://dyn.example.org/nic/update".into(),
            names: Vec::new(),
            login,
            group: "web".into(),
            family: DdnsFamily::V4,
            every: Duration::from_secs(300),
            ask: Vec::new(),
            algorithm: TsigAlgorithm::Sha256,
            ca: None,
        }
    }

    #[test]
    fn each_provider_gets_its_own_query_format() {
        let addresses: Vec<IpAddr> = vec![[203, 0, 113, 7].into(), "2001:db8::7".parse().unwrap()];
        let url = |provider, addresses: &[IpAddr]| {
            let names = ["a.example.org", "b.duckdns.org"];
            let url = request(&ddns(provider), &names, addresses).url;
            url.strip_prefix("https://dyn.example.org/nic/update?").expect("its server").to_owned()
        };
        let both = "a.example.org,b.duckdns.org";
        assert_eq!(
            url(DdnsProvider::NoIp, &addresses),
            format!("hostname={both}&myip=203.0.113.7,2001:db8::7")
        );
        assert_eq!(
            url(DdnsProvider::DeSec, &addresses[..1]),
            format!("hostname={both}&myipv4=203.0.113.7&myipv6=preserve")
        );
        assert_eq!(
            url(DdnsProvider::DuckDns, &addresses),
            "domains=a.example.org,b&token=a%26b%3Dc&ip=203.0.113.7&ipv6=2001:db8::7"
        );
    }

    #[test]
    fn the_reply_decides_whether_to_retry() {
        let said = |status: u16, text: &str| {
            let answer = HttpReply { status, text: text.into(), ..HttpReply::default() };
            parse_reply(&ddns(DdnsProvider::NoIp), &["a.example.org", "b.example.org"], &answer)
        };
        assert_eq!(said(200, "good 203.0.113.7\r\nnochg 203.0.113.7\r\n"), [Ok(()), Ok(())]);
        assert_eq!(said(200, "good"), [Ok(()), Ok(())], "one line for all");
        let [first, second] = &said(200, "good 1.2.3.4\nnohost\n")[..] else { panic!("two") };
        assert_eq!(first, &Ok(()));
        assert!(
            matches!(second, Err(DdnsError::Refused(why)) if why.contains("not in your account"))
        );
        for word in ["badauth", "badagent", "!donator", "abuse", "notfqdn", "numhost", "!yours"] {
            let all = said(200, word);
            assert!(all.iter().all(|one| matches!(one, Err(DdnsError::Refused(_)))), "{word}");
        }
        assert!(matches!(&said(401, "")[0], Err(DdnsError::Refused(_))));
        for text in ["911", "dnserr", "", "<html>", "welcome\nhome"] {
            let half_an_hour = Some(Duration::from_secs(1800));
            let all = said(200, text);
            let [Err(DdnsError::Later { why, pause }), _] = &all[..] else { panic!("{all:?}") };
            assert_eq!(*pause, half_an_hour, "{text}: {why}");
        }
    }
}
