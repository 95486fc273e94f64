//! `latido balance real-server`: set-up of a machine to accept a virtual address without announcing
//! it.
use crate::cli::command::CommandError;
use crate::cli::show;
use latido_config::{Durability, replace_file};
use latido_inspect::PROGRAM;
use latido_inspect::forgotten::FilePurpose;
use latido_platform::netlink::{Flags, IfAddress, NetlinkSocket, Scope};
use latido_platform::permissions::{admit, reject_untrusted};
use latido_platform::process::printed_by;
use latido_platform::sysctl;
use latido_platform::systemd;
use std::io;
use std::net::{IpAddr, Ipv4Addr};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

const LOOPBACK: u32 = 1;
const UNITS: &str = "/etc/systemd/system";
/// Directories that are emptied at boot, or may not be mounted by then.
const TRANSIENT: [&str; 7] = ["/tmp", "/var/tmp", "/run", "/dev", "/home", "/media", "/mnt"];
/// A dummy address for the tunnel interface. Without one, even a loose reverse path filter drops
/// all its packets.
const TUNNEL_ADDRESS: Ipv4Addr = Ipv4Addr::new(127, 0, 4, 1);

#[derive(clap::Args, Debug)]
pub(super) struct RealServerArgs {
    /// The virtual addresses that clients use, without a port or prefix length.
    #[arg(required = true, value_name = "ADDRESS")]
    addresses: Vec<IpAddr>,
    /// Also accept IP-in-IP packets, for method = "tunnel".
    #[arg(long)]
    tunnel: bool,
    /// Only until the next boot: install no systemd unit.
    #[arg(long)]
    temporary: bool,
    /// Remove the addresses and their units.
    #[arg(long)]
    remove: bool,
}

pub(super) fn run(args: &RealServerArgs) -> Result<String, CommandError> {
    if !rustix::process::geteuid().is_root() {
        return Err(CommandError::Failed("this needs root: use sudo".to_owned()));
    }
    let has_systemd = systemd::is_running();
    let done = NetlinkSocket::open().and_then(|mut socket| {
        refuse_own(&mut socket, args)?;
        let has_units = has_systemd && !args.temporary;
        let program = (has_units && !args.remove).then(program_for_boot).transpose()?;
        for address in &args.addresses {
            configure(&mut socket, *address, args)?;
            if has_units {
                update_unit(*address, program.as_deref(), args)?;
            }
        }
        Ok(())
    });
    done.map_err(|error| CommandError::Failed(error.to_string()))?;
    let outcome = match (args.remove, args.temporary, has_systemd) {
        (true, ..) => "removed; the ARP and tunnel settings remain until the next boot",
        (_, true, _) => "ready until the next boot",
        (.., true) => "ready, also after a reboot",
        _ => "ready until the next boot; there is no systemd, so add this command to a boot script",
    };
    Ok(outcome.to_owned())
}

fn refuse_own(socket: &mut NetlinkSocket, args: &RealServerArgs) -> io::Result<()> {
    let mut own = socket.addresses()?;
    own.retain(|it| it.index != LOOPBACK && it.is_the_machines() && !args.remove);
    let is_wrong = |ip: &&IpAddr| {
        ip.is_loopback()
            || ip.is_unspecified()
            || ip.is_multicast()
            || own.iter().any(|it| it.address == **ip)
    };
    args.addresses.iter().find(is_wrong).map_or(Ok(()), |ip| {
        let why =
            format!("{ip} is this machine's own or a reserved address: give that of `listen`");
        Err(io::Error::other(why))
    })
}

fn configure(socket: &mut NetlinkSocket, ip: IpAddr, args: &RealServerArgs) -> io::Result<()> {
    let mut address = IfAddress::new(LOOPBACK, ip, if ip.is_ipv4() { 32 } else { 128 });
    if args.remove {
        return Ok(socket.delete_address(&address).map(drop)?);
    }
    if args.tunnel {
        accept_tunnels(socket, ip.is_ipv4())?;
    }
    if ip.is_ipv4() {
        // Restrict ARP before adding the address: one reply would divert the director's clients.
        if sysctl::get("net/ipv4/conf/all/arp_ignore")? != "2" {
            set("net/ipv4/conf/all/arp_ignore", "1")?;
        }
        set("net/ipv4/conf/all/arp_announce", "2")?;
    } else {
        // Mark the address as deprecated, so that it is never the source of this machine's own
        // connections.
        (address.flags, address.lifetime.preferred) = (Flags::NODAD, 0);
    }
    socket.replace_address(&address)?;
    show(&format!("{ip} is on lo\n"));
    Ok(())
}

fn set(name: &str, value: &str) -> io::Result<()> {
    let setting = format!("{} = {value}", name.replace('/', "."));
    let failed = |error| io::Error::other(format!("cannot set {setting}: {error}"));
    if sysctl::set(name, value).map_err(failed)? {
        show(&format!("set {setting}\n"));
    }
    Ok(())
}

fn accept_tunnels(socket: &mut NetlinkSocket, is_ipv4: bool) -> io::Result<()> {
    let (module, name) = if is_ipv4 { ("ipip", "tunl0") } else { ("ip6_tunnel", "ip6tnl0") };
    if socket.link(name)?.is_none() {
        execute(&["modprobe", module])?;
    }
    let missing = format!("{name} does not exist: set net.core.fb_tunnels_only_for_init_net = 0");
    let index = socket.link(name)?.ok_or(io::Error::other(missing))?.index;
    if is_ipv4 {
        let address = IfAddress::new(index, TUNNEL_ADDRESS.into(), 32);
        socket.replace_address(&IfAddress { scope: Scope::Host, ..address })?;
        set("net/ipv4/conf/tunl0/rp_filter", "2")?;
    }
    socket.set_up(index, true)?;
    show(&format!("{name} is up\n"));
    Ok(())
}

/// A program that exists at boot and that only root can change. Installs this one if necessary.
fn program_for_boot() -> io::Result<PathBuf> {
    let (own, installed) = (std::env::current_exe()?, Path::new(PROGRAM));
    let lasts = |path: &Path| {
        path.canonicalize().is_ok_and(|real| !TRANSIENT.iter().any(|dir| real.starts_with(dir)))
    };
    if lasts(&own) && reject_untrusted(&own).is_ok() {
        return Ok(own);
    }
    let refused = |why: String| {
        io::Error::other(format!(
            "root cannot rely on {} at boot, and {PROGRAM} {why}. Install this program in a \
             directory that only root can change, and run it from there; or add --temporary",
            own.display()
        ))
    };
    if !installed.exists() {
        replace_file(installed, &std::fs::read("/proc/self/exe")?, 0o755, Durability::PowerCut)
            .map_err(|error| refused(format!("cannot be written: {error}")))?;
        show(&format!("installed this program as {PROGRAM}\n"));
    }
    reject_untrusted(installed).map_err(|why| refused(why.to_string()))?;
    let mut help = Command::new(installed);
    help.args(["balance", "real-server", "--help"]);
    if !lasts(installed) || printed_by(help, Duration::from_secs(30)).is_none() {
        return Err(refused("is too old, or a link to a temporary file".to_owned()));
    }
    Ok(installed.to_owned())
}

/// Installs the unit in which `program` repeats the command at each boot; `None` removes it.
fn update_unit(ip: IpAddr, program: Option<&Path>, args: &RealServerArgs) -> io::Result<()> {
    let name = format!("latido-real-server-{ip}.service");
    let path = Path::new(UNITS).join(&name);
    let failed = |error| io::Error::other(format!("cannot update {}: {error}", path.display()));
    if let Some(program) = program {
        let program = program.to_string_lossy().replace('%', "%%");
        let tunnel = if args.tunnel { " --tunnel" } else { "" };
        let unit = format!(
            "[Unit]\nDescription=Real server for {ip}\nBefore=network.target\n\n\
             [Service]\nType=oneshot\nRemainAfterExit=yes\n\
             ExecStart={} balance real-server {ip}{tunnel} --temporary\n\n\
             [Install]\nWantedBy=multi-user.target\n",
            latido_config::toml_string(&program)
        );
        crate::cli::forgotten::warn_of(FilePurpose::Other, &path);
        replace_file(&path, unit.as_bytes(), 0o644, Durability::PowerCut).map_err(failed)?;
        execute(&systemd::command_line(&["enable", "--quiet", &name]))?;
        show(&format!("enabled {name}, which runs {program} at boot\n"));
    } else if path.exists() {
        execute(&systemd::command_line(&["disable", "--quiet", "--now", &name]))?;
        std::fs::remove_file(&path).map_err(failed)?;
    }
    Ok(())
}

fn execute(words: &[&str]) -> io::Result<()> {
    let mut command = Command::new(words[0]);
    let why = match admit(command.args(&words[1..])).and_then(|()| command.status()) {
        Ok(status) if status.success() => return Ok(()),
        Ok(status) => status.to_string(),
        Err(error) => error.to_string(),
    };
    Err(io::Error::other(format!("`{}` failed: {why}", words.join(" "))))
}
