//! Ends a transfer only if it makes no progress.

use std::{
    convert::Infallible,
    pin::pin,
    sync::{Arc, Mutex},
    time::Duration,
};

use bytes::Bytes;
use http_body_util::{BodyExt, StreamBody, combinators::BoxBody};
use hyper::body::Frame;
use tokio::time::{Instant, timeout_at};

const PIECE_BYTES: usize = 128 << 10;

pub(crate) type Pieces = BoxBody<Bytes, Infallible>;

/// Runs `send` for as long as it keeps taking pieces of the body. The error is the time for which it took none.
pub(crate) async fn unless_stalled<F: Future>(
    body: Bytes,
    send: impl FnOnce(Pieces) -> F,
) -> Result<F::Output, Duration> {
    // Allow for socket buffers, which accept megabytes at once and then drain unseen.
    let limit = Duration::from_secs(120 + (body.len() as u64 / (16 << 10)).min(180));
    let last = Arc::new(Mutex::new(Instant::now()));
    let taken = last.clone();
    let pieces = (0..body.len()).step_by(PIECE_BYTES).map(move |start| {
        *taken.lock().expect("the lock is not poisoned") = Instant::now();
        Ok(Frame::data(body.slice(start..body.len().min(start + PIECE_BYTES))))
    });
    let deadline = || *last.lock().expect("the lock is not poisoned") + limit;
    let mut sending = pin!(send(StreamBody::new(tokio_stream::iter(pieces)).boxed()));
    while Instant::now() < deadline() {
        if let Ok(answer) = timeout_at(deadline(), &mut sending).await {
            return Ok(answer);
        }
    }
    Err(limit)
}
