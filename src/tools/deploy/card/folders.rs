//! `latido image new`: a folder for each node of a new pair, or for one that replaces a dead node.
use super::token::Survivor;
use super::{hook, read, refuse_faults};
use crate::initial_config::ConfigTemplate;
use crate::remote::{ALL_TARGETS, THIS_PROGRAM, belongs_to, package_for, programs_in, survey};
use latido_config::{KEYS_FILE, LATIDO_TOML, per_node_value, position_of, toml_string};
use latido_inspect::board::PI_HEADER_PORT;
use latido_inspect::card::{
    CONFIG_DIR, CardView, FOLDER, NODE_FILE, NodeFolder, PROGRAM_PREFIX, Processor, judge,
};
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// The options of [`new_folders`].
pub struct FolderOptions {
    /// The host names of both nodes. The first is the preferred one.
    pub nodes: [String; 2],
    /// The floating address, with its prefix length.
    pub address: String,
    /// The cluster's name; by default both host names.
    pub cluster: Option<String>,
    /// A node's LAN interface, if it is not `eth0`.
    pub interfaces: Vec<(String, String)>,
    /// A node's serial port, if it is not a Pi's header. `None`: there is no serial cable.
    pub serial: Option<Vec<(String, String)>>,
    /// Programs, or the directories of releases or builds.
    pub programs: Vec<PathBuf>,
    /// Write no schedule that tries an untried standby.
    pub no_drill: bool,
}

/// Writes the folders into the current directory, and returns the closing message.
///
/// # Errors
/// It was refused, and nothing was written; or a write has failed.
pub fn new_folders(args: &FolderOptions) -> Result<String, String> {
    validate(args)?;
    let here = position_of(&args.nodes, &rustix::system::uname().nodename().to_string_lossy());
    let programs = Vec::from_iter(programs(&args.programs, here.is_some())?);
    let has_pi = programs.iter().any(|(_, bytes)| Processor::of(bytes) != Some(Processor::X86_64));
    if !has_pi && args.programs.is_empty() {
        return Err(format!(
            "no program for a Raspberry Pi was found. Build one with `packaging/release {}`, and \
             run this command in the directory of the sources, or name it with --program",
            Processor::Arm64.target()
        ));
    }
    let config = config(args, here)?;
    let key = latido_config::new_key_file()?;
    let files = [(LATIDO_TOML.into(), config.into()), (KEYS_FILE.into(), key.into())].into();
    let mut folder =
        NodeFolder { node: Some(args.nodes[0].clone()), programs, files, ..Default::default() };
    let additions = Some(&folder);
    let card = CardView { profile: None, boot: None, root: None, additions, config: None };
    refuse_faults(&judge(&card))?;
    let mut lines = Vec::new();
    for (index, node) in args.nodes.iter().enumerate() {
        folder.node = Some(node.clone());
        write_folder(&folder, &args.programs).map_err(|error| {
            format!("cannot write {node}/: {error}. Remove both folders, and try again")
        })?;
        lines.push(match here == Some(index) {
            true => format!("For this machine, run: sudo sh {node}/{FOLDER}/install.sh"),
            false => format!(
                "For {node}, write a card with that host name, and run: latido image add \
                 --node {node} BOOT-PARTITION"
            ),
        });
    }
    lines.extend((!args.no_drill).then(|| latido_messages::msg!(pair_nightly_drill).into()));
    Ok(format!(
        "wrote {}/ and {}/, with programs for {}\n  {}\n  Both folders contain a key, which the \
         nodes replace when they have met. Keep them private until then.",
        args.nodes[0],
        args.nodes[1],
        targets_in(&folder).collect::<Vec<_>>().join(", "),
        lines.join("\n  ")
    ))
}

/// Writes the folder for a card that replaces the dead `node`, and returns the closing message.
///
/// # Errors
/// It was refused or has failed, and nothing was written.
pub fn replacement_folder(node: &str, named: &[PathBuf]) -> Result<String, String> {
    validate_name(node, "remove it")?;
    let survivor = Survivor::of(node)?;
    let invitation = survivor.invitation()?;
    let (programs, files) = (Vec::from_iter(programs(named, true)?), survivor.files(&invitation)?);
    let folder = NodeFolder { node: Some(node.into()), programs, files, ..Default::default() };
    let dir = std::path::absolute(node).unwrap_or_default().join(FOLDER).join(CONFIG_DIR);
    write_folder(&folder, named)
        .map_err(|error| format!("cannot write {node}/: {error}"))
        .and_then(|()| survivor.issue_token(&invitation, &dir))
        .inspect_err(|_| _ = fs::remove_dir_all(node))?;
    let packages = match invitation.packages.join(" ") {
        names if names.is_empty() => names,
        names => format!("\n  The groups need these packages there: {names}"),
    };
    Ok(format!(
        "wrote {node}/, with programs for {}\n  Write a card with that host name, and run: latido \
         image add --node {node} BOOT-PARTITION\n  Its token works once, within 30 days, and \
         fetches the pair's secrets. Keep the folder private until then.{packages}",
        targets_in(&folder).collect::<Vec<_>>().join(", ")
    ))
}

fn targets_in(folder: &NodeFolder) -> impl Iterator<Item = &str> {
    folder.programs.iter().map(|it| &it.0[PROGRAM_PREFIX.len()..])
}

/// `fix`: what to do if its folder exists.
fn validate_name(node: &str, fix: &str) -> Result<(), String> {
    let is_plain = node.bytes().all(|c| matches!(c, b'a'..=b'z' | b'0'..=b'9' | b'-'));
    if !is_plain || !(1..=63).contains(&node.len()) || node.starts_with('-') {
        return Err(format!("`{node}` is not a host name: use small letters, digits and -"));
    } else if Path::new(node).symlink_metadata().is_ok() {
        return Err(format!("{node} exists already. To begin again, {fix}"));
    }
    Ok(())
}

fn validate(args: &FolderOptions) -> Result<(), String> {
    let fix = "remove both folders, which share a key, and prepare both nodes anew";
    args.nodes.iter().try_for_each(|node| validate_name(node, fix))?;
    if args.nodes.first() == args.nodes.last() {
        return Err("the two nodes need different names".into());
    }
    let mut named = args.interfaces.iter().chain(args.serial.iter().flatten());
    match named.find(|(node, _)| !args.nodes.contains(node)) {
        Some((node, _)) => Err(format!("{node} is not one of {}", args.nodes.join(" and "))),
        None if args.address.contains('/') => Ok(()),
        None => Err(format!("give the address its prefix length, as in {}/24", args.address)),
    }
}

/// The programs by their names in a folder: those that were named, and then those in the current
/// directory. With `is_node`, this machine also gets the running one.
fn programs(named: &[PathBuf], is_node: bool) -> Result<BTreeMap<String, Vec<u8>>, String> {
    let expand =
        |it: &PathBuf| if it.is_dir() { programs_in(it, &ALL_TARGETS) } else { vec![it.clone()] };
    let mut paths = Vec::from_iter(named.iter().flat_map(expand));
    let nearby = programs_in(&std::env::current_dir().unwrap_or_default(), &ALL_TARGETS);
    let user = rustix::process::getuid().as_raw();
    paths.extend(nearby.into_iter().filter(|path| belongs_to(user, path)));
    let mut found = BTreeMap::new();
    let is_pi = cfg!(not(target_arch = "x86_64"));
    for path in paths.into_iter().chain((is_node || is_pi).then(|| THIS_PROGRAM.into())) {
        let bytes = read(&path)?;
        let processor = Processor::of(&bytes)
            .ok_or_else(|| format!("{} is not a program for a PC or a Pi", path.display()))?;
        // Only a program that can write a folder can install one.
        if !bytes.utf8_chunks().any(|chunk| chunk.valid().contains(hook::CLOUD_INIT)) {
            let path = path.display();
            return Err(format!(
                "{path} is not this version of Latido: build it again, or delete it"
            ));
        }
        let mut targets = ALL_TARGETS.iter().filter(|it| it.processor == processor);
        let target = targets.find(|it| path.to_string_lossy().contains(it.name));
        let target = target.map_or(processor.target(), |it| it.name);
        found.entry(format!("{PROGRAM_PREFIX}{target}")).or_insert(bytes);
    }
    Ok(found)
}

/// The text of `latido.toml`. `here`: the node that this machine is, whose ports can be looked up.
fn config(args: &FolderOptions, here: Option<usize>) -> Result<String, String> {
    let bare = args.address.split('/').next().unwrap_or_default();
    let local = here.map(|_| survey(bare)).transpose()?;
    let value = |named: &[(String, String)], own: Option<&String>, default: &str| {
        let [one, other] = [0, 1].map(|index| {
            let named = named.iter().rfind(|it| it.0 == args.nodes[index]).map(|it| &it.1);
            let found = named.or(own.filter(|_| here == Some(index)));
            (args.nodes[index].as_str(), found.map_or(default, String::as_str))
        });
        if one.1 == other.1 { toml_string(one.1) } else { per_node_value(&[one, other]) }
    };
    let lan = local.iter().flat_map(|it| &it.interfaces).find(|it| it.lan_prefix.is_some());
    let interface = value(&args.interfaces, lan.map(|it| &it.name), "eth0");
    let mut links = format!("[[link]]\nudp       = \"broadcast\"\ninterface = {interface}\n\n");
    if let Some(named) = &args.serial {
        let adapters = local.iter().flat_map(|it| &it.serial);
        let adapters = Vec::from_iter(adapters.filter(|port| port.starts_with("/dev/serial/")));
        let is_pc = cfg!(target_arch = "x86_64");
        if let Some(node) = here.map(|index| &args.nodes[index]).filter(|_| is_pc)
            && adapters.len() != 1
            && named.iter().all(|it| it.0 != *node)
        {
            return Err(format!(
                "this machine has {} free USB serial adapters. Plug one in, name its port with \
                 --serial {node}=DEVICE, or use --no-serial",
                adapters.len()
            ));
        }
        let device = value(named, adapters.first().copied().filter(|_| is_pc), PI_HEADER_PORT);
        links += &format!("[[link]]\nserial = {device}\nbaud   = 115200\n\n");
    }
    let template = ConfigTemplate {
        cluster: &args.cluster.clone().unwrap_or_else(|| args.nodes.join("-")),
        nodes: [&args.nodes[0], &args.nodes[1]],
        witness: None,
        keys: KEYS_FILE,
        links: &links,
        address: &args.address,
        interface: &interface,
        page: cfg!(feature = "web"),
        drill: !args.no_drill,
    };
    Ok(template.text())
}

/// A program's line in `SHA256SUMS`.
pub(super) fn checksum_line(name: &str, program: &[u8]) -> String {
    let sum = String::from_iter(Sha256::digest(program).iter().map(|byte| format!("{byte:02x}")));
    format!("{sum}  {name}\n")
}

/// Also copies the Debian package of each program, from among the `named` files.
fn write_folder(folder: &NodeFolder, named: &[PathBuf]) -> io::Result<()> {
    let node = folder.node.as_deref().unwrap_or_default();
    fs::DirBuilder::new().mode(0o700).create(node)?;
    let dir = Path::new(node).join(FOLDER);
    fs::create_dir_all(dir.join(CONFIG_DIR))?;
    let mut sums = String::new();
    for (name, bytes) in &folder.programs {
        fs::write(dir.join(name), bytes)?;
        sums += &checksum_line(name, bytes);
    }
    let targets = ALL_TARGETS.iter().filter(|it| targets_in(folder).any(|name| name == it.name));
    let user = rustix::process::getuid().as_raw();
    for path in targets.filter_map(|target| package_for(target, named, user)) {
        fs::write(dir.join(path.file_name().unwrap_or_default()), fs::read(&path)?)?;
    }
    for (path, bytes) in &folder.files {
        fs::write(dir.join(CONFIG_DIR).join(path.file_name().unwrap_or_default()), bytes)?;
    }
    let readme = format!(
        "This folder makes a machine the Latido node {node}.\n\n\
         A Raspberry Pi: write its card with the host name {node}. Copy this folder, `{FOLDER}`,\n\
         to the card's drive bootfs, and add one line there.\n\n\
         If the drive has firstrun.sh, make this its second line:\n\n{}\n\n\
         Otherwise add this at the end of user-data:\n\nbootcmd: [{}]\n\n\
         Boot it and the other node. Then result.txt in this folder says what has happened.\n\n\
         Another machine with Linux: run `sudo sh install.sh`.\n",
        hook::FIRSTRUN_LINE,
        hook::CLOUD_INIT
    );
    let (script, node) = (include_str!("install.sh"), format!("{node}\n"));
    [("SHA256SUMS", &*sums), ("README.txt", &readme), ("install.sh", script), (NODE_FILE, &node)]
        .into_iter()
        .try_for_each(|(name, text)| fs::write(dir.join(name), text))
}
