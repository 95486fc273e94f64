//! The effects of a firewall on a link, and their limits.
use super::scene::{Cluster, link};
use crate::world::GROUP;

#[test]
fn ip_firewall_rules_block_udp_but_not_raw_ethernet() {
    let links = ["udp = \"broadcast\"\ninterface = \"eth1\"", "ethernet = \"eth1\""];
    let tagged = "ethernet = \"eth1\"\nvlan = 42";
    let serial = "serial = \"{serial}\"\nbaud = 115200";
    let links: String = links.into_iter().chain([tagged, serial]).map(link).collect();
    let bare = Cluster::new(&links);
    for (node, number) in [("pi", 1), ("laptop", 2)] {
        bare.ip(node, &format!("addr add 10.78.0.{number}/24 brd + dev eth1"));
    }
    bare.start_and_settle();
    let seen = |states: [&str; 4]| {
        for (place, state) in states.into_iter().enumerate() {
            bare.wait_link("laptop", "pi", place, state);
        }
    };
    seen(["up"; 4]);

    for node in ["pi", "laptop"] {
        for hook in ["input", "output", "forward"] {
            let hooked = format!("type filter hook {hook} priority 0; policy drop;");
            bare.nft(node, &format!("table inet shut {{ chain {hook} {{ {hooked} }}; }}"));
        }
    }
    seen(["down", "up", "up", "up"]);

    // A netdev filter also blocks raw Ethernet, but a tagged link receives its frames before that
    // filter.
    let hooked = "type filter hook ingress device eth1 priority 0; policy drop;";
    for node in ["pi", "laptop"] {
        bare.nft(node, &format!("table netdev shut {{ chain ingress {{ {hooked} }}; }}"));
    }
    seen(["down", "down", "up", "up"]);
    bare.settled(GROUP, "pi");
}
