//! TLS for the status page, with a configured certificate that is reloaded on renewal, or a
//! self-signed one. With `tls = true` each node has its own. Otherwise only logins need one, and
//! the nodes share it, so that a browser does not ask again after each move of the address.
use super::state::WebState;
use super::view::now;
use latido_api::WebReport;
use latido_config::{Durability, Tls, replace_file};
use latido_messages::{Message, msg};
use latido_platform::calendar::Calendar;
use latido_platform::seal::{SealKeys, to_hex};
use latido_platform::thread::lock;
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use sha2::{Digest, Sha256};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};
use tokio_rustls::TlsAcceptor;

/// How long before a certificate expires the warning begins, in seconds.
pub(super) const WARNING_S: i64 = 14 * 86_400;
/// How often the engine is asked to reread the certificate files.
const RELOAD: Duration = Duration::from_secs(4);
/// The key for certificate errors in the list of reasons why the page is not served.
const SUBJECT: &str = "certificate";
/// The file of the self-signed certificate, in the web companion's directory.
const OWN: &str = "page.pem";
/// The same for the one that the nodes share.
const SHARED: &str = "login.pem";

/// The crypto provider for all TLS connections of this process.
#[expect(deprecated, reason = "the alternative supports fewer targets and is twice as large")]
pub(super) fn provider() -> Arc<rustls::crypto::CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

/// A certificate and its key as PEM, or why they could not be read.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct PemFiles(Result<(String, String), Message>);

impl PemFiles {
    /// The configured certificate and key.
    pub(super) fn of(report: &WebReport) -> PemFiles {
        let texts = report.certificate.clone().unwrap_or_default();
        PemFiles(report.certificate_error.clone().map_or(Ok(texts), Err))
    }

    fn load(&self) -> Result<LoadedCertificate, Message> {
        let (certificate, key) = self.0.as_ref().map_err(Message::clone)?;
        let chain: Result<Vec<_>, _> =
            CertificateDer::pem_slice_iter(certificate.as_bytes()).collect();
        let chain = chain.map_err(|error| error.to_string())?;
        let first = chain.first().ok_or_else(|| msg!(web_certificate_none))?;
        let expires = latido_checks::certificate_expiry(first);
        let key = PrivateKeyDer::from_pem_slice(key.as_bytes());
        let key = key.map_err(|_| msg!(web_certificate_no_key))?;
        let settings = ServerConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()
            .and_then(|begun| begun.with_no_client_auth().with_single_cert(chain, key))
            .map_err(|error| error.to_string())?;
        let acceptor = TlsAcceptor::from(Arc::new(settings));
        Ok(LoadedCertificate { acceptor, expires, is_fallback: false })
    }
}

#[derive(Clone)]
struct LoadedCertificate {
    acceptor: TlsAcceptor,
    /// When the certificate expires, in seconds since 1970.
    expires: Option<i64>,
    /// Whether this is the self-signed fallback, used for metrics and `/health` while the
    /// configured certificate is unusable.
    is_fallback: bool,
}

/// The certificate in use.
#[derive(Default)]
pub(super) struct PageCertificate {
    loaded: Mutex<Option<LoadedCertificate>>,
    /// The text of [`SHARED`], once it is needed.
    shared: Mutex<Option<String>>,
}

impl PageCertificate {
    /// Whether the page may be served with the loaded certificate.
    pub(super) fn is_usable(&self) -> bool {
        lock(&self.loaded).as_ref().is_some_and(|loaded| !loaded.is_fallback)
    }

    /// When the configured certificate expires, in seconds since 1970.
    pub(super) fn expires(&self) -> Option<i64> {
        lock(&self.loaded).as_ref()?.expires
    }

    /// Switches to these files, unless they are invalid, or expired while the current ones are not.
    fn replace(&self, files: &PemFiles) -> Result<(), Message> {
        let new = files.load()?;
        let is_over = |at: i64| at <= now() as i64;
        if new.expires.is_some_and(is_over) && self.expires().is_some_and(|old| !is_over(old)) {
            return Err(msg!(web_certificate_outdated));
        }
        *lock(&self.loaded) = Some(new);
        Ok(())
    }

    fn use_own(&self, settings: &WebReport, is_fallback: bool) -> Result<(), Message> {
        self.use_self_signed(
            &self_signed(&settings.place.join(OWN), &settings.nodes, "")?,
            is_fallback,
        )
    }

    fn use_self_signed(&self, text: &str, is_fallback: bool) -> Result<(), Message> {
        let own = PemFiles(Ok((text.to_owned(), text.to_owned()))).load()?;
        *lock(&self.loaded) = Some(LoadedCertificate { expires: None, is_fallback, ..own });
        Ok(())
    }
}

/// The acceptor for a client that begins with TLS.
pub(super) fn acceptor(web: &WebState) -> Option<TlsAcceptor> {
    shared(web);
    lock(&web.certificate.loaded).as_ref().map(|loaded| loaded.acceptor.clone())
}

/// The certificate and key for logins, unless `tls` is set. It is made at first use.
pub(super) fn shared(web: &WebState) -> Option<String> {
    let WebReport { web: config, place, nodes, .. } = &web.settings;
    config.page.as_ref().filter(|page| page.tls.is_none() && !page.allows_cleartext)?;
    let mut shared = lock(&web.certificate.shared);
    let (keys, path) = (web.keys(), place.join(SHARED));
    if shared.as_ref().is_none_or(|text| is_retired(text, &keys)) {
        if std::fs::read_to_string(&path).is_ok_and(|text| is_retired(&text, &keys)) {
            std::fs::remove_file(&path).ok()?;
        }
        let text = self_signed(&path, nodes, &key_mark(&keys.first()?.1)).ok()?;
        web.certificate.use_self_signed(&text, false).ok()?;
        *shared = Some(text);
    }
    shared.clone()
}

/// Names the cluster key under which a certificate was made.
fn key_mark(key: &[u8; 32]) -> String {
    format!(" under {}", to_hex(&Sha256::digest(key)[..8]))
}

/// Whether that key is no longer accepted. Whoever had it may have the certificate's key too.
fn is_retired(text: &str, keys: &SealKeys) -> bool {
    !keys.iter().any(|(_, key)| text.contains(&key_mark(key)))
}

/// Takes a peer's certificate for logins if it is the older one, which browsers may know.
pub(super) fn adopt(web: &WebState, theirs: &str) {
    // The text begins with the time of its making.
    if shared(web).is_some_and(|own| *theirs < *own)
        && !is_retired(theirs, &web.keys())
        && web.certificate.use_self_signed(theirs, false).is_ok()
    {
        *lock(&web.certificate.shared) = Some(theirs.to_owned());
        save(&web.settings.place.join(SHARED), theirs);
    }
}

/// Loads the certificate, if the page has one, and watches for renewals.
pub(super) fn start(web: &Arc<WebState>) {
    let web = web.clone();
    match web.settings.web.page.as_ref().and_then(|page| page.tls.clone()) {
        None => {}
        Some(Tls::Own) => {
            if let Err(why) = web.certificate.use_own(&web.settings, false) {
                tokio::spawn(async move { report_unusable(&web, Some(why)).await });
            }
        }
        Some(Tls::Given { certificate, .. }) => {
            let files = PemFiles::of(&web.settings);
            let error = web.certificate.replace(&files).err();
            if error.is_some() {
                // If this fails, metrics and `/health` are still served over HTTP.
                let _ = web.certificate.use_own(&web.settings, true);
            }
            tokio::spawn(follow(web, certificate, files, error));
        }
    }
}

async fn follow(
    web: Arc<WebState>,
    path: PathBuf,
    mut files: PemFiles,
    mut error: Option<Message>,
) {
    report_unusable(&web, error.clone()).await;
    let mut warned = None;
    loop {
        let warning = web.certificate.expires().and_then(|at| expiry_warning(&path, at));
        if warning != warned && web.has_history() {
            report_expiry(&web, warning.as_ref()).await;
            warned = warning;
        }
        tokio::time::sleep(RELOAD).await;
        let present = web.pem(RELOAD / 2).await;
        if present != files {
            files = present;
            error = web.certificate.replace(&files).err();
            if error.is_some() {
                // Wait before reporting: a renewal writes two files, and the second may follow.
                continue;
            }
        }
        report_unusable(&web, error.clone()).await;
    }
}

async fn report_unusable(web: &WebState, error: Option<Message>) {
    let fix = msg!(web_certificate_unusable_fix);
    let why = error.map(|why| match web.certificate.is_usable() {
        true => msg!(web_certificate_kept, why, fix),
        false => msg!(web_certificate_page_off, why = msg!(web_certificate_unusable, why), fix),
    });
    web.set_unserved(SUBJECT, why).await;
}

/// Records an expiry warning or a renewal. The cause `certificate` triggers one notification per
/// warning, even across restarts.
async fn report_expiry(web: &WebState, warning: Option<&Message>) {
    let Some(warning) = warning else {
        return web.note("certificate-renewed", &msg!(web_certificate_renewed)).await;
    };
    let message = Message::join([warning, &msg!(web_certificate_renew)], "; ");
    let is_known = web.own_since(0, usize::MAX).iter().any(|record| record.says() == message);
    println!("{message}");
    web.note(if is_known { "certificate-still" } else { "certificate" }, &message).await;
}

fn expiry_warning(path: &Path, expires: i64) -> Option<Message> {
    let at = SystemTime::UNIX_EPOCH + Duration::from_secs(expires.try_into().unwrap_or(0));
    let date = Calendar::local(at).map(|it| format!("{}-{:02}-{:02}", it.year, it.month, it.day));
    let date = date.unwrap_or_else(|| "?".to_owned());
    match expires - now() as i64 {
        ..=0 => Some(msg!(web_certificate_expired, path, date)),
        1..=WARNING_S => Some(msg!(web_certificate_expires, path, date)),
        _ => None,
    }
}

/// Why these files are unusable or expire soon, and the fix. `None` if they are fine, or if this
/// process may not read them.
pub fn certificate_problem(certificate: &Path, key: &Path) -> Option<[Message; 2]> {
    let read = |path| std::fs::read_to_string(path).ok();
    match PemFiles(Ok((read(certificate)?, read(key)?))).load() {
        Ok(it) => Some([expiry_warning(certificate, it.expires?)?, msg!(web_certificate_renew)]),
        Err(why) => Some([msg!(web_certificate_unusable, why), msg!(web_certificate_unusable_fix)]),
    }
}

/// A self-signed certificate and its key; browsers ask once whether to trust it.
fn self_signed(path: &Path, nodes: &[String], remark: &str) -> Result<String, Message> {
    let is_whole = |text: &String| PemFiles(Ok((text.clone(), text.clone()))).load().is_ok();
    if let Some(text) = std::fs::read_to_string(path).ok().filter(is_whole) {
        return Ok(text);
    }
    let made = rcgen::generate_simple_self_signed(nodes.to_vec());
    let made = made.map_err(|error| error.to_string())?;
    let (certificate, key) = (made.cert.pem(), made.signing_key.serialize_pem());
    let text = format!("Made at {:012}{remark}\n{certificate}{key}", now() as u64);
    save(path, &text);
    Ok(text)
}

fn save(path: &Path, text: &str) {
    if let Err(error) = replace_file(path, text.as_bytes(), 0o600, Durability::PowerCut) {
        let path = path.display();
        println!("cannot write {path}: {error}; the page's certificate will change at each start");
    }
}
