//! The kernel's load balancer, IP Virtual Server: linux/ip_vs.h and ipvsadm(8).
mod connections;
mod rules;
mod sync_probe;

pub use connections::{ConnectionSender, Handshake, IpvsConnection, SYNC_GROUP};
pub use rules::{
    Forwarding, IpvsServer, IpvsService, Persistence, SchedulerFlags, ServiceKey, TrafficCounts,
};
pub use sync_probe::{SyncProbe, SyncProbeSocket};
