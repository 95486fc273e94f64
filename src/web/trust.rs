//! Certificate trust for outgoing TLS connections, and advice about a certificate that is not
//! accepted.
use super::http::HttpError;
use super::tls::provider;
use latido_config::InlinedFile;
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
            let why = format!(
                "{}: no certificate stands in it: it has to begin with BEGIN CERTIFICATE",
                ca.file.display()
            );
            return Err(HttpError::Refused(why));
        }
    }
    let config = ClientConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()
        .map_err(|error| HttpError::Refused(error.to_string()))?;
    Ok(Arc::new(config.with_root_certificates(roots).with_no_client_auth()))
}

/// If a connection has failed because of the other side's certificate: why, and what to do.
pub(super) fn refusal(error: &(dyn Error + 'static)) -> Option<HttpError> {
    let found = find(error)?;
    let why = match found {
        rustls::Error::InvalidCertificate(why) => match why {
            CertificateError::UnknownIssuer => {
                "its certificate was signed by nobody whom this machine trusts; name the \
                 authority's certificate: `ca = \"/etc/ssl/…\"`"
                    .to_owned()
            }
            CertificateError::Expired | CertificateError::ExpiredContext { .. } => {
                "its certificate has expired; renew it, and look at this machine's clock".to_owned()
            }
            CertificateError::NotValidYet | CertificateError::NotValidYetContext { .. } => {
                "its certificate is not valid yet; look at this machine's clock".to_owned()
            }
            CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. } => {
                format!("{why}; write the name that its certificate has")
            }
            other if format!("{other:?}").contains("CaUsedAsEndEntity") => {
                "its certificate is that of an authority, not that of a server; make one with \
                 `basicConstraints=CA:FALSE`"
                    .to_owned()
            }
            other => format!("its certificate is not accepted: {other}"),
        },
        other => format!("no encrypted connection comes about: {other}; does it speak TLS there?"),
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
