//! Collection of the web companion's settings: passwords, certificates and keys that only root can
//! read. The companion receives them over its connection, because it has no permission to read the
//! files.
use latido_api::{ControlReply, WebReport};
use latido_config::{ConfigSource, NodeConfig, NotifyMethod, Tls, WebConfig, web_key};
use latido_messages::{Message, MessageTable, msg};
use latido_node::run_dir::RuntimeDir;
use latido_node::run_dir::last_good;
use std::path::{Path, PathBuf};

/// Maximum number of bytes read from a file.
const FILE_MAX: u64 = 256 << 10;

/// The web companion's state directory.
pub(crate) fn place(state_dir: &Path, config: &NodeConfig, me: usize) -> PathBuf {
    let node = config.nodes.get(me).map_or("", String::as_str);
    state_dir.join(format!("desk-{}-{node}", config.cluster.replace('/', "_")))
}

/// The hook that returns the web companion's settings.
pub(crate) fn hook(
    (source, state_dir): (ConfigSource, PathBuf),
    me: usize,
    runtime: RuntimeDir,
) -> Box<dyn FnMut() -> Result<WebReport, ControlReply> + Send> {
    Box::new(move || {
        let config = last_good::recall(&source, &runtime).ok_or_else(|| {
            ControlReply::refused(
                msg!(desk_no_configuration_copy),
                msg!(desk_no_configuration_copy_fix),
            )
        })?;
        Ok(gather(&config, me, place(&state_dir, &config, me)))
    })
}

fn gather(config: &NodeConfig, me: usize, place: PathBuf) -> WebReport {
    let mut problems = Vec::new();
    let mut web = config.web.clone();
    complete(&mut web, &mut problems);
    let (mut unread, mut messages) = (Vec::new(), MessageTable::default());
    WebReport {
        ok: true,
        cluster: config.cluster.clone(),
        node: config.nodes.get(me).cloned().unwrap_or_default(),
        nodes: config.nodes.clone(),
        keys: config.keys.derived(web_key),
        users: users(&web),
        certificate: certificate(&web, &mut unread),
        certificate_error: unread.into_iter().next(),
        web,
        place,
        watches: config.monitor.is_wanted(),
        problems: messages.add_all(&problems),
        messages,
    }
}

/// Loads passwords and certificates from their files into `web`.
fn complete(web: &mut WebConfig, problems: &mut Vec<Message>) {
    for ddns in &mut web.ddns {
        ddns.login.password = read_secret(&ddns.login.password_file, problems);
        if let Some(ca) = &mut ddns.ca {
            ca.text = read(&ca.file, problems);
        }
    }
    for notify in &mut web.notify {
        let (login, secret, ca) = match &mut notify.way {
            NotifyMethod::Mail(mail) => (mail.login.as_mut(), None, mail.ca.as_mut()),
            NotifyMethod::Mqtt(mqtt) => (mqtt.login.as_mut(), None, mqtt.ca.as_mut()),
            NotifyMethod::Webhook(hook) => (None, hook.secret.as_mut(), hook.ca.as_mut()),
            NotifyMethod::Exec { .. } | NotifyMethod::Ping { .. } => continue,
        };
        if let Some(login) = login {
            login.password = read_secret(&login.password_file, problems);
        }
        if let Some(secret) = secret {
            secret.text = read_secret(&secret.file, problems);
        }
        if let Some(ca) = ca {
            ca.text = read(&ca.file, problems);
        }
    }
}

fn read_secret(path: &Path, problems: &mut Vec<Message>) -> String {
    read(path, problems).trim().to_owned()
}

fn read(path: &Path, problems: &mut Vec<Message>) -> String {
    use std::io::Read;
    let mut text = String::new();
    let file = std::fs::File::open(path);
    if let Err(error) = file.and_then(|file| file.take(FILE_MAX).read_to_string(&mut text)) {
        problems.push(msg!(desk_file_unreadable, path = path.display(), error));
    }
    text
}

/// Reads the `name:hash` lines written by `latido page user add`. A missing file means no users.
fn users(web: &WebConfig) -> Vec<(String, String)> {
    let Some(page) = &web.page else { return Vec::new() };
    let text = std::fs::read_to_string(&page.users).unwrap_or_default();
    let user = |line: &str| {
        let (name, hash) = line.trim().split_once(':')?;
        Some((name.to_owned(), hash.to_owned()))
    };
    text.lines().filter(|line| !line.starts_with('#')).filter_map(user).collect()
}

fn certificate(web: &WebConfig, problems: &mut Vec<Message>) -> Option<(String, String)> {
    match web.page.as_ref()?.tls.as_ref()? {
        Tls::Own => None,
        Tls::Given { certificate, key } => Some((read(certificate, problems), read(key, problems))),
    }
}
