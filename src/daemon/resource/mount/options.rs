//! Conversion of mount(8) options to the flags and the data string of mount(2).
use rustix::mount::MountFlags;
use std::ffi::CString;

/// The flag that each option sets or clears.
const FLAGS: [(&str, MountFlags, bool); 20] = [
    ("ro", MountFlags::RDONLY, true),
    ("rw", MountFlags::RDONLY, false),
    ("noatime", MountFlags::NOATIME, true),
    ("atime", MountFlags::NOATIME, false),
    ("nodiratime", MountFlags::NODIRATIME, true),
    ("diratime", MountFlags::NODIRATIME, false),
    ("relatime", MountFlags::RELATIME, true),
    ("strictatime", MountFlags::STRICTATIME, true),
    ("lazytime", MountFlags::LAZYTIME, true),
    ("nolazytime", MountFlags::LAZYTIME, false),
    ("nodev", MountFlags::NODEV, true),
    ("dev", MountFlags::NODEV, false),
    ("noexec", MountFlags::NOEXEC, true),
    ("exec", MountFlags::NOEXEC, false),
    ("nosuid", MountFlags::NOSUID, true),
    ("suid", MountFlags::NOSUID, false),
    ("nosymfollow", MountFlags::NOSYMFOLLOW, true),
    ("sync", MountFlags::SYNCHRONOUS, true),
    ("async", MountFlags::SYNCHRONOUS, false),
    ("dirsync", MountFlags::DIRSYNC, true),
];
/// Options that matter only in /etc/fstab.
const FOR_OTHERS: [&str; 5] = ["defaults", "auto", "noauto", "nofail", "_netdev"];
/// Options that only mount(8) implements.
const FOR_PROGRAM: [&str; 21] = [
    "loop",
    "offset",
    "sizelimit",
    "bind",
    "rbind",
    "move",
    "remount",
    "user",
    "users",
    "owner",
    "group",
    "helper",
    "uhelper",
    "private",
    "rprivate",
    "shared",
    "rshared",
    "slave",
    "rslave",
    "unbindable",
    "runbindable",
];

/// The flags and data for mount(2); `None` if an option requires mount(8).
pub(super) fn for_the_call(options: &str) -> Option<(MountFlags, CString)> {
    let (mut flags, mut data) = (MountFlags::empty(), Vec::new());
    for word in options.split(',').map(str::trim).filter(|word| !word.is_empty()) {
        let key = word.split('=').next().unwrap_or(word);
        if FOR_PROGRAM.contains(&key) || word.starts_with("X-") || word.contains('"') {
            return None;
        }
        match FLAGS.iter().find(|(name, ..)| *name == word) {
            Some((_, flag, on)) => flags.set(*flag, *on),
            None if FOR_OTHERS.contains(&word) || word.starts_with("x-") || key == "comment" => {}
            None => data.push(word),
        }
    }
    Some((flags, CString::new(data.join(",")).ok()?))
}

/// Replaces `bg` with `fg`. With `bg`, nfs(5) reports success when the server does not answer, and
/// mounts later, when the group may be running on another node.
pub(super) fn in_foreground(options: &str) -> String {
    let words = options.split(',').map(|word| if word.trim() == "bg" { "fg" } else { word });
    words.collect::<Vec<_>>().join(",")
}

/// Whether the options request a read-only mount.
pub(super) fn only_read(options: &str) -> bool {
    let last = options.split(',').map(str::trim).rfind(|word| matches!(*word, "ro" | "rw"));
    last == Some("ro")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_become_flags_or_are_left_to_the_file_system() {
        let read = |text| for_the_call(text).map(|(flags, data)| (flags, data.into_string()));
        let data = |text: &str| Ok(text.to_owned());
        assert_eq!(read(""), Some((MountFlags::empty(), data(""))));
        let flags = MountFlags::NOATIME | MountFlags::NODEV;
        let text = "defaults, noatime,errors=remount-ro,ro,nodev,rw,x-systemd.automount,discard";
        assert_eq!(read(text), Some((flags, data("errors=remount-ro,discard"))));
        for text in ["loop", "noatime,offset=512", "bind,ro", "X-mount.subdir=a", "context=\"a,b\""]
        {
            assert_eq!(read(text), None, "{text} is for the program");
        }
        assert!(only_read("noatime,ro") && only_read("rw,ro"));
        assert!(!only_read("errors=remount-ro") && !only_read("ro,rw") && !only_read(""));
    }
}
