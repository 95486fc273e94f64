//! Single files in `paths`.
use super::hazards::OWN_ETC;
use super::scene::Files;
use crate::world::NODES;

#[test]
fn a_single_file_is_copied_and_its_neighbours_are_left_alone() {
    let files = Files::stopped("manual", "");
    files.configure("[\"/srv/ftp\"]", "[\"/srv/conf/users\", \"/srv/ftp\"]");
    files.sh("pi", "mkdir conf; printf one >conf/users; touch conf/pi");
    files.sh("laptop", "mkdir -m 710 conf; touch conf/laptop");
    files.start();
    let has = |node, text| files.has(node, "../conf/users", Some(text));
    has("laptop", "one");
    files.sh("pi", "sed -i s/one/two/ conf/users");
    has("laptop", "two");
    files.settled("pi");
    files.sh("laptop", "printf mine >conf/users");
    has("laptop", "two");
    files.scene.wait("its copy", || (files.saved_texts("laptop") == ["mine"]).then_some(()));
    files.settled("pi");
    files.sh("pi", "printf last >conf/users");
    assert_eq!(files.scene.latido("pi", &["switchover"]).0, 0);
    let found = files.sh("laptop", "stat -c %a conf; ls -A conf; cat conf/users");
    assert_eq!(found, "710\nlaptop\nusers\nlast");
    files.sh("laptop", "printf back >conf/users");
    has("pi", "back");

    // Its deletion must not be mistaken for a missing disk, even while the standby is down.
    for is_away in [false, true] {
        files.settled("laptop");
        is_away.then(|| files.cut("pi"));
        files.sh("laptop", "rm conf/users");
        is_away.then(|| files.boot("pi"));
        files.has("pi", "../conf/users", None);
        assert_eq!(files.calm(), "laptop");
        files.sh("laptop", "printf again >conf/users");
        has("pi", "again");
    }
}

#[test]
fn people_are_copied_but_a_change_of_the_system_users_is_not() {
    let files = Files::stopped("manual", "");
    files.configure("[\"/srv/ftp\"]", "[\"/srv/ftp\", \"/etc/passwd\", \"/etc/shadow\"]");
    NODES.iter().for_each(|node| _ = files.sh(node, OWN_ETC));
    files.start();
    let lines =
        |name| files.sh("laptop", &format!("grep -h ^{name}: /etc/passwd /etc/shadow || :"));
    files.sh("pi", "useradd -lN -u 4321 person");
    files.scene.wait("the person", || (lines("person").lines().count() == 2).then_some(()));
    files.sh("pi", "sed -i /^games:/d /etc/passwd /etc/shadow");
    files.has_problem("laptop", "would change the system accounts games");
    files.write("pi", "page", "other files still arrive");
    files.has("laptop", "page", Some("other files still arrive"));
    assert_eq!(lines("games").lines().count(), 2);
}
