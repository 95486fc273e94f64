//! Services that fail: real servers in network namespaces, watched, restarted and moved; needs
//! root.
mod failures;
mod lease;
mod many;
mod scene;
mod scripts;
mod standby;
