//! The daemon's memory use.
use super::two_groups;

/// The resident size of the main thread's stack, in kilobytes.
fn stack(pid: i32) -> u32 {
    let maps = std::fs::read_to_string(format!("/proc/{pid}/smaps")).expect("it runs");
    let stack = maps.lines().skip_while(|line| !line.ends_with("[stack]"));
    let resident = stack.filter_map(|line| line.strip_prefix("Rss:")).next().expect("its stack");
    resident.trim_end_matches("kB").trim().parse().expect("a number")
}

#[test]
fn stack_used_during_startup_is_released() {
    let scene = two_groups("10s");
    scene.wait_status("pi", "both groups", |status| {
        let groups = status["groups"].as_array()?;
        groups.iter().all(|group| group["state"] == "running").then_some(())
    });
    let status = scene.status("pi");
    assert_eq!(status["realtime"]["locked"], true, "{status}");
    let engine = scene.node("pi").engine().expect("an engine").pid;
    // Constructing the engine needs more than 400 kB.
    let kept = stack(engine);
    assert!(kept < 390, "the engine keeps {kept} kB of stack");
}
