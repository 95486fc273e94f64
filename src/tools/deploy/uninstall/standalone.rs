//! The groups of a cluster as plain systemd units on one machine, for `--keep-serving`.
use super::removal;
use crate::console::{localized, say};
use crate::init_system::{InitAction, InitSystem};
use crate::members::{ClusterMember, config_of};
use crate::remote::{AgentSession, FileContents, UNDO_SECONDS};
use latido_config::{AddressConfig, ResourceSpec};
use latido_messages::{Message, msg};
use latido_platform::systemd;

const UNIT: &str = "service-addresses.service";
const UNIT_FILE: &str = "/etc/systemd/system/service-addresses.service";

/// Refuses a machine that still starts the addresses and services at boot, as a second owner.
pub(crate) fn refuse_standalone(machine: &AgentSession) -> Result<(), String> {
    match machine.has(&format!("/etc/systemd/system/multi-user.target.wants/{UNIT}"))? {
        true => Err(machine.error(&localized(msg!(uninstall_still_standalone, unit = UNIT)))),
        false => Ok(()),
    }
}

/// What one node runs after Latido is gone.
pub(super) struct StandaloneService<'a> {
    pub(super) node: &'a ClusterMember<'a>,
    /// The groups that must move there first.
    elsewhere: Vec<String>,
    addresses: Vec<AddressConfig>,
    units: Vec<String>,
}

impl<'a> StandaloneService<'a> {
    pub(super) fn plan(
        members: &'a [ClusterMember<'a>],
        name: &str,
        skipped: &[String],
    ) -> Result<Self, String> {
        let unknown = || localized(msg!(uninstall_unknown_node, name));
        let node = members.iter().find(|it| it.name() == name).ok_or_else(unknown)?;
        let (status, draft) =
            node.status.as_ref().zip(config_of(node.machine)?).ok_or_else(unknown)?;
        if let Some(other) = status.nodes.iter().find(|it| skipped.contains(&it.name)) {
            return Err(localized(msg!(uninstall_second_owner, node = other.name)));
        }
        if node.service.init != InitSystem::Systemd {
            return Err(node.machine.error(&localized(msg!(uninstall_needs_systemd))));
        }
        let (elsewhere, addresses, units) = Default::default();
        let mut plan = StandaloneService { node, elsewhere, addresses, units };
        for group in draft.load()?.0.groups {
            if status.groups.iter().any(|it| it.name == group.name && it.stopped_by_hand) {
                continue;
            }
            for resource in group.resources {
                if !plan.add(resource.kind)? {
                    return Err(localized(msg!(
                        uninstall_unsupported,
                        resource = resource.name,
                        group = group.name
                    )));
                }
            }
            plan.elsewhere.extend((!node.groups().contains(&&group.name)).then_some(group.name));
        }
        Ok(plan)
    }

    /// Adds a resource, and returns whether systemd can run it.
    fn add(&mut self, resource: ResourceSpec) -> Result<bool, String> {
        match resource {
            ResourceSpec::Address(it) if it.virtual_mac.is_none() => self.addresses.push(it),
            ResourceSpec::Service { name, .. } => {
                let show =
                    |what| self.node.machine.systemctl(&["show", what, "--value", "--", &name]);
                if show("--property=LoadState")? != "loaded" {
                    return Ok(false);
                }
                self.units.push(show("--property=Id")?);
            }
            _ => return Ok(false),
        }
        Ok(true)
    }

    pub(super) fn show(&self) {
        let node = self.node.name();
        let addresses: Vec<_> = self.addresses.iter().map(|it| it.address).collect();
        let mut steps: Vec<_> =
            self.elsewhere.iter().map(|group| msg!(upgrade_step_move, group, node)).collect();
        steps.push(msg!(
            uninstall_step_unit,
            path = UNIT_FILE,
            all =
                Vec::from_iter(addresses.iter().map(ToString::to_string).chain(self.units.clone()))
        ));
        say(msg!(uninstall_keeps_serving, node, steps = Message::join(steps, "\n  ")));
    }

    /// Moves all groups to the node. That brings it the newest files, and the clients.
    pub(super) fn gather(&self) -> Result<(), String> {
        for group in &self.elsewhere {
            self.node
                .machine
                .start(&["latido", "takeover", &format!("--group={group}")], UNDO_SECONDS)?;
            say(self.node.machine.wait()?.into());
        }
        Ok(())
    }

    /// The addresses as Latido has configured them: each with its prefix length, and its card.
    pub(super) fn placed_addresses(&self) -> Result<Vec<[String; 2]>, String> {
        let (machine, mut placed) = (self.node.machine, Vec::new());
        let is_plain =
            |card: &str| card.bytes().all(|c| c.is_ascii_alphanumeric() || b"._-".contains(&c));
        for AddressConfig { address, spare, .. } in &self.addresses {
            let line =
                machine.run(&["ip", "-oneline", "address", "show", "to", &address.to_string()])?;
            match Vec::from_iter(line.split_whitespace())[..] {
                [_, card, _, address, ..] if is_plain(card) => {
                    placed.push([address, card].map(String::from))
                }
                [] if *spare => {}
                _ => return Err(machine.error(&localized(msg!(uninstall_no_address, address)))),
            }
        }
        Ok(placed)
    }

    /// Replaces Latido. All other nodes must have stopped.
    pub(super) fn take_over(&self, addresses: &[[String; 2]]) -> Result<(), String> {
        let machine = self.node.machine;
        let on_rollback = |words: &[&str]| machine.on_rollback(&systemd::command_line(words));
        self.node.service.on_rollback(InitAction::Start)?;
        self.node.service.on_rollback(InitAction::Enable)?;
        machine.write(UNIT_FILE, &FileContents::new(&self.unit_text(addresses), 0o644))?;
        on_rollback(&["disable", UNIT])?;
        machine.systemctl(&["enable", UNIT])?;
        removal::stop(self.node)?;
        // Start the units without their dependencies, which ran a moment ago:
        // `network-online.target` can take minutes.
        for unit in [UNIT].into_iter().chain(self.units.iter().map(String::as_str)) {
            on_rollback(&["stop", "--", unit])?;
            machine.systemctl(&["start", "--job-mode=ignore-dependencies", "--", unit])?;
        }
        // Now start the dependencies that were stopped too, such as a service's instances.
        machine.systemctl(&["start", "--no-block", UNIT]).map(drop)
    }

    fn unit_text(&self, addresses: &[[String; 2]]) -> String {
        let units = self.units.join(" ");
        let mut text = format!(
            "# Written by `latido uninstall --keep-serving`.\n\
             [Unit]\nDescription=Addresses and services of the former cluster\n\
             Wants=network-online.target {units}\nAfter=network-online.target\nBefore={units}\n\n\
             [Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=true\n"
        );
        for [address, card] in addresses {
            // A service cannot bind to an IPv6 address during duplicate address detection.
            let flag = if address.contains(':') { " nodad" } else { "" };
            text += &format!("ExecStart=ip address replace {address} dev {card}{flag}\n");
            text += &format!("ExecStop=-ip address delete {address} dev {card}\n");
        }
        text + "\n[Install]\nWantedBy=multi-user.target\n"
    }
}
