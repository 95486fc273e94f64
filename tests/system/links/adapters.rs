//! A link follows the name of its interface to another adapter.
use super::scene::{Cluster, link};

#[test]
fn a_link_follows_its_name_to_another_card() {
    for kind in ["ethernet = \"eth1\"", "udp = \"broadcast\"\ninterface = \"eth1\""] {
        let bare = Cluster::new(&(link(kind) + &link("ethernet = \"eth0\"")));
        let ip = |commands: &[&str]| commands.iter().for_each(|it| bare.ip("laptop", it));
        // At first the name belongs to an unconnected interface.
        ip(&["link set eth1 down", "link set eth1 name cabled"]);
        ip(&["link add eth1 up type veth peer name nowhere", "link set nowhere up"]);
        bare.start_and_settle();
        bare.wait_link("pi", "laptop", 0, "down");

        ip(&["link set eth1 down", "link set eth1 name old", "link set old up"]);
        bare.wait_status("laptop", "it names the cause", |status| {
            status.to_string().contains("interface eth1 does not exist").then_some(())
        });
        ip(&["link set cabled name eth1", "link set eth1 up"]);
        bare.wait_link("pi", "laptop", 0, "up");
        bare.wait_link("laptop", "pi", 0, "up");
    }
}

#[test]
fn an_adapter_that_returns_down_is_brought_up() {
    let bare = Cluster::running(&(link("ethernet = \"eth1\"") + &link("ethernet = \"eth0\"")));
    bare.ip("laptop", "link set eth1 down");
    bare.ip("laptop", "link set eth1 name unplugged");
    bare.wait_link("pi", "laptop", 0, "down");
    bare.wait_status("laptop", "it misses the adapter", |status| {
        status.to_string().contains("interface eth1 does not exist").then_some(())
    });
    bare.ip("laptop", "link set unplugged name eth1");
    bare.wait_link("pi", "laptop", 0, "up");
}
