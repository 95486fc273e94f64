//! The witness's firmware in QEMU.
use std::path::Path;

pub(crate) const QEMU: &str = "qemu-system-arm";

/// The command line of a board with a serial line to each of two nodes. In `dir` are its flash, its
/// log (`defmt`) and the emulator's control socket (`qmp`).
pub(crate) fn command(firmware: &Path, lines: [&Path; 2], dir: &Path) -> Vec<String> {
    let mut command: Vec<String> =
        [QEMU, "-M", "mps2-an385", "-display", "none", "-monitor", "none"]
            .map(str::to_owned)
            .into();
    let mut add = |name: &str, value: String| command.extend([name.to_owned(), value]);
    add("-kernel", firmware.display().to_string());
    add("-chardev", format!("file,id=uart0,path={}", dir.join("defmt").display()));
    for (number, line) in lines.iter().enumerate() {
        add("-chardev", format!("serial,id=uart{},path={}", number + 1, line.display()));
    }
    for number in 0..=lines.len() {
        add("-serial", format!("chardev:uart{number}"));
    }
    let flash = dir.join("flash");
    add("-semihosting-config", format!("enable=on,target=native,arg={}", flash.display()));
    add("-qmp", format!("unix:{},server=on,wait=off", dir.join("qmp").display()));
    command
}
