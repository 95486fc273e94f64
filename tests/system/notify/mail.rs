//! Mail to several recipients, of which Postfix rejects one and defers another.
use super::receivers::{create_certificates, mail_server, mails, write};
use super::world::SOON;
use super::{PAIR, RECEIVER, pair, start, tested};
use latido_lab::wait;

#[test]
fn a_rejected_recipient_blocks_no_other_and_a_deferred_one_is_retried() {
    let scene = pair("");
    create_certificates(&scene);
    // The port implies `security`.
    scene.toml(&format!(
        "{PAIR}[[notify]]\nmail = [\"gone@example.org\", \"full@example.org\", \"ana@example.org\"]\n\
         server = \"{RECEIVER}:465\"\nca = \"{}/receivers/ca.pem\"\ngather = \"1s\"\n",
        scene.lab.dir().display()
    ));
    let _postfix = mail_server(&scene);
    start(&scene);
    let text = tested(&scene, |_, text| text.contains("the other recipients got it"));
    assert!(text.contains("FAILED") && text.contains("gone@example.org: permanent"), "{text}");

    scene.cut_power("pi");
    let alarms = |name: &str| {
        let to = format!("Delivered-To: {name}@example.org");
        let all = mails(&scene).into_iter();
        Vec::from_iter(all.filter(|mail| mail.contains(&to) && mail.contains("pi is dead")))
    };
    let mail = scene.wait("ana's mail", || alarms("ana").pop());
    assert!(mail.contains("Received: from [10.77.0.2] "), "its greeting: {mail}");
    write(&scene, "access", "gone@example.org 550 5.1.1 no such mailbox\n");
    let late = wait::until(SOON * 3, "the mail that was put off", || alarms("full").pop());
    assert!(late.expect("it comes").contains("] delayed by ") && !mail.contains("delayed by"));
    assert_eq!((alarms("ana").len(), alarms("gone").len()), (1, 0));
    let problems = scene.wait_status("laptop", "full is no problem any more", |status| {
        Some(status["problems"].to_string()).filter(|all| !all.contains("(452)"))
    });
    assert!(problems.contains("gone@example.org: permanent error (550)"), "{problems}");
}
