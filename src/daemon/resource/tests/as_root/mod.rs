//! Tests of addresses and disks, each in namespaces of its own.
mod address;
mod disks;
mod guard;
mod neighbour_check;
mod translations;

use super::*;
