//! A self-test of TLS. The ciphers are written in assembler, and may use instructions that an old
//! processor lacks.
use super::tls::provider;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::{ClientConfig, RootCertStore, ServerConfig};
use std::error::Error;
use std::sync::Arc;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio_rustls::{TlsAcceptor, TlsConnector};

const HOST: &str = "localhost";
/// The test data, long enough to exercise the code that handles several blocks at once.
const MESSAGE: [u8; 4096] = [0x5a; 4096];

/// Makes a connection in memory with each cipher and key exchange of TLS 1.3.
///
/// # Errors
/// One of them does not work.
pub fn test_tls() -> Result<(), Box<dyn Error>> {
    let (all, runtime) = (provider(), tokio::runtime::Builder::new_current_thread().build()?);
    for suite in all.cipher_suites.iter().filter(|suite| suite.tls13().is_some()) {
        for group in &all.kx_groups {
            let (cipher_suites, kx_groups) = (vec![*suite], vec![*group]);
            let one = CryptoProvider { cipher_suites, kx_groups, ..(*all).clone() };
            let result = runtime.block_on(connect(Arc::new(one)));
            result.map_err(|error| format!("{suite:?} with {group:?}: {error}"))?;
        }
    }
    Ok(())
}

async fn connect(ciphers: Arc<CryptoProvider>) -> Result<(), Box<dyn Error>> {
    let own = rcgen::generate_simple_self_signed([HOST.to_owned()])?;
    let key = PrivatePkcs8KeyDer::from(own.signing_key.serialize_der());
    let mut roots = RootCertStore::empty();
    roots.add(own.cert.der().clone())?;
    let server = ServerConfig::builder_with_provider(Arc::clone(&ciphers))
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(vec![own.cert.der().clone()], key.into())?;
    let client = ClientConfig::builder_with_provider(ciphers)
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_no_client_auth();
    let (near, far) = tokio::io::duplex(4 * MESSAGE.len());
    let server = tokio::spawn(TlsAcceptor::from(Arc::new(server)).accept(far));
    let mut client = TlsConnector::from(Arc::new(client)).connect(HOST.try_into()?, near).await?;
    client.write_all(&MESSAGE).await?;
    client.shutdown().await?;
    let mut received = Vec::new();
    server.await??.read_to_end(&mut received).await?;
    if received == MESSAGE { Ok(()) } else { Err("the message was changed".into()) }
}

#[cfg(test)]
mod tests {
    #[test]
    fn every_cipher_works_on_this_processor() {
        super::test_tls().unwrap();
    }
}
