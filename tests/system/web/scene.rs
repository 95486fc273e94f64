//! A pair with a page, and a non-graphical client: `curl` in the client's network.
use crate::world::{PAIR, PROGRAM, Scene};
use latido_lab::CLIENT;
use std::io::Write;
use std::process::{Command, Stdio};

/// Where the group's address answers, whoever has it.
pub(crate) const ADDRESS: &str = "http://10.77.0.100:7694";

/// The pair, its group at `pi`, with these tables besides.
pub(crate) fn pair(tables: &str) -> Scene {
    let scene = Scene::pair();
    scene.toml(&format!("{PAIR}{tables}"));
    scene.start_and_settle();
    scene
}

/// What came of a request.
#[derive(Clone, Debug, Default)]
pub(crate) struct Reply {
    /// 0: there was none.
    pub(crate) status: u16,
    pub(crate) head: String,
    pub(crate) body: String,
}

/// Asks as a client on the LAN; `words` are curl's own.
pub(crate) fn curl(scene: &Scene, words: &[&str]) -> Reply {
    let words: Vec<String> = words.iter().map(|word| (*word).to_owned()).collect();
    let output = scene.lab.client(CLIENT).run(move || {
        let usual = [
            "--disable",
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

/// Asks until the answer is as it should be.
pub(crate) fn until(
    scene: &Scene,
    words: &[&str],
    what: &str,
    fine: impl Fn(&Reply) -> bool,
) -> Reply {
    scene.wait(format!("{what} at {words:?}"), || Some(curl(scene, words)).filter(&fine))
}

/// Somebody who may log in, on both nodes: by the same file.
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
