//! Dynamic DNS providers that are updated over HTTP.
use super::{events, pair};
use crate::world::web::{Request, Web};
use latido_lab::wait;
use serde_json::{Value, json};
use std::sync::{Arc, Mutex};

/// A provider that uses the DynDNS protocol.
pub(super) const DYNDNS: &str = r#"
[[ddns]]
provider = "dyndns2"
server = "http://{outside}:8000/nic/update"
names = ["office.example.org"]
user = "ana"
password_file = "{dir}/password"
ask = ["http://{outside}:8001/ip"]
every = "10s"
"#;

/// The simulated public addresses of the two uplinks.
type Lines = Arc<Mutex<[&'static str; 2]>>;

/// A page that returns the address of the uplink that the request came from.
fn line_of(lines: &Lines) -> impl FnMut(&Request) -> (u16, String) + Send + 'static {
    let lines = lines.clone();
    move |got| {
        let line = usize::from(got.from == "10.77.0.2");
        (200, format!("{}\n", lines.lock().expect("no panic")[line]))
    }
}

#[test]
fn each_new_owner_updates_the_record_once() {
    let scene = pair(DYNDNS);
    let lines: Lines = Arc::new(Mutex::new(["203.0.113.1", "203.0.113.2"]));
    let provider = Web::start(&scene, 8000, |got| {
        let address = got.line.rsplit_once("myip=").map_or("", |(_, address)| address);
        (200, format!("good {address}\r\n"))
    });
    let page = Web::start(&scene, 8001, line_of(&lines));
    scene.start_and_settle();
    let reported = |count: usize| provider.got().get(count - 1).cloned();
    let first = scene.wait("the provider to be told", || reported(1));
    assert_eq!(first.line, "GET /nic/update?hostname=office.example.org&myip=203.0.113.1");
    // Base64 of `ana:open sesame`.
    assert_eq!(first.head("authorization"), "Basic YW5hOm9wZW4gc2VzYW1l");
    let agent = first.head("user-agent");
    assert!(agent.starts_with("Latido latido/Linux-"), "{agent}");
    let text = "office.example.org now points to 203.0.113.1";
    scene.wait("the history to say so", || (events(&scene, "pi") == [text]).then_some(()));

    // The owner keeps polling, but sends no update while the address is unchanged.
    let looked = page.got().len();
    scene.wait("it to look again", || (page.got().len() > looked).then_some(()));
    assert_eq!(provider.got().len(), 1, "{:?}", provider.got());
    lines.lock().expect("no panic")[0] = "203.0.113.9";
    let second = scene.wait("the provider to be told the new address", || reported(2));
    assert!(second.line.ends_with("&myip=203.0.113.9"), "{}", second.line);

    scene.cut_power("pi");
    scene.settled("web", "laptop");
    let third = scene.wait("the provider to be told by the other node", || reported(3));
    assert!(third.line.ends_with("&myip=203.0.113.2"), "{}", third.line);
    let asked = page.got();
    assert!(asked.iter().skip(1).any(|got| got.from == "10.77.0.2"), "{asked:?}");
}

#[test]
fn behind_the_same_router_a_takeover_changes_nothing() {
    let scene = pair(DYNDNS);
    let lines: Lines = Arc::new(Mutex::new(["203.0.113.1"; 2]));
    let provider = Web::start(&scene, 8000, |_| (200, "good".to_owned()));
    let page = Web::start(&scene, 8001, line_of(&lines));
    scene.start_and_settle();
    scene.wait("the provider to be told", || provider.got().first().cloned());
    let heard = || {
        let kept = scene.node("laptop").dir().join("state/desk-home-laptop/names.json");
        let text = std::fs::read_to_string(kept).ok()?;
        text.contains("203.0.113.1").then_some(())
    };
    scene.wait("the other desk to hear of it", heard);
    scene.cut_power("pi");
    let looks = || page.got().iter().filter(|got| got.from == "10.77.0.2").count();
    scene.wait("the other node to look twice", || (looks() >= 2).then_some(()));
    assert_eq!(provider.got().len(), 1, "{:?}", provider.got());
}

#[test]
fn a_rejected_update_is_not_retried_without_an_admin_action() {
    let scene = pair(DYNDNS);
    let lines: Lines = Arc::new(Mutex::new(["203.0.113.1"; 2]));
    let provider = Web::start(&scene, 8000, |got| {
        let right = got.head("authorization") == "Basic YW5hOnJpZ2h0";
        (200, if right { "good 203.0.113.1" } else { "badauth" }.to_owned())
    });
    let page = Web::start(&scene, 8001, line_of(&lines));
    scene.start("pi");
    let text = scene.wait_problem("pi", &["office.example.org"]);
    assert!(text.contains("wrong user name or password; correct `user` or"), "{text}");
    // No update after a power cycle either.
    scene.cut_power("pi");
    super::boot(&scene, "pi");
    scene.settled("web", "pi");
    let looked = page.got().len();
    scene.wait("it to look twice", || (page.got().len() >= looked + 2).then_some(()));
    assert_eq!(provider.got().len(), 1, "{:?}", provider.got());
    scene.wait_problem("pi", &["office.example.org"]);

    scene.latido_ok("pi", &["ddns", "again"]);
    scene.wait("it to be asked again", || (provider.got().len() == 2).then_some(()));
    let text = scene.wait("the refusal to be noted", || {
        let (code, text) = scene.latido("pi", &["ddns", "list"]);
        (code == 0 && text.contains("office.example.org  not updated yet\n")).then_some(text)
    });
    assert!(text.contains("returned `badauth`"), "{text}");

    // A corrected password is picked up automatically.
    scene.write("pi", "password", "right\n");
    scene.wait_status("pi", "nothing is wrong with names", |status| {
        let all = status["problems"].as_array()?;
        let wrong = all.iter().any(|one| one.to_string().contains("office.example.org"));
        (!wrong).then_some(())
    });
    assert_eq!(provider.got().len(), 3, "{:?}", provider.got());
    let (_, text) = scene.latido("pi", &["ddns", "list"]);
    assert!(text.contains("office.example.org  203.0.113.1, updated "), "{text}");
}

#[test]
fn provider_errors_are_explained_and_not_retried_at_once() {
    let answers = [("same", "nochg 203.0.113.1"), ("blocked", "abuse"), ("broken", "911")];
    let scene = pair(&answers.map(|(name, _)| DYNDNS.replace("office", name)).concat());
    let provider = Web::start(&scene, 8000, move |got| {
        let found = answers.iter().find(|(name, _)| got.line.contains(name));
        (200, found.map_or("nohost", |(_, answer)| answer).to_owned())
    });
    let page = Web::start(&scene, 8001, |_| (200, "203.0.113.1\n".to_owned()));
    scene.start_all();
    scene.wait_problem("pi", &["the host name is blocked for too many updates"]);
    scene.wait_problem("pi", &["has an internal error (`911`)"]);
    let looked = page.got().len() + answers.len();
    scene.wait("each to look again", || (page.got().len() >= looked).then_some(()));
    let (_, text) = scene.latido("pi", &["ddns", "list"]);
    let same = text.lines().find(|line| line.contains("same.example.org"));
    assert!(same.is_some_and(|line| line.contains("203.0.113.1, updated ")), "{text}");
    assert_eq!(provider.got().len(), answers.len(), "{:?}", provider.got());
}

#[test]
fn a_briefly_missing_address_family_keeps_its_record() {
    let scene = pair(&DYNDNS.replace("ask =", "family = \"both\"\nask ="));
    scene.ip("pi", "address add 2001:db8::7/64 dev lo nodad");
    let provider = Web::start(&scene, 8000, |_| (200, "good".to_owned()));
    let answers = Arc::new(Mutex::new((200, "203.0.113.1")));
    let said = answers.clone();
    let page = Web::start(&scene, 8001, move |_| {
        let (status, text) = *said.lock().expect("no panic");
        (status, text.to_owned())
    });
    scene.start("pi");
    let first = scene.wait("the provider to be told", || provider.got().first().cloned());
    assert!(first.line.ends_with("&myip=203.0.113.1,2001:db8::7"), "{}", first.line);

    *answers.lock().expect("no panic") = (503, "");
    let looked = page.got().len();
    // The second poll comes half a minute after the first.
    let twice = || (page.got().len() >= looked + 2).then_some(());
    wait::until(crate::world::SOON * 2, "it to look twice", twice)
        .unwrap_or_else(|why| panic!("{why}"));
    assert_eq!(provider.got().len(), 1, "{:?}", provider.got());
}

/// A mock of Cloudflare's API, with one record in the zone `example.org`.
fn cloudflare(got: &Request, content: &mut String) -> (u16, String) {
    if got.head("authorization") != "Bearer open sesame" {
        let error = json!({ "code": 10000, "message": "Authentication error" });
        return (403, json!({ "success": false, "errors": [error], "result": null }).to_string());
    }
    let record = |content: &str| json!({ "id": "ab12", "type": "A", "content": content });
    let result = match got.line.as_str() {
        "GET /v4/zones?name=example.org" => json!([{ "id": "f00", "name": "example.org" }]),
        line if line.starts_with("GET /v4/zones?name=") => json!([]),
        "GET /v4/zones/f00/dns_records?type=A&name=www.office.example.org" => {
            json!([record(content)])
        }
        "PATCH /v4/zones/f00/dns_records/ab12" => {
            let change: Value = serde_json::from_str(&got.body).expect("JSON");
            *content = change["content"].as_str().expect("a text").to_owned();
            record(content)
        }
        "GET /v4/zones/f00/dns_records?type=A&name=new.example.org" => json!([]),
        "GET /v4/zones/f00/dns_records?type=A&name=alias.example.org" => json!([]),
        "POST /v4/zones/f00/dns_records" if got.body.contains("alias") => {
            let error = json!({ "code": 81054, "message": "A CNAME record already exists." });
            return (400, json!({ "success": false, "errors": [error] }).to_string());
        }
        "POST /v4/zones/f00/dns_records" => json!({ "id": "cd34" }),
        line => panic!("{line}"),
    };
    (200, json!({ "success": true, "errors": [], "result": result }).to_string())
}

#[test]
fn a_cloudflare_record_is_updated_or_created() {
    let scene = pair(
        r#"
[[ddns]]
provider = "cloudflare"
server = "http://{outside}:8000/v4"
names = ["www.office.example.org", "new.example.org", "alias.example.org"]
password_file = "{dir}/password"
ask = ["http://{outside}:8001/broken", "http://{outside}:8001/ip"]
"#,
    );
    let mut content = "203.0.113.200".to_owned();
    let provider = Web::start(&scene, 8000, move |got| cloudflare(got, &mut content));
    // A page with an invalid response, such as a hotel's captive portal, is ignored.
    let page = |got: &Request| match got.line.ends_with("/ip") {
        true => (200, "203.0.113.1".to_owned()),
        false => (200, "<html>10.0.0.1</html>".to_owned()),
    };
    Web::start(&scene, 8001, page);
    scene.write("pi", "password", "wrong\n");
    scene.start("pi");
    let text = scene.wait_problem("pi", &["Authentication error (10000)"]);
    assert!(text.contains("Zone:Read and DNS:Edit"), "{text}");
    scene.write("pi", "password", "open sesame\n");
    let expected = [
        "www.office.example.org now points to 203.0.113.1",
        "new.example.org now points to 203.0.113.1",
    ];
    scene.wait("both to be told", || {
        let events = events(&scene, "pi");
        expected.iter().all(|text| events.iter().any(|event| event == text)).then_some(())
    });
    let posted = provider.got().into_iter().find(|got| got.line.starts_with("POST"));
    let record: Value = serde_json::from_str(&posted.expect("made").body).expect("JSON");
    let wanted = json!({
        "type": "A", "name": "new.example.org", "content": "203.0.113.1", "ttl": 60,
        "proxied": false,
    });
    assert_eq!(record, wanted);
    let text = scene.wait_problem("pi", &["(81054)"]);
    assert!(text.contains("it is an alias (CNAME)") && !text.contains("token"), "{text}");
}
