//! The files that configure this node's services, and how they compare with a peer's.
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
mod comparison;
mod roots;
mod scan;

pub use comparison::{FileBaseline, FileChecksums, FileVerdict};
pub use roots::{FileRoot, RootSearch};
pub use scan::{ABSENT, CONTENTS_MAX, FILES_MAX, FileScan, FileScanner};
