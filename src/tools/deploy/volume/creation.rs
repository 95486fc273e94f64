//! The creation or repair of one volume: its checks, its plan and its phases.
use super::node::{ReplicationAddress, VolumeRequest, VolumeStep};
use super::plan::{self, VolumeWork};
use super::site::{VolumeEnd, ask};
use crate::remote::{opening_command, progress, wait_until};
use latido_api::Quality;
use latido_api::volumes::byte_size;
use latido_config::{
    ServicePort, Transport, VolumeBacking, VolumeConfig, VolumeFlush, drbd_condition,
};
use latido_messages::{Message, msg};
use latido_platform::seal::random;
use latido_storage::volume::{VolumeRecord, VolumeStage};

/// The plan for one volume.
pub(super) struct VolumeCreation<'a> {
    pub(super) ends: [VolumeEnd<'a>; 2],
    pub(super) config: &'a VolumeConfig,
    pub(super) work: VolumeWork,
    link: [&'a ReplicationAddress; 2],
    records: [VolumeRecord; 2],
}

impl<'a> VolumeCreation<'a> {
    pub(super) fn new(
        ends: [VolumeEnd<'a>; 2],
        earlier: &[VolumeCreation<'_>],
        may_move: bool,
    ) -> Result<Self, String> {
        let (surveys, copies) = (ends.map(|end| end.survey), ends.map(|end| end.copy));
        let [Some(config), Some(theirs)] = copies.map(|copy| copy.config.as_ref()) else {
            return Err("it is not configured".to_owned());
        };
        for (end, config) in ends.iter().zip([config, theirs]) {
            let record = end.copy.record.as_ref().filter(|_| end.copy.holds_data);
            let differs =
                record.and_then(|it| it.ignored_setting(config).filter(|_| !it.matches(config)));
            if let Some(why) = end.copy.obstacle.clone().or(differs.map(String::from)) {
                return Err(end.machine.error(&why));
            }
        }
        let work = plan::work(copies)?;
        let source = copies.into_iter().min_by_key(|it| (!it.holds_data, !it.status.is_primary));
        let source = source.unwrap_or(copies[0]);
        let present = source.record.as_ref().filter(|_| source.holds_data);
        let link = plan::link(surveys, [config, theirs], present, may_move)?;
        // An earlier attempt's port is kept, because the firewall may have been opened for it.
        let tried = source.record.as_ref().map(|it| (it.minor, it.own.address.port()));
        let free = surveys[0].free_slots.iter().copied().find(|slot| {
            let is_planned = earlier.iter().any(|plan| plan.records[0].minor == slot.0);
            surveys[1].free_slots.contains(slot) && !is_planned
        });
        let (minor, port) = tried.or(free).ok_or("there are too many volumes: remove one")?;
        let bytes = latido_config::keys::random_key()?;
        let [secret, copy_id] = [&bytes[..24], &bytes[28..]]
            .map(|bytes| String::from_iter(bytes.iter().map(|byte| format!("{byte:02x}"))));
        let [own_id, peer_id] = ends.map(|end| end.copy.record.as_ref()?.node_id);
        let node_id = if work == VolumeWork::Replace(0) { None } else { own_id };
        let node_id = node_id.or(peer_id.map(|id| id ^ 1));
        let shared = VolumeRecord {
            version: VolumeRecord::VERSION,
            name: config.name.clone(),
            group: config.group.clone(),
            stage: VolumeStage::Allocating,
            secret: present.map_or(secret, |record| record.secret.clone()),
            copy_id,
            is_replacement: work != VolumeWork::Fill,
            interface: None,
            minor,
            own: plan::host(surveys[0], link[0], port),
            peer: plan::host(surveys[1], link[1], port),
            backing: present.map_or(&config.backing, |record| &record.backing).clone(),
            paths: config.paths.clone(),
            suffix: String::new(),
            runtime_dir: ends[0].machine.runtime_dir.clone(),
            needs: source.needs.clone(),
            node_id: node_id.filter(|_| work != VolumeWork::Fill),
            followed_interface: None,
            is_encrypted: config.encrypt && plan::needs_encryption(work, present, link),
        };
        let records = plan::records(&shared, surveys, [config, theirs], link);
        Ok(VolumeCreation { ends, config, work, link, records })
    }

    /// Refuses what would fail halfway, or take the wrong data.
    pub(super) fn check(&self) -> Result<(), String> {
        let (source, name) = (self.ends[0], &self.config.name);
        let record = &self.records[usize::from(self.work == VolumeWork::Replace(0))];
        let machines = [&record.own, &record.peer].map(|host| (&*host.node, &host.traits));
        for end in self.ends.iter().filter(|_| record.is_encrypted) {
            let too_old = || Err("it cannot encrypt a volume: run `latido upgrade`".to_owned());
            let tried = end.survey.encryption.clone().unwrap_or_else(too_old);
            tried.map_err(|why| end.machine.error(&format!("volume {name}: {why}")))?;
        }
        let conflicts = record.needs.conflicts(machines, source.copy.uses_host_system);
        if self.config.compare && !conflicts.is_empty() {
            let why = msg!(volume_unlike, why = Message::join(conflicts, "; "));
            // Fail only for a new volume: a second copy is useful even on a node that cannot serve
            // it yet.
            match self.work {
                VolumeWork::Fill => return Err(format!("volume {name}: {why}")),
                _ => source.note(&format!("warning: {why}")),
            }
        }
        if let VolumeWork::Replace(new) = self.work
            && let VolumeBacking::Device(device) = &self.records[new].backing
            && self.ends[new].copy.capacity < self.ends[1 - new].copy.capacity
        {
            let why = format!("{} is too small for {name}: use a larger one", device.display());
            return Err(self.ends[new].machine.error(&why));
        }
        // While the other node has its plain directory, the group can run there.
        if self.work != VolumeWork::Fill || self.ends[1].copy.holds_data {
            return Ok(());
        }
        let report = source.machine.report()?;
        self.ends[1].machine.report()?;
        let (group, bytes) = (&self.config.group, source.copy.plain_bytes.unwrap_or(0));
        let owner = source.group()?.and_then(|it| it.owner).filter(|it| *it != report.node);
        let loaded = source.machine.loaded_config()?.unwrap_or_default().text();
        let synced = latido_config::synced_paths(&loaded);
        let why = if source.machine.destination.is_some() {
            "this node gets no copy: run this command on the node that has the data".to_owned()
        } else if let Some(owner) = owner.filter(|_| self.ends[1].copy.plain_bytes.is_some()) {
            format!(
                "{group} runs on {owner}, whose files may be newer. Edit the configuration and run \
                 this command there. To take this node's files, run `latido stop --group {group}` \
                 first"
            )
        } else if synced
            .iter()
            .any(|synced| self.config.paths.iter().any(|it| synced.starts_with(it)))
        {
            "[[sync]] still copies its directory: take it out there, and run `latido apply` \
             before you add the volume"
                .to_owned()
        } else if let VolumeBacking::File { size, .. } = record.backing
            && bytes > size.bytes() / 10 * 8
        {
            format!(
                "its files take {}: choose a `size` of at least a quarter more",
                byte_size(bytes)
            )
        } else {
            return Ok(());
        };
        Err(format!("volume {name}: {why}"))
    }

    pub(super) fn show(&self) -> Result<(), String> {
        let VolumeConfig { name, group, paths, flush, .. } = self.config;
        let line = |text: String| progress(format_args!("  {text}"));
        let paths = Vec::from_iter(paths.iter().map(|path| path.to_string_lossy())).join(", ");
        progress(format_args!("Volume {name} ({paths}):"));
        for ((end, record), link) in self.ends.iter().zip(&self.records).zip(self.link) {
            let (node, data, address) = (&end.machine.name, record.data(), record.own.address);
            let action = match &record.backing {
                _ if end.copy.holds_data => "keep".to_owned(),
                VolumeBacking::File { size, .. } => format!("allocate {size} in"),
                VolumeBacking::Device(_) => "overwrite the empty device".to_owned(),
            };
            line(format!("{node}: {action} {}; replicate on TCP {address}", data.display()));
            if !end.copy.holds_data {
                line(format!("{node}: keep the present {paths} with the suffix .before-volume"));
            }
            if link.is_leased && !link.is_followed {
                let address = link.address;
                line(format!("warning: {address} is a DHCP lease: reserve it in the router"));
            }
        }
        if self.records[0].is_encrypted {
            line("encrypt the replication with IPsec".to_owned());
        } else if !self.config.encrypt && !self.link.iter().all(|end| end.is_direct) {
            line(
                "warning: with `encrypt = false`, anyone on this link can read the data".to_owned(),
            );
        }
        if self.work != VolumeWork::Fill {
            return Ok(());
        }
        let source = self.ends[0];
        let size = source.copy.plain_bytes.map(|it| format!(" ({})", byte_size(it)));
        let (node, size) = (&source.machine.name, size.unwrap_or_default());
        line(format!(
            "stop {group}, copy the files of {node}{size} into the volume, start {group}"
        ));
        if source.machine.report()?.quorum.rule == latido_config::Rule::AssumeDead {
            let fix = "add one with `latido pair --witness HOST`";
            line(format!("warning: without a witness, both nodes write if all links fail: {fix}"));
        }
        if let Some(path) =
            source.copy.wal_database.as_ref().filter(|_| *flush == VolumeFlush::Second)
        {
            line(format!(
                "warning: {} is in WAL mode. Unless the application sets `synchronous = FULL`, a \
                 power cut loses its last second: see `flush` in docs/volumes.md",
                latido_messages::printable(&path.to_string_lossy())
            ));
        }
        Ok(())
    }

    /// Whether its group has yet to be started on it.
    fn is_unused(&self) -> bool {
        let is_starting = |end: &VolumeEnd<'_>| end.copy.stage() == Some(VolumeStage::Starting);
        self.work == VolumeWork::Fill || self.ends.iter().any(is_starting)
    }

    /// All that can be done while the service keeps running.
    pub(super) fn connect(&self) -> Result<(), String> {
        for (end, record) in self.ends.iter().zip(&self.records) {
            if !end.copy.holds_data {
                end.note("allocating");
                ask::<()>(end.machine, &VolumeRequest::Allocate(record.clone().into()))?;
            }
        }
        if let VolumeWork::Replace(new) = self.work {
            self.ends[new].run(VolumeStep::CheckUnused)?;
            self.ends[new].run(VolumeStep::Follow)?;
        }
        for (end, record) in self.ends.iter().zip(&self.records) {
            ask::<()>(end.machine, &VolumeRequest::Attach(record.clone().into()))?;
        }
        if self.records[0].is_encrypted && (self.is_unused() || self.work != VolumeWork::Refresh) {
            let [first, second] = [(); 2].map(|()| random::<40>().to_vec());
            self.ends[0].run(VolumeStep::InstallKeys([first.clone(), second.clone()]))?;
            self.ends[1].run(VolumeStep::InstallKeys([second, first]))?;
        }
        // No daemon may be there to compare the stamps, and a blank or unused copy needs none.
        for (index, end) in self.ends.iter().enumerate() {
            if self.is_unused() || self.work == VolumeWork::Replace(1 - index) {
                end.run(VolumeStep::Connect)?;
            }
        }
        let Err(mut why) = self.ends[0].wait_for_connection() else { return Ok(()) };
        let port =
            ServicePort { transport: Transport::Tcp, number: self.records[0].own.address.port() };
        why += &format!(". See `latido status` and `dmesg`, or open {port}:");
        for (end, link) in self.ends.iter().zip(self.link) {
            let fix =
                opening_command(end.machine, port, (&link.address.to_string(), &link.interface))?;
            why += &format!("\n  {}", end.machine.error(&fix));
        }
        if self.records[0].is_encrypted {
            why += &format!("\n{}", msg!(volume_needs_esp, port = port.number));
        }
        Err(why)
    }

    pub(super) fn move_data(&self, seconds: u32) -> Result<(), String> {
        let [source, other] = self.ends;
        if self.work != VolumeWork::Fill {
            return Ok(());
        }
        let was_running = source.group()?.is_some_and(|group| !group.stopped_by_hand);
        source.stop_group(seconds)?;
        let fill = || {
            self.ends.iter().try_for_each(|end| end.run(VolumeStep::CheckUnused))?;
            source.note("copying the files");
            source.run(VolumeStep::Fill)
        };
        if let Err(why) = fill() {
            let is_untouched = source.step(VolumeStep::Stage) == Ok(VolumeStage::Empty);
            let restarted = (was_running && is_untouched).then(|| source.start_group(seconds));
            return Err(
                Vec::from_iter([why].into_iter().chain(restarted.and_then(Result::err))).join("\n")
            );
        }
        other.run(VolumeStep::Follow)?;
        source.wait_for_connection()?;
        source.run(VolumeStep::Activate)
    }

    pub(super) fn start(&self, seconds: u32) -> Result<(), String> {
        if !self.is_unused() {
            return Ok(());
        }
        // Wait until each daemon knows the state of its copy, or it could claim the group with an
        // incomplete one.
        let name = drbd_condition(&self.config.name);
        for end in &self.ends {
            wait_until(seconds, &mut || {
                let conditions = end.machine.report()?.conditions;
                let is_known =
                    conditions.iter().any(|it| it.name == name && it.state != Quality::Unknown);
                Ok((!is_known).then(|| end.machine.error("its daemon does not see the volume")))
            })?;
        }
        self.ends[0].start_group(seconds)?;
        self.ends.iter().try_for_each(|end| end.run(VolumeStep::Finish))
    }
}
