//! Tests that the translated connections of an address end when it leaves the node.
use super::*;
use std::net::UdpSocket;

fn nft(line: &str) {
    let status = std::process::Command::new("nft").arg(line).status();
    assert!(status.expect("nftables is installed").success(), "{line}");
}

#[test]
fn a_stop_or_an_expired_deadline_ends_only_the_translations_of_the_floating_addresses() {
    for is_stopped in [true, false] {
        let mut lab = Lab::new();
        lab.socket.set_up(1, true).expect("the loopback interface");
        lab.run(vec![address("192.168.7.20"), address("fd00:7::20")]);
        assert_eq!(lab.start(), Outcome::Running);
        nft("table inet t { chain c { type nat hook output priority 0; \
             udp dport 700 dnat ip to 192.168.7.1:701; \
             udp dport 700 dnat ip6 to [fd00:7::1]:701; }; }");
        let server = UdpSocket::bind("[::]:701").expect("bound");
        server.set_read_timeout(Some(Duration::from_millis(100))).expect("set");
        let targets = [
            ("192.168.7.1", "192.168.7.20"),
            ("fd00:7::1", "fd00:7::20"),
            ("192.168.7.1", "192.168.7.1"),
        ];
        let clients = targets.map(|(from, to)| (UdpSocket::bind((from, 0)).expect("bound"), to));
        let arrives = |(client, to): &(UdpSocket, &str)| {
            client.send_to(b"?", (*to, 700)).is_ok() && server.recv(&mut [0]).is_ok()
        };
        wait_until("they are translated", || clients.iter().all(arrives));
        // As with a published port, new connections are not translated without the address.
        nft("insert rule inet t c accept");
        assert!(clients.iter().all(arrives));
        if is_stopped {
            assert_eq!(lab.stop(), Outcome::Stopped);
        } else {
            lab.deadlines[0].store(0, std::sync::atomic::Ordering::Release);
        }
        wait_until("they have ended", || clients.each_ref().map(arrives) == [false, false, true]);
    }
}
