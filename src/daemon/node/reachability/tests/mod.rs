//! Tests of reference hosts. All need a network namespace.
mod as_root;

use super::*;
