//! The rule fencing with real daemons: a strip of outlets switches the nodes' power. Needs root.
mod broken;
mod drill;
mod scene;
mod shots;
