//! DNS checks (RFC 1035).
use crate::connect;
use crate::outcome::{CheckError, CheckLimit, CheckResult, bad, not_run, regex};
use latido_messages::msg;
use rustix::rand::{GetRandomFlags, getrandom};
use smoltcp::wire::{
    DnsFlags, DnsOpcode, DnsPacket, DnsQueryType, DnsQuestion, DnsRcode, DnsRecord, DnsRecordData,
    DnsRepr,
};
use std::net::IpAddr;

/// A parsed DNS response.
#[derive(Debug, PartialEq, Eq)]
struct DnsReply {
    code: DnsRcode,
    addresses: Vec<IpAddr>,
    /// The response was truncated to fit the datagram.
    truncated: bool,
    authoritative: bool,
    /// The other records, as type number and data.
    others: Vec<(u16, Vec<u8>)>,
}

/// The records that a name server returns for a name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Records {
    /// Why the server returned no records.
    pub refusal: Option<CheckError>,
    /// The server is authoritative for the name.
    pub authoritative: bool,
    /// There are no records, and a retry over TCP would return none either.
    pub is_empty: bool,
    /// The response was truncated to fit a datagram.
    pub is_cut: bool,
    /// The address records.
    pub addresses: Vec<IpAddr>,
    /// The other records, as type number and data.
    pub others: Vec<(u16, Vec<u8>)>,
}

/// Queries a name server for records of one type; `recursive` requests recursion.
///
/// # Errors
/// The server does not respond.
pub fn records(
    server: &str,
    name: &str,
    (kind, recursive): (u16, bool),
    limit: CheckLimit,
) -> Result<Records, CheckError> {
    let DnsReply { code, addresses, truncated, authoritative, others } =
        query((server, super::DNS_PORT), name, (kind.into(), recursive), limit)?;
    let refusal = (code != DnsRcode::NoError).then(|| refusal(code, name));
    let is_empty = addresses.is_empty() && others.is_empty() && !truncated;
    Ok(Records { refusal, authoritative, is_empty, is_cut: truncated, addresses, others })
}

/// Resolves a name. Unless the response is truncated, it must contain the address `wanted` and an
/// address that matches `pattern`, if these are given.
pub(super) fn check(
    (host, port): (&str, u16),
    name: &str,
    wanted: Option<&str>,
    pattern: Option<&str>,
    limit: CheckLimit,
) -> CheckResult {
    let address = match wanted.map(str::parse::<IpAddr>) {
        None => None,
        Some(Ok(address)) => Some(address),
        Some(Err(_)) => return not_run(msg!(answer_dns_bad_answer_key)),
    };
    let v6 = address.is_some_and(|address| address.is_ipv6());
    let kind = if v6 { DnsQueryType::Aaaa } else { DnsQueryType::A };
    let reply = exchange((host, port), name, kind, limit)?;
    let named: Vec<String> = reply.addresses.iter().map(ToString::to_string).collect();
    let summary = match named.is_empty() {
        true => msg!(answer_dns_empty, name),
        false => msg!(answer_dns_addresses, name, addresses = named.join(", ")),
    };
    match (reply.code, address) {
        (DnsRcode::NoError, Some(address))
            if !reply.addresses.contains(&address) && !reply.truncated =>
        {
            bad(msg!(answer_not_wanted, said = summary, wanted = address))
        }
        (DnsRcode::NoError, _) => {
            // Skip the pattern for a truncated response, which may lack the record.
            let Some(pattern) = pattern.filter(|_| !reply.truncated) else { return Ok(summary) };
            let regex = regex(pattern)?;
            let is_found = named.iter().any(|address| regex.is_in(address.as_bytes()));
            if is_found { Ok(summary) } else { bad(msg!(answer_no_match, said = summary, pattern)) }
        }
        (code, _) => Err(refusal(code, name)),
    }
}

/// Checks that the server answers a query for a name; NXDOMAIN counts as an answer.
pub(super) fn responds(server: (&str, u16), name: &str, limit: CheckLimit) -> CheckResult {
    match exchange(server, name, DnsQueryType::A, limit)?.code {
        DnsRcode::NoError | DnsRcode::NXDomain => Ok(msg!(answer_came)),
        code => Err(refusal(code, name)),
    }
}

/// Resolves a name to IPv4 addresses using this server.
pub(super) fn resolve(
    server: (&str, u16),
    name: &str,
    limit: CheckLimit,
) -> Result<Vec<IpAddr>, CheckError> {
    let reply = exchange(server, name, DnsQueryType::A, limit)?;
    match reply.code {
        DnsRcode::NoError if !reply.addresses.is_empty() => Ok(reply.addresses),
        DnsRcode::NoError => bad(msg!(answer_no_address, host = name)),
        code => Err(refusal(code, name)),
    }
}

fn exchange(
    server: (&str, u16),
    name: &str,
    kind: DnsQueryType,
    limit: CheckLimit,
) -> Result<DnsReply, CheckError> {
    query(server, name, (kind, true), limit)
}

fn query(
    server: (&str, u16),
    name: &str,
    (kind, recursive): (DnsQueryType, bool),
    limit: CheckLimit,
) -> Result<DnsReply, CheckError> {
    let Some(labels) = labels(name) else { return not_run(msg!(answer_dns_bad_name, name)) };
    let mut id = [0; 2];
    if let Err(error) = getrandom(&mut id, GetRandomFlags::empty()) {
        return not_run(msg!(answer_no_random, error = error.to_string()));
    }
    let id = u16::from_ne_bytes(id);
    let mut request = request(id, &labels, kind);
    if !recursive {
        DnsPacket::new_unchecked(&mut request[..]).set_flags(DnsFlags::empty());
    }
    connect::exchange(server, &request, limit, |reply| parse(reply, id))
}

fn refusal(code: DnsRcode, name: &str) -> CheckError {
    CheckError::Bad(match code {
        DnsRcode::NXDomain => msg!(answer_dns_nxdomain, name),
        DnsRcode::ServFail => msg!(answer_dns_servfail, name),
        DnsRcode::Refused => msg!(answer_dns_refused, name),
        other => msg!(answer_dns_error, code = u8::from(other)),
    })
}

/// Encodes a name as length-prefixed labels; `None` if it is invalid.
fn labels(name: &str) -> Option<Vec<u8>> {
    let mut labels = Vec::new();
    for label in name.trim_end_matches('.').split('.').filter(|_| name != ".") {
        let length = u8::try_from(label.len()).ok().filter(|length| (1..64).contains(length))?;
        labels.push(length);
        labels.extend_from_slice(label.as_bytes());
    }
    labels.push(0);
    (labels.len() <= 255 && name.is_ascii()).then_some(labels)
}

fn request(id: u16, labels: &[u8], type_: DnsQueryType) -> Vec<u8> {
    let request = DnsRepr {
        transaction_id: id,
        opcode: DnsOpcode::Query,
        flags: DnsFlags::RECURSION_DESIRED,
        question: DnsQuestion { name: labels, type_ },
    };
    let mut bytes = vec![0; request.buffer_len()];
    request.emit(&mut DnsPacket::new_unchecked(&mut bytes[..]));
    bytes
}

/// Parses a response; `None` if it does not answer this query.
fn parse(reply: &[u8], id: u16) -> Option<DnsReply> {
    let packet = DnsPacket::new_checked(reply).ok()?;
    let flags = packet.flags();
    if packet.transaction_id() != id || !flags.contains(DnsFlags::RESPONSE) {
        return None;
    }
    let (mut addresses, mut others) = (Vec::new(), Vec::new());
    let mut rest = packet.payload();
    for _ in 0..packet.question_count() {
        rest = DnsQuestion::parse(rest).ok()?.0;
    }
    for _ in 0..packet.answer_record_count() {
        let (next, record) = DnsRecord::parse(rest).ok()?;
        match record.data {
            DnsRecordData::A(address) => addresses.push(address.into()),
            DnsRecordData::Aaaa(address) => addresses.push(address.into()),
            DnsRecordData::Cname(name) => others.push((DnsQueryType::Cname.into(), name.to_vec())),
            DnsRecordData::Other(kind, data) => others.push((kind.into(), data.to_vec())),
        }
        rest = next;
    }
    let truncated = flags.contains(DnsFlags::TRUNCATED);
    let authoritative = flags.contains(DnsFlags::AUTHORITATIVE);
    Some(DnsReply { code: packet.rcode(), addresses, truncated, authoritative, others })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::UdpSocket;
    use std::time::Duration;

    /// The query plus the answer `name A 192.0.2.7`, whose name is a compression pointer.
    fn answered(question: &[u8], code: u8) -> Vec<u8> {
        let mut reply = question.to_vec();
        (reply[2], reply[3], reply[7]) = (0x81, 0x80 | code, u8::from(code == 0));
        if code == 0 {
            reply.extend([0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, 192, 0, 2, 7]);
        }
        reply
    }

    /// Runs the check against a mock name server whose responses come from `answer`.
    fn run_check(
        wanted: Option<&str>,
        answer: impl Fn(&[u8]) -> Vec<Vec<u8>> + Send + 'static,
    ) -> CheckResult {
        matched(wanted, None, answer)
    }

    fn matched(
        wanted: Option<&str>,
        pattern: Option<&str>,
        answer: impl Fn(&[u8]) -> Vec<Vec<u8>> + Send + 'static,
    ) -> CheckResult {
        let server = UdpSocket::bind("127.0.0.1:0").expect("a port of loopback");
        let port = server.local_addr().expect("its address").port();
        server.set_read_timeout(Some(Duration::from_secs(10))).expect("a limit");
        let serving = std::thread::spawn(move || {
            let mut question = [0; 512];
            let (length, from) = server.recv_from(&mut question).expect("a question");
            for reply in answer(&question[..length]) {
                // The client may already have closed its socket.
                let _ = server.send_to(&reply, from);
            }
            server
        });
        let limit = CheckLimit::within(Duration::from_millis(300));
        let answer = check(("127.0.0.1", port), "www.example.org", wanted, pattern, limit);
        serving.join().expect("no panic");
        crate::mock::english(answer)
    }

    #[test]
    fn an_answer_is_understood() {
        let fine = |question: &[u8]| vec![answered(question, 0)];
        assert_eq!(run_check(None, fine).as_deref(), Ok("www.example.org resolves to 192.0.2.7"));
        assert!(run_check(Some("192.0.2.7"), fine).is_ok());
        let other = run_check(Some("192.0.2.8"), fine);
        assert_eq!(other, bad("www.example.org resolves to 192.0.2.7, expected 192.0.2.8"));
        assert!(matched(None, Some(r"^192\.0\.2\.\d$"), fine).is_ok());
        let other = matched(None, Some("example"), fine);
        assert_eq!(other, bad("www.example.org resolves to 192.0.2.7: does not match `example`"));
        for (code, word) in [(2, "SERVFAIL"), (3, "NXDOMAIN"), (5, "REFUSED")] {
            let answer = run_check(None, move |question| vec![answered(question, code)]);
            assert!(
                matches!(&answer, Err(CheckError::Bad(why)) if why.contains(word)),
                "{answer:?}"
            );
        }
    }

    #[test]
    fn invalid_and_unrelated_responses_are_ignored() {
        assert_eq!(run_check(None, |_| Vec::new()), bad("no response within 300ms"));
        let garbage = |question: &[u8]| {
            let fine = answered(question, 0);
            let mut all: Vec<Vec<u8>> = (0..fine.len()).map(|end| fine[..end].to_vec()).collect();
            // A response with the wrong ID, and the query itself.
            all.push([&[!fine[0]], &fine[1..]].concat());
            all.push(question.to_vec());
            all
        };
        assert_eq!(run_check(None, garbage), bad("no response within 300ms"));
        // The check keeps waiting for a valid response.
        let late = move |question: &[u8]| [garbage(question), vec![answered(question, 0)]].concat();
        assert!(run_check(None, late).is_ok());
    }

    #[test]
    fn a_name_has_parts_of_limited_length() {
        assert_eq!(labels("a.bc."), Some(b"\x01a\x02bc\0".to_vec()));
        assert_eq!(labels("."), Some(vec![0]));
        for name in ["", "a..b", &"x".repeat(64), &"abcdefg.".repeat(40), "wéb"] {
            assert_eq!(labels(name), None, "{name}");
        }
    }
}
