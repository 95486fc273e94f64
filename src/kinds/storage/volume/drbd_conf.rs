//! The DRBD resource file of a volume, for the version of DRBD that this node has.
use super::{VolumeHost, VolumeRecord};
use latido_messages::Message;
use std::path::Path;

/// The pace of a resync. DRBD raises it from `resync-rate` until `c-fill-target` bytes wait for the
/// link, and lowers it to `c-min-rate` while the application uses the disk.
const RESYNC_RATE: &[(&str, &str)] = &[
    ("c-plan-ahead", "10"),
    ("c-fill-target", "256k"),
    ("resync-rate", "250k"),
    ("c-min-rate", "1M"),
    ("c-max-rate", "1G"),
];
/// DRBD requests at most half of these 4 KiB pages every 100 ms, which is a gigabit a second. More
/// would only lengthen the queue of a slow link where a run of equal blocks ends.
const RESYNC_BUFFERS: &[(&str, &str)] = &[("max-buffers", "6144")];

impl VolumeRecord {
    /// Keeps this node's number under DRBD 9. Without a `node-id`, drbdadm derives it from the two
    /// addresses, and the kernel refuses metadata that has the other one.
    pub fn pin_node_id(&mut self) {
        if self.node_id.is_none() && Path::new("/proc/drbd").exists() && !is_drbd_8() {
            self.node_id = self.drbdadm(&["-d", "new-resource"]).ok().and_then(|it| node_id(&it));
        }
    }

    /// Rewrites the resource file of an attached volume if it is out of date, as after an upgrade,
    /// and sets the pace of resyncs. Unlike `drbdadm adjust`, this neither connects nor attaches.
    pub(super) fn renew_settings(&self) -> Result<(), Message> {
        if !self.has_old_file() {
            return Ok(());
        }
        self.write_resource_file()?;
        let rate_command = if is_drbd_8() { "disk-options" } else { "peer-device-options" };
        for (command, settings) in [(rate_command, RESYNC_RATE), ("net-options", RESYNC_BUFFERS)] {
            // For DRBD 8, these commands do not take the settings from the file.
            let options = Vec::from_iter(settings.iter().map(|(key, it)| format!("--{key}={it}")));
            let args = [command].into_iter().chain(options.iter().map(String::as_str));
            // They fail without a disk or a connection, which get the settings when they return.
            let _ = self.drbdadm(&Vec::from_iter(args));
        }
        Ok(())
    }
}

/// The number in the `drbdsetup new-resource NAME NUMBER` that a dry run prints.
fn node_id(dry_run: &str) -> Option<u8> {
    let words = dry_run.split_whitespace().skip_while(|word| *word != "new-resource");
    words.skip(2).map_while(|word| word.parse().ok()).next().filter(|id| *id <= 1)
}

/// Whether the loaded module is DRBD 8.
pub(super) fn is_drbd_8() -> bool {
    std::fs::read_to_string("/proc/drbd").is_ok_and(|it| it.starts_with("version: 8"))
}

/// The text of the resource file. src/kinds/storage/volume/design.md explains the settings.
pub(super) fn text(record: &VolumeRecord, host_name: &str, is_drbd_8: bool) -> String {
    let VolumeRecord { name, minor, secret, runtime_dir, .. } = record;
    let fencing = "fencing resource-and-stonith;";
    let (in_disk, in_net, in_options) =
        if is_drbd_8 { (fencing, "", "") } else { ("", fencing, "auto-promote no;") };
    let disk = record.disk().display().to_string();
    let metadata = match record.metadata() {
        Some(file) => format!("\"{}\"", super::attachment::loop_link(&file).display()),
        None => "internal".to_owned(),
    };
    let on = |host: &str, VolumeHost { address, .. }: &VolumeHost, id: Option<u8>| {
        let family = if address.is_ipv4() { "ipv4" } else { "ipv6" };
        let id = id.filter(|_| !is_drbd_8).map(|id| format!(" node-id {id};")).unwrap_or_default();
        format!("on \"{host}\" {{ address {family} {address};{id} }}")
    };
    let (own_id, peer_id) = (record.node_id, record.node_id.map(|id| id ^ 1));
    let mut hosts =
        [on(host_name, &record.own, own_id), on(&record.peer.node, &record.peer, peer_id)];
    if record.own.node > record.peer.node {
        hosts.reverse();
    }
    let [first, second] = hosts;
    let [resync_rate, resync_buffers] = [RESYNC_RATE, RESYNC_BUFFERS].map(|settings| {
        Vec::from_iter(settings.iter().map(|(key, value)| format!("{key} {value};"))).join(" ")
    });
    format!(
        "# Written by Latido. Changes are overwritten.
resource \"{name}\" {{
  device /dev/drbd{minor};
  disk \"{disk}\";
  meta-disk {metadata};
  net {{
    protocol C; allow-two-primaries no; {in_net}
    cram-hmac-alg sha256; shared-secret \"{secret}\";
    csums-alg sha256; verify-alg sha256; {resync_buffers}
    ping-int 1; ping-timeout 20; timeout 40; ko-count 3; connect-int 5;
    after-sb-0pri disconnect; after-sb-1pri disconnect; after-sb-2pri disconnect;
  }}
  disk {{
    on-io-error detach; al-extents 67; {in_disk}
    {resync_rate}
  }}
  options {{ on-no-data-accessible io-error; {in_options} }}
  startup {{ wfc-timeout 1; degr-wfc-timeout 1; outdated-wfc-timeout 1; }}
  handlers {{ fence-peer \"/usr/bin/latido drbd fence-peer --runtime-dir '{runtime_dir}'\"; }}
  {first}
  {second}
}}
"
    )
}

#[cfg(test)]
mod as_root {
    use super::*;
    use crate::volume::{DataNeeds, MachineTraits, VolumeStage};
    use latido_config::VolumeBacking;
    use std::collections::BTreeSet;

    /// The numbers that DRBD 9's drbdadm gives this node, with various addresses of its peer.
    fn numbers(id: Option<u8>) -> BTreeSet<Option<u8>> {
        let (dir, me) = (latido_testing::TempDir::new(), crate::volume::attachment::host_name());
        let host = |node: &str, last: u8| VolumeHost {
            node: node.into(),
            address: ([10, 0, 0, last], 7800).into(),
            traits: MachineTraits::default(),
        };
        let number = |last| {
            let record = VolumeRecord {
                version: VolumeRecord::VERSION,
                name: "app".into(),
                group: "app".into(),
                stage: VolumeStage::Ready,
                secret: "secret".into(),
                copy_id: String::new(),
                is_replacement: false,
                interface: None,
                minor: 1,
                own: host(&me, 1),
                peer: host("peer", last),
                backing: VolumeBacking::Device("/dev/null".into()),
                paths: Vec::new(),
                suffix: String::new(),
                runtime_dir: "/run/latido".into(),
                needs: DataNeeds::default(),
                node_id: id,
                followed_interface: None,
                is_encrypted: false,
            };
            let global = "global { usage-count no; disable-ip-verification; }\n";
            std::fs::write(dir.join("conf"), global.to_owned() + &text(&record, &me, false))
                .ok()?;
            let mut command = std::process::Command::new("drbdadm");
            command.env("DRBD_DRIVER_VERSION_OVERRIDE", "9.2.0").arg("-dc").arg(dir.join("conf"));
            let output = command.args(["new-resource", "app"]).output().expect("drbd-utils");
            node_id(&String::from_utf8_lossy(&output.stdout))
        };
        (2..12).map(number).collect()
    }

    #[test]
    fn a_pinned_number_stays_whatever_the_addresses_are() {
        assert_eq!(numbers(None), [Some(0), Some(1)].into());
        assert_eq!([numbers(Some(0)), numbers(Some(1))], [[Some(0)].into(), [Some(1)].into()]);
    }
}
