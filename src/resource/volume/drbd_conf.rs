//! The DRBD resource file of a volume, for the version of DRBD that this node has.
use super::{VolumeHost, VolumeRecord};

/// The text of the resource file. docs/volumes-design.md explains the settings.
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
    format!(
        "# Written by Latido. Changes are overwritten.
resource \"{name}\" {{
  device /dev/drbd{minor};
  disk \"{disk}\";
  meta-disk {metadata};
  net {{
    protocol C; allow-two-primaries no; {in_net}
    cram-hmac-alg sha256; shared-secret \"{secret}\";
    csums-alg sha256; verify-alg sha256;
    ping-int 1; ping-timeout 20; timeout 40; ko-count 3; connect-int 5;
    after-sb-0pri disconnect; after-sb-1pri disconnect; after-sb-2pri disconnect;
  }}
  disk {{
    on-io-error detach; al-extents 67; {in_disk}
    c-plan-ahead 0; resync-rate 60M; c-min-rate 10M;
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
