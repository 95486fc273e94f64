//! The guards of `latido apply`, in `latido check` and in a reload.
use super::{config, two_groups};
use crate::world::Scene;
use rustix::process::Signal;

fn check(scene: &Scene) -> (i32, String) {
    let file = scene.path("pi", "latido.toml");
    scene.latido("pi", &["check", "--config", &file, "--node", "pi"])
}

fn with_group(resource: &str) -> String {
    format!("{}[[group]]\nname = \"more\"\nresources = [{resource}]\n", config("10s"))
}

#[test]
fn a_new_problem_of_the_machine_stops_a_reload_and_an_old_one_does_not() {
    let scene = two_groups("10s");
    scene.ip("laptop", "address add 10.77.0.77/24 dev eth0");
    let pid = scene.status("pi")["pid"].clone();
    for (resource, why) in [
        ("{ address = \"10.77.0.77/24\", interface = \"eth0\" }", "10.77.0.77 is already in use"),
        ("{ address = \"10.77.0.78/24\", interface = \"eth7\" }", "eth7"),
        ("{ script = \"{dir}/missing\" }", "/missing"),
    ] {
        scene.write("pi", "latido.toml", &with_group(resource));
        let (code, text) = check(&scene);
        let verdict = text.lines().find(|line| line.contains("would refuse this file"));
        assert!(code == 0 && verdict.is_some_and(|line| line.contains(why)), "{text}");
        let (code, text) = scene.latido("pi", &["reload"]);
        assert!(code == 1 && text.contains(why) && text.contains("--force"), "{text}");
        let from = scene.log("pi").len();
        scene.signal("pi", Signal::HUP);
        scene.logged("pi", from, &["configuration not changed", why]);
    }
    let peers = "[[link]]\nudp = \"unicast\"\npeers = [\"10.77.0.1\", \"10.77.0.2\"]\ninterface = \"eth0\"\nport = 778\n";
    let typo = with_group("{ address = \"10.77.0.2/24\", interface = \"eth0\" }") + peers;
    scene.write("pi", "latido.toml", &typo);
    let (code, text) = scene.latido("pi", &["reload"]);
    assert!(code == 1 && text.contains("10.77.0.2 is another node's own address"), "{text}");
    assert_eq!(scene.status("pi")["pid"], pid, "nothing was applied");

    let link = config("10s") + "[[link]]\nudp = \"broadcast\"\ninterface = \"eth7\"\nport = 777\n";
    scene.write("pi", "latido.toml", &link);
    assert_eq!(scene.latido("pi", &["reload"]).0, 1);
    scene.latido_ok("pi", &["reload", "--force"]);
    scene.write("pi", "latido.toml", &link.replace("\"50ms\"", "\"40ms\""));
    let (_, text) = check(&scene);
    assert!(text.contains("eth7") && !text.contains("would refuse"), "{text}");
    scene.latido_ok("pi", &["reload"]);
}

#[test]
fn check_warns_of_another_name_or_other_voters_while_the_node_runs() {
    let scene = two_groups("10s");
    let now = config("10s");
    assert_eq!(check(&scene).0, 0);
    let renamed = now.replace("name = \"test\"", "name = \"other\"");
    let replaced = now.replace("laptop", "nas");
    for (text, why) in [(renamed, "by its new name"), (replaced, "the list of voters differs")] {
        scene.write("pi", "latido.toml", &text);
        let (code, text) = check(&scene);
        assert!(code == 0 && text.contains(why) && text.contains("would refuse"), "{text}");
    }
}

#[test]
fn a_synced_group_is_not_renamed_while_a_node_is_absent() {
    let scene = two_groups("10s");
    let synced = config("10s") + "[[sync]]\ngroup = \"web\"\npaths = [\"/srv/no-fotos\"]\n";
    scene.write("pi", "latido.toml", &synced);
    let text = scene.latido_ok("pi", &["reload"]);
    assert!(text.contains("warning") && text.contains("fotos does not exist"), "{text}");
    scene.signal("laptop", Signal::TERM);
    scene.wait_for_end("laptop");
    for changed in [synced.replace("\"web\"", "\"shop\""), config("10s")] {
        scene.write("pi", "latido.toml", &changed);
        for (expected, (code, text)) in [(0, check(&scene)), (1, scene.latido("pi", &["reload"]))] {
            assert!(code == expected && text.contains("could serve outdated files"), "{text}");
        }
    }
    scene.latido_ok("pi", &["reload", "--force"]);
}
