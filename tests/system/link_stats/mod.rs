//! What the heartbeats tell of the paths, and why a peer is silent, with real daemons in network
//! namespaces; needs root.
mod advice;
mod scene;
mod why;
