//! The client for a seat's key, through etcd's JSON gateway (etcd 3.4 and later).
//!
//! The value is `INCARNATION COUNTER HEARD HOST`. A holder that stops writes `released` for
//! `HEARD`, and its votes under a second key.
//!
//! In the gateway's JSON, keys and values are base64, and fields
//! that are false or empty are omitted.
use crate::http::{self, HttpCall, HttpError};
use crate::notify::clean;
use crate::trust;
use domain::utils::base64::{decode, encode_string};
use latido_api::witness::FleetVotes;
use latido_config::{EtcdConfig, name_hash};
use latido_core::id::Incarnation;
use latido_core::witness::seat::{REQUEST_TIMEOUT, SeatReply, SeatRequest, SeatValue};
use rustls::ClientConfig;
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::Duration;

const PREFIX: &str = "/latido/seats/";
const RELEASED: &str = "released";
/// Maximum size of the stored votes. etcd refuses requests of more than 1.5 MiB.
const VOTES_MAX: usize = 1_400_000;
/// The gRPC status code for a token that has expired.
const UNAUTHENTICATED: u64 = 16;

/// What the next swap does with the key of the votes.
#[derive(Default)]
pub(super) enum VotesAccess {
    #[default]
    None,
    Leave(FleetVotes),
    /// Read and delete the votes.
    Take,
    /// The votes were read, and belong to this released seat value.
    Taken(SeatValue, FleetVotes),
}

pub(super) struct EtcdClient {
    pub(super) config: EtcdConfig,
    host: String,
    /// The number of clusters that this candidate hears.
    pub(super) heard: usize,
    pub(super) votes: VotesAccess,
    /// Selects the endpoint; each failure advances it.
    turn: usize,
    token: Option<String>,
    tls: Option<Arc<ClientConfig>>,
    /// The raw bytes of the value that was last read or written.
    stored: Option<Vec<u8>>,
    /// The errors since the last success, at most one for each endpoint.
    errors: Vec<String>,
}

impl EtcdClient {
    pub(super) fn new(config: EtcdConfig) -> EtcdClient {
        let host = rustix::system::uname().nodename().to_string_lossy().into_owned();
        EtcdClient {
            config,
            host,
            heard: 0,
            votes: VotesAccess::None,
            turn: 0,
            token: None,
            tls: None,
            stored: None,
            errors: Vec::new(),
        }
    }

    /// The host that wrote the last known value.
    pub(super) fn holder(&self) -> Option<String> {
        let text = String::from_utf8_lossy(self.stored.as_ref()?);
        Some(clean(text.splitn(4, ' ').nth(3)?).chars().take(64).collect())
    }

    /// The number of clusters that the seat's holder heard.
    pub(super) fn heard_by_holder(&self) -> Option<usize> {
        String::from_utf8_lossy(self.stored.as_ref()?).split(' ').nth(2)?.parse().ok()
    }

    /// Whether the settings allow writing the seat. The test swap expects counter 0, which never
    /// occurs, so nothing is written.
    pub(super) async fn works(&mut self) -> bool {
        let never = SeatValue { holder: Incarnation(u64::MAX), counter: 0, released: false };
        self.send(SeatRequest::Swap { old: Some(never), new: never }).await != SeatReply::Unknown
    }

    /// Switches to the settings and the login of `other`.
    pub(super) fn switch_to(&mut self, other: EtcdClient) {
        let votes = std::mem::take(&mut self.votes);
        *self = EtcdClient { heard: self.heard, stored: self.stored.take(), votes, ..other };
    }

    /// Why etcd cannot be used, once every endpoint has failed.
    pub(super) fn error(&self) -> Option<String> {
        let latest = &self.errors[self.errors.len().saturating_sub(3)..];
        (self.errors.len() >= self.config.endpoints.len()).then(|| latest.join("; "))
    }

    /// Sends a request to one endpoint.
    pub(super) async fn send(&mut self, request: SeatRequest) -> SeatReply {
        let place = self.turn.checked_rem(self.config.endpoints.len());
        let Some(url) = place.map(|place| self.config.endpoints[place].clone()) else {
            return SeatReply::Unknown;
        };
        let limit = Duration::from_micros(REQUEST_TIMEOUT.micros());
        let why = match tokio::time::timeout(limit, self.transact_or_log_in(&url, request)).await {
            Ok(Ok(reply)) => {
                self.errors.clear();
                return reply;
            }
            Ok(Err(why)) => why,
            Err(_) => format!("no reply within {limit:?} (unreachable, or without a leader)"),
        };
        // Try the next endpoint with a new login: a token may be valid only on one etcd member, and
        // does not survive a restore.
        (self.turn, self.token) = (self.turn.wrapping_add(1), None);
        self.errors.push(format!("{url}: {why}"));
        self.errors.drain(..self.errors.len().saturating_sub(self.config.endpoints.len()));
        SeatReply::Unknown
    }

    /// Repeats a request once if its token was refused. etcd has then not carried it out.
    async fn transact_or_log_in(
        &mut self,
        url: &str,
        request: SeatRequest,
    ) -> Result<SeatReply, String> {
        let had_token = self.token.is_some();
        match self.transact(url, request).await {
            Err(_) if had_token && self.token.is_none() => self.transact(url, request).await,
            outcome => outcome,
        }
    }

    async fn transact(&mut self, url: &str, request: SeatRequest) -> Result<SeatReply, String> {
        if let (None, Some(login)) = (&self.token, &self.config.login) {
            let login = json!({ "name": login.user, "password": login.password });
            let reply = self.post(url, "auth/authenticate", login).await?;
            self.token = reply["token"].as_str().map(str::to_owned);
        }
        let key = encode_string(&format!("{PREFIX}{}", self.config.seat));
        let SeatRequest::Swap { old, new } = request else {
            let reply = self.post(url, "kv/range", json!({ "key": key })).await?;
            return self.found(&reply);
        };
        // Compare values, not revisions, which repeat after a restore.
        let compare = match old.map(|old| encode_string(&self.bytes_of(old))) {
            Some(old) => json!({ "key": key, "target": "VALUE", "value": old }),
            None => json!({ "key": key, "target": "CREATE", "create_revision": "0" }),
        };
        let (votes, new) = (self.votes_request(new), self.bytes_of(new));
        let put = json!({ "request_put": { "key": key, "value": encode_string(&new) } });
        let swap = json!({
            "compare": [compare],
            "success": Vec::from_iter([put].into_iter().chain(votes)),
            "failure": [{ "request_range": { "key": key } }],
        });
        let reply = self.post(url, "kv/txn", swap).await?;
        if reply["succeeded"] == true {
            self.stored = Some(new);
            let deleted = &reply["responses"][1]["response_delete_range"]["prev_kvs"][0]["value"];
            let bytes = deleted.as_str().and_then(|value| decode::<Vec<u8>>(value).ok());
            if let Some((released, votes)) = bytes.and_then(|it| serde_json::from_slice(&it).ok()) {
                self.votes = VotesAccess::Taken(released, votes);
            }
            return Ok(SeatReply::Swapped);
        }
        self.found(&reply["responses"][0]["response_range"])
    }

    /// The operation on the votes that goes with writing `new`.
    fn votes_request(&self, new: SeatValue) -> Option<Value> {
        let key = encode_string(&format!("{PREFIX}{}/votes", self.config.seat));
        match &self.votes {
            VotesAccess::Leave(votes) => {
                let bytes =
                    serde_json::to_vec(&(new, votes)).ok().filter(|it| it.len() <= VOTES_MAX)?;
                Some(json!({ "request_put": { "key": key, "value": encode_string(&bytes) } }))
            }
            VotesAccess::Take => {
                Some(json!({ "request_delete_range": { "key": key, "prev_kv": true } }))
            }
            VotesAccess::None | VotesAccess::Taken(..) => None,
        }
    }

    fn bytes_of(&self, value: SeatValue) -> Vec<u8> {
        let heard = if value.released { RELEASED.to_owned() } else { self.heard.to_string() };
        let own =
            || format!("{:016x} {} {heard} {}", value.holder.0, value.counter, self.host).into();
        self.stored.clone().filter(|stored| parse(stored) == value).unwrap_or_else(own)
    }

    fn found(&mut self, range: &Value) -> Result<SeatReply, String> {
        let entry = range["kvs"].get(0);
        let value = entry.map(|entry| decode(entry["value"].as_str().unwrap_or_default()));
        let value = value.transpose().ok().filter(|_| range["header"].is_object());
        self.stored = value.ok_or("this is not a reply of etcd: check `endpoints`")?;
        Ok(SeatReply::Found(self.stored.as_deref().map(parse)))
    }

    /// Returns the TLS settings. They are cached, because loading the system's CA certificates is
    /// slow.
    fn tls(&mut self) -> Result<Arc<ClientConfig>, HttpError> {
        let new = || trust::client(&self.config.ca, self.config.identity.as_ref());
        Ok(self.tls.insert(self.tls.clone().map_or_else(new, Ok)?).clone())
    }

    async fn post(&mut self, url: &str, path: &str, body: Value) -> Result<Value, String> {
        let call = HttpCall {
            url: format!("{url}/v3/{path}"),
            head: self.token.iter().map(|it| ("authorization".to_owned(), it.clone())).collect(),
            body: Some(body.to_string()),
            answer_max: Some(2 * VOTES_MAX),
            ..HttpCall::default()
        };
        let reply = http::perform(&call, &mut || self.tls(), |_| true).await;
        let reply = reply.map_err(|it| it.why().to_string())?;
        let json: Value = serde_json::from_slice(reply.text.as_bytes()).unwrap_or_default();
        if reply.status == 200 {
            return Ok(json);
        }
        self.token.take_if(|_| json["code"] == UNAUTHENTICATED);
        // gRPC status codes.
        let fix = match (json["code"].as_u64(), reply.status) {
            (Some(7), _) => format!("give the user read and write permission for {PREFIX}"),
            (Some(3 | 9 | UNAUTHENTICATED), _) => "check `user` and `password_file`".to_owned(),
            (Some(8), _) => "compact etcd, and clear its alarm".to_owned(),
            (None, 404) => "use a client URL of etcd, with its gRPC gateway enabled".to_owned(),
            _ => "see etcd's log".to_owned(),
        };
        let text = clean(json["message"].as_str().unwrap_or(&reply.text).trim());
        Err(format!("{}: {:.200} ({fix})", reply.status_text, text))
    }
}

/// Parses a stored seat value. One that no candidate wrote counts as a dead holder's.
fn parse(stored: &[u8]) -> SeatValue {
    let text = String::from_utf8_lossy(stored);
    let mut words = text.split(' ');
    let mut number = |radix| u64::from_str_radix(words.next()?, radix).ok();
    let (holder, counter) = number(16).zip(number(10)).unwrap_or((0, name_hash(&text).into()));
    SeatValue { holder: Incarnation(holder), counter, released: words.next() == Some(RELEASED) }
}

#[cfg(test)]
mod stored;
