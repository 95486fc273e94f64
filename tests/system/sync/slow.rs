//! A long file transfer over a slow link.
use super::scene::{Files, sync_of};
use latido_lab::wait::until;
use std::fs;
use std::time::{Duration, Instant};

#[test]
#[ignore = "takes six minutes: cargo test --test system slow_line -- --ignored"]
fn a_file_may_take_long_on_a_slow_line() {
    let files = Files::pair("manual");
    files.slow_down("pi", "4mbit");
    let mut noise = vec![0; 160 << 20];
    rustix::rand::getrandom(&mut noise[..1 << 20], rustix::rand::GetRandomFlags::empty())
        .expect("random bytes");
    fs::write(files.disk("pi", "film"), &noise).expect("a file");
    let begin = Instant::now();
    let arrived = until(Duration::from_secs(600), "the file", || {
        std::thread::sleep(Duration::from_millis(200));
        let status = files.scene.status("laptop");
        // The field is omitted if there are no problems.
        let problems = &sync_of(&status)?["troubles"];
        assert!(problems.is_null(), "after {:?}: {problems}", begin.elapsed());
        fs::metadata(files.disk("laptop", "film")).ok()
    });
    let arrived = arrived.unwrap_or_else(|why| panic!("{why}"));
    assert!(begin.elapsed() > Duration::from_secs(310), "the line was not slow");
    assert_eq!(arrived.len(), noise.len() as u64);
}
