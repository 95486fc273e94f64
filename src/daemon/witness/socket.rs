//! The thread that serves a witness's control socket and SIGHUP.
use super::control::WitnessControl;
use latido_api::witness::{RELOAD, SOCKET, STATUS};
use latido_platform::process::{Wake, wait_readable};
use latido_platform::thread;
use std::fs::{self, DirBuilder, Permissions};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::fd::AsFd;
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// Longest request, in bytes. The etcd companion's may have the votes of all clusters.
const REQUEST_MAX: u64 = 4 << 20;
/// The timeout for a client. Commands are served one at a time, so a stalled client delays all
/// others.
const TIMEOUT: Duration = Duration::from_secs(3);

/// Starts the thread. The witness still votes if the socket is unavailable.
pub(super) fn start(
    control: Arc<WitnessControl>,
    dir: Option<&Path>,
    reload: Arc<Wake>,
) -> io::Result<()> {
    let listener = dir.and_then(|dir| {
        let warn = |error| {
            log::warn!(
                "cannot create {}: {error}; `latido witness status` and `reload` cannot reach this \
                 witness: start it with another --runtime-dir",
                dir.join(SOCKET).display()
            );
        };
        bind(dir).map_err(warn).ok()
    });
    let serve = move || {
        loop {
            wait_readable(&[Some(reload.as_fd()), listener.as_ref().map(AsFd::as_fd)], None);
            if rustix::io::read(&reload, &mut [0; 8]).is_ok() {
                control.reload();
            }
            if let Some(Ok((client, _))) = listener.as_ref().map(UnixListener::accept) {
                // Ignore errors, because the client reports them.
                let _ = answer(&client, TIMEOUT, &mut |request| match request {
                    STATUS => Ok(serde_json::to_string(&control.status())?),
                    RELOAD => Ok(serde_json::to_string(&control.reload())?),
                    _ => Err(io::ErrorKind::InvalidInput.into()),
                });
            }
        }
    };
    thread::start::<()>("control", super::STACK, serve).map(drop)
}

fn bind(dir: &Path) -> io::Result<UnixListener> {
    DirBuilder::new().recursive(true).mode(0o750).create(dir)?;
    let path = dir.join(SOCKET);
    match UnixStream::connect(&path) {
        Ok(_) => return Err(io::Error::other("another witness is using it")),
        Err(error) if error.kind() == io::ErrorKind::ConnectionRefused => fs::remove_file(&path)?,
        Err(_) => {}
    }
    let listener = UnixListener::bind(&path)?;
    fs::set_permissions(&path, Permissions::from_mode(0o600))?;
    listener.set_nonblocking(true)?;
    Ok(listener)
}

/// Reads one request, and sends the line that `reply` returns for it.
pub(super) fn answer(
    mut client: &UnixStream,
    timeout: Duration,
    reply: &mut dyn FnMut(&str) -> io::Result<String>,
) -> io::Result<()> {
    client.set_read_timeout(Some(timeout))?;
    client.set_write_timeout(Some(timeout))?;
    let mut request = String::new();
    BufReader::new(client.take(REQUEST_MAX)).read_line(&mut request)?;
    let request = request.strip_suffix('\n').ok_or(io::ErrorKind::UnexpectedEof)?;
    client.write_all((reply(request)? + "\n").as_bytes())
}
