//! TLS for the page: by a certificate that was given, or by one that is made at the first start.
use super::state::WebState;
use latido_config::Tls;
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::sync::Arc;
use tokio_rustls::TlsAcceptor;

/// Where the page's own certificate is kept, in the desk's directory.
const OWN: &str = "page.pem";

/// The ciphers of every TLS connection of this process.
#[expect(deprecated, reason = "the other one builds for fewer machines, and is twice as large")]
pub(super) fn provider() -> Arc<rustls::crypto::CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

/// What serves by TLS; `None`: the page is served without.
///
/// # Errors
/// The certificate cannot be used: why, and what to do.
pub(super) fn acceptor(desk: &WebState) -> Result<Option<TlsAcceptor>, String> {
    let tls = desk.known.desk.page.as_ref().and_then(|page| page.tls.as_ref());
    let (certificate, key) = match tls {
        None => return Ok(None),
        Some(Tls::Given { .. }) => desk.known.certificate.clone().unwrap_or_default(),
        Some(Tls::Own) => own(&desk.known.place, &desk.known.nodes)?,
    };
    let certificates: Result<Vec<_>, _> =
        CertificateDer::pem_slice_iter(certificate.as_bytes()).collect();
    let wrong = |why: &dyn std::fmt::Display| {
        format!(
            "the certificate of the page cannot be used: {why}; `openssl x509` shows what it is"
        )
    };
    let certificates = certificates.map_err(|error| wrong(&error))?;
    let key = PrivateKeyDer::from_pem_slice(key.as_bytes()).map_err(|error| wrong(&error))?;
    let settings = ServerConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()
        .and_then(|begun| begun.with_no_client_auth().with_single_cert(certificates, key))
        .map_err(|error| wrong(&error))?;
    Ok(Some(TlsAcceptor::from(Arc::new(settings))))
}

/// The page's own certificate and its key: browsers ask once whether they may trust it.
fn own(place: &Path, nodes: &[String]) -> Result<(String, String), String> {
    let path = place.join(OWN);
    if let Ok(text) = std::fs::read_to_string(&path) {
        return Ok((text.clone(), text));
    }
    let made = rcgen::generate_simple_self_signed(nodes.to_vec());
    let made = made.map_err(|error| format!("no certificate can be made: {error}"))?;
    let text = made.cert.pem() + &made.signing_key.serialize_pem();
    let mut options = std::fs::OpenOptions::new();
    let file = options.write(true).create(true).truncate(true).mode(0o600).open(&path);
    if let Err(error) =
        file.and_then(|mut file| std::io::Write::write_all(&mut file, text.as_bytes()))
    {
        println!("{}: {error}: the page has another certificate after each start", path.display());
    }
    Ok((text.clone(), text))
}
