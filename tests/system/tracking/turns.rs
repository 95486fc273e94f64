//! A tracked service that notify programs start and stop, so that its check fails on every standby.
use super::{SCRIPT, configure, set_broken, until_status_shows};
use crate::world::Scene;

#[test]
fn a_standby_gets_its_turn_and_is_then_not_judged_by_the_check() {
    let scene = Scene::pair();
    let notify = r#"notify = [
  { on = "master", exec = ["/bin/sh", "-c", "rm -f {dir}/broken; touch {dir}/started"] },
  { on = "backup", exec = ["/bin/sh", "-c", "sleep 2; touch {dir}/broken"] },
]"#;
    configure(&scene, &format!("failback = \"manual\"\ntrack = {{ {SCRIPT} }}\n{notify}"));
    scene.start_and_settle();
    until_status_shows(&scene, "pi", "a tracked check fails on laptop", true);
    // pi may have been a backup first, and its program would then undo the next step.
    scene.wait("pi's start", || scene.node("pi").dir().join("started").exists().then_some(()));
    set_broken(&scene, "pi", true);
    scene.settled("web", "laptop");
    until_status_shows(&scene, "laptop", "serving for", true);

    // A drill may try pi, which then knows that only an owner passes.
    let (code, said) = scene.latido("laptop", &["drill", "--moves-only", "--force"]);
    assert!(code == 1 && said.contains("add `--allow /bin/sh`"), "{said}");
    scene.latido_ok("laptop", &["drill", "--moves-only", "--allow", "/bin/sh"]);
    scene.wait("pi's program", || scene.node("pi").dir().join("broken").exists().then_some(()));
    scene.latido_ok("laptop", &["switchover"]);
    let has_ended = || scene.node("laptop").dir().join("broken").exists();
    scene.wait("laptop's program", || has_ended().then_some(()));
    until_status_shows(&scene, "pi", "a tracked check fails on laptop", false);

    // A failure on the owner is real, so it still counts when the group has left.
    set_broken(&scene, "pi", true);
    scene.settled("web", "laptop");
    until_status_shows(&scene, "laptop", "serving for", true);
    until_status_shows(&scene, "laptop", "a tracked check fails on pi", true);
    assert!(!scene.latido("pi", &["status"]).1.contains("only the owner can pass"));
}

#[test]
fn a_group_does_not_return_while_a_notify_program_is_stopping_things() {
    let scene = Scene::pair();
    let script = "[ -e {dir}/slow ] && while [ -e {dir}/slow ]; do sleep .1; done";
    configure(
        &scene,
        &format!(r#"notify = [{{ on = "backup", exec = ["/bin/sh", "-c", "{script}; true"] }}]"#),
    );
    scene.start_and_settle();
    let slow = scene.node("pi").dir().join("slow");
    std::fs::write(&slow, "").expect("written");
    scene.latido_ok("pi", &["switchover"]);
    scene.node("pi").ask(&serde_json::json!({ "command": "failback" })).expect("an answer");
    until_status_shows(&scene, "laptop", "a notify program is still running on pi", true);
    assert_eq!(scene.holders(crate::world::VIRTUAL), ["laptop"]);
    std::fs::remove_file(&slow).expect("removed");
    scene.settled("web", "pi");

    // The same holds for the first call after a boot.
    scene.cut_power("pi");
    scene.settled("web", "laptop");
    std::fs::write(&slow, "").expect("written");
    scene.boot("pi");
    until_status_shows(&scene, "laptop", "a notify program is still running on pi", true);
    assert_eq!(scene.holders(crate::world::VIRTUAL), ["laptop"]);
    std::fs::remove_file(slow).expect("removed");
    scene.settled("web", "pi");
}
