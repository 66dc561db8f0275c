use std::{sync::LazyLock, time::Duration};

use bytes::Bytes;
use http::{Request, StatusCode, header};
use http_body_util::{BodyExt, Limited};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::{
    client::legacy::{Client, connect::HttpConnector},
    rt::TokioExecutor,
};

use crate::{
    channel::cryptography,
    checksum::reports_other_checksum,
    error::with_causes,
    progress::{Pieces, unless_stalled},
    v1::SignedPart,
};

type Http = Client<HttpsConnector<HttpConnector>, Pieces>;

/// The addresses of a store share this time, so one that never answers leaves time for the others.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(30);

static STORE: LazyLock<Result<Http, String>> = LazyLock::new(|| {
    let builder = HttpsConnectorBuilder::new().with_provider_and_native_roots(cryptography());
    let connector = builder.map_err(|error| format!("cannot load the system's CA certificates: {error}"))?;
    let mut sockets = HttpConnector::new();
    sockets.enforce_http(false);
    sockets.set_connect_timeout(Some(CONNECT_TIMEOUT));
    let connector = connector.https_or_http().enable_http1().wrap_connector(sockets);
    Ok(Client::builder(TokioExecutor::new()).build(connector))
});

/// A failed PUT of a part.
pub(crate) struct Refusal {
    /// None if there was no response, or if the response had the wrong checksum.
    pub status: Option<StatusCode>,
    code: String,
    pub text: String,
}

impl Refusal {
    fn transient(text: impl Into<String>) -> Self {
        Self { status: None, code: String::new(), text: text.into() }
    }

    /// Whether a new signature, possibly with refreshed credentials, may succeed.
    pub fn is_signature_rejected(&self) -> bool {
        self.status == Some(StatusCode::FORBIDDEN)
            || ["ExpiredToken", "InvalidToken", "TokenRefreshRequired"].contains(&self.code.as_str())
    }

    /// Whether the failure is transient. RequestTimeout is S3's code for a stalled connection. The digest codes mean
    /// that the part was damaged in transit.
    pub fn may_repeat(&self) -> bool {
        self.status.is_none_or(|status| status.is_server_error() || [408, 429].contains(&status.as_u16()))
            || ["RequestTimeout", "BadDigest", "InvalidDigest", "XAmzContentChecksumMismatch"]
                .contains(&self.code.as_str())
    }
}

/// Sends a part to its signed URL, once, and returns its ETag.
pub(crate) async fn put(part: &SignedPart, body: Bytes) -> Result<String, Refusal> {
    let sent = unless_stalled(body.clone(), |pieces| put_pieces(part, body, pieces)).await;
    sent.map_err(|limit| Refusal::transient(format!("the upload made no progress for {limit:?}")))?
}

async fn put_pieces(part: &SignedPart, body: Bytes, pieces: Pieces) -> Result<String, Refusal> {
    let http = STORE.as_ref().map_err(Refusal::transient)?;
    let mut request = Request::put(&part.url).header(header::CONTENT_LENGTH, body.len());
    for (name, value) in &part.headers {
        request = request.header(name, value);
    }
    let request = request.body(pieces).map_err(|error| Refusal::transient(error.to_string()))?;
    let response = http.request(request).await.map_err(|error| Refusal::transient(with_causes(&error)))?;
    let status = response.status();
    let etag = response.headers().get(header::ETAG).and_then(|etag| etag.to_str().ok()).map(str::to_owned);
    let is_damaged = status.is_success() && reports_other_checksum(response.headers(), &body);
    // Read the whole body, or the connection cannot be reused.
    let said = Limited::new(response.into_body(), 64 << 10).collect().await;
    if is_damaged {
        let text = "the store's checksum differs from that of the bytes sent, so the part was damaged in transit";
        return Err(Refusal::transient(text));
    }
    if let (true, Some(etag)) = (status.is_success(), etag) {
        return Ok(etag);
    }
    let said = said.map(|said| String::from_utf8_lossy(&said.to_bytes()).into_owned()).unwrap_or_default();
    let (code, message) = (element(&said, "Code"), element(&said, "Message"));
    let text = format!("the store answered {} {code} ({message})", status.as_u16());
    Err(Refusal { status: Some(status), code: code.to_owned(), text })
}

/// Returns the text of an element in an S3 error body. Those elements have no attributes.
fn element<'a>(xml: &'a str, name: &str) -> &'a str {
    let found = xml.split_once(&format!("<{name}>")).and_then(|(_, rest)| rest.split_once("</"));
    found.map_or("", |(text, _)| text)
}
