//! The threads that observe this machine, and those that show its state.
pub(crate) mod config_on_disk;
pub(crate) mod external_inputs;
pub(crate) mod health;
pub(crate) mod home_networks;
pub(crate) mod inspection;
pub(crate) mod interfaces;
pub(crate) mod link_loss;
pub(crate) mod own_network;
pub(crate) mod panel;
pub(crate) mod roles;
pub(crate) mod service_files;
pub(crate) mod standby;
pub(crate) mod systemd_status;
pub(crate) mod trials;
pub(crate) mod wires;
