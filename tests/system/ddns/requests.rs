//! The contents of updates: provider-specific parameters, names that share a request, and the
//! choice among a node's IPv6 addresses.
use super::providers::DYNDNS;
use super::{PAIR, pair_of, quick_start_pair, shell};
use crate::world::web::{Request, Web};

/// OVH requires `system=dyndns`. deSEC rejects the whole request if it has names from two domains,
/// or one unknown name.
fn provider(got: &Request) -> (u16, String) {
    let has = |text: &str| got.line.contains(text);
    let (status, text) = match () {
        () if has("/ovh?") && !has("system=dyndns") => (400, "badsys"),
        () if has("one.dedyn.io") && has("two.dedyn.io") => (400, "one domain at a time"),
        () if has("typo") => (404, "nohost"),
        () => (200, "good"),
    };
    (status, text.to_owned())
}

#[test]
fn requests_follow_the_rules_of_each_provider() {
    let table = |provider: &str, path: &str, names: &str| {
        let table = DYNDNS.replace("dyndns2", provider).replace("nic/update", path);
        table.replace("office.example.org", &names.replace(' ', "\", \""))
    };
    let tables = [
        table("dyndns2", "ovh?system=dyndns&myip=$IP", "right.example.org"),
        table("dyndns2", "ovh", "wrong.example.org"),
        table("desec", "desec", "one.dedyn.io two.dedyn.io www.one.dedyn.io typo.two.dedyn.io"),
    ];
    let scene = quick_start_pair(&tables.concat());
    let server = Web::start(&scene, 8000, provider);
    Web::start(&scene, 8001, |_| (200, "203.0.113.1".to_owned()));
    scene.start("pi");
    scene.wait_problem("pi", &["append `?system=dyndns` to `server`"]);
    scene.wait_problem("pi", &["typo.two.dedyn.io: "]);
    let taken = || {
        let taken = server.got().into_iter().filter(|got| got.status == 200);
        Some(Vec::from_iter(taken.map(|got| got.line))).filter(|lines| lines.len() == 3)
    };
    let mut taken = scene.wait("three updates", taken);
    taken.sort();
    let rest = "myipv4=203.0.113.1&myipv6=preserve";
    let expected = [
        format!("GET /desec?hostname=one.dedyn.io,www.one.dedyn.io&{rest}"),
        format!("GET /desec?hostname=two.dedyn.io&{rest}"),
        "GET /ovh?system=dyndns&hostname=right.example.org&myip=203.0.113.1".to_owned(),
    ];
    assert_eq!(taken, expected);
}

#[test]
fn the_groups_ipv6_address_is_published_or_a_stable_one_and_never_a_temporary_one() {
    let group = "[[group]]\nname = \"six\"\nprefer = [\"pi\", \"laptop\"]\n\
                 resources = [{ address = \"2001:db8:5::20/64\", interface = \"eth0\" }]\n";
    let table = |group: &str| {
        let keys = format!("family = \"ipv6\"\ngroup = \"{group}\"\nask =");
        DYNDNS.replace("office", group).replace("ask =", &keys)
    };
    let scene = pair_of(&PAIR.to_string(), &[group, &table("web"), &table("six")].concat());
    let script = "cd /proc/sys/net/ipv6/conf/eth0; echo 0 >accept_dad; echo 2 >use_tempaddr
        ip address add 2001:db8:5::11/64 dev eth0 mngtmpaddr valid_lft 86400 preferred_lft 14400
        ip -6 route add default via 2001:db8:5::1";
    shell(&scene, "pi", script);
    scene.wait("the kernel to prefer a temporary address", || {
        let (_, route) =
            scene.node("pi").run(["ip", "route", "get", "2001:db8::1"], crate::world::SOON).ok()?;
        (route.contains("src 2001:db8:5:") && !route.contains("::11 ")).then_some(())
    });
    let server = Web::start(&scene, 8000, provider);
    scene.start_and_settle();
    for (name, address) in [("web", "2001:db8:5::11"), ("six", "2001:db8:5::20")] {
        let first = || server.got().into_iter().find(|got| got.line.contains(&format!("={name}.")));
        let line = scene.wait("an update", first).line;
        assert!(line.ends_with(&format!("&myip={address}")), "{line}");
    }
}
