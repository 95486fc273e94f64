//! The calls of notify programs: their states, arguments and order.
use super::{SCRIPT, configure, set_broken, until_status_shows};
use crate::world::Scene;
use rustix::process::Signal;

/// A notify program that waits until the file `hold` is removed, then records its arguments.
const RECORDER: &str = "#!/bin/sh
while [ -e {dir}/hold ]; do sleep 0.02; done
echo \"$*\" >>{dir}/calls
";

fn pair(lines: &str) -> Scene {
    let scene = Scene::pair();
    ["pi", "laptop"].iter().for_each(|node| scene.write(node, "resource.d/record", RECORDER));
    configure(&scene, lines);
    scene
}

/// Waits for as many calls as `expected` lists, asserts that they match, and clears the record.
fn expect_calls(scene: &Scene, node: &str, expected: &[&str]) {
    let file = scene.node(node).dir().join("calls");
    let calls = scene.wait(format!("{expected:?} on {node}"), || {
        std::fs::read_to_string(&file).ok().filter(|it| it.lines().count() >= expected.len())
    });
    assert_eq!(Vec::from_iter(calls.lines()), expected, "{node}");
    std::fs::remove_file(file).expect("removed");
}

/// Makes the required check fail on the owner until the other node has the group.
fn fail_over(scene: &Scene, owner: &str, other: &str) {
    set_broken(scene, owner, true);
    scene.settled("web", other);
    let from = scene.log(owner).len();
    set_broken(scene, owner, false);
    scene.logged(owner, from, &["the state for notify programs is BACKUP"]);
}

#[test]
fn each_change_is_reported_once_and_in_order() {
    let lines = format!(
        r#"track = {{ {SCRIPT}, required = true }}
        notify = [
          {{ on = "master", exec = ["{{dir}}/resource.d/record", "a $b"] }},
          {{ exec = ["{{dir}}/resource.d/record"], priority = {{ pi = 150, laptop = 90 }} }},
        ]"#
    );
    let scene = pair(&lines);
    scene.start_and_settle();
    expect_calls(&scene, "pi", &["INSTANCE web BACKUP 150", "a $b", "INSTANCE web MASTER 150"]);
    expect_calls(&scene, "laptop", &["INSTANCE web BACKUP 90"]);

    configure(&scene, &format!("{lines}\nobjective = \"99%\""));
    scene.latido_ok("pi", &["reload"]);
    let laptop = scene.node("laptop");
    let runner = laptop.processes().into_iter().find(|it| it.command.contains(&"hooks".into()));
    laptop.signal(runner.expect("the runner").pid, Signal::KILL).expect("killed");

    // A hung program does not delay a move after a failure, and no state change is lost.
    scene.write("pi", "hold", "");
    fail_over(&scene, "pi", "laptop");
    expect_calls(&scene, "laptop", &["a $b", "INSTANCE web MASTER 90"]);
    fail_over(&scene, "laptop", "pi");
    expect_calls(&scene, "laptop", &["INSTANCE web FAULT 90", "INSTANCE web BACKUP 90"]);
    std::fs::remove_file(scene.node("pi").dir().join("hold")).expect("removed");
    expect_calls(
        &scene,
        "pi",
        &["INSTANCE web FAULT 150", "INSTANCE web BACKUP 150", "a $b", "INSTANCE web MASTER 150"],
    );

    // A queued MASTER call is skipped if it is outdated by the time it would run.
    scene.write("pi", "hold", "");
    fail_over(&scene, "pi", "laptop");
    fail_over(&scene, "laptop", "pi");
    set_broken(&scene, "pi", true);
    scene.settled("web", "laptop");
    std::fs::remove_file(scene.node("pi").dir().join("hold")).expect("removed");
    expect_calls(
        &scene,
        "pi",
        &["INSTANCE web FAULT 150", "INSTANCE web BACKUP 150", "INSTANCE web FAULT 150"],
    );
    scene.signal("pi", Signal::TERM);
    scene.wait_for_end("pi");
    expect_calls(&scene, "pi", &["INSTANCE web STOP 150"]);
}

#[test]
fn failures_are_shown_and_a_group_may_have_only_notify_programs() {
    let scene = pair(
        r#"notify = [
          { on = "master", exec = ["/bin/sleep", "600"], timeout = "100ms" },
          { on = "master", exec = ["/bin/sh", "-c", "id -un; exit 3"], user = "nobody" },
          { on = "master", exec = ["/bin/sleep", "601"], timeout = "1h" },
        ]
        [[group]]
        name = "cloud"
        notify = { exec = ["{dir}/resource.d/record"], type = "GROUP", name = "C" }"#,
    );
    scene.start_and_settle();
    scene.logged("pi", 0, &["/bin/sleep 600 for MASTER: timed out after 100ms"]);
    until_status_shows(&scene, "pi", "for MASTER: exit code 3: nobody", true);
    expect_calls(&scene, "pi", &["GROUP C BACKUP 100", "GROUP C MASTER 100"]);
    scene.latido_ok("pi", &["switchover", "--group", "cloud"]);
    expect_calls(&scene, "pi", &["GROUP C BACKUP 100"]);
    // A crash kills whatever the notify programs have started, so they are called again.
    let pi = scene.node("pi");
    let runner = pi.processes().into_iter().find(|it| it.command.contains(&"hooks".into()));
    for process in [pi.daemon(), pi.engine(), runner] {
        pi.signal(process.expect("running").pid, Signal::KILL).expect("killed");
    }
    scene.start("pi");
    expect_calls(&scene, "pi", &["GROUP C BACKUP 100"]);
}

#[test]
fn the_exit_code_of_a_program_that_is_not_required_moves_nothing() {
    let scene = pair(r#"notify = { on = "master", exec = ["/bin/false"], required = false }"#);
    scene.start_and_settle();
    scene.logged("pi", 0, &["/bin/false for MASTER: exit code 1"]);
    until_status_shows(&scene, "pi", "A drill of web runs /bin/false on the standby", true);
    scene.latido_ok("pi", &["drill", "--moves-only", "--allow", "/bin/false"]);
    scene.settled("web", "pi");
    scene.latido_ok("pi", &["status", "--check"]);
}
