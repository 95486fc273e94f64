//! Cloudflare's API, version 4: <https://developers.cloudflare.com/api/resources/dns/>
use super::provider::{DdnsError, ask, line};
use crate::http::{HttpCall, HttpReply, host};
use latido_config::Ddns;
use latido_messages::msg;
use serde::Deserialize;
use serde_json::{Value, json};
use std::net::IpAddr;

/// The TTL of new records in seconds, which is Cloudflare's minimum.
const TTL: u32 = 60;

/// Error codes: the token is malformed, unknown or lacks a permission.
const BAD_TOKEN: [u32; 7] = [6003, 6111, 9103, 9106, 9109, 10000, 10001];
/// The error codes which mean that a CNAME or NS record already has the name.
const OTHER_TYPE: [u32; 4] = [81053, 81054, 81055, 81056];

/// The envelope of every response.
#[derive(Deserialize)]
struct ApiResponse {
    success: bool,
    #[serde(default)]
    errors: Vec<ApiError>,
    #[serde(default)]
    result: Value,
}

#[derive(Deserialize)]
struct ApiError {
    #[serde(default)]
    code: u32,
    #[serde(default)]
    message: String,
}

/// A zone, or a record.
#[derive(Default, Deserialize)]
#[serde(default)]
struct ApiObject {
    id: String,
    content: String,
}

/// Creates or updates the address records of a name.
pub(super) async fn update(ddns: &Ddns, name: &str, addresses: &[IpAddr]) -> Result<(), DdnsError> {
    let zone = zone(ddns, name).await?;
    for address in addresses {
        let (kind, records) = (kind(*address), format!("/zones/{zone}/dns_records"));
        let known = records_like(ddns, &zone, name, *address).await?;
        let content = address.to_string();
        match &known[..] {
            [] => {
                let record = json!({
                    "type": kind, "name": name, "content": content, "ttl": TTL, "proxied": false,
                });
                api_call(ddns, "POST", &records, Some(record)).await?;
            }
            [only] if only.content == content => {}
            [only] => {
                let change = json!({ "content": content });
                api_call(ddns, "PATCH", &format!("{records}/{}", id(&only.id)?), Some(change))
                    .await?;
            }
            _ => {
                return Err(DdnsError::Refused(msg!(ddns_several_records, kind)));
            }
        }
    }
    Ok(())
}

/// The name's addresses in the families of `wanted`. Uses the API, because DNS hides the addresses
/// of a proxied record.
pub(super) async fn look_up(
    ddns: &Ddns,
    name: &str,
    wanted: &[IpAddr],
) -> Result<Vec<IpAddr>, DdnsError> {
    let (zone, mut found) = (zone(ddns, name).await?, Vec::new());
    for address in wanted {
        let records = records_like(ddns, &zone, name, *address).await?;
        found.extend(records.iter().filter_map(|record| record.content.parse::<IpAddr>().ok()));
    }
    Ok(found)
}

fn kind(address: IpAddr) -> &'static str {
    if address.is_ipv6() { "AAAA" } else { "A" }
}

async fn records_like(
    ddns: &Ddns,
    zone: &str,
    name: &str,
    address: IpAddr,
) -> Result<Vec<ApiObject>, DdnsError> {
    list_objects(ddns, &format!("/zones/{zone}/dns_records?type={}&name={name}", kind(address)))
        .await
}

/// The id of the most specific zone that contains the name.
async fn zone(ddns: &Ddns, name: &str) -> Result<String, DdnsError> {
    let mut rest = name.strip_prefix("*.").unwrap_or(name);
    while rest.contains('.') {
        if let Some(zone) = list_objects(ddns, &format!("/zones?name={rest}")).await?.first() {
            return id(&zone.id).map(str::to_owned);
        }
        rest = rest.split_once('.').map_or("", |(_, rest)| rest);
    }
    Err(DdnsError::Refused(msg!(ddns_no_zone)))
}

/// Validates an id before it is used in a URL.
fn id(id: &str) -> Result<&str, DdnsError> {
    let plain = !id.is_empty() && id.len() <= 64 && id.chars().all(|c| c.is_ascii_alphanumeric());
    plain.then_some(id).ok_or_else(|| DdnsError::after(10, msg!(ddns_bad_id)))
}

async fn list_objects(ddns: &Ddns, path: &str) -> Result<Vec<ApiObject>, DdnsError> {
    let result = api_call(ddns, "GET", path, None).await?;
    serde_json::from_value(result)
        .map_err(|error| DdnsError::after(10, msg!(ddns_bad_result, error = error.to_string())))
}

async fn api_call(
    ddns: &Ddns,
    method: &'static str,
    path: &str,
    body: Option<Value>,
) -> Result<Value, DdnsError> {
    let head = vec![
        ("Authorization".to_owned(), format!("Bearer {}", ddns.login.password)),
        ("Content-Type".to_owned(), "application/json".to_owned()),
    ];
    let body = body.map(|body| body.to_string());
    let url = format!("{}{path}", ddns.server.trim_end_matches('/'));
    let call = HttpCall { url, head, body, method: Some(method), ..HttpCall::default() };
    parse_reply(ddns, &ask(ddns, call).await?)
}

fn parse_reply(ddns: &Ddns, answer: &HttpReply) -> Result<Value, DdnsError> {
    let server = host(&ddns.server);
    let Ok(response) = serde_json::from_slice::<ApiResponse>(answer.text.as_bytes()) else {
        return Err(DdnsError::after(
            10,
            msg!(ddns_unreadable, server, status = answer.status_text),
        ));
    };
    if response.success {
        return Ok(response.result);
    }
    let faults: Vec<String> = response
        .errors
        .iter()
        .map(|fault| format!("{} ({})", line(&fault.message), fault.code))
        .collect();
    let (faults, file) = (faults.join(", "), &ddns.login.password_file);
    let has = |codes: &[u32]| response.errors.iter().any(|fault| codes.contains(&fault.code));
    Err(DdnsError::Refused(if has(&OTHER_TYPE) {
        msg!(ddns_refused, server, said = faults, why = msg!(ddns_alias))
    } else if has(&BAD_TOKEN) || [401, 403].contains(&answer.status) {
        msg!(ddns_bad_token, server, faults, file)
    } else {
        msg!(ddns_record_refused, server, faults)
    }))
}
