//! The program that engines are started from. `latido upgrade` changes it while the groups run.
use std::fs::File;
use std::os::fd::AsRawFd;
use std::path::{Path, PathBuf};

/// Programs with the same number can replace each other's engine, in both directions. Raise it when
/// the engine's arguments, environment, exit codes or runtime files change incompatibly, and when a
/// change of the supervisor or the unit must not wait for the next restart.
pub const ENGINE_INTERFACE: u32 = 1;

/// The engine's executables, kept open because a package manager may replace their files.
#[derive(Default)]
pub(super) struct EnginePrograms {
    /// The program that is known to work; `None`: the supervisor's own.
    proven: Option<File>,
    /// The program of the first engine after a change.
    on_trial: Option<File>,
    next: Option<File>,
}

impl EnginePrograms {
    /// Chooses the program for the next engine.
    pub(super) fn offer(&mut self, path: &Path) -> Result<(), String> {
        latido_platform::permissions::reject_untrusted(path)?;
        self.next = Some(File::open(path).map_err(|error| error.to_string())?);
        Ok(())
    }

    /// The path of the program to start now, unless that is the supervisor's own.
    pub(super) fn begin(&mut self) -> Option<PathBuf> {
        self.on_trial = self.next.take();
        let file = self.on_trial.as_ref().or(self.proven.as_ref())?;
        Some(format!("/proc/self/fd/{}", file.as_raw_fd()).into())
    }

    /// Notes the end of an engine. Returns whether a new program is given up.
    pub(super) fn end(&mut self, has_worked: bool) -> bool {
        let Some(new) = self.on_trial.take() else { return false };
        if has_worked {
            self.proven = Some(new);
        }
        !has_worked
    }
}
