//! Tests that the engine's stacks and heap are locked, whatever `RLIMIT_MEMLOCK` is.
use crate::world::memory::assert_all_locked;
use crate::world::{NODES, PAIR, Scene, daemon_program, uml};

/// Starts both nodes through `wrapper`, and inspects the standby's engine after a takeover.
fn all_is_locked_after_a_takeover(wrapper: &str) {
    let (scene, program) = (Scene::pair(), daemon_program());
    scene.toml(&PAIR);
    for node in NODES {
        let command = wrapper.split_whitespace().chain([program.as_str(), "run"]);
        scene.spawn_daemon(node, &Vec::from_iter(command));
    }
    scene.settled("web", "pi");
    scene.cut_power("pi");
    scene.settled("web", "laptop");
    // Under a limit, the first status may grow the heap, which the next one locks.
    for _ in 0..3 {
        assert_eq!(scene.status("laptop")["realtime"]["locked"], true);
    }
    assert_all_locked(scene.node("laptop").engine().expect("an engine").pid);
}

#[test]
fn with_the_capability_to_exceed_the_limit() {
    all_is_locked_after_a_takeover("prlimit --memlock=65536 setpriv --bounding-set=-sys_resource");
}

/// The host may not permit raising the limit, so this needs a kernel of its own.
#[test]
fn without_that_capability() {
    uml::inside(&[], || {
        // The debug build's allocator reserves 64 MiB for each thread, which count too.
        for limit in ["unlimited", "4000000000"] {
            let restricted = "setpriv --bounding-set=-sys_resource,-ipc_lock";
            all_is_locked_after_a_takeover(&format!("prlimit --memlock={limit} {restricted}"));
        }
    });
}
