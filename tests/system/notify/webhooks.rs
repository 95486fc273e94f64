//! Tests that webhook requests use every part of their URL, and respect the server's limits.
use super::receivers::{respond_ok, titles};
use super::world::web::{RETRY_AFTER, Web};
use super::{RECEIVER, pair, start, tested};
use serde_json::{Value, json};
use std::sync::mpsc::channel;
use std::time::Instant;

const SECRET: &str = "T0/B0/x:y";

#[test]
fn the_login_the_path_and_the_query_reach_the_server_in_every_format() {
    // The template, the end of the URL, what is requested, and fields of the body.
    let hooks = [
        (
            "ntfy",
            "/sub/alarms?auth={secret}&p=1#x",
            "/sub/?auth=T0%2FB0%2Fx:y&p=1",
            json!({ "topic": "alarms", "priority": null }),
        ),
        (
            "gotify",
            "?token={secret}&priority=2",
            "/message?token=T0%2FB0%2Fx:y&priority=2",
            json!({ "priority": 2 }),
        ),
        ("gotify", "/messages/message/?a", "/messages/message?a", json!({ "priority": 4 })),
        ("slack", "/services/{secret}?a=b", "/services/T0/B0/x:y?a=b", json!({})),
        ("discord", "/webhooks/{secret}?thread_id=7", "/webhooks/T0/B0/x:y?thread_id=7", json!({})),
        (
            "telegram",
            "/bot1:a/sendMessage?chat_id=%40pair&message_thread_id=77&parse_mode=HTML",
            "/bot1:a/sendMessage",
            json!({ "chat_id": "@pair", "message_thread_id": 77, "parse_mode": null }),
        ),
        ("json", "?n={node}&ñ=<%20>", "/?n=pi&%C3%B1=%3C%20%3E", json!({ "node": "pi" })),
        (r#"{ "n": "{node}" }"#, "/own/{level}#x?y", "/own/news", json!({ "n": "pi" })),
    ];
    let login = format!("http://ana%40home:p%2Fw+@{RECEIVER}:8000");
    let tables = hooks.each_ref().map(|(template, end, ..)| {
        let secret = if end.contains("{secret}") { "secret_file = '{dir}/secret'" } else { "" };
        format!("[[notify]]\nwebhook = '{login}{end}'\ntemplate = '{template}'\n{secret}\n")
    });
    let scene = pair(&format!("{}[[notify]]\nping = '{login}/ping?a=b'\n", tables.concat()));
    scene.write("pi", "secret", SECRET);
    let web = Web::start(&scene, 8000, respond_ok);
    scene.start("pi");
    tested(&scene, |code, _| code == 0);
    let all = web.got();
    for (template, _, target, fields) in hooks {
        let got = all.iter().find(|got| got.path() == target);
        let got = got.unwrap_or_else(|| panic!("{template}: no {target} in {all:#?}"));
        let body: Value = serde_json::from_str(&got.body).expect("JSON");
        for (name, value) in fields.as_object().expect("fields") {
            assert_eq!(&body[name], value, "{template}: {body}");
        }
    }
    assert!(all.iter().any(|got| got.line == "GET /ping?a=b"), "{all:#?}");
    for got in all {
        // Base64 of `ana@home:p/w+`.
        assert_eq!(got.head("authorization"), "Basic YW5hQGhvbWU6cC93Kw==", "{got:?}");
        assert_eq!(got.head("host"), format!("{RECEIVER}:8000"));
    }

    // A new secret needs no reload.
    scene.write("pi", "secret", "renewed");
    tested(&scene, |code, _| code == 0);
    assert!(web.got().iter().any(|got| got.path() == "/services/renewed?a=b"));
}

#[test]
fn both_nodes_respect_retry_after() {
    let keys = "events = [\"switchover\"]\ngather = \"1s\"";
    let scene = pair(&format!("[[notify]]\nwebhook = \"http://{RECEIVER}:8000/a\"\n{keys}\n"));
    let ((asked, times), mut first) = (channel(), Some(429));
    let web = Web::start(&scene, 8000, move |_| {
        let _ = asked.send(Instant::now());
        (first.take().unwrap_or(200), String::new())
    });
    start(&scene);
    scene.latido_ok("pi", &["standby", "--group", "web"]);
    scene.wait("the first try", || web.got().pop());
    scene.wait("the message", || titles(&web, "/a").pop());
    let times: Vec<Instant> = times.try_iter().collect();
    assert!(times[1] - times[0] >= RETRY_AFTER, "{:?}", times[1] - times[0]);
}
