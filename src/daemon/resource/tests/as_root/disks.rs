//! Tests of mounts, routes and source addresses. Each runs in its own namespaces.
use super::*;
use crate::native::MountContext;
use crate::{mount, source};
use latido_config::{KindActions, Mount, Route};
use latido_driver::{ActionDeadline, NativeState};
use latido_platform::namespace::new_machine;
use latido_testing::{TempDir, write_script};
use rustix::mount::{MountFlags, MountPropagationFlags, mount_change, mount_remount};
use std::fs;
use std::io::{BufRead, BufReader};
use std::net::UdpSocket;
use std::path::Path;
use std::process::{Child, Command, Stdio};

/// The context of a group's first mount, before its first start.
const ALONE: &MountContext = &MountContext { before: Vec::new(), ran: false };

/// A directory, a disk with a file system on it, and mounts that only this thread sees.
struct Disk {
    dir: TempDir,
    device: String,
}

fn run(command: &str) -> String {
    let done = Command::new("/bin/sh").args(["-c", command]).output().expect("a shell");
    assert!(done.status.success(), "{command}: {done:?}");
    String::from_utf8_lossy(&done.stdout).trim().to_owned()
}

impl Disk {
    fn new(name: &str) -> Disk {
        Disk::with(name, "mkfs.ext4 -q -F", 8 << 20)
    }

    fn btrfs(name: &str) -> Disk {
        Disk::with(name, "mkfs.btrfs -q --mixed", 32 << 20)
    }

    fn with(name: &str, mkfs: &str, size: u64) -> Disk {
        new_machine().expect("these tests need root: run them as root");
        let alone = MountPropagationFlags::PRIVATE | MountPropagationFlags::REC;
        mount_change("/", alone).expect("mounts that nobody else sees");
        let dir = TempDir::new();
        let image = dir.join("image");
        fs::File::create(&image).and_then(|file| file.set_len(size)).expect("an image");
        let image = image.display();
        run(&format!("{mkfs} -L latido-{name} {image}"));
        Disk { device: run(&format!("losetup --find --show {image}")), dir }
    }

    /// A mount on `data`, which does not exist yet.
    fn mount(&self) -> Mount {
        let (directory, device) = (self.dir.join("data"), self.device.clone());
        Mount { directory, device, options: "noatime".into(), ..Mount::default() }
    }

    /// Whether the disk is unmounted in all namespaces. An exclusive open succeeds only in that
    /// case.
    fn is_free(&self) -> bool {
        use rustix::fs::{Mode, OFlags, open};
        open(&*self.device, OFlags::RDONLY | OFlags::EXCL | OFlags::CLOEXEC, Mode::empty()).is_ok()
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        let (data, device) = (self.dir.join("data"), &self.device);
        let script = format!("umount -Rl {}; losetup -d {device}", data.display());
        let _ = Command::new("/bin/sh").args(["-c", &script]).output();
    }
}

fn soon() -> ActionDeadline {
    ActionDeadline::within(Duration::from_secs(3))
}

/// A process that has reported readiness and is killed when the test ends.
struct Holder(Child);

impl Holder {
    fn new(program: &str, args: &[&str]) -> Holder {
        let command = Command::new(program).args(args).stdout(Stdio::piped()).spawn();
        let mut child = command.expect("a process");
        let mut line = String::new();
        let output = child.stdout.take().expect("its output");
        BufReader::new(output).read_line(&mut line).expect("its first line");
        assert_eq!(line, "ready\n");
        Holder(child)
    }

    fn signal_that_ended_it(&mut self) -> Option<i32> {
        std::os::unix::process::ExitStatusExt::signal(&self.0.wait().expect("its end"))
    }
}

impl Drop for Holder {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
fn a_disk_is_mounted_watched_and_unmounted() {
    let disk = Disk::new("disk");
    let it = disk.mount();
    assert_eq!(mount::status(&it, ALONE, soon()), Ok(NativeState::Stopped));
    mount::start(&it, ALONE, soon()).expect("its type is found, and its directory made");
    fs::write(it.directory.join("file"), "data").expect("written");
    assert_eq!(mount::status(&it, ALONE, soon()), Ok(NativeState::Running));
    mount::start(&it, ALONE, soon()).expect("a second start is no error");
    let by_name = Mount { device: "LABEL=latido-disk".into(), ..it.clone() };
    assert_eq!(mount::status(&by_name, ALONE, soon()), Ok(NativeState::Running), "the same disk");

    let other = Mount { device: "tmpfs".into(), fs: Some("tmpfs".into()), ..it.clone() };
    let why = mount::start(&other, ALONE, soon()).expect_err("another one is there");
    assert!(why.contains(&disk.device) && why.contains("umount"), "{why}");
    assert_eq!(mount::status(&other, ALONE, soon()), Ok(NativeState::Stopped));
    mount::stop(&other, ALONE, soon()).expect("it is not there");
    assert_eq!(
        mount::status(&it, ALONE, soon()),
        Ok(NativeState::Running),
        "and the other one stays"
    );
    let twice = Mount { directory: disk.dir.join("twice"), ..it.clone() };
    let why = mount::start(&twice, ALONE, soon()).expect_err("it is mounted elsewhere");
    assert!(why.contains("data") && why.contains("bind"), "{why}");

    // Remount read-only, as the kernel does after disk errors.
    mount_remount(&it.directory, MountFlags::RDONLY, "").expect("read-only");
    let why = mount::status(&it, ALONE, soon()).expect_err("nobody can write to it");
    assert!(why.contains(&disk.device) && why.contains("read-only"), "{why}");
    let meant = Mount { options: "ro".into(), ..it.clone() };
    assert_eq!(
        mount::status(&meant, ALONE, soon()),
        Ok(NativeState::Running),
        "so it is meant to be"
    );

    mount::stop(&it, ALONE, soon()).expect("unmounted");
    assert_eq!(mount::status(&it, ALONE, soon()), Ok(NativeState::Stopped));
    assert!(disk.is_free() && !it.directory.join("file").exists());
    mount::stop(&it, ALONE, soon()).expect("a second stop is no error");
}

#[test]
fn options_are_those_of_the_program_mount() {
    let disk = Disk::new("options");
    for word in ["nouser", "nousers", "norelatime", "nostrictatime", "iversion", "silent"] {
        let it = Mount { options: format!("nodev,{word},commit=7"), ..disk.mount() };
        mount::start(&it, ALONE, soon()).unwrap_or_else(|why| panic!("{word}: {why}"));
        let options = run(&format!("findmnt -no OPTIONS {}", it.directory.display()));
        assert!(options.contains("nodev") && options.contains("commit=7"), "{word}: {options}");
        mount::stop(&it, ALONE, soon()).expect("unmounted");
    }
    let it = Mount { options: "nonsense".into(), ..disk.mount() };
    let why = mount::start(&it, ALONE, soon()).expect_err("nobody knows it");
    assert!(why.contains("unknown option") && disk.is_free(), "{why}");
    let it = Mount { device: format!("/{}", disk.device), ..disk.mount() };
    mount::start(&it, ALONE, soon()).expect("a slash too many makes no share of a disk");
    assert_eq!(mount::status(&it, ALONE, soon()), Ok(NativeState::Running));
}

#[test]
fn a_damaged_disk_is_repaired_before_it_is_mounted_or_refused() {
    let disk = Disk::new("fsck");
    let it = Mount { fsck: true, ..disk.mount() };
    run(&format!("debugfs -w -R 'set_super_value state 2' {}", disk.device));
    mount::start(&it, ALONE, soon()).expect("repaired: exit code 1 of fsck");
    mount::stop(&it, ALONE, soon()).expect("unmounted");
    let state = run(&format!("dumpe2fs -h {} 2>/dev/null | grep state", disk.device));
    assert!(state.ends_with(" clean"), "{state}");
    // Clear the root directory's file type, which fsck does not repair automatically.
    run(&format!("debugfs -w -R 'set_inode_field <2> mode 0' {}", disk.device));
    run(&format!("debugfs -w -R 'set_super_value state 2' {}", disk.device));
    let why = mount::start(&it, ALONE, soon()).expect_err("fsck needs a person");
    assert!(why.contains(&format!("fsck {}", disk.device)), "{why}");
    assert_eq!(mount::status(&it, ALONE, soon()), Ok(NativeState::Stopped));
}

#[test]
fn errors_are_repaired_although_the_journal_has_an_older_superblock() {
    let disk = Disk::new("replay");
    let (it, device, old) =
        (Mount { fsck: true, ..disk.mount() }, &disk.device, disk.dir.join("old"));
    run(&format!(
        "mkfs.ext4 -qF -b 1024 {device} && tune2fs -C 7 {device} &&
         dd if={device} of={old} bs=1024 skip=1 count=1 &&
         printf 'jo\\njw -b 1 {old}\\njc\\nssv state 2\\n' | debugfs -w -f - {device}",
        old = old.display()
    ));
    mount::start(&it, ALONE, soon()).expect("repaired");
    mount::stop(&it, ALONE, soon()).expect("unmounted");
    let mounts = run(&format!("dumpe2fs -h {device} 2>/dev/null | grep '^Mount count'"));
    assert!(mounts.ends_with(" 1"), "a full check resets it: {mounts}");
}

#[test]
fn whatever_keeps_a_disk_busy_is_ended() {
    let disk = Disk::new("busy");
    let it = disk.mount();
    mount::start(&it, ALONE, soon()).expect("mounted");
    let data = it.directory.display().to_string();
    // A nested mount, a mount on top, and a bind mount of a subdirectory.
    fs::create_dir_all(format!("{data}/below")).expect("made");
    fs::create_dir_all(disk.dir.join("part")).expect("made");
    let part = disk.dir.join("part").display().to_string();
    run(&format!("mount -t tmpfs none {data}/below && mount --bind {data}/below/.. {part}"));
    let deaf = format!("trap '' TERM; cd {data}/below; echo ready; while :; do sleep 0.05; done");
    let mut deaf = Holder::new("/bin/sh", &["-c", &deaf]);
    let open = format!("exec 5>{part}/open; echo ready; exec sleep 60");
    let mut open = Holder::new("/bin/sh", &["-c", &open]);
    let mut apart = container();
    run(&format!("mount -t tmpfs over {data}"));
    let why = mount::status(&it, ALONE, soon()).expect_err("it is hidden");
    assert!(why.contains("mounted over"), "{why}");

    let begin = Instant::now();
    mount::stop(&it, ALONE, soon()).expect("unmounted in time");
    assert!(begin.elapsed() < Duration::from_secs(3));
    assert!(disk.is_free(), "also in the container");
    assert_eq!(deaf.signal_that_ended_it(), Some(libc::SIGKILL), "it did not listen");
    assert_eq!(open.signal_that_ended_it(), Some(libc::SIGTERM), "it was asked first");
    assert_eq!(apart.0.try_wait().expect("asked"), None, "it had nothing open there");
    let left = fs::read_to_string("/proc/thread-self/mountinfo").expect("the mounts");
    assert!(!left.contains(&data) && !left.contains(&part), "{left}");
}

#[test]
fn a_directory_is_shown_elsewhere_and_its_disk_stays() {
    let disk = Disk::new("bind");
    let first = disk.mount();
    mount::start(&first, ALONE, soon()).expect("mounted");
    let www = first.directory.join("www");
    fs::create_dir(&www).expect("made");
    fs::write(www.join("index"), "hello").expect("written");
    let second = Mount {
        directory: disk.dir.join("www"),
        device: www.display().to_string(),
        options: "bind".into(),
        ..Mount::default()
    };
    assert_eq!(mount::status(&second, ALONE, soon()), Ok(NativeState::Stopped));
    mount::start(&second, ALONE, soon()).expect("shown");
    assert_eq!(mount::status(&second, ALONE, soon()), Ok(NativeState::Running));
    assert!(Path::new(&second.directory).join("index").exists());
    mount::stop(&second, ALONE, soon()).expect("unmounted");
    assert_eq!(mount::status(&second, ALONE, soon()), Ok(NativeState::Stopped));
    assert_eq!(mount::status(&first, ALONE, soon()), Ok(NativeState::Running));
    mount::stop(&first, ALONE, soon()).expect("unmounted");
}

/// A container, which keeps its copies of the mounts after ours are unmounted.
fn container() -> Holder {
    let apart = ["--mount", "--propagation", "private", "sh", "-c", "echo ready; exec sleep 60"];
    Holder::new("unshare", &apart)
}

#[test]
fn btrfs_is_refused_when_mounted_elsewhere_and_unmounted_everywhere() {
    let disk = Disk::btrfs("btrfs");
    let it = disk.mount();
    let other = disk.dir.join("other").display().to_string();
    let mount_other = format!("mkdir -p {other} && mount {} {other}", disk.device);
    run(&mount_other);
    let why = mount::start(&it, ALONE, soon()).expect_err("it is mounted elsewhere");
    assert!(why.contains(&other), "{why}");
    mount::stop(&it, ALONE, soon()).expect("it was not mounted");
    run(&format!("umount {other}"));

    mount::start(&it, ALONE, soon()).expect("mounted");
    run(&mount_other);
    let _container = container();
    mount::stop(&it, ALONE, soon()).expect("unmounted");
    assert!(disk.is_free());
}

#[test]
fn a_group_mounts_several_subvolumes_of_its_disk() {
    let disk = Disk::btrfs("subvolumes");
    let first = disk.mount();
    mount::start(&first, ALONE, soon()).expect("mounted");
    run(&format!("btrfs subvolume create {}/mail", first.directory.display()));
    let (directory, options) = (disk.dir.join("mail"), "subvol=mail".to_owned());
    let second = Mount { directory, options, ..first.clone() };
    let after = &MountContext { before: vec![first.directory.clone()], ran: true };
    mount::start(&second, after, soon()).expect("the group has the disk");
    mount::stop(&second, after, soon()).expect("unmounted");
    assert_eq!(mount::status(&second, after, soon()), Ok(NativeState::Stopped));
    assert_eq!(
        mount::status(&first, ALONE, soon()),
        Ok(NativeState::Running),
        "its restart leaves that alone"
    );
    mount::stop(&first, ALONE, soon()).expect("unmounted");
    assert!(disk.is_free());
}

#[test]
fn a_disk_is_not_stopped_while_a_container_has_it() {
    for disk in [Disk::new as fn(&str) -> Disk, Disk::btrfs] {
        let disk = disk("container");
        let it = disk.mount();
        mount::start(&it, ALONE, soon()).expect("mounted");
        let _container = container();
        // Simulate a manual unmount, or a stop that failed halfway.
        run(&format!("umount {}", it.directory.display()));
        let ran = &MountContext { ran: true, ..MountContext::default() };
        let why = mount::status(&it, ran, soon()).expect_err("the kernel still writes to it");
        assert!(why.contains("still mounted"), "{why}");
        mount::stop(&it, ran, soon()).expect("unmounted");
        assert!(disk.is_free());
        assert_eq!(mount::status(&it, ran, soon()), Ok(NativeState::Stopped));
    }
}

#[test]
fn a_mount_that_only_reports_success_has_failed() {
    let disk = Disk::new("nofail");
    // Behaves like mount.nfs with `bg` when its server does not respond.
    let (helper, reported) = (disk.dir.join("mount.away"), disk.dir.join("told"));
    write_script(&helper, &format!("#!/bin/sh\necho \"$@\" >{}\n", reported.display()));
    run(&format!("mount -t tmpfs none /sbin && cp {} /sbin", helper.display()));
    let (device, options) = ("nas:/export".to_owned(), "bg,hard".to_owned());
    let it = Mount { device, fs: Some("away".into()), options, ..disk.mount() };
    let started = mount::start(&it, ALONE, soon());
    run("umount /sbin");
    assert!(started.as_ref().is_err_and(|why| why.contains("nothing is mounted")), "{started:?}");
    let reported = fs::read_to_string(reported).expect("the helper was called");
    assert!(reported.contains("fg,hard") && !reported.contains("bg"), "{reported}");
}

fn to(text: &str) -> Route {
    let mut words = text.split(' ');
    let network = words.next().and_then(|network| network.split_once('/'));
    let to = network.map(|(network, bits)| (ip(network), bits.parse().expect("a number")));
    let mut route =
        Route { to, via: None, dev: None, metric: None, src: None, table: None, drops: None };
    while let (Some(word), Some(value)) = (words.next(), words.next()) {
        match word {
            "via" => route.via = Some(ip(value)),
            "dev" => route.dev = Some(value.to_owned()),
            "metric" => route.metric = value.parse().ok(),
            "src" => route.src = Some(ip(value)),
            "table" => route.table = value.parse().ok(),
            other => panic!("{other}"),
        }
    }
    assert_eq!(route.text(), text);
    route
}

#[test]
fn a_route_is_there_while_its_group_is() {
    let mut lab = Lab::new();
    for (text, towards, gateway) in [
        ("10.8.0.0/24 via 192.168.7.2", "10.8.0.9", Some("192.168.7.2")),
        (
            "default via 192.168.7.3 dev veth0 src 192.168.7.1 metric 50",
            "9.9.9.9",
            Some("192.168.7.3"),
        ),
        ("10.9.0.0/16 dev veth0", "10.9.9.9", None),
        ("fd00:9::/64 via fd00:7::2 dev veth0", "fd00:9::9", Some("fd00:7::2")),
    ] {
        let it = to(text);
        assert_eq!(it.is_running(), Ok(false), "{text}");
        it.stop().expect("not there is no error");
        it.start().expect("added");
        it.start().expect("twice is no error");
        assert_eq!(it.is_running(), Ok(true), "{text}");
        let route = lab.socket.route_to(ip(towards), None).expect("asked").expect("there");
        assert_eq!((route.index, route.gateway), (lab.veth, gateway.map(ip)), "{text}");
        it.stop().expect("removed");
        assert_eq!(it.is_running(), Ok(false), "{text}");
        assert_eq!(lab.socket.route_to(ip(towards), None).expect("asked"), None, "{text}");
    }
    // A route in a separate table only affects traffic directed to that table.
    let it = to("10.8.0.0/24 via 192.168.7.2 table 1000");
    it.start().expect("added");
    assert_eq!(it.is_running(), Ok(true));
    assert_eq!(lab.socket.route_to(ip("10.8.0.9"), None).expect("asked"), None);

    // The machine's own route is left alone, as is a replacement added by another program.
    lab.socket.add_default_route(ip("192.168.7.254"), lab.veth).expect("added");
    let it = to("default via 192.168.7.3");
    let why = it.start().expect_err("there is one");
    assert!(why.contains("via 192.168.7.254 dev veth0") && why.contains("metric"), "{why}");
    assert_eq!(it.is_running(), Ok(false));
    it.stop().expect("not ours");
    let route = lab.socket.route_to(ip("9.9.9.9"), None).expect("asked").expect("there");
    assert_eq!(route.gateway, Some(ip("192.168.7.254")));
    let why = to("10.8.0.0/24 via 172.16.0.1").start().expect_err("not on a network");
    assert!(why.contains("must be on a local network"), "{why}");
}

/// The source address that a connection to `towards` would use.
fn source_to(towards: &str) -> IpAddr {
    let any = if ip(towards).is_ipv4() { "0.0.0.0:0" } else { "[::]:0" };
    let socket = UdpSocket::bind(any).expect("a socket");
    socket.connect((ip(towards), 9)).expect("a route");
    socket.local_addr().expect("bound").ip()
}

/// The routes of an address family, without the table `local`: the kernel adds each IPv6 address
/// there later, after duplicate address detection.
fn routes_to_others(lab: &mut Lab, family: IpAddr) -> Vec<netlink::TableRoute> {
    const LOCAL: u32 = 255;
    let mut routes = lab.socket.routes(family.is_ipv4()).expect("a list");
    routes.retain(|route| route.table() != LOCAL);
    routes
}

#[test]
fn connections_come_from_the_groups_address_while_the_group_is_here() {
    let mut lab = Lab::new();
    for (own, moves, gateway, towards) in [
        ("192.168.7.1", "192.168.7.20", "192.168.7.254", "9.9.9.9"),
        ("fd00:7::1", "fd00:7::20", "fd00:7::254", "2001:db8::9"),
    ] {
        let it = ip(moves);
        let why = source::start(it).expect_err("there is no default route");
        assert!(why.contains("default route can use"), "{why}");
        lab.socket.add_default_route(ip(gateway), lab.veth).expect("added");
        let why = source::start(it).expect_err("there is no such address");
        assert!(why.contains(&format!("address = \"{moves}\"")), "{why}");
        assert_eq!(source::status(it), Ok(NativeState::Stopped));
        let mut address = netlink::IfAddress::new(lab.veth, it, if it.is_ipv4() { 24 } else { 64 });
        address.flags = netlink::Flags::NODAD;
        lab.socket.add_address(&address).expect("added");
        let usual = source_to(towards);
        let before = routes_to_others(&mut lab, it);

        source::start(it).expect("set");
        source::start(it).expect("twice is no error");
        assert_eq!((source::status(it), source_to(towards)), (Ok(NativeState::Running), it));
        source::stop(it).expect("put back");
        source::stop(it).expect("twice is no error");
        assert_eq!((source::status(it), source_to(towards)), (Ok(NativeState::Stopped), usual));
        assert_eq!(routes_to_others(&mut lab, it), before, "all as it was");

        // A DHCP client sets its route again: the status must not be falsely healthy.
        source::start(it).expect("set");
        let mut renewed = before.iter().find(|route| route.to().1 == 0).expect("there").clone();
        renewed.set_source(Some(ip(own)));
        lab.socket.replace_route(&renewed).expect("changed");
        if it.is_ipv4() {
            // Our copy has the same metric, and was replaced.
            let why = source::status(it).expect_err("it has lost its source");
            assert!(why.contains(moves) && source_to(towards) != it, "{why}");
        } else {
            assert_eq!((source::status(it), source_to(towards)), (Ok(NativeState::Running), it));
        }
        source::start(it).expect("set again");
        assert_eq!((source::status(it), source_to(towards)), (Ok(NativeState::Running), it));

        // The lease expires and the address is removed first: the machine still has a route.
        assert!(lab.socket.delete_address(&address).expect("removed"));
        let way = lab.socket.route_to(ip(towards), None).expect("asked").expect("a default route");
        assert_eq!((way.gateway, source_to(towards)), (Some(ip(gateway)), ip(own)));
        let routes = lab.socket.routes(it.is_ipv4()).expect("a list");
        assert!(routes.iter().all(|route| route.source() != Some(it)), "{routes:?}");
        // The kernel removes an IPv4 copy along with the address. Other routes only lose their
        // source.
        assert_eq!(source::status(it).ok(), it.is_ipv4().then_some(NativeState::Stopped));
        source::stop(it).expect("put back");
        let after = lab.socket.routes(it.is_ipv4()).expect("a list");
        assert!(after.contains(&renewed), "{renewed:?} is not in {after:?}");
        assert_eq!(source::status(it), Ok(NativeState::Stopped));
    }
}
