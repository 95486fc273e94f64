//! Third-party fence agents, and which of them really switch a machine's power.
//!
//! Complete for fence-agents 4.7 to 4.16 and cluster-glue 1.0.12, which Debian 11 to 13 ship. Based
//! on what each program's `off` does and what its `status` checks.
use latido_messages::{Template, ids};

/// Agents from the fence-agents package that leave the machine running, each with its actual
/// effect. A configuration that uses one is rejected.
const NOT_POWER: [(&str, &str); 9] = [
    ("fence_ifmib", "cuts network access"),
    ("fence_brocade", "cuts storage network access"),
    ("fence_cisco_mds", "cuts storage network access"),
    ("fence_sanbox2", "cuts storage network access"),
    ("fence_scsi", "revokes disk access"),
    ("fence_mpath", "revokes disk access"),
    ("fence_kdump", "only waits for a crash"),
    ("fence_heuristics_ping", "only pings"),
    ("fence_ack_manual", "only asks for confirmation (use `latido confirm-dead`)"),
];
/// Devices that report success without proving that the node is off. Their result is ignored.
const NO_PROOF: [(&str, Template); 10] = [
    ("fence_dummy", ids::fence_agent_for_tests),
    ("null", ids::fence_agent_for_tests),
    ("fence_crosslink", ids::fence_agent_cable),
    ("fence_compute", ids::fence_agent_marks_down),
    ("fence_evacuate", ids::fence_agent_evacuates),
    ("fence_ssh", ids::fence_agent_ssh),
    ("ssh", ids::fence_agent_ssh),
    ("external/ssh", ids::fence_agent_ssh),
    ("external/kdumpcheck", ids::fence_agent_kdump),
    ("suicide", ids::fence_agent_suicide),
];
/// The plug-in that asks an administrator, whose confirmation counts like `latido confirm-dead`.
const ASKS: (&str, Template) = ("meatware", ids::fence_agent_person);

/// Agents that switch the power of a physical or virtual machine, without the `fence_` prefix.
const AGENTS: &str = "\
     aliyun alom amt apc apc_snmp aws azure_arm bladecenter cdu cisco_ucs cyberpower_ssh \
     docker drac drac5 eaton_snmp eaton_ssh ecloud emerson eps epsr2 gce hds_cb hpblade \
     ibm_powervs ibm_vpc ibmblade ibmz idrac ilo ilo2 ilo3 ilo3_ssh ilo4 ilo4_ssh ilo5 \
     ilo5_ssh ilo_moonshot ilo_mp ilo_ssh imm intelmodular ipdu ipmilan ipmilanplus ironic \
     kubevirt ldom lindypdu lpar netio nutanix_ahv openstack ovh ovm powerman pve raritan \
     raritan_px3 rcd_serial redfish rhevm rsa rsb sbd skalar tripplite_snmp vbox virsh virt \
     vmware vmware_rest vmware_soap vmware_vcloud wti xenapi xvm zvmip";
/// Plug-ins of `stonith` that switch power.
const PLUGINS: &str = "\
     apcmaster apcmastersnmp apcsmart baytech bladehpi cyclades drac3 ibmhmc ipmilan \
     nw_rpc100s rcd_serial rps10 wti_mpc wti_nps external/drac5 external/dracmc-telnet \
     external/hetzner external/hmchttp external/ibmrsa external/ibmrsa-telnet external/ipmi \
     external/ippower9258 external/libvirt external/nut external/rackpdu external/riloe \
     external/vcenter external/vmware external/xen0 external/xen0-ha";

/// Strips the directory or the calling plug-in from a program's name. An `external/` prefix is
/// kept.
fn plain(name: &str) -> &str {
    match name.strip_prefix("external/") {
        Some(_) => name,
        None => name.rsplit('/').next().unwrap_or(name),
    }
}

fn find<T: Copy>(list: &[(&str, T)], name: &str) -> Option<T> {
    list.iter().find(|(known, _)| *known == plain(name)).map(|(_, what)| *what)
}

/// For an unusable agent, what it does instead of switching power.
pub(super) fn not_power(name: &str) -> Option<&'static str> {
    find(&NOT_POWER, name)
}

/// Why the agent's "off" result does not prove that the node is off, if that is the case.
pub(super) fn no_proof(name: &str) -> Option<Template> {
    find(&NO_PROOF, name).or_else(|| find(&[ASKS], name))
}

/// Whether the agent's "off" result permits a takeover.
pub(super) fn counts(name: &str) -> bool {
    find(&NO_PROOF, name).is_none()
}

/// Whether only the agent's `reboot` action proves fencing. `fence_sbd` writes a message to a disk.
/// `status` and a second `off` report the node as off once the message is written; `reboot` waits
/// until the node must have acted on it.
pub(super) fn proves_by_reset(name: &str) -> bool {
    plain(name) == "fence_sbd"
}

/// Whether the program is in any of these lists.
pub(super) fn is_known(name: &str) -> bool {
    let name = plain(name);
    let agent = name.strip_prefix("fence_");
    agent.is_some_and(|agent| AGENTS.split_whitespace().any(|known| known == agent))
        || PLUGINS.split_whitespace().any(|known| known == name)
        || not_power(name).is_some()
        || no_proof(name).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_program_is_known_by_its_name_wherever_it_is() {
        for name in [
            "fence_apc_snmp",
            "fence_sbd",
            "/usr/sbin/fence_ipmilan",
            "rhcs/fence_wti",
            "external/nut",
        ] {
            assert!(is_known(name) && counts(name) && no_proof(name).is_none(), "{name}");
        }
        for name in ["/opt/fence_crosslink", "fence_compute", "external/ssh", "null"] {
            assert!(is_known(name) && !counts(name) && no_proof(name).is_some(), "{name}");
        }
        assert!(counts("meatware") && no_proof("meatware").is_some(), "a person's word");
        assert!(!is_known("/opt/plug") && counts("/opt/plug"), "on trust");
    }
}
