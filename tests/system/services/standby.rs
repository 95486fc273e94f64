//! The readiness of a standby, as reported by `check`, `status` and a notification.
use crate::notify::receivers::{respond_ok, titles};
use crate::world::safety::Overlap;
use crate::world::web::Web;
use crate::world::{PAIR, PROGRAM, SOON, Scene, group_of};
use latido_lab::wait;

fn pair(resources: &str, tables: &str) -> Scene {
    let scene = Scene::pair();
    scene.toml(&(PAIR.replace("\"eth0\" }]", &format!("\"eth0\" }}, {resources}]")) + tables));
    scene
}

fn check(scene: &Scene, node: &str) -> String {
    let [option, path] = scene.config_args(node);
    let command = [PROGRAM, "check", &option, &path];
    scene.node(node).run(command, SOON).expect("it runs").1
}

#[test]
fn a_script_that_vanishes_from_the_standby_is_reported_until_it_is_back() {
    let hook = "[[notify]]\nwebhook = \"http://10.77.0.3:8000/a\"\ngather = \"1s\"\n";
    let scene = pair("{ script = \"{dir}/resource.d/site\" }", hook);
    let web = Web::start(&scene, 8000, respond_ok);
    scene.recorder("resource.d", "site");
    scene.start_and_settle();
    let is_healthy =
        |status: &serde_json::Value| status["problems"].as_array()?.is_empty().then_some(());
    scene.wait_status("laptop", "all is well", is_healthy);

    let script = scene.node("laptop").dir().join("resource.d/site");
    std::fs::remove_file(script).expect("removed");
    scene.wait_problem("laptop", &["laptop cannot take over web", "resource.d/site"]);
    let status = scene.status("laptop");
    let obstacles = group_of(&status, "web").map(|group| &group["obstacles"]);
    assert_eq!(obstacles.and_then(|all| all.as_array()).map(Vec::len), Some(1), "{status}");
    assert!(check(&scene, "laptop").contains("a takeover fails on this node"));
    assert!(!check(&scene, "pi").contains("a takeover fails on this node"));
    let sent = |count| Some(titles(&web, "/a")).filter(|titles| titles.len() >= count);
    let first = wait::until(SOON * 4, "a notification", || sent(1)).expect("it is sent");
    assert_eq!(first, ["laptop cannot take over web"]);

    scene.recorder("resource.d", "site");
    scene.wait_status("laptop", "all is well", is_healthy);
    assert_eq!(scene.wait("the all-clear", || sent(2))[1], "laptop can take over web again");
    scene.settled("web", "pi");
}

#[test]
fn a_standby_that_was_given_the_floating_address_by_hand_is_not_ready() {
    let scene = pair("", "");
    scene.start_and_settle();
    scene.safety.set(Overlap::Allowed);
    scene.run_ok("laptop", &["ip", "address", "add", "10.77.0.100/24", "dev", "eth0"]);
    scene.wait_problem("laptop", &["laptop cannot take over web", "ip address del 10.77.0.100"]);
}

#[test]
fn a_missing_disk_agent_user_and_program_are_each_named() {
    let scene = pair(
        r#"{ mount = "{dir}/data", device = "{dir}/disk" },
        { ocf = "heartbeat:Dummy" },
        { run = ["{dir}/resource.d/server"] },
        { run = ["{dir}/data/bin/server"] }]
[[group]]
name = "mail"
prefer = ["laptop"]
resources = [
        { ocf = "heartbeat:anything", binfile = "/no/such-server" },
        { ocf = "heartbeat:Dumy" },
        { run = ["/bin/sleep", "600"], user = "no-such-user" }"#,
        "",
    );
    let disk = scene.path("laptop", "disk");
    let missing =
        [&disk, "resource.d/server", "did you mean heartbeat:Dummy", "no-such-user", "such-server"];
    let checked = check(&scene, "laptop");
    let warnings: Vec<&str> = checked.lines().filter(|it| it.starts_with("warning")).collect();
    for word in missing {
        assert!(warnings.iter().any(|line| line.contains(word)), "{word}: {checked}");
    }
    assert!(!warnings.iter().any(|line| line.contains("data/bin/server")), "{checked}");
    assert!(!check(&scene, "pi").contains("no-such-user:"), "mail never runs there");

    // Started alone, laptop waits for its peer and starts no group.
    scene.start("laptop");
    scene.wait_problem("laptop", &["cannot take over web", missing[0], missing[1]]);
    scene.wait_problem("laptop", &["cannot take over mail", missing[2], missing[3], missing[4]]);
}
