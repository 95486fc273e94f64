//! The report of `latido pair` on cables, and a cable that is added to a running pair.
use super::lan::{FILE, LAPTOP, Lan, PAIR, PI};
use super::network::Card;
use super::pair::status;
use latido_lab::cable::CableEnd;

#[test]
fn a_loose_wire_is_named_and_repaired_cables_are_added_without_an_outage() {
    let lan = Lan::new();
    let [laptop, pi] = [LAPTOP, PI].map(|model| lan.install(model));
    lan.set_cable(PI, Card::Crossover, false);
    lan.cable.set(CableEnd::Second, false);
    let said = laptop.succeeds(PAIR);
    let wire = "from pin 8 (TXD, GPIO 14) on pi to RX on laptop";
    assert!(said.replace('\n', " ").contains(wire), "{said}");
    assert!(said.contains("pi: tried eth1: nothing arrives"), "{said}");

    lan.cable.set(CableEnd::First, false);
    let said = laptop.succeeds(PAIR);
    assert!(said.contains("/dev/serial0: nothing arrives") && said.contains("already"), "{said}");

    let term = || status(&laptop)["groups"][0]["term"].clone();
    let outages = || laptop.does("latido events --all").matches("unavailable").count();
    let before = (term(), outages());
    lan.set_cable(PI, Card::Crossover, true);
    [CableEnd::First, CableEnd::Second].into_iter().for_each(|end| lan.cable.set(end, true));
    let said = laptop.succeeds(PAIR);
    assert!(said.contains("Found a serial cable") && said.contains("a crossover cable"), "{said}");
    assert_eq!((term(), outages()), before);
    assert_eq!(pi.config(), laptop.config());
    assert!(laptop.succeeds(PAIR).contains("already"));

    lan.cable.set(CableEnd::First, false);
    let wire = "from TX on laptop to pin 10 (RXD, GPIO 15) on pi";
    laptop.until("the wire is named", || laptop.succeeds(PAIR).replace('\n', " ").contains(wire));
    lan.cable.set(CableEnd::First, true);

    let laptop = lan.power_on(LAPTOP, lan.cut_power(LAPTOP, laptop));
    laptop.until_all_is_well();
    let shown = laptop.does("latido status");
    assert!(shown.contains("usb0 ethernet") && shown.contains("CP2102"), "{shown}");
}

#[test]
fn apply_and_upgrade_take_the_cable_while_the_standby_has_no_lan() {
    let lan = Lan::new();
    let [laptop, pi] = [LAPTOP, PI].map(|model| lan.install(model));
    laptop.succeeds(PAIR);
    laptop.until_all_is_well();
    // From here on, only the key that is known for `pi` lets ssh log in.
    laptop.succeeds("sed -i '1i StrictHostKeyChecking yes' ~/.ssh/config || echo StrictHostKeyChecking yes >~/.ssh/config");
    lan.set_cable(PI, Card::Lan, false);
    laptop.until("the LAN is down", || status(&laptop)["nodes"][1]["links"][0]["state"] == "down");

    laptop.write(FILE, &(laptop.config() + "# over the cable\n"));
    let said = laptop.succeeds("latido apply");
    assert!(said.contains("trying the same machine at fd"), "{said}");
    assert_eq!(pi.config(), laptop.config());
    assert!(laptop.succeeds("latido upgrade").contains("nothing to do"));
}
