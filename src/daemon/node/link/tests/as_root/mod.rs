//! Tests of links in network namespaces.
mod ethernet;
mod udp;

use super::*;
