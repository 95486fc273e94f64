//! The resource `{ route = "default via 192.168.1.1 dev eth0" }`.
use super::{Footprint, GroupDraft, KindActions, KindEntry, KindFacts, ResourceSpec};
use crate::diagnostic::Diagnostics;
use crate::latido::table::TomlTable;
use crate::values;
use latido_messages::{Message, msg};
use latido_platform::netlink::{DropRoute, Lifetime, NetlinkSocket, TableRoute};
use rustix::io::Errno;
use serde::{Deserialize, Serialize};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

pub(super) const KIND: KindEntry =
    KindEntry { key: "route", title: "a route", keys: &[], is_public: true, read };

/// The metric of our default route when metric 0 must stay free for a DHCP client.
const AFTER_DHCP: u32 = 1;

/// A route that is installed on the group's owner.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Route {
    /// The destination; `None`: the default route.
    pub to: Option<(IpAddr, u8)>,
    /// The gateway.
    pub via: Option<IpAddr>,
    /// The interface.
    pub dev: Option<String>,
    /// The metric; the lowest wins.
    pub metric: Option<u32>,
    /// The preferred source address.
    pub src: Option<IpAddr>,
    /// The routing table; `None`: the main one.
    pub table: Option<u32>,
    /// How the route drops packets, or `None` if it forwards them.
    pub drops: Option<DropRoute>,
}

impl Route {
    pub(super) fn facts(&self) -> KindFacts<'_> {
        KindFacts { actions: Some(self), ..KindFacts::of(&KIND, self.text(), Footprint::Network) }
    }

    /// The route in `ip route` syntax.
    pub fn text(&self) -> String {
        let mut text = match &self.to {
            Some((network, bits)) => format!("{network}/{bits}"),
            None => "default".to_owned(),
        };
        if let Some(drops) = self.drops {
            text = [drops.word(), &text].join(" ");
        }
        let mut add = |word: &str, value: Option<String>| {
            text.extend(value.map(|value| format!(" {word} {value}")));
        };
        add("via", self.via.map(|via| via.to_string()));
        add("dev", self.dev.clone());
        add("src", self.src.map(|src| src.to_string()));
        add("metric", self.metric.map(|metric| metric.to_string()));
        add("table", self.table.map(|table| table.to_string()));
        text
    }
}

fn read(table: &TomlTable, _: &mut GroupDraft, report: &mut Diagnostics) -> Option<ResourceSpec> {
    let text = table.string("route", report)?;
    match parse_route(&text.value) {
        Ok(route) => Some(ResourceSpec::Route(route)),
        Err((message, fix)) => {
            report.error(text.at, message, fix);
            None
        }
    }
}

/// Parses the syntax of `ip route add`. The error is a message and a fix.
pub fn parse_route(text: &str) -> Result<Route, (String, String)> {
    const FIX: &str =
        "for example \"default via 192.168.1.1 dev eth0\" or \"10.8.0.0/24 via 10.0.0.2\"";
    let wrong = |message: String| (message, FIX.to_owned());
    let mut words = text.split_whitespace();
    let drops = words.clone().next().and_then(DropRoute::from_word).inspect(|_| _ = words.next());
    let to = match words.next() {
        None => return Err(wrong("this route has no destination".into())),
        Some("default") => None,
        Some(network) => {
            let (address, bits) = network.split_once('/').unwrap_or((network, ""));
            let address: IpAddr = address
                .parse()
                .map_err(|_| wrong(format!("`{network}` is not a valid network")))?;
            let whole = if address.is_ipv4() { 32 } else { 128 };
            let bits = match bits {
                "" => whole,
                bits => values::prefix(bits, address)
                    .map_err(|fix| (format!("`/{bits}` is not a valid prefix length"), fix))?,
            };
            Some((address, bits))
        }
    };
    let mut route = Route { to, via: None, dev: None, metric: None, src: None, table: None, drops };
    while let Some(word) = words.next() {
        let Some(value) = words.next() else {
            return Err(wrong(format!("`{word}` needs a value")));
        };
        let address =
            || value.parse().map_err(|_| wrong(format!("`{value}` is not a valid address")));
        let number =
            || value.parse().map_err(|_| wrong(format!("`{value}` is not a valid number")));
        match word {
            "via" => route.via = Some(address()?),
            "src" => route.src = Some(address()?),
            "metric" => route.metric = Some(number()?),
            "table" => route.table = Some(number()?),
            "dev" => {
                values::interface(value)
                    .map_err(|fix| (format!("`{value}` is not a valid interface"), fix))?;
                route.dev = Some(value.to_owned());
            }
            other => return Err(wrong(format!("unknown route option `{other}`"))),
        }
    }
    match (route.via.is_some() || route.dev.is_some(), drops) {
        (false, None) => Err(wrong("this route has neither a gateway nor an interface".into())),
        (true, Some(_)) => Err(wrong("a route that drops packets takes no `via` or `dev`".into())),
        _ => Ok(route),
    }
}

impl KindActions for Route {
    fn start(&self) -> Result<(), Message> {
        let mut socket = NetlinkSocket::open().map_err(|error| Message::from(&error))?;
        let text = self.text();
        let wanted =
            build(&mut socket, self).map_err(|why| msg!(labelled, label = text, text = why))?;
        let routes = socket.routes(is_ipv4(self))?;
        if routes.iter().any(|route| is_it(route, &wanted)) {
            println!("{text}: already exists");
            return Ok(());
        }
        let mut new = wanted.clone();
        let is_free = !routes.iter().any(|route| is_beside(route, &wanted));
        if is_free && leaves_room(&wanted) && !has_static_address(&mut socket, self) {
            new.set_metric(AFTER_DHCP);
        }
        match socket.add_table_route(&new) {
            Ok(()) => {
                println!("{text}: added");
                Ok(())
            }
            Err(error) if error.errno() == Errno::EXIST => {
                let other = routes.iter().find(|route| is_beside(route, &wanted));
                let other = other.and_then(|other| describe(&mut socket, other));
                let metric = wanted.metric();
                Err(msg!(route_exists, text, metric, other))
            }
            Err(error) => Err(msg!(
                route_refused,
                text,
                error = error.message(),
                fix = fix(error.errno(), self)
            )),
        }
    }

    fn stop(&self) -> Result<(), Message> {
        let mut socket = NetlinkSocket::open().map_err(|error| Message::from(&error))?;
        // The route was removed with its interface.
        let Ok(wanted) = build(&mut socket, self) else { return Ok(()) };
        let routes = socket.routes(is_ipv4(self))?;
        // Keep an identical route that Latido did not add or adopt.
        let is_ours = |route: &TableRoute| route.is_ours() || route.is_from_keepalived();
        for route in routes.iter().filter(|route| is_it(route, &wanted) && is_ours(route)) {
            if socket.delete_route(route)? {
                println!("{}: removed", self.text());
            }
        }
        // The kernel may have merged our IPv6 route with others; this removes only our next hop.
        if !is_ipv4(self) && self.via.is_some() && socket.delete_route(&wanted)? {
            println!("{}: removed", self.text());
        }
        Ok(())
    }

    fn is_running(&self) -> Result<bool, Message> {
        let mut socket = NetlinkSocket::open().map_err(|error| Message::from(&error))?;
        let Ok(wanted) = build(&mut socket, self) else { return Ok(false) };
        let routes = socket.routes(is_ipv4(self))?;
        Ok(routes.iter().any(|route| is_it(route, &wanted)))
    }

    fn obstacle(&self) -> Option<Message> {
        let name = self.dev.as_ref()?;
        let link = NetlinkSocket::open().ok()?.link(name).ok()?;
        link.is_none().then(|| msg!(address_no_interface, name))
    }
}

fn is_ipv4(it: &Route) -> bool {
    it.to.map(|(network, _)| network).or(it.via).or(it.src).is_none_or(|address| address.is_ipv4())
}

/// Builds the kernel route. Fails if its interface does not exist.
fn build(socket: &mut NetlinkSocket, it: &Route) -> Result<TableRoute, Message> {
    let any: IpAddr = match is_ipv4(it) {
        true => Ipv4Addr::UNSPECIFIED.into(),
        false => Ipv6Addr::UNSPECIFIED.into(),
    };
    let (network, prefix) = it.to.unwrap_or((any, 0));
    if [it.via, it.src].iter().flatten().any(|address| address.is_ipv4() != network.is_ipv4()) {
        return Err(msg!(route_mixed));
    }
    let mut route = TableRoute::new(network, prefix);
    if let Some(name) = &it.dev {
        let link = socket.link(name)?;
        let link = link.ok_or_else(|| msg!(address_no_interface, name))?;
        route.set_index(link.index);
    }
    it.via.into_iter().for_each(|via| route.set_gateway(via));
    it.drops.into_iter().for_each(|drops| route.set_drops(drops));
    route.set_source(it.src);
    it.metric.into_iter().for_each(|metric| route.set_metric(metric));
    it.table.into_iter().for_each(|table| route.set_table(table));
    Ok(route)
}

/// Whether two routes conflict.
fn is_beside(route: &TableRoute, wanted: &TableRoute) -> bool {
    route.to() == wanted.to()
        && route.table() == wanted.table()
        && route.metric() == wanted.metric()
}

/// Whether the route would conflict with a DHCP client's. dhclient could not add its own then, and
/// the machine would have no default route after our stop.
fn leaves_room(wanted: &TableRoute) -> bool {
    wanted.is_main_default() && wanted.metric() == 0
}

/// Whether the machine has a static address in the subnet of the route's gateway.
fn has_static_address(socket: &mut NetlinkSocket, it: &Route) -> bool {
    let Some(via) = it.via else { return true };
    let network = |address, bits| TableRoute::new(address, bits).to();
    socket.addresses().unwrap_or_default().iter().any(|own| {
        let is_near =
            own.address.is_ipv4() && network(own.address, own.prefix) == network(via, own.prefix);
        is_near && own.lifetime == Lifetime::FOREVER
    })
}

/// Whether `route` matches `wanted`, allowing for unspecified fields that the kernel fills in.
fn is_it(route: &TableRoute, wanted: &TableRoute) -> bool {
    let has_left_room = leaves_room(wanted)
        && route.is_ours()
        && route.is_main_default()
        && route.metric() == AFTER_DHCP;
    (is_beside(route, wanted) || has_left_room)
        && !route.is_source_copy()
        && route.has_type_of(wanted)
        && route.gateway() == wanted.gateway()
        && (wanted.index().is_none() || route.index() == wanted.index())
        && (wanted.source().is_none() || route.source() == wanted.source())
}

/// Formats a route's next hop as `via GATEWAY dev INTERFACE`.
fn describe(socket: &mut NetlinkSocket, route: &TableRoute) -> Option<String> {
    let link = route.index().and_then(|index| socket.link_by_index(index).ok().flatten());
    let via = route.gateway().map(|via| format!(" via {via}")).unwrap_or_default();
    let dev = link.map(|link| format!(" dev {}", link.name)).unwrap_or_default();
    (via + &dev).strip_prefix(' ').map(str::to_owned)
}

/// The fix for an error from the kernel.
fn fix(errno: Errno, it: &Route) -> Option<Message> {
    match errno {
        Errno::NETUNREACH | Errno::HOSTUNREACH => Some(msg!(route_fix_via)),
        Errno::NETDOWN => Some(msg!(route_fix_interface)),
        Errno::INVAL if it.src.is_some() => Some(msg!(route_fix_source)),
        _ => None,
    }
}
