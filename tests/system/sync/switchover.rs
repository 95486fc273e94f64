//! Tests that a switchover completes or does not happen.
use super::scene::{Files, owner};
use std::fs;

/// A pair whose owner has a file, `order`, that cannot be copied.
fn blocked() -> Files {
    let files = Files::pair("manual");
    files.block("pi", true);
    files.upload("order", "17\n");
    files
}

#[test]
fn a_switchover_is_refused_while_files_cannot_be_copied() {
    let files = blocked();
    for (node, order) in [("pi", "standby"), ("laptop", "takeover")] {
        let (code, said) = files.scene.latido(node, &[order]);
        assert!(code == 1 && said.contains("--force"), "{said}");
    }
    let (_, list) = files.scene.latido("pi", &["sync", "pending"]);
    assert!(list.contains("/srv/ftp/incoming/order"), "{list}");
    files.has_problem("pi", "on laptop are more than 10s behind");
    files.block("pi", false);
    files.settled("pi");
    assert!(!files.scene.log("pi").contains("stopping here"), "the service was interrupted");
    files.has_no_problem("pi", "standby");
}

#[test]
fn a_forced_switchover_saves_what_it_leaves_behind() {
    let files = blocked();
    let (code, said) = files.scene.latido("laptop", &["takeover", "--force"]);
    assert_eq!(code, 0, "{said}");
    files.block("pi", false);
    files.settled("laptop");
    assert_eq!(files.kept("pi"), [("/srv/ftp/incoming/order".to_owned(), "17\n".to_owned())]);
}

#[test]
fn a_shutdown_reports_what_it_could_not_copy_and_the_files_return_with_their_node() {
    let files = blocked();
    let (code, said) = files.scene.latido("pi", &["stop"]);
    assert!(code == 0 && said.contains("not all files of ftp were copied"), "{said}");
    files.has_problem("laptop", "pi may have newer files");
    assert_eq!(super::scene::owner(&files.scene.status("laptop")), None);
    files.block("pi", false);
    files.scene.start("pi");
    files.has("laptop", "incoming/order", Some("17\n"));
}

#[test]
fn a_switchover_waits_for_a_big_upload() {
    let files = Files::strangers_with("manual", "bwlimit = 1024\n");
    files.set_up();
    files.settled("pi");
    fs::write(files.disk("pi", "video"), vec![7; 15 << 20]).expect("a file");
    let partial = files.disk("laptop", ".latido-sync");
    files.scene.wait("the video to be under way", || {
        let (_, found) =
            super::run(&files.scene, "laptop", &["du", "-sm", &partial.to_string_lossy()]);
        (found.split_whitespace().next()?.parse::<u32>().ok()? > 1).then_some(())
    });
    files.upload("order", "17\n");
    let (_, list) = files.scene.latido("laptop", &["sync", "pending"]);
    assert!(list.contains("/srv/ftp/video"), "{list}");
    let [order, video] = ["incoming/order", "video"].map(|it| files.disk("laptop", it).exists());
    assert!(video || !order, "the order has overtaken the video");
    let (code, said) = files.scene.latido("pi", &["standby"]);
    assert_eq!(code, 0, "{said}");
    assert_eq!(owner(&files.scene.status("pi")), Some("laptop"));
    assert_eq!(fs::metadata(files.disk("laptop", "video")).expect("it is there").len(), 15 << 20);
}

#[test]
fn no_service_starts_on_a_standby_that_was_emptied_a_moment_before() {
    let files = Files::pair("manual");
    (0..20).for_each(|number| files.write("pi", &format!("page-{number}"), "text"));
    files.has("laptop", "page-19", Some("text"));
    files.settled("pi");
    files.run("laptop", &["sh", "-c", "rm /srv/ftp/page-*"]);
    // If laptop notices the loss only during its start, the group returns and the order fails.
    let standby = || (files.scene.latido("pi", &["standby"]).0 == 0).then_some(());
    files.scene.wait("the switchover", standby);
    files.scene.wait_status("laptop", "it serves", |status| {
        (status["groups"][0]["local"] == "running").then_some(())
    });
    assert!((0..20).all(|number| files.disk("laptop", &format!("page-{number}")).exists()));
}
