//! A pair with a page, and a non-graphical client: `curl` in the client's network.
use crate::world::{PAIR, PROGRAM, Scene};
use latido_lab::CLIENT;
use std::io::Write;
use std::process::{Command, Stdio};

/// The page's URL at the group's address.
pub(crate) const ADDRESS: &str = "http://10.77.0.100:7694";
/// The same, for a login.
pub(crate) const SECURE: &str = "https://10.77.0.100:7694";

/// A running pair with these additional tables. `pi` owns the group.
pub(crate) fn pair(tables: &str) -> Scene {
    let scene = Scene::pair();
    scene.toml(&format!("{PAIR}{tables}"));
    scene.start_and_settle();
    scene
}

/// An HTTP response.
#[derive(Clone, Debug, Default)]
pub(crate) struct Reply {
    /// 0 if there was no response.
    pub(crate) status: u16,
    pub(crate) head: String,
    pub(crate) body: String,
}

/// Runs `curl` with these arguments on the client's machine.
pub(crate) fn curl(scene: &Scene, words: &[&str]) -> Reply {
    let words: Vec<String> = words.iter().map(|word| (*word).to_owned()).collect();
    let output = scene.lab.client(CLIENT).run(move || {
        let usual = [
            "--disable",
            "--insecure",
            "--silent",
            "--show-error",
            "--include",
            "--max-time",
            "10",
            "--noproxy",
            "*",
        ];
        let mut command = Command::new("curl");
        command.args(usual).args(&words).stdin(Stdio::null()).output().expect("curl runs")
    });
    eprint!("{}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    let (head, body) = text.split_once("\r\n\r\n").unwrap_or((&text, ""));
    let status = head.split(' ').nth(1).and_then(|status| status.parse().ok()).unwrap_or(0);
    Reply { status, head: head.to_owned(), body: body.to_owned() }
}

/// Repeats a request until `fine` accepts the response.
pub(crate) fn until(
    scene: &Scene,
    words: &[&str],
    what: &str,
    fine: impl Fn(&Reply) -> bool,
) -> Reply {
    scene.wait(format!("{what} at {words:?}"), || Some(curl(scene, words)).filter(&fine))
}

/// Adds a user of the page on both nodes.
pub(crate) fn add_user(scene: &Scene, name: &str, password: &str) {
    let [path, other] = ["pi", "laptop"].map(|node| scene.node(node).dir().join("users"));
    let mut child = Command::new(PROGRAM)
        .args(["page", "user", "add", name, "--file"])
        .arg(&path)
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .spawn()
        .expect("it runs");
    let line = format!("{password}\n");
    child.stdin.take().expect("a pipe").write_all(line.as_bytes()).expect("written");
    assert!(child.wait().expect("it ends").success());
    std::fs::copy(path, other).expect("copied");
}
