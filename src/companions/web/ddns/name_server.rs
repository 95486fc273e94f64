//! Updates of a self-hosted name server (RFC 2136), signed with a TSIG key (RFC 8945).
use super::provider::DdnsError;
use domain::base::iana::{Class, Opcode, Rcode, Rtype};
use domain::base::message_builder::{AdditionalBuilder, PushError, QuestionBuilder};
use domain::base::{Message, MessageBuilder, Name, Record, ToName, Ttl, UnknownRecordData};
use domain::rdata::tsig::Time48;
use domain::rdata::{A, Aaaa};
use domain::tsig::{Algorithm, ClientTransaction, Key, ValidationError};
use domain::utils::base64;
use latido_config::{Ddns, TsigAlgorithm};
use latido_messages::msg;
use latido_platform::seal::random;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

const TTL: Ttl = Ttl::from_secs(60);

type OwnedName = Name<Vec<u8>>;
type UpdateBuilder = AdditionalBuilder<Vec<u8>>;

/// Replaces the address records of a name.
pub(super) async fn update(ddns: &Ddns, name: &str, addresses: &[IpAddr]) -> Result<(), DdnsError> {
    let (mut server, name) = open(ddns, name).await?;
    let zone = server.zone(&name).await?;
    let request = build_update(&zone, &name, addresses).map_err(|_| too_long())?;
    match server.ask(request).await?.header().rcode() {
        Rcode::NOERROR => Ok(()),
        code => Err(refusal(ddns, code, &zone)),
    }
}

/// The name's addresses in the families of `wanted`, directly from the authoritative server.
pub(super) async fn look_up(
    ddns: &Ddns,
    name: &str,
    wanted: &[IpAddr],
) -> Result<Vec<IpAddr>, DdnsError> {
    let ((mut server, name), mut found) = (open(ddns, name).await?, Vec::new());
    for address in wanted {
        let mut question = message(Opcode::QUERY);
        question.push((&name, kind(*address))).map_err(|_| too_long())?;
        let answer = server.ask(question.additional()).await?;
        for record in answer.answer().into_iter().flatten().flatten() {
            found.extend(
                record.to_record::<A>().ok().flatten().map(|it| IpAddr::from(it.data().addr())),
            );
            found.extend(
                record.to_record::<Aaaa>().ok().flatten().map(|it| IpAddr::from(it.data().addr())),
            );
        }
    }
    Ok(found)
}

async fn open<'a>(ddns: &'a Ddns, name: &str) -> Result<(NameServer<'a>, OwnedName), DdnsError> {
    let key = Arc::new(key(ddns)?);
    let name = name.parse().map_err(|error: <OwnedName as std::str::FromStr>::Err| {
        DdnsError::Refused(msg!(ddns_bad_name, error = error.to_string()))
    })?;
    Ok((NameServer { stream: connect(&ddns.server).await?, key, ddns }, name))
}

fn kind(address: IpAddr) -> Rtype {
    if address.is_ipv6() { Rtype::AAAA } else { Rtype::A }
}

fn message(opcode: Opcode) -> QuestionBuilder<Vec<u8>> {
    let mut message = MessageBuilder::new_vec();
    message.header_mut().set_opcode(opcode);
    message.header_mut().set_id(u16::from_ne_bytes(random()));
    message.question()
}

/// Builds a message that atomically replaces the name's records.
fn build_update(
    zone: &OwnedName,
    name: &OwnedName,
    addresses: &[IpAddr],
) -> Result<UpdateBuilder, PushError> {
    let mut message = message(Opcode::UPDATE);
    message.push((zone, Rtype::SOA))?;
    // RFC 2136 uses the authority section for updates.
    let mut updates = message.authority();
    for address in addresses {
        if let Ok(nothing) = UnknownRecordData::from_octets(kind(*address), [0u8; 0]) {
            updates.push(Record::new(name, Class::ANY, Ttl::ZERO, nothing))?;
        }
        match address {
            IpAddr::V4(address) => updates.push((name, TTL, A::new(*address)))?,
            IpAddr::V6(address) => updates.push((name, TTL, Aaaa::new(*address)))?,
        }
    }
    Ok(updates.additional())
}

async fn connect(server: &str) -> Result<TcpStream, DdnsError> {
    let has_port = server.parse::<std::net::SocketAddr>().is_ok()
        || server.split_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
    let place = match (has_port, server.contains(':') && !server.contains('[')) {
        (true, _) => server.to_owned(),
        (false, true) => format!("[{server}]:53"),
        (false, false) => format!("{server}:53"),
    };
    let connected = async {
        let (host, port) = place.rsplit_once(':').unwrap_or_default();
        let host = host.trim_matches(['[', ']']);
        let found = crate::resolve::addresses(host, port.parse().unwrap_or(53)).await?;
        TcpStream::connect(&found[..]).await
    };
    connected.await.map_err(|error| DdnsError::later(msg!(ddns_unreachable, place, error)))
}

/// Parses the key, which is either bare base64 or the output of `tsig-keygen`.
fn key(ddns: &Ddns) -> Result<Key, DdnsError> {
    let (login, file) = (&ddns.login, ddns.login.password_file.display());
    let text = login.password.split_once("secret").map_or(&*login.password, |(_, rest)| {
        rest.trim_start().trim_start_matches('"').split(['"', ';']).next().unwrap_or_default()
    });
    let secret: Vec<u8> =
        base64::decode(text.trim()).map_err(|_| DdnsError::Refused(msg!(ddns_no_key, file)))?;
    let algorithm = match ddns.algorithm {
        TsigAlgorithm::Sha256 => Algorithm::Sha256,
        TsigAlgorithm::Sha512 => Algorithm::Sha512,
    };
    let wrong = |why: &dyn std::fmt::Display| {
        DdnsError::Refused(msg!(ddns_bad_key_name, user = login.user, why = why.to_string()))
    };
    let name = login.user.parse().map_err(|error| wrong(&error))?;
    Key::new(algorithm, &secret, name, None, None).map_err(|error| wrong(&error))
}

struct NameServer<'a> {
    stream: TcpStream,
    key: Arc<Key>,
    ddns: &'a Ddns,
}

impl NameServer<'_> {
    /// Finds the name's zone with an SOA query.
    async fn zone(&mut self, name: &OwnedName) -> Result<OwnedName, DdnsError> {
        let mut question = message(Opcode::QUERY);
        question.push((name, Rtype::SOA)).map_err(|_| too_long())?;
        let answer = self.ask(question.additional()).await?;
        let code = answer.header().rcode();
        let sections = answer.answer().ok().zip(answer.authority().ok());
        let records = sections.into_iter().flat_map(|(answer, authority)| answer.chain(authority));
        if answer.answer().into_iter().flatten().flatten().any(|it| it.rtype() == Rtype::CNAME) {
            // Refuse an alias: the server would silently ignore its update (RFC 2136, 3.4.2.2).
            return Err(DdnsError::Refused(msg!(ddns_alias)));
        }
        let mut owners = records
            .flatten()
            .filter(|record| record.rtype() == Rtype::SOA)
            .map(|record| record.owner().to_vec());
        if let Some(zone) = owners.next().filter(|_| answer.header().aa()) {
            return Ok(zone);
        }
        Err(match code {
            Rcode::NOERROR | Rcode::NXDOMAIN => refusal(self.ddns, Rcode::NOTAUTH, name),
            code => refusal(self.ddns, code, name),
        })
    }

    /// Sends a signed message, and verifies the signature of the reply.
    async fn ask(&mut self, mut message: UpdateBuilder) -> Result<Message<Vec<u8>>, DdnsError> {
        let transaction = ClientTransaction::request(self.key.clone(), &mut message, now());
        let transaction = transaction.map_err(|_| too_long())?;
        let message = message.finish();
        let server = &self.ddns.server;
        let lost = |error: std::io::Error| DdnsError::later(msg!(ddns_closed, server, error));
        let length = u16::try_from(message.len()).map_err(|_| too_long())?;
        let framed = [&length.to_be_bytes(), &message[..]].concat();
        self.stream.write_all(&framed).await.map_err(lost)?;
        let length = self.stream.read_u16().await.map_err(lost)?;
        let mut text = vec![0; length.into()];
        self.stream.read_exact(&mut text).await.map_err(lost)?;
        let unexpected = || DdnsError::after(30, msg!(ddns_not_dns, server));
        let mut answer = Message::from_octets(text).map_err(|_| unexpected())?;
        if answer.header().id() != u16::from_be_bytes([message[0], message[1]]) {
            return Err(unexpected());
        }
        match transaction.answer(&mut answer, now()) {
            Ok(()) => Ok(answer),
            Err(error) => Err(self.signature_error(error, answer.header().rcode())),
        }
    }

    /// Explains a failed TSIG verification.
    fn signature_error(&self, error: ValidationError, code: Rcode) -> DdnsError {
        let (Ddns { server, login, .. }, file) =
            (self.ddns, self.ddns.login.password_file.display());
        match error {
            ValidationError::ServerBadTime { .. } | ValidationError::BadTime => {
                DdnsError::after(5, msg!(ddns_bad_time, server))
            }
            ValidationError::ServerBadKey => {
                DdnsError::Refused(msg!(ddns_unknown_key, server, user = login.user))
            }
            ValidationError::ServerBadSig | ValidationError::BadSig => {
                DdnsError::Refused(msg!(ddns_wrong_key, server, user = login.user, file))
            }
            ValidationError::ServerUnsigned if code != Rcode::NOERROR => {
                refusal(self.ddns, code, &login.user)
            }
            other => DdnsError::after(30, msg!(ddns_unsigned, server, other = other.to_string())),
        }
    }
}

/// Explains an error code. `what` is the zone or name concerned.
fn refusal(ddns: &Ddns, code: Rcode, what: &dyn std::fmt::Display) -> DdnsError {
    let server = &ddns.server;
    let refused = |why: latido_messages::Message| {
        DdnsError::Refused(msg!(ddns_rcode, server, code = code.to_string(), why))
    };
    match code {
        Rcode::REFUSED => refused(msg!(ddns_not_permitted, user = ddns.login.user)),
        Rcode::NOTAUTH | Rcode::NOTZONE | Rcode::NXDOMAIN => {
            refused(msg!(ddns_not_authoritative, what = what.to_string()))
        }
        Rcode::NOTIMP | Rcode::FORMERR => refused(msg!(ddns_no_updates)),
        Rcode::SERVFAIL => {
            DdnsError::after(10, msg!(ddns_servfail, server, code = code.to_string()))
        }
        _ => DdnsError::after(30, msg!(ddns_other_rcode, server, code = code.to_string())),
    }
}

fn too_long() -> DdnsError {
    DdnsError::Refused(msg!(ddns_too_long))
}

fn now() -> Time48 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    // 48 bits last for nine million years.
    Time48::from_u64(since.as_secs().min((1 << 48) - 1))
}
