//! The build script, which compresses the manual for `latido help`. A node locks the whole program
//! in memory.
use std::{env, fs, io, path::Path};

/// Writes each page's name and text, each followed by a zero byte.
fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=docs");
    let mut files = Vec::from_iter(fs::read_dir("docs")?.flatten().map(|it| it.file_name()));
    files.sort_by_key(|file| Path::new(file).with_extension(""));
    let mut pages = String::new();
    for name in files.iter().filter_map(|file| file.to_str()?.strip_suffix(".md")) {
        // `--help` has the text of commands.md.
        if !["SUMMARY", "commands"].contains(&name) {
            pages += &format!("{name}\0{}\0", fs::read_to_string(format!("docs/{name}.md"))?);
        }
    }
    let out = env::var_os("OUT_DIR").ok_or(io::ErrorKind::NotFound)?;
    let packed = miniz_oxide::deflate::compress_to_vec(pages.as_bytes(), 6);
    fs::write(Path::new(&out).join("manual.deflate"), packed)
}
