//! `witness.toml` for many clusters, and vote-only keys.
use super::*;
use latido_config::{CLUSTERS_MAX, WitnessConfig, vote_key_file};

const HEAD: &str = "name = 'dc'\nlisten = '0.0.0.0'\ncluster_dir = '.'\n";
const LAN: &str = "[[link]]\nethernet = 'eth1'\n";
const SHOP: &str = "[cluster]\nname = 'shop #1'\nnodes = ['pi', 'laptop']\n[[witness]]\nname = 'DC'\n\
    [quorum]\nrule = 'majority'\n[keys]\nfile = 'keys'\n[[group]]\nname = 'till'\n\
    resources = [{ address = '10.0.0.20/24' }]\n\
    [[link]]\nudp = 'unicast'\ninterface = 'eth0'\npeers = ['192.0.2.1']\nwitness = 'dc'\n";

fn witness(dir: &Dir, text: &str) -> Result<WitnessConfig, String> {
    let (config, found) =
        WitnessConfig::load(Some(&dir.write("witness.toml", text)), None, &[], &[]);
    config.map_err(|why| found.iter().fold(why, |all, one| format!("{all}\n{one}")))
}

fn vote_key() -> String {
    vote_key_file(good(&Dir::toml(&format!("{SHOP}{LAN}")).1), "dc").unwrap()
}

#[test]
fn a_vote_key_fits_only_its_witness_and_its_cluster() {
    let (dir, key) = (Dir::new(), vote_key());
    // Write the key as Notepad would, and add the copies that editors leave behind.
    dir.write("shop #1.keys", format!("\u{feff}{}", key.replace('\n', "\r\n")));
    for name in ["copy.keys", "copy.keys~", ".copy.keys"] {
        dir.write(name, &key);
    }
    let config = witness(&dir, HEAD).unwrap();
    let ([served], [refused]) = (&config.clusters[..], &config.refused[..]) else { panic!() };
    assert_eq!(served.labels.nodes, ["laptop", "pi"]);
    assert!(refused.why.to_string().contains("rename the file to shop #1.keys"), "{refused:?}");
    assert_eq!(WitnessConfig::diagnose(&dir.0.join("witness.toml")).0, None);
    let other = witness(&dir, &HEAD.replace("dc", "nas")).unwrap();
    assert!(other.refused[1].why.message.contains("is for witness dc"), "{other:?}");
    let on_a_node = latido_config::check_keys(&dir.write("keys", &key));
    assert!(on_a_node[0].message.contains("vote-only key"), "{on_a_node:?}");
}

#[test]
fn a_truncated_vote_key_is_refused_without_showing_it() {
    let (dir, key) = (Dir::new(), vote_key());
    let secret = &key[key.len() - 65..][..8];
    for len in 0..key.len() - 1 {
        dir.write("shop #1.keys", &key[..len]);
        let config = witness(&dir, HEAD).unwrap();
        assert!(config.clusters.is_empty(), "{len}");
        assert!(!config.refused[0].why.render(false).contains(secret), "{len}");
    }
}

#[test]
fn ten_thousand_clusters_are_served_and_one_more_is_refused() {
    let dir = Dir::new();
    let keys = format!("use 1\n1 {}\n", "5a".repeat(32));
    dir.write("keys", &keys);
    let table = |number| format!("[[cluster]]\nname = 'site-{number}'\nkeys = 'keys'\n");
    let text = HEAD.to_owned() + &(0..CLUSTERS_MAX).map(table).collect::<String>();
    assert_eq!(witness(&dir, &text).unwrap().clusters.len(), 10_000);
    dir.write("more.keys", &keys);
    assert!(witness(&dir, &text).unwrap_err().contains("more than 10000 clusters"));
}

#[test]
fn witness_toml_is_recognised_in_utf_16() {
    for (text, expected) in [(HEAD, true), (SHOP, false)] {
        let units = std::iter::once(0xfeff).chain(text.encode_utf16());
        let bytes: Vec<u8> = units.flat_map(u16::to_le_bytes).collect();
        assert_eq!(latido_config::is_witness_file(&Dir::new().write("any.toml", bytes)), expected);
    }
}

#[test]
fn errors_in_witness_toml_are_explained() {
    let etcd = "[etcd]\nseat = 'shops'\nendpoints = ['https://e1:2379']\n";
    for (tables, message) in [
        ("[etcd]".to_owned(), "has no `seat`"),
        ("[etcd]".to_owned(), "has no `endpoints`"),
        (etcd.replace("https://", ""), "https://HOST:PORT"),
        (etcd.replace("2379", "2379/v3"), "https://HOST:PORT"),
        (format!("{etcd}user = 'latido'"), "must be set together"),
        (format!("{etcd}ca = '/no/such/file'"), "does not exist"),
        ("[[link]]\nudp = 'broadcast'\ninterface = 'eth0'".to_owned(), "both use UDP port 694"),
    ] {
        let why = witness(&Dir::new(), &format!("{HEAD}{tables}")).unwrap_err();
        assert!(why.contains(message), "{why}");
    }
}

#[test]
fn errors_in_a_link_to_a_witness_are_explained() {
    let whole = format!("{SHOP}{LAN}");
    for (text, message) in [
        (SHOP.to_owned(), "no link connects the nodes"),
        (whole.replace("'dc'", "'nas'"), "unknown witness nas"),
        (whole.replace("file = 'keys'", "authenticated = false"), "has no key to derive"),
        (whole.clone() + "[[fence]]\nnode = 'pi'\nwitness = 'dc'", "cannot fence"),
    ] {
        assert!(find(&Dir::toml(&text).1, message).is_error());
    }
}
