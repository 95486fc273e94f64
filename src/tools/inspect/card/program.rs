//! The test whether a card has a complete program that its processor runs.
use super::{CardVerdict, CardView};
use crate::FindingLevel;
use crate::PROGRAM;
use object::read::elf::{ElfFile, FileHeader};
use object::{Endianness, Object, ObjectSegment, elf};
use std::path::Path;

/// The processors that Latido is built for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Processor {
    /// A PC.
    X86_64,
    /// A Raspberry Pi with a 64-bit system.
    Arm64,
    /// One with a 32-bit system.
    Arm,
}

impl Processor {
    /// The processor in the header of an ELF program.
    pub fn of(program: &[u8]) -> Option<Processor> {
        match program.get(18..20).filter(|_| program.starts_with(b"\x7fELF"))? {
            [62, 0] => Some(Processor::X86_64),
            [183, 0] => Some(Processor::Arm64),
            [40, 0] => Some(Processor::Arm),
            _ => None,
        }
    }

    /// The target that runs on every such processor.
    pub fn target(self) -> &'static str {
        match self {
            Processor::X86_64 => "x86_64-unknown-linux-musl",
            Processor::Arm64 => "aarch64-unknown-linux-musl",
            Processor::Arm => "arm-unknown-linux-musleabihf",
        }
    }

    fn runs_target(self, target: &str) -> bool {
        self.target().split('-').next().is_some_and(|cpu| target.starts_with(cpu))
    }
}

/// Whether a program has all the parts that its header names.
fn is_complete(program: &[u8]) -> bool {
    fn has_all<Header: FileHeader>(program: &[u8]) -> bool {
        let file = ElfFile::<Header>::parse(program);
        file.is_ok_and(|file| file.segments().all(|segment| segment.data().is_ok()))
    }
    has_all::<elf::FileHeader64<Endianness>>(program)
        || has_all::<elf::FileHeader32<Endianness>>(program)
}

/// Whether a kernel with pages of 16 KiB can load a program.
fn suits_large_pages(program: &[u8]) -> bool {
    let Ok(file) = ElfFile::<elf::FileHeader32<Endianness>>::parse(program) else { return true };
    file.segments().all(|it| it.address().wrapping_sub(it.file_range().0) % (16 << 10) == 0)
}

/// The processor of the card's own programs.
fn processor(card: &CardView<'_>) -> Option<Processor> {
    let own = ["usr/bin/env", "usr/bin/dash", "usr/bin/sh"].map(|it| Some(card.root?.join(it)));
    // A link could lead to this machine's file.
    let mut files = own.into_iter().flatten().filter(|path| !path.is_symlink());
    let found = files.find_map(|path| Processor::of(&std::fs::read(path).ok()?));
    found.or_else(|| card.boot?.processor())
}

fn runs(card: &CardView<'_>, system: Option<Processor>, program: Processor) -> bool {
    let board = card.profile.map(|it| it.name.as_str());
    let fits_board = card.root == Some(Path::new("/"))
        || card
            .profile
            .is_none_or(|it| it.targets.iter().any(|target| program.runs_target(target)));
    fits_board
        && match (system, program) {
            (None, _) | (Some(Processor::Arm64), Processor::Arm) => true,
            (Some(Processor::Arm), Processor::Arm64) => {
                card.boot.is_some_and(|boot| boot.boots_64_bits(board))
            }
            (Some(system), _) => system == program,
        }
}

/// `is_needed`: the card has a configuration.
pub(super) fn check(card: &CardView<'_>, is_needed: bool, verdict: &mut CardVerdict) {
    let added = card.additions.map(|it| &it.programs[..]).filter(|it| !it.is_empty());
    let installed = card.file(Path::new(PROGRAM)).map(|bytes| (PROGRAM.to_owned(), bytes));
    let programs = added.unwrap_or(installed.as_slice());
    let system = processor(card);
    let of_board = card.profile.and_then(|it| it.targets.first()).map(String::as_str);
    let target = system.map(Processor::target).or(of_board).unwrap_or(Processor::Arm64.target());
    let build = format!("build one with `packaging/release {target}`, and name it with --program");
    for (name, _) in programs.iter().filter(|(_, bytes)| !is_complete(bytes)) {
        let what = format!("{name} is incomplete, or not a Linux program");
        verdict.add("program", FindingLevel::Fault, what, "copy or build it again");
    }
    let fits = |bytes: &[u8]| Processor::of(bytes).is_some_and(|it| runs(card, system, it));
    let may_be_pi_5 = card.profile.is_none_or(|it| it.name == "pi-5");
    let has_large_pages = may_be_pi_5 && card.boot.is_some_and(|it| it.has_large_pages());
    let loads = programs.iter().any(|(_, bytes)| fits(bytes) && suits_large_pages(bytes));
    match programs.iter().find(|(_, bytes)| fits(bytes)) {
        Some((name, _)) if has_large_pages && !loads => {
            let what = format!("a Pi 5 cannot load {name}, which is linked for pages of 4 KiB");
            verdict.add("program", FindingLevel::Warning, what, &build);
        }
        Some((name, _)) if system.is_some() => verdict.good("program", format!("{name} fits")),
        Some(_) => verdict.not_seen("program", "the processor that the card's system is for"),
        None if programs.is_empty() => {
            let level = if is_needed { FindingLevel::Fault } else { FindingLevel::Note };
            verdict.add("program", level, "the card has no program".into(), &build);
        }
        None => {
            let names = Vec::from_iter(programs.iter().map(|it| it.0.as_str())).join(", ");
            let board = card.profile.map_or("this card", |it| &it.title);
            let what = format!("{names}: not a binary for {board}, which needs {target}");
            verdict.add("program", FindingLevel::Fault, what, &build);
        }
    }
}
