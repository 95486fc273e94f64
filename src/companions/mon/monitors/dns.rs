//! mon's `dns.monitor`: checks that name servers are in sync with the masters, resolve given names,
//! or reply at all.
use super::{CheckMeasures, bad, each_host, summarize};
use crate::scheduler::RunResult;
use latido_checks::{CheckError, CheckLimit, CheckResult, Records};
use latido_config::monitor::Dns;
use latido_messages::Message;
use latido_messages::msg;
use std::time::Duration;

/// The DNS record type that contains a zone's serial number (RFC 1035, section 3.3.13).
const SOA: u16 = 6;
/// mon's exit codes: a required master fails; all masters fail or disagree.
const ONE_MASTER: i32 = 251;
const ALL_MASTERS: i32 = 252;

pub(super) fn run(
    wanted: &Dns,
    servers: &[String],
    timeout: Duration,
    measures: &CheckMeasures,
) -> RunResult {
    let records = |server: &str, name: &str, kind| {
        let found = latido_checks::records(server, name, kind, CheckLimit::within(timeout))?;
        // Fall back to mon's program, which retries a truncated reply over TCP.
        if found.is_cut {
            measures.request_fallback();
        }
        Ok(found)
    };
    let serial = |server: &str, zone: &str| serial(zone, &records(server, zone, (SOA, false))?);
    // The answers of all servers, for each zone and each query.
    let mut rounds = Vec::new();
    for zone in &wanted.zones {
        let newest = match newest(wanted, zone, &|master| serial(master, zone)) {
            Ok(newest) => newest,
            Err(failure) => return failure,
        };
        let run =
            |server: &str| check_serial(zone, serial(server, zone)?, newest, wanted.threshold);
        rounds.push(each_host(servers, &run));
    }
    for (name, kind, address) in &wanted.queries {
        let found = |server: &str| records(server, name, (*kind, true));
        rounds.push(each_host(servers, &|it| check_records(name, address.as_deref(), &found(it)?)));
    }
    // An authoritative-only server refuses this query, which also counts as a reply.
    if rounds.is_empty() {
        let run = |server: &str| records(server, ".", (SOA, true)).map(|_| Message::default());
        rounds.push(each_host(servers, &run));
    }
    let failures = |round: &Vec<CheckResult>| round.iter().filter(|it| it.is_err()).count();
    let most = rounds.iter().map(failures).max().unwrap_or(0).min(250);
    let of = |server: usize| rounds.iter().map(|round| round[server].clone()).find(Result::is_err);
    let answers = (0..servers.len()).map(|server| of(server).unwrap_or(Ok(Message::default())));
    RunResult { exit: i32::try_from(most).ok(), ..summarize(servers, &Vec::from_iter(answers)) }
}

/// The highest serial number of the masters, or `None` if none is configured.
fn newest(
    wanted: &Dns,
    zone: &str,
    serial: &(dyn Fn(&str) -> Result<u32, CheckError> + Sync),
) -> Result<Option<u32>, RunResult> {
    let masters = &wanted.masters;
    let failed = |exit, answers: &[CheckResult]| {
        Err(RunResult { exit: Some(exit), ..summarize(masters, answers) })
    };
    let answers = each_host(masters, &|master| serial(master).map(|it| it.to_string().into()));
    let number = |answer: &CheckResult| answer.as_ref().ok()?.parse::<u32>().ok();
    let newest = answers.iter().filter_map(number).max();
    match (answers.iter().any(Result::is_err), newest) {
        (true, _) if wanted.every_master || masters.len() == 1 => {
            return failed(ONE_MASTER, &answers);
        }
        (true, None) => return failed(ALL_MASTERS, &answers),
        (_, Some(0)) => return failed(ALL_MASTERS, &[bad(msg!(monitor_no_serial, zone))]),
        _ => {}
    }
    let near = |answer| match number(answer) {
        Some(own) => check_serial(zone, own, newest, wanted.threshold),
        None => Ok(Message::default()),
    };
    let answers: Vec<CheckResult> = answers.iter().map(near).collect();
    if answers.iter().any(Result::is_err) { failed(ALL_MASTERS, &answers) } else { Ok(newest) }
}

fn check_serial(zone: &str, own: u32, newest: Option<u32>, threshold: u64) -> CheckResult {
    match newest.filter(|newest| u64::from(newest.abs_diff(own)) > threshold) {
        Some(newest) => bad(msg!(monitor_zone_serial, zone, own, newest)),
        None => Ok(Message::default()),
    }
}

fn serial(zone: &str, records: &Records) -> Result<u32, CheckError> {
    records.refusal.clone().map_or(Ok(()), Err)?;
    // The serial is the first of the five 32-bit fields that end an SOA record.
    let number =
        |data: &[u8]| data.last_chunk::<20>()?.first_chunk().map(|it| u32::from_be_bytes(*it));
    let found = records.others.iter().find(|(kind, _)| *kind == SOA).and_then(|it| number(&it.1));
    match found.filter(|_| records.authoritative && records.others.len() == 1) {
        Some(serial) => Ok(serial),
        None => bad(msg!(monitor_no_authority, zone)),
    }
}

fn check_records(name: &str, address: Option<&str>, records: &Records) -> CheckResult {
    records.refusal.clone().map_or(Ok(()), Err)?;
    match address {
        Some(address) if !records.addresses.iter().any(|it| address.parse() == Ok(*it)) => {
            bad(msg!(monitor_other_address, name, address))
        }
        _ if records.is_empty => bad(msg!(monitor_no_record, name)),
        _ => Ok(Message::default()),
    }
}
