//! Delivery of other threads' observations to the core.
use super::Engine;
use latido_core::id::GroupId;
use latido_core::io::Input;
use latido_driver::state::SensorEvent;

impl Engine {
    pub(super) fn senses(&mut self) {
        self.parts.sensors.senses.hush();
        while let Some(sense) = self.parts.sensors.senses.take() {
            let input = match sense {
                SensorEvent::Able(group, able) => {
                    self.no_interface.set(group, !able);
                    self.ability(group)
                }
                SensorEvent::OwnAddress(group, able) => {
                    self.no_own_address.set(group, !able);
                    self.ability(group)
                }
                SensorEvent::Observed(group, what, holds) => Input::Observed { group, what, holds },
                SensorEvent::Group(group, input) => Input::Group { group, input },
                SensorEvent::Copy(disk, input) => Input::DiskCopy { disk, input },
                SensorEvent::Supported(group, able) => {
                    self.unsupported.set(group, !able);
                    self.ability(group)
                }
                SensorEvent::Share(ref it) => Input::Share { place: it.place, bytes: it.bytes() },
                SensorEvent::Suits(group, suits) => Input::Suits { group, suits },
                SensorEvent::Tracked(group, result, since) => {
                    Input::Tracked { group, result, since }
                }
                SensorEvent::Failing(group, failing) => Input::Failing { group, failing },
                SensorEvent::Health(group, health) => Input::Health { group, health },
                SensorEvent::Maintained(on) => Input::Maintained { on },
                SensorEvent::Carrier(link, carrier) => {
                    self.carrier.set(link, carrier);
                    Input::Link { link, up: carrier && self.parts.links.ports.get(link).is_some() }
                }
                SensorEvent::CarrierLost(link) => {
                    self.carrier.set(link, false);
                    Input::CarrierLost { link }
                }
                SensorEvent::Replica(group, replica) => Input::Replica { group, replica },
                SensorEvent::Copied(group, job, all) => Input::Copied { group, job, all },
                SensorEvent::Beat(node) => Input::Beat { node },
                SensorEvent::Disk(step) => Input::Disk { step },
                SensorEvent::Gone(link) => {
                    self.parts.links.ports.lose(link, None);
                    continue;
                }
            };
            self.parts.cluster.handle(self.now, input);
        }
    }

    fn ability(&self, group: GroupId) -> Input<'static> {
        let lacking = [self.no_interface, self.no_own_address, self.unsupported];
        let able = !lacking.iter().any(|groups| groups.contains(group));
        Input::Able { group, able }
    }
}
