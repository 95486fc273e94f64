//! TLS connections for `https` checks, with rustls.
#[cfg(test)]
mod tests;
mod verifier;

use crate::certificate::ServerCertificate;
use crate::connect::TimedStream;
use crate::outcome::{CheckError, excerpt};
use latido_config::UrlParts;
use latido_messages::msg;
use rustls::client::Resumption;
use rustls::pki_types::ServerName;
use rustls::{CertificateError, ClientConfig, ClientConnection, StreamOwned};
use std::io::{self, BufRead, ErrorKind, Read, Write};
use std::sync::Arc;
use verifier::CheckVerifier;

/// Why a request got no response.
pub(super) enum TlsFailure {
    /// A timeout, or a connection that was lost after the handshake.
    Connection(io::Error),
    /// One side rejected the other. Another TLS library might succeed.
    Handshake(CheckError),
}

/// The decrypted response.
pub(super) struct TlsResponse(StreamOwned<ClientConnection, TimedStream>);

/// Sends a request to `site`, a host with an optional port, and waits for the response to begin.
/// Sets `certificate` even if the certificate is rejected.
pub(super) fn send(
    connection: TimedStream,
    site: &str,
    verify: bool,
    request: &str,
    certificate: &mut ServerCertificate,
) -> Result<TlsResponse, TlsFailure> {
    let host = UrlParts::of(site).host_and_port().unwrap_or_default().0;
    let name = ServerName::try_from(host.to_owned())
        .map_err(|_| TlsFailure::Handshake(CheckError::NotRun(msg!(http_bad_host, host))))?;
    let verifier = Arc::new(CheckVerifier::new(verify));
    let client = client(name, verifier.clone()).map_err(|error| rejection(&error, host))?;
    let mut stream = StreamOwned::new(client, connection);
    // A TLS 1.3 server, or one that wants to renegotiate, rejects the client only at this read.
    let begun = stream.write_all(request.as_bytes()).and_then(|()| stream.fill_buf().map(drop));
    if let Some(at) = verifier.expiry() {
        *certificate = ServerCertificate::Expires(at);
    }
    let Err(error) = begun else { return Ok(TlsResponse(stream)) };
    if let Some(error) = error.get_ref().and_then(|inner| inner.downcast_ref()) {
        return Err(rejection(error, host));
    }
    match error.kind() {
        ErrorKind::TimedOut | ErrorKind::WouldBlock => Err(TlsFailure::Connection(error)),
        // Some servers disconnect without an alert if they share no cipher with the client.
        _ if stream.conn.is_handshaking() => {
            let why = msg!(answer_tls_failed, why = msg!(answer_hung_up));
            Err(TlsFailure::Handshake(CheckError::Bad(why)))
        }
        ErrorKind::UnexpectedEof => Ok(TlsResponse(stream)),
        _ => Err(TlsFailure::Connection(error)),
    }
}

#[allow(deprecated, reason = "the alternative supports fewer targets")]
fn provider() -> Arc<rustls::crypto::CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

fn client(
    name: ServerName<'static>,
    verifier: Arc<CheckVerifier>,
) -> Result<ClientConnection, rustls::Error> {
    let mut config = ClientConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()?
        .dangerous()
        .with_custom_certificate_verifier(verifier)
        .with_no_client_auth();
    // Disable resumption: a resumed session has no certificate to check.
    config.resumption = Resumption::disabled();
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    ClientConnection::new(Arc::new(config), name)
}

fn rejection(error: &rustls::Error, host: &str) -> TlsFailure {
    use CertificateError::*;
    use rustls::Error::InvalidCertificate;
    let why = match error {
        InvalidCertificate(UnknownIssuer) if verifier::is_trust_store_empty() => {
            return TlsFailure::Handshake(CheckError::NotRun(msg!(answer_tls_no_authorities)));
        }
        InvalidCertificate(UnknownIssuer) => msg!(answer_tls_untrusted),
        InvalidCertificate(Expired | ExpiredContext { .. }) => msg!(tls_expired),
        InvalidCertificate(NotValidYet | NotValidYetContext { .. }) => msg!(tls_not_yet_valid),
        InvalidCertificate(NotValidForName | NotValidForNameContext { .. }) => {
            msg!(answer_tls_wrong_name, host)
        }
        other => msg!(answer_tls_failed, why = excerpt(other.to_string().as_bytes())),
    };
    TlsFailure::Handshake(CheckError::Bad(why))
}

impl Read for TlsResponse {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match self.0.read(buffer) {
            // Many servers close the connection without a `close_notify` alert.
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => Ok(0),
            result => result,
        }
    }
}

impl Drop for TlsResponse {
    /// Ends the session properly, or the server would log an error for each check.
    fn drop(&mut self) {
        self.0.conn.send_close_notify();
        let _ = self.0.conn.write_tls(&mut self.0.sock);
    }
}
