//! Tests of `latido doctor`.
use super::*;
use crate::board::named;
use latido_testing::TempDir;

/// A mock machine: a directory tree of system files.
struct Machine(TempDir);

impl Machine {
    fn new() -> Machine {
        Machine(TempDir::new())
    }

    fn file(&self, path: &str, text: &str) {
        let path = self.0.join(path);
        fs::create_dir_all(path.parent().expect("below the root")).expect("a directory");
        fs::write(path, text).expect("written");
    }

    /// The findings on a topic: their highest severity and their texts.
    fn findings_on(&self, board: &str, topic: &str) -> (FindingLevel, String) {
        let profile = named(board).expect("known");
        let found = look(&self.0, Some(&profile), None);
        let about = found.iter().filter(|finding| finding.topic == topic);
        let level = about.clone().map(|finding| finding.level).max().expect("looked at");
        assert!(about.clone().all(|one| one.level == FindingLevel::Good || !one.fix.is_empty()));
        let texts: Vec<&str> = about.map(|finding| finding.what.as_str()).collect();
        (level, texts.join("\n"))
    }
}

#[test]
fn a_pi_as_it_comes_has_a_console_on_its_line_and_init_on_its_watchdog() {
    let pi = Machine::new();
    pi.file("proc/device-tree/model", "Raspberry Pi 4 Model B Rev 1.4\0");
    assert_eq!(
        pi.findings_on("pi-4", "serial").0,
        FindingLevel::Note,
        "no line without enable_uart"
    );
    pi.file("dev/serial0", "");
    pi.file("proc/cmdline", "console=serial0,115200 console=tty1 root=/dev/mmcblk0p2\n");
    pi.file("boot/firmware/config.txt", "enable_uart=1\n");
    let (level, text) = pi.findings_on("pi-4", "serial");
    assert!(level == FindingLevel::Fault && text.contains("kernel's console (serial0)"), "{text}");
    let (level, text) = pi.findings_on("pi-4", "boot");
    assert!(
        level == FindingLevel::Warning && text.ends_with("is missing: dtoverlay=disable-bt"),
        "{text}"
    );

    pi.file("sys/class/watchdog/watchdog0/identity", "Broadcom BCM2835 Watchdog timer\n");
    pi.file("dev/watchdog0", "");
    pi.file("proc/1/comm", "systemd\n");
    fs::create_dir_all(pi.0.join("proc/1/fd")).expect("a directory");
    let watchdog = fs::canonicalize(pi.0.join("dev/watchdog0")).expect("there");
    std::os::unix::fs::symlink(watchdog, pi.0.join("proc/1/fd/9")).expect("a link");
    let (level, text) = pi.findings_on("pi-4", "watchdog");
    assert!(level == FindingLevel::Warning && text.contains("held by init"), "{text}");
}

#[test]
fn a_prepared_pi_is_good() {
    let pi = Machine::new();
    pi.file("proc/device-tree/model", "Raspberry Pi 4 Model B Rev 1.4\0");
    pi.file("dev/serial0", "");
    pi.file("dev/watchdog0", "");
    pi.file("proc/cmdline", "console=tty1 root=/dev/mmcblk0p2\n");
    pi.file("boot/firmware/config.txt", "enable_uart=1 # pins\ndtoverlay=disable-bt\n");
    pi.file("sys/class/watchdog/watchdog0/identity", "Broadcom BCM2835 Watchdog timer\n");
    pi.file("sys/devices/platform/soc/soc:firmware/get_throttled", "0\n");
    pi.file("proc/mounts", "/dev/mmcblk0p2 / ext4 rw,noatime 0 0\n");
    for topic in ["board", "serial", "boot", "watchdog", "power", "storage"] {
        let (level, text) = pi.findings_on("pi-4", topic);
        assert_eq!(level, FindingLevel::Good, "{topic}: {text}");
    }
}

#[test]
fn logins_weak_supplies_and_worn_cards_are_found() {
    let pi = Machine::new();
    pi.file("dev/serial0", "");
    pi.file("etc/systemd/system/getty.target.wants/serial-getty@ttyAMA0.service", "");
    let (level, text) = pi.findings_on("pi-4", "serial");
    assert!(level == FindingLevel::Fault && text.contains("serial-getty@ttyAMA0"), "{text}");

    pi.file("sys/devices/platform/soc/soc:firmware/get_throttled", "50005\n");
    let (level, text) = pi.findings_on("pi-4", "power");
    assert!(level == FindingLevel::Fault && text == "now the voltage is too low, it is throttled");
    pi.file("sys/devices/platform/soc/soc:firmware/get_throttled", "50000\n");
    let (level, text) = pi.findings_on("pi-4", "power");
    assert!(level == FindingLevel::Warning && text.starts_with("since boot"), "{text}");

    pi.file("sys/block/mmcblk0/device/life_time", "0x09 0x01\n");
    pi.file("proc/mounts", "/dev/mmcblk0p2 / ext4 ro,noatime,errors=remount-ro 0 0\n");
    let (level, text) = pi.findings_on("pi-4", "storage");
    assert!(level == FindingLevel::Fault && text.contains("read-only"), "{text}");
    assert!(text.contains("used 90 % of its life"), "{text}");
}

#[test]
fn a_laptop_that_sleeps_when_it_is_closed_is_no_node() {
    let laptop = Machine::new();
    laptop.file("proc/acpi/button/lid/LID0/state", "state: open\n");
    assert_eq!(laptop.findings_on("x86-laptop", "sleep").0, FindingLevel::Fault);
    laptop.file("etc/systemd/logind.conf", "[Login]\nHandleLidSwitch=ignore\n");
    assert_eq!(laptop.findings_on("x86-laptop", "sleep").0, FindingLevel::Good);
    laptop.file("sys/class/net/wlan0/wireless/link", "");
    let (level, text) = laptop.findings_on("x86-laptop", "network");
    assert!(level == FindingLevel::Warning && text.contains("wlan0 is Wi-Fi"), "{text}");
}

#[test]
fn a_card_that_is_only_mounted_is_judged_by_its_files() {
    let card = TempDir::new();
    let boot = card.join("boot/firmware");
    std::fs::create_dir_all(&boot).expect("made");
    let wanted = "enable_uart=1\ndtoverlay=disable-bt\n";
    let profile = crate::board::named("pi-4").expect("known");
    for (line, config, level) in [
        ("console=serial0,115200 console=tty1", wanted, FindingLevel::Fault),
        ("console=tty1", "arm_64bit=1\n", FindingLevel::Warning),
        ("console=tty1", wanted, FindingLevel::Good),
    ] {
        std::fs::write(boot.join("cmdline.txt"), line).expect("written");
        std::fs::write(boot.join("config.txt"), config).expect("written");
        let found = look(&card, Some(&profile), None);
        let of_uart = found.iter().filter(|it| ["serial", "boot"].contains(&it.topic));
        assert_eq!(of_uart.map(|finding| finding.level).max(), Some(level), "{found:?}");
    }
    assert_eq!(detect(&card), (None, None), "it may be for anything");
}

#[test]
fn a_pi_without_a_serial_link_is_told_what_its_uart_needs() {
    let pi = Machine::new();
    pi.file("proc/sys/kernel/hostname", "pi\n");
    pi.file("boot/firmware/config.txt", "dtparam=audio=on\n");
    pi.file("boot/firmware/cmdline.txt", "console=serial0,115200 console=tty1\n");
    pi.file("latido.toml", LAN_ONLY);
    let config = latido_config::load_draft(&pi.0.join("latido.toml"), "pi").config.expect("valid");
    let found = look(&pi.0, crate::board::named("pi-5").ok().as_ref(), Some(&config));
    let fix = &found.iter().find(|it| it.topic == "serial").expect("a note").fix;
    for words in ["/dev/ttyAMA0", "add dtparam=uart0=on", "remove console=serial0", "pin 8"] {
        assert!(fix.contains(words), "{fix}");
    }
}

const LAN_ONLY: &str = "cluster = { name = 'site', nodes = ['pi', 'laptop'] }
quorum.rule = 'assume-dead'
keys.file = 'keys'
link = [{ udp = 'broadcast', interface = 'eth0' }]
group = [{ name = 'web', resources = [{ address = '192.168.0.20/24' }] }]";

#[test]
fn names_that_cloud_init_will_forget_are_reported() {
    let pi = Machine::new();
    let (header, line) = ("# 'manage_etc_hosts' as True.\n", "192.168.0.2 laptop\n");
    pi.file("proc/sys/kernel/hostname", "raspberrypi\n");
    pi.file("etc/hosts", &format!("{header}127.0.1.1 pi pi\n{line}"));
    pi.file("etc/cloud/templates/hosts.debian.tmpl", "127.0.1.1 {{fqdn}} {{hostname}}\n");
    assert!(pi.findings_on("pi-4", "name").1.contains("without `192.168.0.2 laptop`"));
    pi.file("etc/cloud/templates/hosts.debian.tmpl", line);
    assert!(!pi.findings_on("pi-4", "name").1.contains("cloud-init"));
}

#[test]
fn a_console_on_the_built_in_port_of_a_pc_does_not_disturb_its_adapter() {
    let pc = Machine::new();
    pc.file("dev/ttyUSB0", "");
    for (console, disturbs) in [("ttyS0", false), ("ttyUSB0", true)] {
        pc.file("proc/cmdline", &format!("console={console},115200\n"));
        let (_, text) = pc.findings_on("x86-laptop", "serial");
        assert_eq!(text.contains("kernel's console"), disturbs, "{text}");
    }
}
