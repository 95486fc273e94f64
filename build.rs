//! The linker's options for the shipped program: a release that is built with the flags of
//! .cargo/config.toml, by `cargo` or by `cross`. Other builds are linked as usual.
use std::env::var;

fn main() {
    println!("cargo::rerun-if-changed=packaging/unlocked.ld");
    println!("cargo::rerun-if-changed=packaging/no-unwinding.ld");
    if var("PROFILE").as_deref() != Ok("release") {
        return;
    }
    let flags = var("CARGO_ENCODED_RUSTFLAGS").unwrap_or_default();
    let root = var("CARGO_MANIFEST_DIR").unwrap_or_default();
    let link = |option: &str| println!("cargo::rustc-link-arg-bins={option}");
    // Otherwise the optimiser may replace a function of the engine by an equal one of a companion.
    if flags.contains("-opt-disable=mergefunc") {
        link(&format!("-T{root}/packaging/unlocked.ld"));
    }
    if flags.contains("linker=rust-lld") {
        link(&format!("-T{root}/packaging/no-unwinding.ld"));
        // Generic code often comes out the same for several types: one copy serves them all. The
        // linker does this within each section, so locked code stays locked.
        link("--icf=all");
        // Relocations as a list of bits, instead of three words for each.
        link("--pack-dyn-relocs=relr");
    }
}
