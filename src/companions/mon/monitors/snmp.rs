//! mon's `process.monitor`, which queries the Net-SNMP agent for the results of the `proc` checks
//! in `snmpd.conf`.
//!
//! The monitor needs only one kind of SNMPv2c request (RFC 3416), to read one column of one table.
use super::bad;
use crate::service_state::one_line;
use latido_checks::{CheckLimit, CheckResult};
use latido_messages::Message;
use latido_messages::msg;
use latido_platform::seal::random;

/// UCD-SNMP-MIB::prErrMessage, 1.3.6.1.4.1.2021.2.1.101: empty for a healthy process.
const MESSAGES: [u8; 10] = [0x2b, 6, 1, 4, 1, 0x8f, 0x65, 2, 1, 101];
const ROWS_MAX: usize = 200;
/// Tags of the Basic Encoding Rules (X.690), and of SNMP.
const INTEGER: u8 = 2;
const TEXT: u8 = 4;
const NULL: u8 = 5;
const NAME: u8 = 6;
const SEQUENCE: u8 = 0x30;
const GET_NEXT: u8 = 0xa1;
const RESPONSE: u8 = 0xa2;

pub(super) fn run(agent: (&str, u16), community: &str, limit: CheckLimit) -> CheckResult {
    let (mut name, mut wrong) = (MESSAGES.to_vec(), Vec::new());
    for row in 0..ROWS_MAX {
        // The first byte makes the request id positive and its encoding minimal.
        let number = [0x40, random::<1>()[0], random::<1>()[0]];
        let zero = value(INTEGER, &[0]);
        let binding = value(SEQUENCE, &[value(NAME, &name), value(NULL, &[])].concat());
        let parts = [value(INTEGER, &number), zero.clone(), zero, value(SEQUENCE, &binding)];
        let parts = [
            value(INTEGER, &[1]),
            value(TEXT, community.as_bytes()),
            value(GET_NEXT, &parts.concat()),
        ];
        let mut is_ours = |reply: &[u8]| read(reply, &number).is_some();
        let reply =
            latido_checks::exchange(agent, &value(SEQUENCE, &parts.concat()), limit, &mut is_ours)?;
        match read(&reply, &number) {
            // The end of this community's MIB view. An agent that only lacks `proc` lines passes.
            Some((next, _)) if next == MESSAGES && row == 0 => {
                return bad(msg!(monitor_no_proc_line));
            }
            Some((next, message)) if next.starts_with(&MESSAGES) && next != name => {
                wrong.extend(
                    (!message.is_empty()).then(|| String::from_utf8_lossy(message).into_owned()),
                );
                name = next.to_vec();
            }
            _ => break,
        }
    }
    if wrong.is_empty() { Ok(Message::default()) } else { bad(one_line(&wrong.join("; "))) }
}

fn value(tag: u8, content: &[u8]) -> Vec<u8> {
    let [high, low] = u16::try_from(content.len()).unwrap_or(u16::MAX).to_be_bytes();
    let head = if content.len() < 128 { vec![tag, low] } else { vec![tag, 0x82, high, low] };
    [&head, content].concat()
}

/// Consumes one BER value. Returns its tag and content.
fn take<'a>(bytes: &mut &'a [u8]) -> Option<(u8, &'a [u8])> {
    let (&[tag, first], rest) = bytes.split_first_chunk()?;
    let (length, rest) = match first {
        0..=0x7f => (usize::from(first), rest),
        0x81 => rest.split_first().map(|(length, rest)| (usize::from(*length), rest))?,
        0x82 => {
            rest.split_first_chunk().map(|(it, rest)| (u16::from_be_bytes(*it).into(), rest))?
        }
        _ => return None,
    };
    let (content, rest) = rest.split_at_checked(length)?;
    *bytes = rest;
    Some((tag, content))
}

/// Extracts the object identifier and value from the response to request `number`.
fn read<'a>(mut reply: &'a [u8], number: &[u8]) -> Option<(&'a [u8], &'a [u8])> {
    let mut message = take(&mut reply)?.1;
    let (_version, _community) = (take(&mut message)?, take(&mut message)?);
    let mut response = take(&mut message).filter(|(tag, _)| *tag == RESPONSE)?.1;
    take(&mut response).filter(|(_, own)| *own == number)?;
    let (_error, _index) = (take(&mut response)?, take(&mut response)?);
    let mut bindings = take(&mut response)?.1;
    let mut binding = take(&mut bindings)?.1;
    Some((take(&mut binding)?.1, take(&mut binding)?.1))
}
