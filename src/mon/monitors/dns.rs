//! mon's `dns.monitor`: name servers have the master's zones, or know some names, or just answer.
use super::super::scheduler::RunResult;
use super::{bad, each_host, sum_up};
use latido_checks::{CheckError, CheckLimit, CheckResult, Records};
use latido_config::monitor::Dns;
use latido_messages::Message;
use latido_messages::msg;
use std::time::Duration;

/// The type of the record that has a zone's serial number (RFC 1035, section 3.3.13).
const SOA: u16 = 6;
/// The program's exit codes if one master fails, and if all do.
const ONE_MASTER: i32 = 251;
const ALL_MASTERS: i32 = 252;

pub(super) fn ask(wanted: &Dns, servers: &[String], timeout: Duration) -> RunResult {
    let records = |server: &str, name: &str, kind| {
        latido_checks::records(server, name, kind, CheckLimit::within(timeout))
    };
    let serial = |server: &str, zone: &str| serial(zone, &records(server, zone, SOA)?);
    let mut newest = Vec::new();
    for zone in &wanted.zones {
        let answers = each_host(&wanted.masters, &|master| {
            serial(master, zone).map(|it| it.to_string().into())
        });
        let serials: Vec<u32> = answers.iter().flatten().filter_map(|it| it.parse().ok()).collect();
        let failed = |exit| RunResult { exit: Some(exit), ..sum_up(&wanted.masters, &answers) };
        match serials.len() {
            count if count == answers.len() => {}
            0 => return failed(ALL_MASTERS),
            _ if wanted.every_master => return failed(ONE_MASTER),
            _ => {}
        }
        newest.push(serials.into_iter().max());
    }
    let one = |server: &str| -> CheckResult {
        for (zone, newest) in wanted.zones.iter().zip(&newest) {
            let own = serial(server, zone)?;
            if let Some(newest) = newest.filter(|it| u64::from(it.abs_diff(own)) > wanted.threshold)
            {
                return bad(msg!(monitor_zone_serial, zone, own, newest));
            }
        }
        for (name, kind, address) in &wanted.queries {
            knows(name, address.as_deref(), &records(server, name, *kind)?)?;
        }
        // A server that serves its own zones only refuses this, which is an answer, too.
        if wanted.zones.is_empty() && wanted.queries.is_empty() {
            records(server, ".", SOA)?;
        }
        Ok(Message::default())
    };
    let answers = each_host(servers, &one);
    let failed = answers.iter().filter(|answer| answer.is_err()).count().min(250);
    RunResult { exit: i32::try_from(failed).ok(), ..sum_up(servers, &answers) }
}

fn serial(zone: &str, records: &Records) -> Result<u32, CheckError> {
    records.refusal.clone().map_or(Ok(()), Err)?;
    // Two names come first, and four more numbers follow it.
    let number =
        |data: &[u8]| data.last_chunk::<20>()?.first_chunk().map(|it| u32::from_be_bytes(*it));
    let found = records.others.iter().find(|(kind, _)| *kind == SOA).and_then(|it| number(&it.1));
    match found.filter(|_| records.authoritative) {
        Some(serial) => Ok(serial),
        None => bad(msg!(monitor_no_authority, zone)),
    }
}

fn knows(name: &str, address: Option<&str>, records: &Records) -> CheckResult {
    records.refusal.clone().map_or(Ok(()), Err)?;
    match address {
        Some(address) if !records.addresses.iter().any(|it| address.parse() == Ok(*it)) => {
            bad(msg!(monitor_other_address, name, address))
        }
        _ if records.is_empty => bad(msg!(monitor_no_record, name)),
        _ => Ok(Message::default()),
    }
}
