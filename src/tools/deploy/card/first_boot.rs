//! The installation of a node's folder on its own machine.
//!
//! It keeps no record of its progress. Each step looks at what is there, so after a power cut the
//! next boot simply begins again. The folder's `node.txt` goes last, and ends the repetition.
use super::invitation::Invitation;
use super::joining::{self, JoinOutcome};
use super::new_key::{self, KeyReplacement, PRIVATE_KEY};
use super::{refuse_faults, remarks, uart, write};
use crate::console::progress;
use crate::executor::{Consent, Plan};
use crate::init_system::{InitAction, LatidoService};
use crate::remote::{AgentSession, ConfigDraft, FileContents, PROGRAM, lock_all, output_of};
use latido_config::{KEYS_FILE, LATIDO_TOML};
use latido_inspect::board::{Profile, detect};
use latido_inspect::card::{
    BootFiles, CONFIG_DIR, CardView, DEFAULT_HOST_NAME, NODE_FILE, NodeFolder, TOKEN_FILE,
    files_in, judge, serial_devices,
};
use std::io::Write;
use std::path::Path;
use std::time::{Duration, Instant};
use std::{fs, io};

const RESULT_FILE: &str = "result.txt";
/// The pause between two attempts, while something that a person may supply is missing.
const PAUSE: Duration = Duration::from_secs(2);
/// The pause after a failure that has kept the surviving node busy.
const LONG_PAUSE: Duration = Duration::from_secs(60);
/// The time after which a replacement of the key is reported as waiting.
const REPLACEMENT: Duration = Duration::from_secs(60);
const NEXT_BOOT: &str = "Correct that, and boot again. Until the installation, the key stays here.";
const KEEP_RUNNING: &str = "\nOnly install.sh waits for that. If it was interrupted, run it again.";

/// A folder, on the machine that it is for.
struct FolderInstallation<'a> {
    dir: &'a Path,
    node: String,
    profile: Option<Profile>,
    /// Nobody is at a terminal, so the machine may be restarted.
    is_first_boot: bool,
}

/// Installs the folder at `dir`, waits for the other node, and returns the closing message. The
/// folder's `result.txt` has the latest state.
///
/// # Errors
/// A fault that waiting would not repair.
pub fn install_folder(dir: &Path, is_first_boot: bool) -> Result<String, String> {
    if !rustix::process::geteuid().is_root() {
        return Err("this needs root: use sudo".into());
    }
    let node = NodeFolder::read(dir)?.node.unwrap_or_default();
    let profile = detect(Path::new("/")).1;
    let installation = FolderInstallation { dir, node, profile, is_first_boot };
    let again = if is_first_boot { NEXT_BOOT } else { "Correct that, and run it again." };
    installation.run().inspect_err(|why| installation.record(&format!("FAULT: {why}\n{again}")))
}

impl FolderInstallation<'_> {
    /// Saves the state, if it has changed. Notepad needs no more than this plain text.
    fn record(&self, text: &str) {
        // The journal has the text too, and a full partition must not stop the installation.
        let _ = write(format!("{text}\n").as_bytes(), &self.dir.join(RESULT_FILE), None);
    }

    fn run(&self) -> Result<String, String> {
        let mut folder = NodeFolder::read(self.dir)?;
        if !folder.has_key() {
            // It was installed, and its other files may be overwritten already.
            folder.files.clear();
        }
        let token = folder.files.get(Path::new(TOKEN_FILE));
        if token.is_some_and(|new| fs::read(TOKEN_FILE).is_ok_and(|old| old != *new)) {
            Invitation::forget()?;
        }
        let notes = self.examine(&folder)?;
        self.name_machine()?;
        let invitation = Invitation::of(&folder)?;
        let serial = match &invitation {
            Some(invitation) => invitation.serial.clone(),
            None => serial_devices(&self.draft(&folder)?.load()?.0).collect(),
        };
        if let Some(text) = self.set_up_uart(&serial)? {
            return Ok(text);
        }
        let mut last = String::new();
        loop {
            let (outcome, pause) = match &invitation {
                Some(invitation) => self.replace_node(&folder, invitation)?,
                None => (self.found_pair(&folder)?, PAUSE),
            };
            match outcome {
                JoinOutcome::Waiting(why) if why == last => {}
                JoinOutcome::Waiting(why) => {
                    let resume = if self.is_first_boot { "" } else { KEEP_RUNNING };
                    progress(format_args!("waiting: {why}{resume}"));
                    self.record(&format!("WAITING: {why}{resume}\n{notes}"));
                    last = why;
                }
                JoinOutcome::Joined(text) => {
                    self.replace_key()?;
                    self.record(&format!("JOINED: {text}\n{notes}"));
                    Invitation::forget()?;
                    remove(&self.dir.join(NODE_FILE)).map_err(|it| format!("{NODE_FILE}: {it}"))?;
                    return Ok(format!("{text}\n{notes}").trim_end().to_owned());
                }
            }
            std::thread::sleep(pause);
        }
    }

    /// Makes the folders' key worthless. The pair serves meanwhile.
    fn replace_key(&self) -> Result<(), String> {
        let Some(replacement) = KeyReplacement::begin()? else { return Ok(()) };
        let mut report_at = Some(Instant::now() + REPLACEMENT);
        while let Some(why) = replacement.advance()? {
            if report_at.take_if(|at| *at < Instant::now()).is_some() {
                progress(format_args!("waiting: {why}"));
                self.record(&format!("WAITING: {why}"));
            }
        }
        Ok(())
    }

    /// Judges the machine with the folder, and returns the remarks.
    fn examine(&self, folder: &NodeFolder) -> Result<String, String> {
        let boot = BootFiles::place_for(Path::new("/")).and_then(|it| BootFiles::in_directory(&it));
        let findings = judge(&CardView {
            profile: self.profile.as_ref(),
            boot: boot.as_ref(),
            root: Some(Path::new("/")),
            additions: Some(folder),
            config: None,
        });
        refuse_faults(&findings)?;
        match folder.files.iter().find(|(path, new)| fs::read(path).is_ok_and(|it| it != **new)) {
            Some((path, _)) => Err(format!(
                "this machine has another {} already. To replace its node, run \
                 `latido uninstall` and remove /etc/latido, or write the card again",
                path.display()
            )),
            None => Ok(remarks(&findings).join("\n")),
        }
    }

    /// Gives the node's name to a system that was given none.
    fn name_machine(&self) -> Result<(), String> {
        if rustix::system::uname().nodename().to_bytes() != DEFAULT_HOST_NAME.as_bytes() {
            return Ok(());
        }
        let hosts = fs::read_to_string("/etc/hosts").unwrap_or_default();
        let hosts = hosts.replace(DEFAULT_HOST_NAME, &self.node);
        write(hosts.as_bytes(), Path::new("/etc/hosts"), Some(0o644))?;
        write(format!("{}\n", self.node).as_bytes(), Path::new("/etc/hostname"), Some(0o644))?;
        rustix::system::sethostname(self.node.as_bytes())
            .map_err(|error| format!("cannot set the host name: {error}"))
    }

    fn draft(&self, folder: &NodeFolder) -> Result<ConfigDraft, String> {
        let bytes = folder.files.get(Path::new(LATIDO_TOML)).cloned();
        let bytes = bytes.map_or_else(|| super::read(LATIDO_TOML.as_ref()), Ok)?;
        let file = FileContents { mode: mode_of(&bytes), bytes };
        Ok(ConfigDraft { path: LATIDO_TOML.into(), file, node: self.node.clone() })
    }

    /// Returns a message if the machine must boot before it goes on.
    fn set_up_uart(&self, serial: &[String]) -> Result<Option<String>, String> {
        let root = Path::new("/");
        let profile =
            self.profile.as_ref().filter(|it| serial.iter().any(|port| it.is_header(port)));
        let Some((profile, boot)) = profile.zip(BootFiles::place_for(root)) else {
            return Ok(None);
        };
        if !uart::set_up(profile, &boot, root)?.needs_boot {
            return Ok(None);
        } else if !self.is_first_boot {
            return Err("the serial port is set up, but needs a reboot".into());
        }
        let text = "the serial port is set up, and the machine restarts once";
        self.record(&format!("WAITING: {text}"));
        let reboot = ["reboot", "--no-block"];
        let ordered = latido_platform::systemd::run(&reboot, Duration::from_secs(30));
        ordered.map(|_| Some(text.into())).ok_or_else(|| "`systemctl reboot` has failed".into())
    }

    /// This machine, locked. It can install the folder's package.
    fn machine(&self) -> Result<AgentSession, String> {
        let status = output_of(&["dpkg-query", "-Wf", "${db:Status-Status}", "latido"]);
        // A power cut has interrupted dpkg. Without its program, the package is installed again.
        if status.is_ok_and(|it| it == "unpacked" || it.starts_with("half-")) {
            let _ = fs::remove_file(PROGRAM);
        }
        let machine = AgentSession::open(None, &[self.dir.to_owned()])?;
        lock_all(std::slice::from_ref(&machine)).map(|()| machine)
    }

    /// Installs the folder and these further files, and erases its secrets.
    fn install(
        &self,
        service: LatidoService<'_>,
        folder: &NodeFolder,
        more: Option<(String, FileContents)>,
    ) -> Result<(), String> {
        installation(service, folder, more)?.execute(Consent::Given)?;
        let secrets = self.dir.join(CONFIG_DIR);
        wipe(&secrets).map_err(|error| format!("cannot erase {}: {error}", secrets.display()))
    }

    /// One attempt to meet the other node of a new pair.
    fn found_pair(&self, folder: &NodeFolder) -> Result<JoinOutcome, String> {
        let (machine, draft) = (&self.machine()?, &self.draft(folder)?);
        let service = LatidoService::on(machine, false)?;
        // Until now, a wrong address can still be corrected in the folder.
        if let Some(why) = joining::obstacle(machine, draft)? {
            return Ok(JoinOutcome::Waiting(why));
        }
        let needs_key = folder.has_key() && !Path::new(PRIVATE_KEY).exists();
        let private = new_key::private_key(draft)?.filter(|_| needs_key);
        self.install(service, folder, private.map(|file| (PRIVATE_KEY.to_owned(), file)))?;
        joining::join(machine, service, draft, self.profile.as_ref())
    }

    /// One attempt to be set up by the surviving node, and the pause before the next.
    fn replace_node(
        &self,
        folder: &NodeFolder,
        invitation: &Invitation,
    ) -> Result<(JoinOutcome, Duration), String> {
        let machine = self.machine()?;
        let service = LatidoService::on(&machine, false)?;
        self.install(service, folder, None)?;
        let has_joined = service.is(InitAction::IsEnabled)?;
        // The peer needs the lock.
        drop(machine);
        if !has_joined {
            let reached = invitation.obstacle().map_or_else(|| invitation.reach_peer(), Err);
            let joined = reached.map_err(|why| (why, PAUSE));
            let joined = joined.and_then(|at| invitation.join(at).map_err(|it| (it, LONG_PAUSE)));
            if let Err((why, pause)) = joined {
                return Ok((JoinOutcome::Waiting(why), pause));
            }
        }
        let machine = &self.machine()?;
        let (service, draft) = (LatidoService::on(machine, false)?, self.draft(folder)?);
        Ok(match joining::join(machine, service, &draft, self.profile.as_ref())? {
            JoinOutcome::Joined(text) => {
                (JoinOutcome::Joined(text + &invitation.missing_packages()), PAUSE)
            }
            waiting => (waiting, PAUSE),
        })
    }
}

/// A FAT partition has no permissions, so they follow from what a file is.
fn mode_of(bytes: &[u8]) -> u32 {
    if bytes.starts_with(b"#!") || bytes.starts_with(b"\x7fELF") { 0o755 } else { 0o600 }
}

/// The plan for what is not there yet. Each file is on the disk before the next is written.
fn installation<'a>(
    service: LatidoService<'a>,
    folder: &NodeFolder,
    more: Option<(String, FileContents)>,
) -> Result<Plan<'a>, String> {
    let (machine, mut plan) = (service.machine, Plan::new([service.machine]));
    if !machine.installed {
        plan.install_program(machine);
    }
    // An enabled service means that this node has met its peer, which a new one has not.
    if folder.has_key() && !Path::new(TOKEN_FILE).exists() && service.is(InitAction::IsEnabled)? {
        plan.run(move || service.run(InitAction::Disable).map(drop));
    }
    let mut files = service.missing_files()?;
    files.extend(more);
    for (path, bytes) in folder.files.iter().filter(|(path, _)| !path.exists()) {
        let file = FileContents { mode: mode_of(bytes), bytes: bytes.clone() };
        files.push((path.display().to_string(), file));
    }
    files.iter().for_each(|(path, file)| plan.write(machine, path, file));
    if !files.is_empty() {
        plan.run(move || service.run(InitAction::Reread).map(drop));
    }
    Ok(plan)
}

/// Overwrites and deletes the files that anybody could read on this partition. The key goes first,
/// because its absence says that the others are installed.
fn wipe(dir: &Path) -> io::Result<()> {
    if !dir.exists() {
        return Ok(());
    }
    let mut files = Vec::from_iter(files_in(dir)?);
    files.sort_by_key(|(name, _)| {
        ![KEYS_FILE, TOKEN_FILE].iter().any(|it| Path::new(it).ends_with(name))
    });
    for (name, bytes) in files {
        let mut file = fs::File::options().write(true).open(dir.join(name))?;
        file.write_all(&vec![0; bytes.len()])?;
        file.sync_all()?;
    }
    remove(dir)
}

/// Removes a file or a directory for good.
pub(super) fn remove(path: &Path) -> io::Result<()> {
    if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) }?;
    fs::File::open(latido_config::directory(path))?.sync_all()
}
