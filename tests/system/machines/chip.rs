//! The kernel module gpio-sim. Debian does not ship it, so it is built once from Debian's source.
//! Nothing is installed.
use super::machine::Machine;
use super::parts::{Apt, Processor, cache, run};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The number of GPIO lines on the chip.
const LINES: u32 = 8;
/// The sysfs prefix through which tests read and drive the lines.
const WORLD: &str = "/sys/devices/platform/gpio-sim.0/gpiochip*/sim_gpio";

/// Builds the `gpio-sim` kernel module for an emulated PC, and returns its path.
pub(crate) fn module() -> String {
    let folder = cache().join("gpio-sim");
    build(&folder).unwrap_or_else(|why| panic!("no simulated GPIO chip: {why}"));
    folder.join("gpio-sim.ko").display().to_string()
}

fn build(folder: &Path) -> Result<(), String> {
    if folder.join("gpio-sim.ko").exists() {
        return Ok(());
    }
    let version = &Processor::X86.parts().version;
    let common = format!("{}-common", version.trim_end_matches("-amd64"));
    let series: Vec<&str> = version.splitn(3, '.').take(2).collect();
    let series = series.join(".");
    let (source, root) = (format!("linux-source-{series}"), folder.with_extension("root"));
    if !root.exists() {
        let headers = [version, &common].map(|name| format!("linux-headers-{name}"));
        let kbuild = format!("linux-kbuild-{series}");
        Apt::for_pc().unpack(&[&headers[0], &headers[1], &kbuild, &source], &root)?;
    }
    let fail = |error: std::io::Error| format!("{}: {error}", folder.display());
    fs::create_dir_all(folder).map_err(fail)?;
    let parts = ["drivers/gpio/gpiolib.h", "drivers/gpio/gpio-sim.c", "kernel/irq/irq_sim.c"];
    run(Command::new("tar")
        .arg("-xJf")
        .arg(root.join("usr/src").join(format!("{source}.tar.xz")))
        .arg("-C")
        .arg(folder)
        .args(["--transform", "s:.*/::"])
        .args(parts.map(|part| format!("{source}/{part}"))))?;
    // A source file of a multi-file module cannot have the module's name.
    fs::rename(folder.join("gpio-sim.c"), folder.join("chip.c")).map_err(fail)?;
    // The kernel has irq_sim only if it was built with gpio-sim. Replace the function that is not
    // exported to modules with an equivalent.
    let interrupts = folder.join("irq_sim.c");
    let text = fs::read_to_string(&interrupts).map_err(fail)?;
    let text = text.replace("handle_simple_irq(irq_to_desc(irqnum))", "generic_handle_irq(irqnum)");
    fs::write(interrupts, text).map_err(fail)?;
    let parts = "obj-m := gpio-sim.o\ngpio-sim-y := chip.o irq_sim.o\n";
    fs::write(folder.join("Kbuild"), parts).map_err(fail)?;
    let sources = root.join("usr/src");
    let headers = sources.join(format!("linux-headers-{version}"));
    let makefile = sources.join(format!("linux-headers-{common}")).join("Makefile");
    fs::write(headers.join("Makefile"), format!("include {}\n", makefile.display()))
        .map_err(fail)?;
    let module = format!("M={}", absolute(folder)?.display());
    run(Command::new("make").args(["-s", "-C"]).arg(headers).args([&module, "modules"]))
        .map(drop)
        .map_err(|why| format!("{why} (Debian: apt install make gcc-12 libelf1)"))
}

fn absolute(path: &Path) -> Result<PathBuf, String> {
    path.canonicalize().map_err(|error| format!("{}: {error}", path.display()))
}

/// Shell commands that create `gpiochip0` with eight lines.
pub(crate) fn script() -> String {
    let chip = "/sys/kernel/config/gpio-sim/chip";
    format!("mkdir -p {chip}/bank\necho {LINES} >{chip}/bank/num_lines\necho 1 >{chip}/live\n")
}

/// The shell command that prints the level of a line.
pub(crate) fn read(line: u32) -> String {
    format!("cat {WORLD}{line}/value")
}

/// The shell command that pulls a line up or down.
pub(crate) fn resistor(line: u32, up: bool) -> String {
    let way = if up { "pull-up" } else { "pull-down" };
    format!("echo {way} >$(echo {WORLD}{line})/pull")
}

/// Reads the level of a line from outside the chip.
pub(crate) fn level(machine: &Machine, line: u32) -> bool {
    machine.run(&read(line)).1 == "1"
}

/// Pulls a line up or down from outside the chip.
pub(crate) fn pull(machine: &Machine, line: u32, up: bool) {
    let (code, said) = machine.run(&resistor(line, up));
    assert_eq!(code, 0, "{said}");
}
