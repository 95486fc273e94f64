//! Faults: what happens to a real pair when something breaks. The whole program, in network
//! namespaces; needs root.
mod cables;
mod changes;
mod clock;
mod gate;
mod heal;
mod power;
pub(crate) mod scene;
mod scripts;
mod serial;
mod strangers;
