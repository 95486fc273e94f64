//! The summary's lines on files, uplinks, load balancing, watches and the web companion.
use crate::cli::check::output::plural;
use latido_config::monitor::{Auth, MON_PORT, MonPlan};
use latido_config::{FileSync, NodeConfig};
use latido_inspect::check::mon::complete;
use std::fmt::Write as _;

/// One line for each group with synced files.
pub(super) fn files(config: &NodeConfig) -> String {
    let files = |sync: &FileSync| {
        let paths: Vec<String> = sync.paths.iter().map(|path| path.display().to_string()).collect();
        format!("{}: copied from the owner to the other nodes: {}\n", sync.group, paths.join(", "))
    };
    let lines: Vec<String> = config.syncs.iter().map(files).collect();
    match lines.is_empty() {
        true => String::new(),
        false => format!("files     {}", lines.join("          ")),
    }
}

/// One line that lists the uplinks, best first; empty if there are none.
pub(super) fn uplinks(config: &NodeConfig) -> String {
    let uplink = |uplink: &latido_config::Uplink| {
        let on = match uplink.nodes.is_empty() {
            true => String::new(),
            false => format!(" on {}", uplink.nodes.join(" and ")),
        };
        format!("{} ({}{on})", uplink.name, uplink.interface)
    };
    let uplinks: Vec<String> = config.uplinks.iter().map(uplink).collect();
    match uplinks.is_empty() {
        true => String::new(),
        false => format!("internet  via the best working uplink: {}\n", uplinks.join(", ")),
    }
}

pub(super) fn balance(config: &NodeConfig) -> String {
    let mut text = String::new();
    for (index, service) in config.balance.services.iter().enumerate() {
        let (head, rule) = (if index == 0 { "balance" } else { "" }, &service.rule);
        let (count, group) = (service.servers.len(), &service.group);
        let servers = if count == 1 { "server" } else { "servers" };
        text += &format!(
            "{head:9} {}: {count} {servers}, {}, group {group}\n",
            rule.key, rule.scheduler
        );
    }
    if let Some(sync) = &config.balance.sync {
        let (interface, id) = (&sync.interface, sync.id);
        text += &format!("          connection sync on {interface}, ID {id}; not authenticated\n");
    }
    text
}

pub(super) fn watches(config: &NodeConfig) -> String {
    if !config.monitor.is_wanted() {
        return String::new();
    }
    let (plan, auth, _) = complete(config);
    watch_lines(&plan, auth.as_ref())
}

/// The summary of the watches, and of the access for mon's clients.
pub(crate) fn watch_lines(plan: &MonPlan, auth: Option<&Auth>) -> String {
    let watches = plan.watches.iter().filter(|watch| !watch.services.is_empty()).count();
    let services = plural(plan.services().count(), "service");
    let mut text = format!("watches   {watches}, with {services}\n");
    let port = |keyword: &str| plan.settings.count(keyword).unwrap_or(MON_PORT.into());
    let Some(auth) = auth else {
        return text + "          no auth.cf: mon clients and remote traps are disabled\n";
    };
    let (clients, traps) = (port("serverport"), port("trapport"));
    text.push_str(&format!(
        "          mon clients on TCP port {clients}, traps on UDP port {traps}\n"
    ));
    let is_open = ["serverbind", "clientallow"].iter().all(|key| plan.settings.text(key).is_none());
    let types = plan.settings.text("authtype").unwrap_or_default();
    let can_log_in = types.contains("userfile") || types.contains("trustlocal");
    if !can_log_in && auth.commands.iter().any(|(_, who)| who != "all") {
        text.push_str("          logins are disabled: they require `authtype = userfile`\n");
    }
    if is_open && ["disable", "stop", "ack"].iter().any(|command| auth.allows(None, command)) {
        text.push_str("          auth.cf lets anyone who can reach that port disable alerts\n");
    }
    text
}

/// One line each for the status page, notification methods and dynamic DNS names.
pub(super) fn web(config: &NodeConfig) -> String {
    let mut text = String::new();
    if let Some(page) = &config.web.page {
        let scheme = if page.tls.is_some() { "https" } else { "http" };
        let places: Vec<String> =
            page.listen.iter().map(|at| format!("{scheme}://{at}/")).collect();
        let _ = writeln!(text, "page      {}", places.join(", "));
    }
    #[cfg(feature = "web")]
    for channel in latido_web::way_labels(&config.web.notify) {
        let _ = writeln!(text, "notify    {channel}");
    }
    for ddns in &config.web.ddns {
        let (names, provider) = (ddns.names.join(", "), ddns.provider.word());
        let _ =
            writeln!(text, "names     {names} ({provider}): follow the owner of {}", ddns.group);
    }
    text
}
