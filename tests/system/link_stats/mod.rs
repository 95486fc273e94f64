//! Link statistics from the heartbeats, and the diagnosis of a silent peer, with real daemons in
//! network namespaces; needs root.
mod advice;
mod scene;
mod why;
