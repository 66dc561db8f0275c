//! An HTTP/2 connection to one daemon endpoint. tonic's `Channel` stops working when the runtime that created it ends.
//! This one can be shared by all jobs of a process, on any runtime.

use std::{
    fs,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
    time::Duration,
};

use http::{Request, Response, Uri};
use hyper::{
    body::Incoming,
    client::conn::http2::{Builder, SendRequest},
};
use hyper_rustls::ConfigBuilderExt;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::{TcpStream, UnixStream},
    sync::Mutex,
};
use tokio_rustls::{
    TlsConnector,
    rustls::{
        ClientConfig, RootCertStore,
        crypto::{CryptoProvider, ring},
        pki_types::{CertificateDer, PrivateKeyDer, ServerName, pem::PemObject},
    },
};
use tonic::{Status, body::Body};

use crate::{Daemon, Error, error::with_causes, failure::status_of_page};

/// How often a connection with a call in flight is pinged, and how long the daemon has to respond.
const PING: Duration = Duration::from_secs(60);

type BoxError = Box<dyn std::error::Error + Send + Sync>;

/// Connects when it is first used, and again when the connection has ended.
#[derive(Clone)]
pub(crate) struct Channel(Arc<Inner>);

struct Inner {
    endpoint: String,
    tls: Option<TlsConnector>,
    sender: Mutex<Option<SendRequest<Body>>>,
}

impl Channel {
    pub fn new(daemon: &Daemon, endpoint: &str) -> Result<Self, Error> {
        let is_unix = endpoint.starts_with("unix:///");
        let port = endpoint.rsplit_once(':').map(|(_, port)| port.parse::<u16>());
        if !is_unix && (endpoint.contains('@') || !matches!(port, Some(Ok(_)))) {
            // A URL may have a password before its host.
            let shown = endpoint.rsplit_once('@').map_or(endpoint.to_owned(), |(_, host)| format!("…@{host}"));
            let text = format!("{shown:?} is not a valid daemon endpoint: write host:port or unix:///path");
            return Err(Error::new(text));
        }
        let tls = match daemon.tls && !is_unix {
            true => Some(tls_of(daemon).map_err(|error| Error::new(format!("cannot load the TLS files: {error}")))?),
            false => None,
        };
        Ok(Self(Arc::new(Inner { endpoint: endpoint.to_owned(), tls, sender: Mutex::default() })))
    }

    pub fn endpoint(&self) -> &str {
        &self.0.endpoint
    }

    /// The scheme and host that requests carry.
    pub fn origin(&self) -> Uri {
        let is_unix = self.0.endpoint.starts_with("unix:");
        let host = if is_unix { "localhost" } else { &self.0.endpoint };
        let scheme = if self.0.tls.is_some() { "https" } else { "http" };
        format!("{scheme}://{host}").parse().unwrap_or_default()
    }
}

impl tower_service::Service<Request<Body>> for Channel {
    type Response = Response<Incoming>;
    type Error = Status;
    type Future = Pin<Box<dyn Future<Output = Result<Self::Response, Status>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Status>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let inner = self.0.clone();
        Box::pin(async move {
            let unavailable = |error: BoxError| Status::unavailable(with_causes(error.as_ref()));
            let mut sender = inner.connected().await.map_err(unavailable)?;
            sender.ready().await.map_err(|error| unavailable(error.into()))?;
            let response = sender.send_request(request).await.map_err(|error| unavailable(error.into()))?;
            if response.status().is_success() || response.headers().contains_key("grpc-status") {
                return Ok(response);
            }
            Err(status_of_page(response.status()))
        })
    }
}

impl Inner {
    async fn connected(&self) -> Result<SendRequest<Body>, BoxError> {
        let mut sender = self.sender.lock().await;
        if let Some(known) = sender.as_ref().filter(|known| !known.is_closed()) {
            return Ok(known.clone());
        }
        let opened = match (self.endpoint.strip_prefix("unix://"), &self.tls) {
            (Some(path), _) => speak(UnixStream::connect(path).await?).await?,
            (None, None) => speak(TcpStream::connect(&self.endpoint).await?).await?,
            (None, Some(tls)) => {
                let host = self.endpoint.rsplit_once(':').map_or("", |(host, _)| host);
                let name = ServerName::try_from(host.trim_matches(['[', ']']).to_owned())?;
                speak(tls.connect(name, TcpStream::connect(&self.endpoint).await?).await?).await?
            }
        };
        *sender = Some(opened.clone());
        Ok(opened)
    }
}

async fn speak(stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static) -> Result<SendRequest<Body>, BoxError> {
    let mut builder = Builder::new(TokioExecutor::new());
    builder.timer(TokioTimer::new()).keep_alive_interval(PING).keep_alive_timeout(PING);
    let (sender, connection) = builder.handshake(TokioIo::new(stream)).await?;
    tokio::spawn(connection); // When the connection ends, the sender reports it.
    Ok(sender)
}

fn tls_of(daemon: &Daemon) -> Result<TlsConnector, BoxError> {
    let builder = ClientConfig::builder_with_provider(cryptography()).with_safe_default_protocol_versions()?;
    let builder = match &daemon.ca_file {
        None => builder.with_native_roots()?,
        Some(file) => {
            let mut roots = RootCertStore::empty();
            for certificate in certificates(file)? {
                roots.add(certificate)?;
            }
            builder.with_root_certificates(roots)
        }
    };
    let mut config = match (&daemon.cert_file, &daemon.key_file) {
        (Some(own), Some(key)) => {
            let key = PrivateKeyDer::from_pem_slice(&read_text(key)?)
                .map_err(|_| format!("{key} contains no unencrypted PEM private key"))?;
            builder.with_client_auth_cert(certificates(own)?, key)?
        }
        (Some(own), None) => return Err(format!("the certificate {own} needs a key file").into()),
        (None, _) => builder.with_no_client_auth(),
    };
    config.alpn_protocols = vec![b"h2".to_vec()];
    Ok(TlsConnector::from(Arc::new(config)))
}

/// Returns the program's default rustls provider, or ring if it has set none.
#[expect(deprecated, reason = "its successor has post-quantum algorithms, and takes minutes to compile")]
pub(crate) fn cryptography() -> Arc<CryptoProvider> {
    CryptoProvider::get_default().cloned().unwrap_or_else(|| Arc::new(ring::default_provider()))
}

fn certificates(file: &str) -> Result<Vec<CertificateDer<'static>>, BoxError> {
    match CertificateDer::pem_slice_iter(&read_text(file)?).collect::<Result<Vec<_>, _>>() {
        Ok(found) if !found.is_empty() => Ok(found),
        Ok(_) => Err(format!("{file} contains no PEM certificate").into()),
        Err(error) => Err(format!("{file} is not a valid PEM file: {error}").into()),
    }
}

/// Drops the byte order mark with which some editors begin a file.
fn read_text(file: &str) -> Result<Vec<u8>, String> {
    let content = fs::read(file).map_err(|error| format!("cannot read {file}: {error}"))?;
    Ok(content.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&content).to_vec())
}

#[test]
fn an_invalid_endpoint_shows_no_password() {
    let error = Channel::new(&Daemon::default(), "http://user:hunter2@127.0.0.1:1").err().unwrap().to_string();
    assert!(error.starts_with("\"…@127.0.0.1:1\" is not a valid daemon endpoint"), "{error}");
}
