//! The conversion of `track_script`, `track_process`, `track_file` and `track_interface`.
use super::host::KeepalivedHost;
use super::instance::{ADDRESS_OWNER, VrrpInstance};
use super::scripts;
use super::syntax::ConfStatement;
use super::tables::NodeTable;
use super::version::KeepalivedVersion;
use std::path::Path;

#[derive(Clone, Copy, PartialEq)]
enum TrackerKind {
    Script,
    Process,
    File,
    Interface,
}

impl TrackerKind {
    const ALL: [Self; 4] = [Self::Script, Self::Process, Self::File, Self::Interface];

    /// Returns the keyword that lists trackers of this kind.
    fn list(self) -> &'static str {
        match self {
            Self::Script => "track_script",
            Self::Process => "track_process",
            Self::File => "track_file",
            Self::Interface => "track_interface",
        }
    }

    /// The keywords of the blocks that the list's entries refer to.
    fn definitions(self) -> &'static [&'static str] {
        match self {
            Self::Script => &["vrrp_script"],
            Self::Process => &["vrrp_track_process"],
            Self::File => &["track_file", "vrrp_track_file"],
            Self::Interface => &[],
        }
    }
}

/// The interval and the `fall` of a tracked check that sets neither, and the largest `fall`.
const USUAL_PACE: (u32, u32) = (1000, 2);
const FALL_MAX: u32 = 1000;
/// Maximum number of trackers per instance.
const TRACKERS_MAX: usize = 32;
/// Maximum number of weighted trackers: the election is computed for all combinations of results.
const WEIGHTED_MAX: usize = 8;

pub(super) struct VrrpTracker<'a> {
    /// The name of the tracker's definition or interface.
    pub(super) name: String,
    /// The tracker's entry in `track`.
    pub(super) table: NodeTable<'a>,
    /// Added to the priority while the check passes (if positive) or fails (if negative). Zero
    /// means that the check is required.
    pub(super) weight: i32,
    /// The check's interval in milliseconds, and its `fall`.
    pace: (u32, u32),
}

impl<'a> VrrpTracker<'a> {
    /// Its entry, for a failure that the standby acts on only after this many milliseconds.
    pub(super) fn delayed(&self, delay: u32) -> NodeTable<'a> {
        let ((every, fall), mut table) = (self.pace, self.table.clone());
        if delay > 0 {
            let fall = fall.saturating_add(delay.div_ceil(every));
            table.set("fall", fall.min(FALL_MAX));
        }
        table
    }
}

/// Reads all trackers of an instance, including those of its sync group.
pub(super) fn read<'a>(instance: &VrrpInstance<'a>) -> Vec<VrrpTracker<'a>> {
    let (host, mut all) = (instance.host, Vec::<VrrpTracker>::new());
    let mut count = 0;
    for block in [Some(instance.block), instance.sync].into_iter().flatten() {
        for kind in TrackerKind::ALL {
            for item in host.items(block, kind.list()) {
                count += 1;
                if count > TRACKERS_MAX {
                    break;
                }
                let Some(new) = tracker(instance, block, item, kind) else { continue };
                match all.iter_mut().find(|known| known.table.subject == new.table.subject) {
                    Some(known) if known.weight != 0 && block.is("vrrp_sync_group") => *known = new,
                    Some(_) => {}
                    None => all.push(new),
                }
            }
        }
    }
    if count > TRACKERS_MAX || all.iter().filter(|it| it.weight != 0).count() > WEIGHTED_MAX {
        let problem = "an instance can track at most 32 things, 8 of them weighted";
        host.notes.error(instance.block.at, problem, "combine scripts");
        return Vec::new();
    }
    // Track the VRRP interface explicitly where needed. Latido monitors only interfaces with an
    // address of the group, and an owner without a carrier keeps its group until it hears from a
    // successor, whereas notify scripts expect FAULT immediately.
    let notifies = |block: &ConfStatement| {
        ["notify", "notify_master", "notify_fault"].iter().any(|&it| block.has(it))
    };
    let needs_fault = notifies(instance.block) || instance.sync.is_some_and(notifies);
    let mut table = NodeTable::new(host, "", instance.block.at);
    table.text("interface", instance.interface);
    let is_it = |other: &NodeTable| other.get("interface") == table.get("interface");
    if (needs_fault || !instance.resources.iter().any(is_it))
        && !instance.block.has("dont_track_primary")
        && !all.iter().any(|known| is_it(&known.table))
    {
        table.subject = format!("track_interface {}", instance.interface);
        table.flag("required", true);
        all.push(VrrpTracker {
            name: instance.interface.to_owned(),
            table,
            weight: 0,
            pace: USUAL_PACE,
        });
    }
    all
}

fn tracker<'a>(
    instance: &VrrpInstance<'a>,
    block: &ConfStatement,
    item: &ConfStatement,
    kind: TrackerKind,
) -> Option<VrrpTracker<'a>> {
    let (host, name) = (instance.host, item.word(0));
    let mut table = NodeTable::new(host, &format!("{} {name}", kind.list()), item.at);
    let (mut setting, mut pace) = ((i32::from(kind == TrackerKind::File), false), USUAL_PACE);
    if kind == TrackerKind::Interface {
        table.text("interface", name);
    } else {
        let found = host.root.named(kind.definitions(), name);
        let Some(definition) = found.filter(|it| it.position < item.position) else {
            found.inspect(|it| it.mark_read());
            let problem = format!(
                "{} never worked and is not converted: it is not defined before this line",
                table.subject
            );
            let fix = "to use it, define it above this block and convert again";
            host.quirk(item.at, problem, fix);
            return None;
        };
        let plain = |c: char| if c.is_ascii_alphanumeric() || ".-".contains(c) { c } else { '_' };
        table.text("label", &String::from_iter(name.chars().take(40).map(plain)));
        let Some(own) = check(host, kind, definition, &mut table) else {
            definition.mark_read();
            host.invalid(definition);
            return None;
        };
        pace = own;
        for line in definition.all("weight") {
            read_weight(host, kind, line, 1, &mut setting);
        }
    }
    match item.word(1) {
        "" => {}
        "weight" if item.words.len() > 2 => read_weight(host, kind, item, 2, &mut setting),
        _ => {
            host.invalid(item);
            return None;
        }
    }
    let (weight, mut invert) = setting;
    let mut weight = effective_weight(instance, block, kind, weight, &table)?;
    if invert {
        weight = -weight;
    }
    if kind == TrackerKind::File && weight != 0 {
        let problem = format!(
            "{} is converted as if the file held only 0 or 1; keepalived multiplies the number by \
             the weight",
            table.subject
        );
        host.notes.loss(item.at, problem, "use `weight 0`, or check the result");
        invert = weight > 0;
        weight = if weight == -254 { 0 } else { weight };
    }
    table.flag("invert", invert);
    table.flag("required", weight == 0);
    Some(VrrpTracker { name: name.to_owned(), table, weight, pace })
}

/// Reads `N [reverse|noreverse]` from the word at `index` on.
fn read_weight(
    host: &KeepalivedHost,
    kind: TrackerKind,
    line: &ConfStatement,
    index: usize,
    (weight, reverse): &mut (i32, bool),
) {
    let most = match kind {
        TrackerKind::File | TrackerKind::Process => 254,
        // In a `vrrp_script`, keepalived warns about a weight above 253 but still uses it.
        TrackerKind::Script if index == 1 => 1 << 20,
        TrackerKind::Script | TrackerKind::Interface => 253,
    };
    match line.word(index).parse() {
        Ok(number) if (-most..=most).contains(&number) => *weight = number,
        _ => host.invalid(line),
    }
    match line.word(index + 1) {
        "reverse" => *reverse = true,
        "noreverse" => *reverse = false,
        "" => {}
        word => host.unknown_word(line, word),
    }
    host.expect_end(line, index + 2);
}

/// Returns the weight after applying keepalived's rules for sync groups and priority 255, or `None`
/// if the tracker is ignored.
fn effective_weight(
    instance: &VrrpInstance,
    block: &ConfStatement,
    kind: TrackerKind,
    weight: i32,
    table: &NodeTable,
) -> Option<i32> {
    let of_group = block.is("vrrp_sync_group");
    let unweighted_member = !of_group
        && kind != TrackerKind::Process
        && instance
            .sync
            .is_some_and(|it| !it.has(["sync_group_tracking_weight", "global_tracking"]));
    if weight == 0 || !(unweighted_member || instance.priority == ADDRESS_OWNER) {
        return Some(weight);
    }
    if of_group
        || (kind == TrackerKind::Interface && unweighted_member)
        || (kind == TrackerKind::File && weight == 1)
    {
        return Some(0);
    }
    let why = if unweighted_member { "in a member of a sync group" } else { "at priority 255" };
    let problem = format!(
        "{} never moved anything and is not converted: keepalived ignores weighted tracking {why}",
        table.subject
    );
    instance.host.quirk(table.at, problem, "to use it, remove its weight and convert again");
    None
}

/// Adds the check for a definition to `table`, and returns its pace; `None` if the definition has
/// no target.
fn check(
    host: &KeepalivedHost,
    kind: TrackerKind,
    block: &ConfStatement,
    table: &mut NodeTable,
) -> Option<(u32, u32)> {
    let (mut every, mut fall, mut rise) = (USUAL_PACE.0, 1, 1);
    if kind == TrackerKind::Script {
        let command = scripts::command(host, block.last("script")?)?.0;
        table.set("exec", &command);
        scripts::set_user(host, block, &command, table);
        every = script_millis(host, block, "interval").unwrap_or(1000);
        table.millis("every", every, 1000);
        table.millis("timeout", script_millis(host, block, "timeout").unwrap_or(every), 2000);
        [fall, rise] =
            ["fall", "rise"].map(|it| host.number(block, it, (1, u32::MAX)).unwrap_or(1));
    } else if kind == TrackerKind::Process {
        process(block, table)?;
        fall += host.millis(block, ["delay", "terminate_delay"]).unwrap_or(0).div_ceil(1000);
        rise += host.millis(block, ["delay", "fork_delay"]).unwrap_or(0).div_ceil(1000);
    } else {
        let file = block.value("file")?;
        table.text("file", file);
        compare_file(host, block, Path::new(file));
    }
    table.number("fall", fall, 2);
    table.number("rise", rise, 1);
    Some((every, fall))
}

/// keepalived reads a tracked file as root, and takes any text but a number for 0.
fn compare_file(host: &KeepalivedHost, block: &ConfStatement, path: &Path) {
    let (name, bytes) = (path.display(), host.files.read(path).unwrap_or_default());
    let text = String::from_utf8_lossy(&bytes);
    if host.files.is_private(path) {
        let problem = format!("{name} would count as a failure: Latido's checks cannot read it");
        host.notes.loss(block.at, problem, "make it and its directory readable for all users");
    } else if !text.trim().is_empty() && text.trim().parse::<i64>().is_err() {
        let problem = format!("{name} contains no plain number, which Latido counts as a failure");
        host.notes.loss(block.at, problem, "write 0 into it while all is well");
    }
}

/// The `interval` or `timeout` of a `vrrp_script`, in which 0 stands for a second.
fn script_millis(host: &KeepalivedHost, block: &ConfStatement, keyword: &str) -> Option<u32> {
    let line = block.last(keyword)?;
    let millis = host.millis(block, keyword).or((line.word(1) == "0").then_some(1000))?;
    if line.word(1).contains('.') {
        host.requires(KeepalivedVersion::SCRIPT_FRACTIONS, line);
    }
    Some(millis.max(100))
}

fn process(block: &ConfStatement, table: &mut NodeTable) -> Option<()> {
    let words = &block.all("process").first()?.words[1..];
    table.text("process", words.first()?.rsplit('/').next()?);
    let (is_full, mode) = (block.has("full_command"), block.last("param_match"));
    let command = regex_lite::escape(&words.join(" "));
    let pattern = match mode.map(|line| line.word(1)) {
        Some("partial") if words.len() > 1 => format!("^{command}"),
        Some("initial" | "partial") => format!("^{command}( |$)"),
        None if words.len() == 1 && is_full => format!("^{command}( |$)"),
        None if words.len() == 1 => String::new(),
        _ => format!("^{command}$"),
    };
    table.text("matches", &pattern);
    Some(())
}
