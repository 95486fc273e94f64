//! The machine types that QEMU emulates.
use super::parts::{Parts, Processor};
use std::fs;
use std::path::{Path, PathBuf};

/// A kind of machine.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Board {
    /// An x86-64 PC: two serial lines, network cards, an i6300ESB watchdog.
    #[default]
    Pc,
    /// QEMU's generic arm64 machine, with the same devices.
    Virt,
    /// A Raspberry Pi 3B: one serial line, and network cards on USB.
    Pi,
}

/// The socket, pseudo-terminals and network that a machine is wired to.
pub(crate) struct Wires {
    /// The console's socket.
    pub(crate) console: PathBuf,
    /// The pseudo-terminals of the serial lines.
    pub(crate) serial: Vec<PathBuf>,
    /// For each network card: its socket, the switch's socket and its MAC address.
    pub(crate) network: Vec<(PathBuf, PathBuf, String)>,
}

impl Board {
    pub(crate) fn processor(self) -> Processor {
        if self == Board::Pc { Processor::X86 } else { Processor::Arm }
    }

    /// The board's serial devices, in the order of [`Wires::serial`].
    pub(crate) fn serial(self) -> &'static [&'static str] {
        match self {
            Board::Pc => &["/dev/ttyS1", "/dev/ttyS2"],
            Board::Virt => &["/dev/ttyS0", "/dev/ttyS1"],
            Board::Pi => &["/dev/ttyAMA0"],
        }
    }

    /// The kernel modules for its network cards.
    pub(crate) fn network_drivers(self) -> &'static [&'static str] {
        match self {
            Board::Pc | Board::Virt => &["virtio_pci", "virtio_net"],
            Board::Pi => &["dwc2", "cdc_ether"],
        }
    }

    /// The QEMU options for this machine.
    pub(crate) fn options(self, parts: &Parts, wires: &Wires) -> Vec<String> {
        let (machine, console, more) = match self {
            Board::Pc => ("q35 -cpu max -m 320", "ttyS0", "tsc=reliable no_timer_check"),
            Board::Virt => ("virt -cpu cortex-a53 -m 320", "ttyAMA0", ""),
            Board::Pi => ("raspi3b", "ttyS1", ""),
        };
        let mut options: Vec<String> = format!("-accel tcg -display none -nodefaults -M {machine}")
            .split(' ')
            .map(str::to_owned)
            .collect();
        let mut add = |name: &str, value: String| options.extend([name.to_owned(), value]);
        add("-append", format!("console={console} quiet panic=0 {more}"));
        let path = wires.console.display();
        let socket = format!("socket,id=console,path={path}.socket,server=on,wait=off");
        add("-chardev", format!("{socket},logfile={path}"));
        for (number, path) in wires.serial.iter().enumerate() {
            // The backend `serial` needs modem lines, which a pseudo-terminal lacks.
            add("-chardev", format!("pipe,id=line{number},path={}", path.display()));
        }
        match self {
            Board::Pc => add("-device", "isa-serial,chardev=console".to_owned()),
            Board::Virt => add("-serial", "chardev:console".to_owned()),
            // The cable gets the PL011 UART, as on a real Pi with `dtoverlay=disable-bt`.
            Board::Pi => {
                let first = if wires.serial.is_empty() { "null" } else { "chardev:line0" };
                add("-serial", first.to_owned());
                add("-serial", "chardev:console".to_owned());
                add("-dtb", without_bluetooth(parts).display().to_string());
            }
        }
        let device = if self == Board::Pc { "isa-serial" } else { "pci-serial" };
        for number in 0..wires.serial.len() {
            if self != Board::Pi {
                add("-device", format!("{device},chardev=line{number}"));
            }
        }
        let card = if self == Board::Pi { "usb-net" } else { "virtio-net-pci,romfile=" };
        for (number, (own, switch, address)) in wires.network.iter().enumerate() {
            let [own, switch] = [own, switch].map(|path| path.display());
            let local = format!("local.type=unix,local.path={own}");
            let remote = format!("remote.type=unix,remote.path={switch}");
            add("-netdev", format!("dgram,id=net{number},{local},{remote}"));
            add("-device", format!("{card},netdev=net{number},mac={address}"));
        }
        options
    }
}

/// The Pi's device tree without Bluetooth, which occupies the PL011 UART in the mainline kernel.
/// The node's `compatible` property is blanked in place, so that no driver binds to it.
fn without_bluetooth(parts: &Parts) -> PathBuf {
    const CHIP: &[u8] = b"brcm,bcm43438-bt\0";
    const NOTHING: [u8; 4] = 4_u32.to_be_bytes();
    /// The size of a device tree property's header: token, length and name offset.
    const HEAD: usize = 12;
    let folder = format!("usr/lib/linux-image-{}/broadcom", parts.version);
    let mut tree = fs::read(parts.root.join(folder).join("bcm2837-rpi-3-b.dtb")).expect("its tree");
    let at = tree.windows(CHIP.len()).position(|part| part == CHIP).expect("its Bluetooth chip");
    for word in tree[at - HEAD..at + CHIP.len().next_multiple_of(4)].chunks_exact_mut(4) {
        word.copy_from_slice(&NOTHING);
    }
    let path = parts.root.join(Path::new("pi-3b.dtb"));
    fs::write(&path, tree).expect("its tree is written");
    path
}
