//! Pinned configuration digests. Successive releases compare them during a rolling upgrade, so a
//! changed value would make identical configurations appear different.
use super::*;

#[test]
fn digests_are_those_of_the_released_version() {
    let pinned: [(&str, u32, u32); 3] = [
        ("pi-and-laptop", 1_880_965_607, 1_238_920_826),
        ("web-mail-dns", 2_934_423_591, 1_981_224_821),
        // The released version uses scripts for this fixture's disk.
        ("web-two-routers", 3_267_831_729, 2_683_887_800),
    ];
    for (name, digest, voters) in pinned {
        let loaded = Dir::fixture(name).load();
        let config = good(&loaded);
        assert_eq!((config.digest(), config.voters_digest()), (digest, voters), "{name}");
    }
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/config/released.toml");
    let loaded = latido_import::load(&ConfigSource::Latido(path));
    let config = good(&loaded);
    assert_eq!((config.digest(), config.voters_digest()), (3_364_768_750, 1_461_155_377));
    // The digests by which nodes compare their groups and references.
    let outline = config.outline();
    let groups: Vec<u32> = outline.groups.iter().map(|group| group.contents).collect();
    assert_eq!((groups, outline.references), (vec![3_774_272_441, 3_380_922_020], 3_715_427_328));
}

/// Each kind of resource: as written, in the digest, and in the outline if that differs.
const KINDS: [(&str, &str, &str); 10] = [
    (
        "address = '10.0.0.5/24', interface = 'eth0', broadcast = '10.0.0.255', virtual_mac = true",
        "10.0.0.5/24 on eth0 broadcast 10.0.0.255 with a virtual MAC",
        "10.0.0.5",
    ),
    ("source = '10.0.0.5'", "source 10.0.0.5", ""),
    ("route = 'default dev eth0 via 10.0.0.1'", "route default via 10.0.0.1 dev eth0", ""),
    ("drbd = 'r0'", "drbd r0", ""),
    ("mount = '/srv', device = '/dev/drbd0'", "mount /dev/drbd0 on /srv", "mount /srv"),
    ("service = 'vsftpd.service'", "service vsftpd", ""),
    ("script = '/bin/ftp', args = ['a', 'b']", "script /bin/ftp::a::b", "script ftp a b"),
    ("run = ['/bin/ftpd', '-f'], user = 'ftp'", "run /bin/ftpd -f", ""),
    ("ocf = 'Dummy', state = '/s', fake = 1", "ocf heartbeat:Dummy fake=1 state=/s", ""),
    ("compose = '/srv/a/compose.yaml', engine = 'podman'", "compose /srv/a/compose.yaml", ""),
];

#[test]
fn the_hashed_texts_of_each_kind_are_those_of_the_released_version() {
    let resources = KINDS.map(|(keys, ..)| format!("{{ {keys} }}")).join(",\n");
    let (_dir, loaded) = Dir::toml(&format!(
        "[cluster]\nname = 'a'\nnodes = ['pi', 'laptop']\n[quorum]\nrule = 'assume-dead'\n\
         [keys]\nauthenticated = false\n[[link]]\nudp = 'broadcast'\ninterface = 'eth0'\n\
         [[group]]\nname = 'web'\nresources = [{resources}]\n"
    ));
    let texts = |it| (latido_config::subject(it), latido_config::identity(it));
    let found = Vec::from_iter(good(&loaded).groups[0].resources.iter().map(texts));
    let pinned = KINDS.map(|(_, digest, outline)| {
        (digest.to_owned(), if outline.is_empty() { digest } else { outline }.to_owned())
    });
    assert_eq!(found, pinned);
    let table = latido_config::Resource::new(ResourceSpec::Ipvs(latido_config::IpvsPart::Table));
    assert_eq!(texts(&table), ("ipvs table".to_owned(), "ipvs table".to_owned()));
}
