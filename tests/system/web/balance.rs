//! Real servers on the page, in the metrics and in notifications.
use super::scene::until;
use crate::notify::receivers::{respond_ok, titles};
use crate::world::web::Web;
use crate::world::{PAIR, Scene, uml};

const TABLES: &str = r#"[page]
listen = "0.0.0.0:7694"
[metrics]
[[notify]]
webhook = "http://10.77.0.3:8000/a"
gather = "1s"
[[balance]]
listen = "10.77.0.100:80"
servers = [
  { address = "10.77.0.3", check = { http = "http://{host}/", every = "1s" } },
  { address = "10.77.0.4", check = false },
]
"#;

#[test]
fn a_failed_real_server_is_shown_and_notified_once_across_a_switchover() {
    uml::inside(&["ip_vs", "ip_vs_wlc"], || {
        let scene = Scene::pair();
        // Fast heartbeats would leave this slow kernel no time for the companions.
        let slow = PAIR.replace("\"1s", "\"10s").replace("300ms", "5s").replace("50ms", "1s");
        scene.toml(&(slow + TABLES));
        let receiver = Web::start(&scene, 8000, respond_ok);
        let sent = |count: usize| {
            scene.wait(format!("{count} notifications"), || {
                let mut all = titles(&receiver, "/a");
                all.retain(|title| title.contains("real servers"));
                (all.len() >= count).then_some(all)
            })
        };
        scene.start_and_settle();
        assert_eq!(sent(1), ["web has 1 of 2 real servers down: 10.77.0.3:80"]);
        let shows =
            |url: &str, text: &str| until(&scene, &[url], text, |it| it.body.contains(text)).body;
        let down = r#"_up{group="web",service="tcp 10.77.0.100:80",server="10.77.0.3:80"} 0"#;
        for (node, is_director) in [("10.77.0.1:7694", true), ("10.77.0.2:7694", false)] {
            let metrics = shows(&format!("http://{node}/metrics"), down);
            assert_eq!(metrics.contains("in_bytes_total{"), is_director, "{metrics}");
            let page = shows(&format!("http://{node}/"), "<b>10.77.0.3:80</b> down: ");
            assert_eq!(page.contains("Connections: "), is_director, "{page}");
            assert!(!page.contains("All is well"), "{page}");
        }
        scene.latido_ok("pi", &["standby", "--group", "web"]);
        scene.settled("web", "laptop");
        let _server = Web::start(&scene, 80, respond_ok);
        assert_eq!(sent(2)[1..], ["web no longer has real servers down"]);
    });
}

#[test]
fn two_thousand_real_servers_fit_on_the_page_and_in_the_metrics() {
    let scene = Scene::pair();
    let servers = Vec::from_iter((2000..4000).map(|port| format!("10.77.0.1:{port}")));
    scene.toml(&format!(
        "{PAIR}[page]\nlisten = '0.0.0.0:7694'\n[metrics]\n[[balance]]\nlisten = '10.77.0.100:80'\n\
         method = 'nat'\nservers = {servers:?}\n"
    ));
    scene.start("pi");
    let is_down =
        |line: &&str| line.starts_with("latido_balance_server_up") && line.ends_with(" 0");
    let metrics = until(&scene, &["http://10.77.0.1:7694/metrics"], "all servers", |reply| {
        reply.body.lines().filter(is_down).count() == 2000
    });
    super::metrics::promtool(&["check", "metrics"], &metrics.body);
    let page = until(&scene, &["http://10.77.0.1:7694/"], "a list", |it| {
        it.body.contains("And 1872 more")
    });
    assert!(page.body.len() < 40_000, "{}", page.body);
}
