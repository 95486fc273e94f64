//! Tests of netlink. All need a network namespace.
mod as_root;

use super::*;
