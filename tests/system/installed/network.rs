//! The network managers and firewalls of the installed machines.
use super::lan::Model;
use super::machine::Machine;

/// The rules of a server: its own services, and the ports that docs/setup.md lists for Latido.
const FIREWALL: &str = "flush ruleset
table inet filter { chain input { type filter hook input priority 0; policy drop;
    iif lo accept; ct state established,related accept
    meta l4proto { icmp, ipv6-icmp, vrrp } accept
    tcp dport { 22, 53, 80, 7694-7696 } accept; udp dport { 53, 68, 694, 8080 } accept; }; }
";
/// Without udev, NetworkManager leaves a veth alone unless it is told otherwise.
pub(super) const NETWORK_MANAGER: &str =
    "[main]\ndns=none\nhostname-mode=none\n[device]\nmanaged=1\n";

/// The program that configures a machine's network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Manager {
    Networkd,
    Ifupdown,
    Dhcpcd,
    /// NetworkManager.
    Desktop,
}

/// A network card, by what it is plugged into.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Card {
    Lan,
    /// A second card in the LAN, with a higher metric, as Wi-Fi has it.
    Wifi,
    Crossover,
    /// A port without a cable, set to DHCP as installers do.
    Unused,
}

impl Manager {
    pub(super) fn unit(self) -> &'static str {
        match self {
            Manager::Networkd => "systemd-networkd",
            Manager::Ifupdown => "networking",
            Manager::Dhcpcd => "dhcpcd",
            Manager::Desktop => "NetworkManager",
        }
    }
}

impl Model {
    /// Its cards and their names, in the order in which the kernel finds them.
    pub(super) fn cards(&self) -> Vec<(Card, &'static str)> {
        let mut cards = vec![(Card::Lan, self.lan)];
        cards.extend(self.cables.map(|(name, ..)| (Card::Crossover, name)));
        cards.extend(self.wifi.then_some((Card::Wifi, "wlan0")));
        cards.extend(self.unused_port.then_some((Card::Unused, "eno2")));
        cards
    }

    pub(super) fn mac(&self, card: Card) -> String {
        format!("52:54:00:00:0{}:0{}", card as u8, self.number)
    }

    /// The command that makes its manager configure the LAN's card anew.
    pub(super) fn reconnect(&self) -> String {
        let lan = self.lan;
        match self.manager {
            Manager::Networkd => format!("networkctl reconfigure {lan}"),
            Manager::Ifupdown => format!("ifdown {lan}; setsid ifup {lan} >/dev/null 2>&1 &"),
            Manager::Dhcpcd => format!("dhcpcd --release {lan}; dhcpcd --rebind {lan}"),
            Manager::Desktop => "nmcli --wait 0 connection up Lan".into(),
        }
    }
}

impl Machine {
    /// Configures and starts the network manager and the firewall, as an installer would.
    pub(super) fn install_network(&self, model: &Model) {
        let address = format!("192.168.0.{}/24", model.number);
        let fixed = |card| Some(address.as_str()).filter(|_| card == Card::Lan && !model.dhcp);
        let mut cards = model.cards();
        // Only NetworkManager takes every card that it finds.
        cards.retain(|(card, _)| *card != Card::Crossover || model.manager == Manager::Desktop);
        let mut text = String::new();
        for (card, name) in cards {
            let (mac, metric) = (model.mac(card), if card == Card::Lan { 100 } else { 600 });
            match (model.manager, fixed(card)) {
                (Manager::Desktop, fixed) => {
                    let ipv4 = fixed
                        .map_or("auto".into(), |it| format!("manual\naddress1={it},192.168.0.1"));
                    let path =
                        format!("/etc/NetworkManager/system-connections/{card:?}.nmconnection");
                    self.write(&path, &format!(
                        "[connection]\nid={card:?}\ntype=ethernet\n[ethernet]\nmac-address={mac}\n\
                         [ipv4]\nmethod={ipv4}\nroute-metric={metric}\n"
                    ));
                    self.does(&format!("chmod 600 {path}"));
                    self.write("/etc/NetworkManager/conf.d/test.conf", NETWORK_MANAGER);
                }
                (Manager::Networkd, fixed) => {
                    let ipv4 = fixed.map_or("DHCP=ipv4".into(), |it| {
                        format!("Address={it}\nGateway=192.168.0.1")
                    });
                    let text = format!(
                        "[Match]\nMACAddress={mac}\n[Network]\n{ipv4}\n\
                         [DHCPv4]\nRouteMetric={metric}\n"
                    );
                    self.write(&format!("/etc/systemd/network/{card:?}.network"), &text);
                }
                (Manager::Ifupdown, _) if card != Card::Lan => {}
                (Manager::Ifupdown, fixed) => {
                    let ipv4 = fixed.map_or("dhcp".into(), |it| {
                        format!("static\n address {it}\n gateway 192.168.0.1")
                    });
                    self.write(
                        "/etc/network/interfaces",
                        &format!("auto {name}\niface {name} inet {ipv4}\n"),
                    );
                }
                (Manager::Dhcpcd, fixed) => {
                    text += &format!("interface {name}\nmetric {metric}\n");
                    text.extend(
                        fixed.map(|it| {
                            format!("static ip_address={it}\nstatic routers=192.168.0.1\n")
                        }),
                    );
                    self.write(
                        "/etc/dhcpcd.conf",
                        &format!("nodev\nnohook resolv.conf, hostname\n{text}"),
                    );
                }
            }
        }
        if model.firewall {
            self.write("/etc/nftables.conf", FIREWALL);
            self.does("systemctl enable --now nftables");
        }
        self.does(&format!("systemctl enable --now {}", model.manager.unit()));
    }

    /// The IPv4 address that the kernel prefers on the LAN's card, if that is the machine's own and
    /// the card has the default route.
    pub(super) fn own_address(&self, model: &Model) -> Option<String> {
        let card = crate::world::uml::quoted(model.lan);
        let shown = self
            .run(&format!("ip -4 -br address show dev {card}; ip route show default dev {card}"))
            .text;
        let first = shown.split_whitespace().nth(2)?.strip_suffix("/24")?;
        (shown.contains("via 192.168.0.1") && first != super::lan::ADDRESS)
            .then(|| first.to_owned())
    }

    pub(super) fn until_connected(&self, model: &Model) {
        self.until("its own address and route", || self.own_address(model).is_some());
        let has_wifi = || self.run("ip -4 address show dev wlan0").text.contains("inet 192.168.");
        self.until("Wi-Fi", || !model.wifi || has_wifi());
    }
}
