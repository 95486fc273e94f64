//! Cards that are right, and cards with one mistake each.
use super::*;
use crate::board::named;
use latido_config::{KEYS_FILE, LATIDO_TOML};
use latido_testing::TempDir;
use std::collections::BTreeMap;

const CONFIG: &str = r#"
[cluster]
name = "site"
nodes = ["pi1", "pi2"]
[quorum]
rule = "assume-dead"
[keys]
file = "/etc/latido/keys"
[[link]]
serial = "/dev/ttyAMA0"
[[group]]
name = "web"
resources = [{ address = "192.168.0.20/24", interface = "eth0" }]
"#;

/// A card for `pi1`, as Imager and `image new` leave it.
struct TestCard {
    board: &'static str,
    boot: BTreeMap<&'static str, &'static str>,
    folder: NodeFolder,
}

/// A real program, relabelled for another processor.
fn program(machine: u8) -> Vec<u8> {
    let mut bytes = std::fs::read("/bin/true").expect("coreutils");
    bytes[18] = machine;
    bytes
}

impl TestCard {
    fn new() -> TestCard {
        let boot = [
            (CONFIG_TXT, ""),
            (CMDLINE, "rootwait"),
            (USER_DATA, "hostname: pi1\n"),
            ("userconf.txt", ""),
            ("kernel8.img", ""),
        ]
        .into();
        let key = format!("use 1\n1 {}\n", "5a".repeat(32));
        let files = [(LATIDO_TOML.into(), CONFIG.into()), (KEYS_FILE.into(), key.into())].into();
        let programs = vec![("latido-aarch64".into(), program(183))];
        let folder = NodeFolder { node: Some("pi1".into()), programs, files, script: Vec::new() };
        TestCard { board: "pi-4", boot, folder }
    }

    fn edit(&mut self, old: &str, new: &str) {
        self.folder.files.insert(LATIDO_TOML.into(), CONFIG.replace(old, new).into());
    }

    /// The findings of at least this level.
    fn findings(&self, least: FindingLevel) -> String {
        let read = |name: &str| self.boot.get(name).map(|text| text.as_bytes().to_vec());
        let boot = BootFiles::read(read, |name| self.boot.contains_key(name));
        let profile = named(self.board).ok();
        let (profile, boot, additions) = (profile.as_ref(), boot.as_ref(), Some(&self.folder));
        let found = judge(&CardView { profile, boot, root: None, additions, config: None });
        let found = found.into_iter().filter(|it| it.level >= least);
        found.map(|it| format!("{}: {}; {}\n", it.level.word(), it.what, it.fix)).collect()
    }
}

type CardChange = fn(&mut TestCard);

#[test]
fn a_card_that_will_join_has_no_findings() {
    let changes: [CardChange; 5] = [
        |_| {},
        |card| card.board = "not known",
        |card| _ = card.boot.insert(USER_DATA, "#hostname: raspberrypi\n"),
        |card| _ = card.boot.insert(USER_DATA, "rpi:\n  interfaces:\n    serial: true\n"),
        |card| _ = card.boot.insert("kernel7l.img", ""),
    ];
    for change in changes {
        let mut card = TestCard::new();
        change(&mut card);
        assert_eq!(card.findings(FindingLevel::Note), "");
    }
}

#[test]
fn each_mistake_is_named() {
    const FIRSTRUN_TEXT: &str = "   /usr/lib/raspberrypi-sys-mods/imager_custom set_hostname pi2\n";
    let cases: [(&str, CardChange); 18] = [
        ("warning: the card creates no user", |card| _ = card.boot.remove("userconf.txt")),
        ("fault: the script /etc/latido/start was saved for Windows", |card| {
            card.folder.files.insert("/etc/latido/start".into(), "#!/bin/sh\r\n".into());
        }),
        ("install.sh was saved for Windows", |card| card.folder.script = "#!/bin/sh\r\n".into()),
        ("firstrun.sh was saved for Windows", |card| {
            card.boot.extend([(FIRSTRUN, "#!/bin/sh\r\n"), (CMDLINE, "systemd.run=/firstrun.sh")]);
        }),
        ("fault: user-data is not valid YAML", |card| {
            card.boot.insert(USER_DATA, "#cloud-config\nbootcmd:\n\t- date\n");
        }),
        ("fault: latido-aarch64 is incomplete", |card| card.folder.programs[0].1.truncate(9000)),
        ("which needs aarch64", |card| card.folder.programs[0].1 = program(62)),
        ("fault: the card has no program", |card| card.folder.programs.clear()),
        ("which needs arm-unknown", |card| {
            (card.board, _) = ("pi-zero", card.boot.insert("kernel.img", ""));
        }),
        ("fault: the host name Pi-1 is not one", |card| {
            card.boot.insert(USER_DATA, "hostname: \"Pi-1\"\n");
        }),
        ("fault: the host name is pi2, but this folder is for pi1", |card| {
            card.boot.extend([(FIRSTRUN, FIRSTRUN_TEXT), (CMDLINE, "systemd.run=/firstrun.sh")]);
        }),
        ("fault: the configuration names the key file /root/key", |card| {
            card.edit(KEYS_FILE, "/root/key");
        }),
        ("fault: /etc/latido/keys", |card| {
            card.folder.files.insert(KEYS_FILE.into(), "use 1\n1 5a".into());
        }),
        ("fault: /etc/latido/latido.toml", |card| card.edit("[keys]", "[keys")),
        ("fault: latido.toml is missing", |card| card.folder.files.clear()),
        ("fault: the configuration names /etc/latido/start", |card| {
            card.edit("}]", "}, { script = \"/etc/latido/start\" }]");
        }),
        ("note: not seen: /opt/start", |card| card.edit("}]", "}, { script = \"/opt/start\" }]")),
        ("debug connector", |card| {
            card.board = "pi-5";
            card.edit("ttyAMA0", "serial0");
        }),
    ];
    for (expected, change) in cases {
        let mut card = TestCard::new();
        change(&mut card);
        let found = card.findings(FindingLevel::Note);
        assert!(found.contains(expected), "{expected}: {found}");
    }
}

#[test]
fn the_placeholders_on_the_root_partition_are_not_taken_for_the_boot_partition() {
    let (media, profile) = (TempDir::new(), named("pi-4").expect("known"));
    let write = |name: &str, text: &str| {
        std::fs::create_dir_all(media.join(name).parent().expect("a directory")).expect("made");
        std::fs::write(media.join(name), text).expect("written");
    };
    let findings = || format!("{:?}", judge_mounted(&media.join("rootfs"), Some(&profile), None));
    write("rootfs/boot/config.txt", "DO NOT EDIT THIS FILE\n");
    write("rootfs/boot/firmware/.keep", "");
    assert!(findings().contains("not seen: the boot partition"), "{}", findings());
    write("bootfs/config.txt", "enable_uart=1\ndtoverlay=disable-bt\n");
    write("bootfs/cmdline.txt", "console=serial0,115200 console=tty1\n");
    assert!(findings().contains("remove console=serial0,115200 from"), "{}", findings());
    write("bootfs/cmdline.txt", "console=tty1\n");
    write("bootfs/user-data", "rpi:\n  interfaces:\n    serial:\n      console: true\n");
    assert!(findings().contains("Imager's serial option"), "{}", findings());

    write("bootfs/latido/node.txt", "pi1\n");
    write("bootfs/latido/config/keys", "use 1\n");
    assert!(findings().contains("no line that starts"), "{}", findings());
    write("bootfs/user-data", "bootcmd: [sh /boot/firmware/latido/install.sh cloud-init]\n");
    assert!(!findings().contains("no line that starts"), "{}", findings());
}

#[test]
fn the_command_line_is_where_config_txt_says() {
    for (config, path) in [
        ("", "cmdline.txt"),
        ("os_prefix=current/\n[tryboot]\nos_prefix=new/\n[all]\n", "current/cmdline.txt"),
        ("os_prefix=a-\ncmdline=old\ncmdline=line # the new one", "a-line"),
        ("os_prefix=current/\ncmdline=/top.txt", "top.txt"),
        ("#os_prefix=current/\ncmdline=../../etc/passwd", "cmdline.txt"),
    ] {
        assert_eq!(cmdline_path(config), path, "{config}");
    }
    let mut card = TestCard::new();
    card.boot.insert(CONFIG_TXT, "os_prefix=current/");
    assert!(card.findings(FindingLevel::Note).contains("not seen: current/cmdline.txt"));
}

#[test]
fn a_card_from_an_old_imager_is_recognised() {
    let mut card = TestCard::new();
    card.boot.remove("userconf.txt");
    assert!(!card.findings(FindingLevel::Warning).contains("Imager 2"));
    card.boot.insert(USER_DATA, "#cloud-config\n\n#hostname: raspberrypi\n");
    assert!(card.findings(FindingLevel::Warning).contains("Imager 2"));
}

#[test]
fn a_pi_5_needs_a_program_for_its_pages() {
    for (address, is_loaded) in [(0x1_1000, false), (0x1_0000, true)] {
        // The header of a 32-bit ARM program, and its only segment.
        let words = [0x28_0002, 1, 0, 52, 0, 0, 0x20_0034, 1, 0, 1, 0, address, 0, 84, 84, 5, 4096];
        let head = b"\x7fELF\x01\x01\x01\0\0\0\0\0\0\0\0\0".iter().copied();
        let mut card = TestCard::new();
        card.folder.programs[0].1 =
            head.chain(words.into_iter().flat_map(u32::to_le_bytes)).collect();
        card.board = "not known";
        card.boot.insert("kernel_2712.img", "");
        let findings = card.findings(FindingLevel::Warning);
        assert_eq!(
            (findings.is_empty(), findings.contains("a Pi 5 cannot")),
            (is_loaded, !is_loaded)
        );
    }
}
