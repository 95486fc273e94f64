//! The DRBD resource file of a volume, for the version of DRBD that this node has.
use super::{VolumeHost, VolumeRecord};
use latido_messages::Message;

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

/// Whether the loaded module is DRBD 8.
pub(super) fn is_drbd_8() -> bool {
    std::fs::read_to_string("/proc/drbd").is_ok_and(|it| it.starts_with("version: 8"))
}

/// The text of the resource file. src/resource/volume/design.md explains the settings.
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
    let on = |host: &str, VolumeHost { address, .. }: &VolumeHost| {
        let family = if address.is_ipv4() { "ipv4" } else { "ipv6" };
        format!("on \"{host}\" {{ address {family} {address}; }}")
    };
    // Sort the hosts: DRBD 9 numbers them, so both nodes must use the same order.
    let mut hosts = [on(host_name, &record.own), on(&record.peer.node, &record.peer)];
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
