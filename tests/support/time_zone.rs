//! Tests that need a time zone with summer time.
use std::process::Command;

/// Central European Time. In 2026 the 29th of March has 23 hours and the 25th of October 25.
const ZONE: &str = "CET-1CEST,M3.5.0,M10.5.0/3";

/// Whether this process uses Central European Time. If not, reruns the test whose name contains
/// `test` in a child that does, because a process reads its zone only once.
///
/// # Panics
/// If the rerun test fails, or `test` does not match exactly one test.
pub fn is_in_central_europe(test: &str) -> bool {
    if std::env::var("TZ").is_ok_and(|zone| zone == ZONE) {
        return true;
    }
    let mut again = Command::new(std::env::current_exe().expect("this program"));
    let output = again.arg(test).env("TZ", ZONE).output().expect("it runs");
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success() && text.contains(" 1 passed"), "{text}");
    false
}
