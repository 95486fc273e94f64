//! `direct = true`: a link that is a direct cable between two machines.
use super::*;

/// The documented configuration with this link added.
fn with(link: &str) -> Loaded {
    Dir::toml(&TOML.replacen("[[group]]", &format!("[[link]]\n{link}\n\n[[group]]"), 1)).1
}

#[test]
fn it_is_read_written_and_printed() {
    for link in [
        "udp = \"broadcast\"\ninterface = \"eth1\"",
        "udp = \"multicast\"\ninterface = \"eth1\"\ngroup = \"ff02::6:94\"",
        "udp = \"unicast\"\ninterface = \"eth1\"\n\
         peers = [\"10.0.0.1\", \"10.0.0.2\", \"fd00::1\", \"fd00::2\"]",
        "ethernet = \"eth1\"\npeers = [\"52:54:00:12:34:01\", \"52:54:00:12:34:02\"]",
    ] {
        for (word, direct) in [("", false), ("\ndirect = false", false), ("\ndirect = true", true)]
        {
            let loaded = with(&format!("{link}{word}"));
            assert_eq!(said(&loaded), "", "{link}{word}");
            let config = good(&loaded);
            let found: Vec<bool> = config.links.iter().map(|link| link.direct).collect();
            assert_eq!(found, [false, false, direct], "{link}{word}");
            assert_eq!(to_toml(config).matches("direct = true").count(), usize::from(direct));
        }
    }
}

#[test]
fn the_nodes_files_may_differ_in_it() {
    let link = "udp = \"broadcast\"\ninterface = \"eth1\"";
    let (with_it, without) = (with(&format!("{link}\ndirect = true")), with(link));
    let (with_it, without) = (good(&with_it), good(&without));
    assert_eq!(with_it.digest(), without.digest());
    assert_eq!(with_it.outline().text, without.outline().text);
    assert!(differences(with_it, without).is_empty());
}

#[test]
fn what_cannot_be_a_cable_is_reported_with_a_fix() {
    let three = "peers = [\"52:54:00:12:34:01\", \"52:54:00:12:34:02\", \"52:54:00:12:34:03\"]";
    for (link, message, severity) in [
        (format!("ethernet = \"eth1\"\n{three}"), "`peers` lists 3", Severity::Error),
        (
            "udp = \"unicast\"\ninterface = \"eth1\"\n\
             peers = [\"10.0.0.1\", \"10.0.0.2\", \"10.0.0.3\"]"
                .to_owned(),
            "`peers` lists 3",
            Severity::Error,
        ),
        ("ethernet = \"eth0\"".to_owned(), "clients reach 192.168.0.20", Severity::Warning),
    ] {
        let loaded = with(&format!("{link}\ndirect = true"));
        let found = find(&loaded, message);
        assert_eq!(found.severity, severity, "{found}");
        assert!(found.fix.contains("remove `direct = true`"), "{found}");
        assert_eq!(loaded.config.is_none(), severity == Severity::Error);
    }
    let nodes = TOML
        .replace("\"pi\", \"debian\"]", "\"pi\", \"debian\", \"third\"]")
        .replace("assume-dead", "majority")
        .replacen("interface = \"eth0\"", "interface = \"eth1\"\ndirect = true", 1);
    let (_dir, loaded) = Dir::toml(&nodes);
    good(&loaded);
    assert_eq!(find(&loaded, "but there are 3 nodes").severity, Severity::Warning);
}

#[test]
fn a_witness_causes_no_warning_about_direct_links() {
    let text = TOML
        .replace("assume-dead", "majority")
        .replace("[timing]", "[[witness]]\nname = \"pico\"\n\n[timing]")
        .replacen("[[group]]", "[[link]]\nethernet = \"eth1\"\ndirect = true\n\n[[group]]", 1);
    let (_dir, loaded) = Dir::toml(&text);
    assert!(good(&loaded).links[2].direct);
    assert!(!said(&loaded).contains("direct"), "{}", said(&loaded));
}
