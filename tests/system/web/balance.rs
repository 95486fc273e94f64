//! Real servers on the page, in the metrics and in notifications, with IPVS in user-mode Linux.
use super::scene::{pair, until};
use crate::notify::receivers::{titles, well};
use crate::world::uml;
use crate::world::web::Web;

const TABLES: &str = r#"[page]
listen = "0.0.0.0:7694"
[metrics]
[[notify]]
webhook = "http://10.77.0.3:8000/a"
gather = "1s"
[[balance]]
listen = "10.77.0.100:80"
servers = [
  { address = "10.77.0.3", check = { http = "http://{host}/", every = "500ms" } },
  { address = "10.77.0.4", check = false },
]
"#;

#[test]
fn a_failed_real_server_is_shown_and_notified_once_across_a_switchover() {
    uml::inside(&["veth", "bridge", "ip_vs", "ip_vs_wlc"], || {
        let scene = pair(TABLES);
        let receiver = Web::start(&scene, 8000, well);
        let sent = |count: usize| {
            scene.wait(format!("{count} notifications"), || {
                let mut all = titles(&receiver, "/a");
                all.retain(|title| title.contains("real servers"));
                (all.len() >= count).then_some(all)
            })
        };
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
        assert_eq!(sent(1), ["web has 1 of 2 real servers down: 10.77.0.3:80"]);
        assert_eq!(scene.latido("pi", &["standby", "--group", "web"]).0, 0);
        scene.settled("web", "laptop");
        let _server = Web::start(&scene, 80, well);
        assert_eq!(sent(2)[1..], ["web no longer has real servers down"]);
    });
}
