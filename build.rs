//! The mark by which packaging/link knows the shipped program: a release for which
//! .cargo/config.toml names that linker, whether `cargo` builds it or `cross`.
use std::env::var;

fn main() {
    println!("cargo::rerun-if-changed=packaging/link");
    let is_release = var("PROFILE").is_ok_and(|profile| profile == "release");
    let flags = var("CARGO_ENCODED_RUSTFLAGS").unwrap_or_default();
    if is_release && flags.contains("linker=packaging/link") {
        println!("cargo::rustc-link-arg-bins=--shipped");
    }
}
