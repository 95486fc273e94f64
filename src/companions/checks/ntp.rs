//! NTP checks (RFC 5905).
use crate::connect;
use crate::outcome::{CheckLimit, CheckResult, bad, excerpt, not_run};
use latido_messages::msg;
use rustix::rand::{GetRandomFlags, getrandom};

const LENGTH: usize = 48;
/// Version 4, client mode.
const REQUEST: u8 = 4 << 3 | 3;
const FROM_SERVER: u8 = 4;
/// The leap indicator value for an unsynchronised server clock.
const NO_TIME: u8 = 3;
/// With these codes, stratum 0 only means that there is no time source yet (RFC 5905, section 7.4).
const NO_REFUSALS: [&str; 3] = ["", "INIT", "STEP"];

/// Queries the time and checks that the server is synchronised.
pub(super) fn check(host: &str, port: u16, limit: CheckLimit) -> CheckResult {
    let mut request = [0; LENGTH];
    // The server echoes our transmit timestamp, which need not be a real time.
    if let Err(error) = getrandom(&mut request[40..], GetRandomFlags::empty()) {
        return not_run(msg!(answer_no_random, error = error.to_string()));
    }
    request[0] = REQUEST;
    let ours = |reply: &[u8]| {
        let whole = reply.first_chunk::<LENGTH>()?;
        (whole[0] & 7 == FROM_SERVER && whole[24..32] == request[40..]).then_some(*whole)
    };
    let reply = connect::exchange((host, port), &request, limit, ours)?;
    let code = excerpt(&reply[12..16]);
    match (reply[0] >> 6, reply[1]) {
        (_, 0) if !NO_REFUSALS.contains(&code.as_str()) => bad(msg!(answer_ntp_refuses, code)),
        (NO_TIME, _) | (_, 0 | 16..) => bad(msg!(answer_ntp_no_time)),
        (_, stratum) => Ok(msg!(answer_ntp_time, stratum)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::UdpSocket;
    use std::time::Duration;

    /// Runs the check against a mock server that changes these bytes of a valid response.
    fn run_check(changes: &'static [(usize, u8)]) -> CheckResult {
        let server = UdpSocket::bind("127.0.0.1:0").expect("a port of loopback");
        let port = server.local_addr().expect("its address").port();
        server.set_read_timeout(Some(Duration::from_secs(10))).expect("a limit");
        let serving = std::thread::spawn(move || {
            let mut bytes = [0; LENGTH];
            let (_, from) = server.recv_from(&mut bytes).expect("a question");
            bytes.copy_within(40.., 24);
            (bytes[0], bytes[1]) = (4 << 3 | 4, 2);
            changes.iter().for_each(|(at, byte)| bytes[*at] = *byte);
            // A truncated response is ignored.
            server.send_to(&bytes[..LENGTH - 1], from).expect("sent");
            server.send_to(&bytes, from).expect("sent");
            server
        });
        let answer = check("127.0.0.1", port, CheckLimit::within(Duration::from_millis(300)));
        serving.join().expect("no panic");
        crate::mock::english(answer)
    }

    #[test]
    fn the_server_must_be_synchronised() {
        assert_eq!(run_check(&[]).as_deref(), Ok("synchronised (stratum 2)"));
        assert_eq!(run_check(&[(0, 0xe4)]), bad("server not synchronised"));
        assert_eq!(run_check(&[(1, 16)]), bad("server not synchronised"));
        assert_eq!(run_check(&[(0, 0xe4), (1, 0)]), bad("server not synchronised"));
        let begins = run_check(&[(1, 0), (12, b'I'), (13, b'N'), (14, b'I'), (15, b'T')]);
        assert_eq!(begins, bad("server not synchronised"));
        let kiss = run_check(&[(1, 0), (12, b'R'), (13, b'A'), (14, b'T'), (15, b'E')]);
        assert_eq!(kiss, bad("request refused: RATE"));
        // A response to another client, or a request.
        assert_eq!(run_check(&[(0, REQUEST)]), bad("no response within 300ms"));
    }
}
