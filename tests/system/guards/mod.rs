//! The guards of `assume-dead`: references and probes, with real daemons in network namespaces;
//! needs root.
mod partitions;
mod probes;
mod references;
mod routers;
mod scene;
mod strangers;
