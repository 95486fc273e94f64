//! The released names of `latido::runtime`.

use std::io;
use std::net::IpAddr;
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};
use std::time::Duration;

use latido::{core, runtime};

use latido::runtime as _;

constant!(runtime::DEFAULT_DIR: &'static str);
constant!(runtime::MEMORY_FILE_MAX: usize);
constant!(runtime::MEMORY_MAX: usize);
constant!(runtime::STATE_DIR: &'static str);
signature!(runtime::draw_incarnation: fn() -> io::Result<core::id::Incarnation>);
signature!(runtime::is_locked: fn(&Path) -> bool);
signature!(runtime::not_stopped: fn(&Path) -> Vec<String>);
signature!(runtime::noted_addresses: fn(&Path) -> Vec<runtime::NotedAddress>);
signature!(runtime::noted_services: fn(&Path) -> Vec<runtime::NotedService>);
signature!(runtime::occupied: fn(&Path) -> Option<runtime::Running>);
signature!(runtime::others: fn(&Path) -> Vec<(runtime::Running, Vec<runtime::NotedAddress>)>);
signature!(runtime::rival:
    fn(&Path, &[runtime::NotedAddress]) -> Option<(runtime::Running, IpAddr)>);
signature!(runtime::running: fn(&Path) -> Option<runtime::Running>);
signature!(runtime::socket_path: fn(&Path) -> PathBuf);
signature!(runtime::supervisor: fn(&Path) -> Option<(u32, OwnedFd)>);

fields!(runtime::BootId { 0: [u8; 16] });
signature!(runtime::BootId: fn([u8; 16]) -> runtime::BootId);
signature!(runtime::BootId::current: fn() -> Result<runtime::BootId, runtime::Error>);

open_fields!(runtime::Error {});
signature!(runtime::Error::busy: fn(&runtime::Error) -> bool);

open_fields!(runtime::Gaps {});
signature!(runtime::Gaps::get: fn(&runtime::Gaps, usize) -> u64);
signature!(runtime::Gaps::set: fn(&runtime::Gaps, usize, u64));

open_fields!(runtime::Memory {});
signature!(runtime::Memory::write: fn(&mut runtime::Memory, &[u8]) -> io::Result<()>);

fields!(runtime::NotedAddress { address: IpAddr, interface: Option<String> });

fields!(runtime::NotedService {
    group: usize,
    lease: Duration,
    ahead: Duration,
    whose: runtime::Whose,
});

fields!(runtime::Running { dir: PathBuf, pid: Option<u32> });

open_fields!(runtime::RuntimeDir {});
signature!(runtime::RuntimeDir::gaps:
    fn(&runtime::RuntimeDir, u64, usize) -> Result<runtime::Gaps, runtime::Error>);
signature!(runtime::RuntimeDir::note_supervisor: fn(&runtime::RuntimeDir, u32) -> io::Result<()>);
signature!(runtime::RuntimeDir::note_not_stopped:
    fn(&runtime::RuntimeDir, &[String]) -> io::Result<()>);
signature!(runtime::RuntimeDir::note_services:
    fn(&runtime::RuntimeDir, &[runtime::NotedService]) -> Result<(), runtime::Error>);
signature!(runtime::RuntimeDir::open: fn(&Path) -> Result<runtime::RuntimeDir, runtime::Error>);
signature!(runtime::RuntimeDir::share: fn(&runtime::RuntimeDir) -> io::Result<runtime::RuntimeDir>);
signature!(runtime::RuntimeDir::restore:
    fn(&mut runtime::RuntimeDir) -> Result<bool, runtime::Error>);
signature!(runtime::RuntimeDir::path: fn(&runtime::RuntimeDir) -> &Path);
signature!(runtime::RuntimeDir::socket: fn(&runtime::RuntimeDir) -> PathBuf);
signature!(runtime::RuntimeDir::memory:
    fn(&runtime::RuntimeDir) -> Result<(runtime::Memory, Option<Vec<u8>>), runtime::Error>);
signature!(runtime::RuntimeDir::vouch:
    fn(&runtime::RuntimeDir) -> Result<runtime::Vouch, runtime::Error>);
signature!(runtime::RuntimeDir::note_addresses:
    fn(&runtime::RuntimeDir, &[runtime::NotedAddress]) -> Result<(), runtime::Error>);

open_fields!(runtime::Vouch {});
constant!(runtime::Vouch::WORDS: usize);
signature!(runtime::Vouch::of: fn(&Path) -> Option<runtime::Vouch>);
signature!(runtime::Vouch::get: fn(&runtime::Vouch, usize) -> u64);
signature!(runtime::Vouch::set: fn(&runtime::Vouch, usize, u64));

variants!(runtime::Whose { Family(String), Unit(String) });
