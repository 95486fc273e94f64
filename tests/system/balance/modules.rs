//! A kernel without IPVS, or without a scheduler.
use super::site::{
    Cluster, MANUAL_GROUP, WEB, eventually, lan_servers, recipes, throughout, web_service,
};
use crate::world::{NODES, ms, uml};

#[test]
fn missing_kernel_modules() {
    uml::inside(&[], || {
        let site = Cluster::new(lan_servers());
        rename_module(&site, "ip_vs.ko", "ip_vs.hidden");
        rename_module(&site, "ip_vs_sed.ko", "ip_vs_sed.hidden");
        scenes!(
            site,
            [
                the_plain_pair_recipe_needs_no_ipvs,
                no_node_runs_the_group_without_ipvs,
                the_node_that_has_its_scheduler_runs_the_group,
                a_reload_to_a_missing_scheduler_changes_nothing,
                an_installed_module_is_noticed,
            ]
        );
    });
}

/// Renames an IPVS module's file. The change exists only in the memory of user-mode Linux.
fn rename_module(site: &Cluster, from: &str, to: &str) {
    site.sh(
        "pi",
        &format!("cd /lib/modules/$(uname -r)/kernel/net/netfilter/ipvs; mv {from} {to}"),
    );
}

fn tables(scheduler: &str) -> String {
    MANUAL_GROUP.to_owned() + &web_service("").replace("\"rr\"", &format!("\"{scheduler}\""))
}

#[track_caller]
fn assert_named(site: &Cluster, node: &str, module: &str) {
    let checked = site.offline(node, &["check"]);
    assert!(checked.contains(module), "{checked}");
    eventually("the status names it", true, || site.latido(node, &["status"]).1.contains(module));
}

fn the_plain_pair_recipe_needs_no_ipvs(site: &Cluster) {
    for node in NODES {
        // Debian's init script writes its PID file to /run.
        site.sh(node, "mount -t tmpfs -o mode=755 tmpfs /run");
    }
    site.start_directors(recipes().block("## A plain pair"));
    for node in NODES {
        site.runs_on(node);
        assert_eq!(site.request(None, WEB), node);
        site.command(node, "stop");
        site.wait_for_end(node);
    }
}

/// The nodes share one kernel, so only their configurations can make one lack a scheduler.
fn no_node_runs_the_group_without_ipvs(site: &Cluster) {
    site.sh("web1", "latido balance real-server 192.168.0.20 --temporary");
    site.start_nginx("web1");
    for (node, scheduler) in [("pi", "sed"), ("laptop", "rr")] {
        site.configure(node, &tables(scheduler));
        site.start(node);
    }
    site.peer_is("laptop", "pi", "alive");
    assert_named(site, "laptop", "ip_vs");
    assert!(site.offline("pi", &["balance", "rules"]).starts_with("-A -t"));
    throughout(ms(2000), ["web1"], || site.scene.holders([192, 168, 0, 20].into()));
    let (code, text) = site.latido("pi", &["balance", "drain", "192.168.0.32"]);
    assert!(code == 1 && text.contains("no known director"), "{code}: {text}");
    site.command("pi", "balance enable 192.168.0.32");
}

fn the_node_that_has_its_scheduler_runs_the_group(site: &Cluster) {
    rename_module(site, "ip_vs.hidden", "ip_vs.ko");
    site.runs_on("laptop");
    assert_named(site, "pi", "ip_vs_sed");
    let (code, text) = site.latido("pi", &["takeover"]);
    assert_eq!(code, 1, "{text}");
    site.weights_are("laptop", &["192.168.0.31=1"]);
    assert_eq!(site.request(None, WEB), "web1");
}

fn a_reload_to_a_missing_scheduler_changes_nothing(site: &Cluster) {
    let before = site.table("laptop");
    site.configure("laptop", &tables("sed"));
    let (code, text) = site.latido("laptop", &["reload"]);
    assert!(code == 1 && text.contains("ip_vs_sed"), "{code}: {text}");
    assert_eq!(site.table("laptop"), before);
    assert_eq!(site.request(None, WEB), "web1");
}

fn an_installed_module_is_noticed(site: &Cluster) {
    rename_module(site, "ip_vs_sed.hidden", "ip_vs_sed.ko");
    site.command("laptop", "stop");
    site.runs_on("pi");
    assert_eq!(site.request(None, WEB), "web1");
}
