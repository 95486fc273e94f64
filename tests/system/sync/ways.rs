//! The sync connection between the nodes: their keys, and what one of them may do on another.
use super::world::{PROGRAM, Scene};
use super::{SYNC, done, files, pair, run, start};
use latido_lab::{CROSSOVER, LAN};
use std::fs;
use std::time::Instant;

/// Where a node keeps its keys.
fn place(scene: &Scene, node: &str) -> String {
    scene.lab.node(node).dir().join(format!("state/sync-home-{node}")).display().to_string()
}

/// Runs `latido sync setup` on both nodes at once, and returns their output.
fn set_up(scene: &Scene) -> [String; 2] {
    std::thread::scope(|scope| {
        let command = ["sync", "setup", "--wait", "25s"];
        let both = ["pi", "laptop"].map(|node| scope.spawn(move || scene.latido(node, &command)));
        both.map(|one| {
            let (code, said) = one.join().expect("no panic");
            assert_eq!(code, 0, "{said}");
            said
        })
    })
}

/// The ssh command from a node to its peer, with these arguments appended.
fn ssh(scene: &Scene, node: &str, words: &[&str]) -> Vec<String> {
    let address = if node == "pi" { "10.77.0.2" } else { "10.77.0.1" };
    let mut command: Vec<String> = ["ssh", "-F"].map(str::to_owned).to_vec();
    command.push(format!("{}/ssh_config", place(scene, node)));
    command.extend(["-o".to_owned(), format!("HostName={address}")]);
    command.extend(words.iter().map(|word| (*word).to_owned()));
    command
}

fn try_ssh(scene: &Scene, node: &str, words: &[&str]) -> (bool, String) {
    let command = ssh(scene, node, words);
    run(scene, node, &command.iter().map(String::as_str).collect::<Vec<_>>())
}

/// Runs rsync on a node over that ssh command.
fn rsync(scene: &Scene, node: &str, words: &[&str]) -> (bool, String) {
    // Use a separate connection, independent of the daemon's.
    let by = ssh(scene, node, &["-o", "ControlPath=none"]).join(" ");
    run(scene, node, &[&["rsync", "-a", "-e", &by], words].concat())
}

#[test]
fn a_kernel_without_landlock_confines_the_peer_too() {
    latido_testing::remove_landlock();
    assert!(!latido_platform::confinement::has_landlock());
    a_node_reads_the_owners_files_and_can_do_nothing_else_there();
}

#[test]
fn a_node_reads_the_owners_files_and_can_do_nothing_else_there() {
    let scene = pair(SYNC);
    start(&scene);
    let said = set_up(&scene);
    let prints = |said: &str| -> Vec<String> {
        let mut found: Vec<String> = said
            .split_whitespace()
            .filter(|word| word.starts_with("SHA256:"))
            .map(str::to_owned)
            .collect();
        found.sort();
        found
    };
    assert_eq!(prints(&said[0]), prints(&said[1]), "both name the same keys: {said:?}");
    assert_eq!(prints(&said[0]).len(), 2, "{said:?}");

    let (ours, theirs) = (files(&scene, "pi").join("www"), files(&scene, "laptop").join("www"));
    fs::create_dir(ours.join("a b")).expect("a directory");
    fs::write(ours.join("a b/index.html"), "hello").expect("written");
    let (fetched, output) = rsync(&scene, "laptop", &["pi:/srv/www/", "/srv/www/"]);
    assert!(fetched, "{output}");
    assert_eq!(fs::read_to_string(theirs.join("a b/index.html")).expect("there"), "hello");

    let refused = |(done, output): (bool, String), why: &str| {
        assert!(!done && output.contains(why), "{why}: {output}");
    };
    fs::write(theirs.join("pushed"), "no").expect("written");
    refused(
        rsync(&scene, "laptop", &["/srv/www/", "pi:/srv/www/"]),
        "only reading files is allowed",
    );
    assert!(!ours.join("pushed").exists());
    fs::create_dir(files(&scene, "pi").join("private")).expect("a directory");
    let private = rsync(&scene, "laptop", &["pi:/srv/private/", "/srv/www/"]);
    refused(private, "no [[sync]] on this node lists /srv/private");
    refused(
        rsync(&scene, "laptop", &["pi:/srv/www/../", "/srv/www/"]),
        "no [[sync]] on this node lists",
    );
    // A symlink on the owner points outside the directory: the link is copied, not its target.
    fs::write(files(&scene, "pi").join("private/secret"), "secret").expect("written");
    std::os::unix::fs::symlink("/srv/private", ours.join("out")).expect("a link");
    fs::write(scene.lab.dir().join("list"), "out/secret\n").expect("written");
    let list = format!("--files-from={}/list", scene.lab.dir().display());
    let (_, output) = rsync(&scene, "laptop", &[&list, "pi:/srv/www/", "/srv/www/"]);
    assert!(!theirs.join("out/secret").exists(), "{output}");
    refused(rsync(&scene, "pi", &["laptop:/srv/www/", "/srv/www/"]), "does not own the group");
    refused(try_ssh(&scene, "laptop", &["pi"]), "shell access is not allowed");
    refused(try_ssh(&scene, "laptop", &["pi", "id"]), "only reading files is allowed");
    let through = &["-o", "ControlPath=none", "-W", "127.0.0.1:7695", "pi"];
    refused(try_ssh(&scene, "laptop", through), "forwarding failed");
    refused(try_ssh(&scene, "laptop", &["-tt", "pi"]), "PTY allocation request failed");

    // An unknown key, and an unknown host.
    let (place, key) = (place(&scene, "laptop"), scene.lab.dir().join("stranger"));
    let key = key.display().to_string();
    done(&scene, "laptop", &["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", &key]);
    let options = [
        format!("IdentityFile={key}"),
        "IdentitiesOnly=yes".to_owned(),
        format!("UserKnownHostsFile={place}/known_hosts"),
        "HostKeyAlias=pi".to_owned(),
        "BatchMode=yes".to_owned(),
        "Port=7695".to_owned(),
    ];
    let mut command = vec!["ssh", "-F", "/dev/null"];
    options.iter().for_each(|option| command.extend(["-o", option.as_str()]));
    refused(
        run(&scene, "laptop", &[&command[..], &["root@10.77.0.1", "session"]].concat()),
        "denied",
    );
    let other = ["-o", "HostKeyAlias=laptop", "-o", "HostName=10.77.0.1", "laptop", "session"];
    refused(try_ssh(&scene, "laptop", &other), "Host key verification failed");
}

#[test]
fn each_node_is_set_up_when_it_suits_and_what_is_in_the_way_is_said() {
    let scene = pair(SYNC);
    start(&scene);
    let set_up_one =
        |node: &str, wait: &str| scene.latido(node, &["sync", "setup", "--wait", wait]);
    let (code, said) = set_up_one("pi", "1s");
    assert!(code == 1 && said.contains("run `latido sync setup` there, too"), "{said}");

    let firewall = "add table inet fw; \
                    add chain inet fw in { type filter hook input priority 0; }; \
                    add rule inet fw in tcp dport 7695 drop";
    done(&scene, "pi", &["nft", firewall]);
    let (code, said) = set_up_one("laptop", "1s");
    assert!(code == 1 && said.contains("`ufw allow 7695/tcp`"), "{said}");
    done(&scene, "pi", &["nft", "delete table inet fw"]);

    // The commands need not overlap: the earlier run on `pi` still counts.
    let (code, said) = set_up_one("laptop", "20s");
    assert!(code == 0 && said.contains("laptop and pi have exchanged keys"), "{said}");
    let fetch = || rsync(&scene, "laptop", &["pi:/srv/www/", "/srv/www/"]);
    assert!(fetch().0, "{}", fetch().1);

    // A reinstalled node has a new key, which is not accepted automatically.
    // Renamed, because the running daemon may write there during a recursive removal.
    fs::rename(place(&scene, "laptop"), scene.lab.dir().join("old-keys")).expect("moved away");
    fs::remove_file(format!("{}/open", place(&scene, "pi"))).expect("removed");
    let (code, said) = set_up_one("laptop", "1s");
    assert!(code == 1 && said.contains("as this node has a new key"), "{said}");
    set_up(&scene);
    assert!(fetch().0, "{}", fetch().1);
}

#[test]
fn check_warns_of_an_account_file_among_the_paths() {
    let scene = pair(&SYNC.replace("/srv/www", "/etc/passwd"));
    let [option, path] = scene.config_args("pi");
    let said = run(&scene, "pi", &[PROGRAM, "check", "--node", "pi", &option, &path]).1;
    assert!(said.contains("/etc/passwd is copied only while the system accounts"), "{said}");
}

#[test]
fn a_connection_is_shared_and_ends_soon_after_its_cable_was_pulled() {
    let scene = pair(SYNC);
    start(&scene);
    set_up(&scene);
    let session = format!("sleep 600 | {}", ssh(&scene, "laptop", &["pi", "session"]).join(" "));
    scene.lab.node("laptop").spawn("session", ["sh", "-c", &session]).expect("started");
    let socket = scene.lab.node("laptop").runtime_dir().join("ssh-pi");
    scene.wait("the connection", || socket.exists().then_some(()));
    fs::write(files(&scene, "pi").join("www/page"), "hello").expect("written");
    // No host has this address; the existing connection is used instead.
    let by = ssh(&scene, "laptop", &[]).join(" ").replace("10.77.0.1", "10.77.0.99");
    let begun = Instant::now();
    done(&scene, "laptop", &["rsync", "-a", "-e", &by, "pi:/srv/www/", "/srv/www/"]);
    println!("fetched over it in {:?}", begun.elapsed());
    assert!(files(&scene, "laptop").join("www/page").exists());

    let laptop = scene.lab.node("laptop");
    [LAN, CROSSOVER].iter().for_each(|network| laptop.set_cable(network, false).expect("pulled"));
    let begun = Instant::now();
    let ssh = |command: &[String]| command.first().is_some_and(|word| word == "ssh");
    scene.wait("the end of ssh", || {
        laptop.processes().iter().all(|one| !ssh(&one.command)).then_some(())
    });
    println!("ended {:?} after the cut", begun.elapsed());
}

#[test]
fn neither_a_locked_account_nor_a_talkative_shell_is_in_the_way() {
    let scene = pair(SYNC);
    let home = scene.lab.dir().join("home");
    fs::create_dir(&home).expect("a directory");
    fs::write(home.join(".bashrc"), "echo welcome to this machine\n").expect("written");
    let users = fs::read_to_string("/etc/passwd").expect("readable");
    let root = format!("root:x:0:0:root:{}:/bin/bash", home.display());
    let users: Vec<&str> =
        users.lines().map(|line| if line.starts_with("root:") { &root } else { line }).collect();
    let write = |name: &str, text: &str| {
        let path = scene.lab.dir().join(name);
        fs::write(&path, text).expect("written");
        done(
            &scene,
            "pi",
            &["mount", "--bind", &path.display().to_string(), &format!("/etc/{name}")],
        );
    };
    write("passwd", &format!("{}\n", users.join("\n")));
    write("shadow", "root:!:20000:0:99999:7:::\nsshd:!:20000::::::\n");
    start(&scene);
    set_up(&scene);
    let (fetched, output) = rsync(&scene, "laptop", &["pi:/srv/www/", "/srv/www/"]);
    assert!(fetched, "{output}");
}
