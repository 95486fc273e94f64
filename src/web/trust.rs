//! Certificate trust for outgoing TLS connections, and advice about a certificate that is not
//! accepted.
use super::http::HttpError;
use super::tls::provider;
use latido_config::InlinedFile;
use latido_messages::msg;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use rustls::{CertificateError, ClientConfig, RootCertStore};
use std::error::Error;
use std::sync::Arc;

/// Trusts the authorities that this machine trusts, and these.
///
/// # Errors
/// There are none in the file.
pub(super) fn client(ca: &Option<InlinedFile>) -> Result<Arc<ClientConfig>, HttpError> {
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
    let config = ClientConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()
        .map_err(|error| HttpError::Refused(error.to_string().into()))?;
    Ok(Arc::new(config.with_root_certificates(roots).with_no_client_auth()))
}

/// If a connection has failed because of the other side's certificate: why, and what to do.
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

/// The error of the encryption behind another one.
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
