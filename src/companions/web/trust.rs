//! Certificate trust for outgoing TLS connections, and advice about a certificate that is not
//! accepted.
use super::http::HttpError;
use super::tls::provider;
use latido_config::InlinedFile;
use latido_messages::msg;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, RootCertStore, SignatureScheme,
};
use std::error::Error;
use std::sync::Arc;

/// A TLS configuration that trusts the system's CAs and those in `ca`. `identity` is a client
/// certificate and its key.
///
/// # Errors
/// One of the files cannot be used.
pub(super) fn client(
    ca: &Option<InlinedFile>,
    identity: Option<&(InlinedFile, InlinedFile)>,
) -> Result<Arc<ClientConfig>, HttpError> {
    let mut config = config(roots(ca)?)?;
    if let Some((certificate, key)) = identity {
        let refuse = |error: &dyn Error| {
            HttpError::Refused(msg!(labelled, label = key.file, text = error.to_string()))
        };
        let chain = CertificateDer::pem_slice_iter(certificate.text.as_bytes()).flatten().collect();
        let key = PrivateKeyDer::from_pem_slice(key.text.as_bytes()).map_err(|it| refuse(&it))?;
        let both = CertifiedKey::from_der(chain, key, &provider()).map_err(|it| refuse(&it))?;
        config.client_auth_cert_resolver = Arc::new(SingleCertAndKey::from(both));
    }
    Ok(Arc::new(config))
}

/// Like [`client`], but verifies the certificate against `host` when connecting by address.
///
/// # Errors
/// As for [`client`].
pub(super) fn client_of(
    host: &str,
    ca: &Option<InlinedFile>,
) -> Result<Arc<ClientConfig>, HttpError> {
    let (name, roots) = (server_name(host)?, roots(ca)?);
    let usual = WebPkiServerVerifier::builder_with_provider(roots.clone(), provider()).build();
    let usual = usual.map_err(|_| HttpError::Refused(msg!(tls_unknown_issuer)))?;
    let mut config = config(roots)?;
    config.dangerous().set_certificate_verifier(Arc::new(NamedServerVerifier { name, usual }));
    Ok(Arc::new(config))
}

/// The TLS server name of a host.
///
/// # Errors
/// It is neither a valid DNS name nor an address.
pub(super) fn server_name(host: &str) -> Result<ServerName<'static>, HttpError> {
    ServerName::try_from(host.to_owned()).map_err(|_| HttpError::Refused(msg!(http_bad_host, host)))
}

fn roots(ca: &Option<InlinedFile>) -> Result<Arc<RootCertStore>, HttpError> {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    if let Some(ca) = ca {
        let certificates = CertificateDer::pem_slice_iter(ca.text.as_bytes());
        let (added, _) = roots.add_parsable_certificates(certificates.flatten());
        if added == 0 {
            let why = msg!(tls_no_certificate, file = ca.file);
            return Err(HttpError::Refused(why));
        }
    }
    Ok(Arc::new(roots))
}

fn config(roots: Arc<RootCertStore>) -> Result<ClientConfig, HttpError> {
    let config = ClientConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()
        .map_err(|error| HttpError::Refused(error.to_string().into()))?;
    Ok(config.with_root_certificates(roots).with_no_client_auth())
}

/// Standard certificate verification against a fixed name.
#[derive(Debug)]
struct NamedServerVerifier {
    name: ServerName<'static>,
    usual: Arc<WebPkiServerVerifier>,
}

impl ServerCertVerifier for NamedServerVerifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        _address: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        self.usual.verify_server_cert(certificate, chain, &self.name, ocsp, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.usual.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.usual.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.usual.supported_verify_schemes()
    }
}

/// Explains a TLS error, with the remedy. Returns `None` for other errors.
pub(super) fn refusal(error: &(dyn Error + 'static)) -> Option<HttpError> {
    let found = find(error)?;
    let why = match found {
        rustls::Error::InvalidCertificate(why) => match why {
            CertificateError::UnknownIssuer => {
                msg!(tls_unknown_issuer)
            }
            CertificateError::Expired | CertificateError::ExpiredContext { .. } => {
                msg!(tls_expired)
            }
            CertificateError::NotValidYet | CertificateError::NotValidYetContext { .. } => {
                msg!(tls_not_yet_valid)
            }
            CertificateError::NotValidForNameContext { presented, .. } if presented.is_empty() => {
                msg!(tls_no_alt_name)
            }
            // An X.509 version 1 certificate has no extensions, and so no alternative names.
            other if format!("{other:?}").contains("UnsupportedCertVersion") => {
                msg!(tls_no_alt_name)
            }
            CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. } => {
                msg!(tls_wrong_name, why = why.to_string())
            }
            other if format!("{other:?}").contains("CaUsedAsEndEntity") => {
                msg!(tls_authority_as_server)
            }
            other => msg!(tls_rejected, other = other.to_string()),
        },
        other => msg!(tls_failed, other = other.to_string()),
    };
    Some(HttpError::Refused(why))
}

/// The TLS error in an error's chain of sources.
fn find<'a>(error: &'a (dyn Error + 'static)) -> Option<&'a rustls::Error> {
    let mut next = Some(error);
    while let Some(error) = next {
        if let Some(found) = error.downcast_ref::<rustls::Error>() {
            return Some(found);
        }
        let inner = error.downcast_ref::<std::io::Error>().and_then(std::io::Error::get_ref);
        if let Some(inner) = inner {
            return find(inner);
        }
        next = error.source();
    }
    None
}
