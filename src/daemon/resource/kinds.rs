//! The table of the kinds of resource that live in crates of their own.
use latido_config::ResourceSpec;
use latido_driver::KindDriver;
use latido_platform::process_tree::Family;
use std::path::Path;

/// All of them. Their sensors start in this order.
pub static KINDS: &[&dyn KindDriver] = &[
    &latido_storage::StorageDriver,
    &latido_containers::ContainerDriver,
    &latido_balance::BalanceDriver,
];

/// The kind of a resource, unless the workers run it themselves.
pub fn of(spec: &ResourceSpec) -> Option<&'static dyn KindDriver> {
    KINDS.iter().copied().find(|kind| kind.has(spec))
}

/// See [`KindDriver::unit`].
pub(crate) fn unit(spec: &ResourceSpec) -> Option<String> {
    of(spec)?.unit(spec)
}

/// See [`KindDriver::required_unit`].
pub(crate) fn required_unit(spec: &ResourceSpec) -> Option<&'static str> {
    of(spec)?.required_unit(spec)
}

/// See [`KindDriver::processes`].
pub fn processes(unit: &str, runtime: &Path) -> Option<Vec<Family>> {
    KINDS.iter().find_map(|kind| kind.processes(unit, runtime))
}
