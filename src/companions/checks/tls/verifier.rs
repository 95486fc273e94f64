//! The verification of a server's certificate against this machine's trust store.
use crate::certificate::{certificate_expiry, validity};
use latido_platform::thread::lock;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{self, WebPkiSupportedAlgorithms};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};

/// How long the trust store is cached. Reading it opens hundreds of files.
const CACHE_TIME: Duration = Duration::from_secs(60);
/// The same for a rejected certificate, whose CA may just have been installed.
const CACHE_TIME_IF_REJECTED: Duration = Duration::from_secs(1);

/// The certificates in /etc/ssl or its equivalent, or in `SSL_CERT_FILE` and `SSL_CERT_DIR`.
struct TrustStore {
    certificates: Vec<CertificateDer<'static>>,
    roots: RootCertStore,
    read_at: Instant,
}

impl TrustStore {
    fn cached(max_age: Duration) -> Arc<TrustStore> {
        static CACHE: Mutex<Option<Arc<TrustStore>>> = Mutex::new(None);
        let mut cache = lock(&CACHE);
        cache.take_if(|store| store.read_at.elapsed() >= max_age);
        cache.get_or_insert_with(|| Arc::new(TrustStore::read())).clone()
    }

    fn read() -> TrustStore {
        let certificates = rustls_native_certs::load_native_certs().certs;
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(certificates.iter().cloned());
        TrustStore { certificates, roots, read_at: Instant::now() }
    }
}

/// Whether the trust store is missing, unreadable or empty.
pub(super) fn is_trust_store_empty() -> bool {
    TrustStore::cached(CACHE_TIME).roots.is_empty()
}

/// The verifier for one connection. It also records when the certificate expires.
#[derive(Debug)]
pub(super) struct CheckVerifier {
    /// False accepts any certificate. Signatures by its key then prove nothing and are not checked,
    /// which admits keys and X.509 versions that rustls does not support.
    verify: bool,
    algorithms: WebPkiSupportedAlgorithms,
    expiry: OnceLock<Option<i64>>,
}

impl CheckVerifier {
    pub(super) fn new(verify: bool) -> CheckVerifier {
        let algorithms = super::provider().signature_verification_algorithms;
        CheckVerifier { verify, algorithms, expiry: OnceLock::new() }
    }

    /// In seconds since 1970, once the server has sent its certificate.
    pub(super) fn expiry(&self) -> Option<i64> {
        *self.expiry.get()?
    }

    fn verify_chain(
        &self,
        store: &TrustStore,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<(), Error> {
        if store.roots.is_empty() {
            return Err(CertificateError::UnknownIssuer.into());
        }
        // Like OpenSSL, accept a certificate that is itself in the store. rustls would reject one
        // from `openssl req -x509`, which is marked as a CA.
        if store.certificates.contains(certificate) {
            let valid = validity(certificate).ok_or(CertificateError::BadEncoding)?;
            return match now.as_secs().cast_signed() {
                now if now < *valid.start() => Err(CertificateError::NotValidYet.into()),
                now if now > *valid.end() => Err(CertificateError::Expired.into()),
                _ => Ok(()),
            };
        }
        let (parsed, all) = (ParsedCertificate::try_from(certificate)?, self.algorithms.all);
        verify_server_cert_signed_by_trust_anchor(&parsed, &store.roots, intermediates, now, all)
            .map_err(|error| match format!("{error:?}").contains("CaUsedAsEndEntity") {
                true => CertificateError::UnknownIssuer.into(),
                false => error,
            })
    }
}

impl ServerCertVerifier for CheckVerifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        _ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.expiry.get_or_init(|| certificate_expiry(certificate));
        if self.verify {
            let verify =
                |age| self.verify_chain(&TrustStore::cached(age), certificate, intermediates, now);
            verify(CACHE_TIME).or_else(|_| verify(CACHE_TIME_IF_REJECTED))?;
            verify_server_name(&ParsedCertificate::try_from(certificate)?, name)?;
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if !self.verify {
            return Ok(HandshakeSignatureValid::assertion());
        }
        crypto::verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if !self.verify {
            return Ok(HandshakeSignatureValid::assertion());
        }
        crypto::verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
