//! The end of the connections that netfilter translates for an address that has left this node.
//!
//! A container behind a published port would go on answering them. The lease gate prevents that,
//! but only while it is installed, and only on the interfaces that it covers.
use super::events::log_warning;
use super::worker::Worker;
use latido_driver::state::ResourceTable;
use latido_messages::msg;
use latido_platform::netlink::forget_translations;
use latido_platform::process_list::ListedProcess;
use latido_platform::thread::lock;
use log::info;
use std::net::IpAddr;

/// Deletes the translated connections of `addresses` from conntrack. They are noted in `board`
/// first, so that the companion `tickle` finds each of them in one of the two places.
pub(super) fn end_translations(group: &str, addresses: &[IpAddr], board: &ResourceTable) {
    // conntrackd would repeat each deletion on the new owner, which continues these connections.
    let is_replicated = || ListedProcess::all().any(|process| process.name == "conntrackd");
    if addresses.is_empty() {
        return;
    }
    let may = |connections| {
        board.note_ended(addresses, connections);
        !is_replicated()
    };
    match forget_translations(addresses, may) {
        Ok(0) => {}
        Ok(count) => info!(target: "resource", "{group}: ended {count} translated connections"),
        Err(error) => log_warning(group, &msg!(address_translations_left, error)),
    }
}

impl Worker {
    /// Ends the translations of the addresses that were released, unless they are back already.
    pub(super) fn end_released(&mut self) {
        let mut addresses = std::mem::take(&mut self.released);
        if addresses.is_empty() {
            return;
        }
        let held = lock(&self.shared.groups[self.id.index()]);
        addresses.retain(|address| held.iter().all(|it| it.plan.address.address != *address));
        drop(held);
        end_translations(&self.group.name, &addresses, &self.shared.board);
    }
}
