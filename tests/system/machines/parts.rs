//! The parts of the emulated machines: Debian's kernel and busybox, and this program.
//!
//! apt downloads the packages into `$LATIDO_MACHINES_CACHE` or `target/machines`. It uses separate
//! settings and installs nothing on the host.
use crate::world::PROGRAM;
use std::collections::BTreeMap;
use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::OnceLock;

const KEYRING: &str = "/usr/share/keyrings/debian-archive-keyring.gpg";
const RELEASE: &str = "bookworm";

/// A CPU architecture.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Processor {
    /// x86-64.
    X86,
    /// arm64.
    Arm,
}

/// The downloaded files and the Latido binary for an architecture.
pub(crate) struct Parts {
    /// The kernel image that QEMU boots.
    pub(crate) kernel: PathBuf,
    pub(crate) busybox: PathBuf,
    /// The static release binary.
    pub(crate) program: PathBuf,
    /// The directory with the unpacked packages.
    pub(crate) root: PathBuf,
    /// The kernel version, such as `6.1.0-58-amd64`.
    pub(crate) version: String,
    modules: BTreeMap<String, PathBuf>,
    builtin: String,
}

/// Cargo's target directory.
pub(crate) fn target() -> &'static Path {
    Path::new(PROGRAM).ancestors().nth(2).expect("a target directory")
}

/// The download directory.
pub(crate) fn cache() -> PathBuf {
    std::env::var_os("LATIDO_MACHINES_CACHE")
        .map_or_else(|| target().join("machines"), PathBuf::from)
}

/// Runs a tool, and returns its output or an error message.
pub(crate) fn run(command: &mut Command) -> Result<String, String> {
    let name = command.get_program().to_string_lossy().into_owned();
    let output = command.output().map_err(|error| format!("{name}: {error}; install it"))?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    Err(format!("{name}: {}", String::from_utf8_lossy(&output.stderr).trim()))
}

impl Processor {
    /// Debian's name of the architecture.
    fn debian(self) -> &'static str {
        match self {
            Processor::X86 => "amd64",
            Processor::Arm => "arm64",
        }
    }

    pub(crate) fn qemu(self) -> &'static str {
        match self {
            Processor::X86 => "qemu-system-x86_64",
            Processor::Arm => "qemu-system-aarch64",
        }
    }

    /// Panics if a part is missing, because these tests were requested and must not be skipped.
    pub(crate) fn parts(self) -> &'static Parts {
        static PARTS: [OnceLock<Parts>; 2] = [const { OnceLock::new() }; 2];
        PARTS[self as usize].get_or_init(|| {
            self.fetch().unwrap_or_else(|why| panic!("no emulated {self:?} machine: {why}"))
        })
    }

    fn program(self) -> Result<PathBuf, String> {
        let (triple, alias) = match self {
            Processor::X86 => ("x86_64-unknown-linux-musl", "release-musl"),
            Processor::Arm => ("aarch64-unknown-linux-musl", "release-pi"),
        };
        let path = target().join(triple).join("release/latido");
        let text = || format!("no program at {}: `cargo {alias}`, or `./test`", path.display());
        path.exists().then(|| path.clone()).ok_or_else(text)
    }

    fn fetch(self) -> Result<Parts, String> {
        let program = self.program()?;
        let package = if self == Processor::X86 { "qemu-system-x86" } else { "qemu-system-arm" };
        run(Command::new(self.qemu()).arg("--version"))
            .map_err(|why| format!("{why} (Debian: apt install {package})"))?;
        let apt = Apt { home: cache().join(self.debian()), debian: self.debian() };
        let root = apt.home.join("root");
        if !root.exists() {
            apt.update()?;
            let image = apt.newest(&format!("linux-image-{}", self.debian()))?;
            apt.unpack(&[&image, "busybox-static"], &root)?;
        }
        let fail = |error: std::io::Error| format!("{}: {error}", root.display());
        let boot = fs::read_dir(root.join("boot")).map_err(fail)?.flatten();
        let mut names = boot.map(|entry| entry.file_name().to_string_lossy().into_owned());
        // The directory may also contain the decompressed kernel.
        let kernel_of = |name: String| {
            let version = name.strip_prefix("vmlinuz-")?.to_owned();
            root.join("lib/modules").join(&version).exists().then_some(version)
        };
        let version = names.find_map(kernel_of);
        let version = version.ok_or("apt has fetched no kernel")?;
        let image = root.join("boot").join(format!("vmlinuz-{version}"));
        let kernel = if self == Processor::X86 { bare_kernel(&image)? } else { image };
        let folder = root.join("lib/modules").join(&version);
        let mut modules = BTreeMap::new();
        find_modules(&folder.join("kernel"), &mut modules);
        let builtin = fs::read_to_string(folder.join("modules.builtin")).map_err(fail)?;
        let busybox = root.join("bin/busybox");
        Ok(Parts { kernel, busybox, program, root, version, modules, builtin })
    }
}

/// apt with a private state directory, for any architecture.
pub(crate) struct Apt {
    home: PathBuf,
    debian: &'static str,
}

impl Apt {
    /// The instance for amd64, which is also used to build modules.
    pub(crate) fn for_pc() -> Apt {
        let debian = Processor::X86.debian();
        Apt { home: cache().join(debian), debian }
    }

    fn command(&self, program: &str) -> Command {
        let home = self.home.join("apt");
        let mut command = Command::new(program);
        command.current_dir(&self.home).arg("-q");
        for option in [
            format!("APT::Architecture={}", self.debian),
            format!("APT::Architectures={}", self.debian),
            format!("Dir::Etc::sourcelist={}", home.join("sources.list").display()),
            "Dir::Etc::sourceparts=-".to_owned(),
            "Dir::State::status=/dev/null".to_owned(),
            format!("Dir::State={}", home.display()),
            format!("Dir::Cache={}", home.display()),
        ] {
            command.args(["-o", &option]);
        }
        command
    }

    fn update(&self) -> Result<(), String> {
        if !Path::new(KEYRING).exists() {
            return Err(format!("no {KEYRING}: install debian-archive-keyring"));
        }
        let home = self.home.join("apt");
        let fail = |error: std::io::Error| format!("{}: {error}", home.display());
        for folder in ["lists/partial", "archives/partial"] {
            fs::create_dir_all(home.join(folder)).map_err(fail)?;
        }
        let at = format!("deb [signed-by={KEYRING}] http://deb.debian.org");
        let list =
            format!("{at}/debian {RELEASE} main\n{at}/debian-security {RELEASE}-security main\n");
        fs::write(home.join("sources.list"), list).map_err(fail)?;
        run(self.command("apt-get").arg("update")).map(drop)
    }

    /// The package that a metapackage depends on.
    fn newest(&self, package: &str) -> Result<String, String> {
        let depends = run(self.command("apt-cache").args(["depends", package]))?;
        let newest = depends.lines().find_map(|line| line.trim().strip_prefix("Depends: "));
        newest.map(str::to_owned).ok_or_else(|| format!("apt knows no {package}"))
    }

    /// Downloads packages and unpacks them into `root`, which appears only once it is complete.
    pub(crate) fn unpack(&self, packages: &[&str], root: &Path) -> Result<(), String> {
        let fail = |error: std::io::Error| format!("{}: {error}", root.display());
        let half = root.with_extension("part");
        run(self.command("apt-get").arg("download").args(packages))?;
        let files = fs::read_dir(&self.home).map_err(fail)?.flatten().map(|entry| entry.path());
        for package in files.filter(|path| path.extension().is_some_and(|end| end == "deb")) {
            run(Command::new("dpkg-deb").arg("-x").arg(&package).arg(&half))?;
            fs::remove_file(&package).map_err(fail)?;
        }
        fs::rename(&half, root).map_err(fail)
    }
}

/// Decompresses the kernel, which shortens the boot from 6 s to 2 s.
fn bare_kernel(image: &Path) -> Result<PathBuf, String> {
    const XZ: &[u8] = b"\xfd7zXZ\0";
    let path = image.with_extension("elf");
    if path.exists() {
        return Ok(path);
    }
    let bytes = fs::read(image).map_err(|error| error.to_string())?;
    let start = bytes.windows(XZ.len()).position(|part| part == XZ).ok_or("no xz in vmlinuz")?;
    let mut child = Command::new("xz")
        .args(["--decompress", "--stdout", "--single-stream"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .map_err(|error| format!("xz: {error}; install xz-utils"))?;
    let mut stdin = child.stdin.take().ok_or("no pipe")?;
    let feed = std::thread::spawn(move || stdin.write_all(&bytes[start..]));
    let output = child.wait_with_output().map_err(|error| error.to_string())?;
    // Ignore errors: the data after the kernel is not part of the xz stream.
    let _ = feed.join();
    if !output.stdout.starts_with(b"\x7fELF") {
        return Err("the kernel could not be unpacked".to_owned());
    }
    fs::write(&path, output.stdout).map_err(|error| error.to_string())?;
    Ok(path)
}

/// Collects the modules by name. The kernel treats `-` and `_` alike.
fn find_modules(folder: &Path, found: &mut BTreeMap<String, PathBuf>) {
    for path in fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()) {
        if path.is_dir() {
            find_modules(&path, found);
        } else if let Some(name) =
            path.file_name().and_then(|name| name.to_str()?.strip_suffix(".ko"))
        {
            found.insert(name.replace('-', "_"), path.clone());
        }
    }
}

impl Parts {
    /// Adds a driver's module after its dependencies. Built-in drivers are skipped.
    pub(crate) fn driver(&self, name: &str, found: &mut Vec<PathBuf>) {
        let own = Path::new(name).is_absolute().then(|| PathBuf::from(name));
        let name = name.replace('-', "_");
        let Some(path) = own.or_else(|| self.modules.get(&name).cloned()) else {
            let is_built_in = self.builtin.replace('-', "_").contains(&format!("/{name}.ko"));
            assert!(is_built_in, "kernel {} has no driver {name}", self.version);
            return;
        };
        if found.contains(&path) {
            return;
        }
        const NEEDS: &[u8] = b"\0depends=";
        let bytes = fs::read(&path).expect("a module");
        let at = bytes.windows(NEEDS.len()).position(|part| part == NEEDS);
        let needs = at.map_or(&[][..], |at| &bytes[at + NEEDS.len()..]);
        let end = needs.iter().position(|byte| *byte == 0).unwrap_or(0);
        for need in String::from_utf8_lossy(&needs[..end]).split(',').filter(|one| !one.is_empty())
        {
            self.driver(need, found);
        }
        found.push(path);
    }
}
