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
