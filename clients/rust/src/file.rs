use std::{
    io,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, ready},
};

use tokio::{
    io::{AsyncWrite, DuplexStream, duplex},
    task::JoinHandle,
};

use crate::{
    Error,
    attempt::AttemptClient,
    upload::{ended, receive},
    v1::ClosedFile,
};

/// The size of the pipe between the writer and the task that uploads parts.
const BUFFER_BYTES: usize = 1 << 20;

/// The settings of one file.
#[derive(Clone, Debug, Default)]
pub struct FileOptions {
    pub content_type: String,
    /// The size of the upload's parts. An open file buffers one part. With 0, parts have 8 MiB at first,
    /// and more after gigabytes, so that a file can have any length. Set a smaller size to save memory with many open
    /// files. The file is then limited to the store's maximum number of parts (10,000 on S3).
    pub part_bytes: u64,
}

/// An [`AsyncWrite`] whose content appears when its job is committed. Parts are uploaded in the background while the
/// program writes. `shutdown` marks the file as complete and returns when it is uploaded. A file that is dropped before
/// that is never published, and its attempt cannot be committed.
#[derive(Debug)]
pub struct File {
    uri: String,
    attempt: Arc<AttemptClient>,
    bytes: DuplexStream,
    sending: JoinHandle<Result<ClosedFile, Error>>,
    /// The result of the upload, once it has ended.
    outcome: Option<Result<(), Error>>,
}

impl File {
    pub(crate) fn new(attempt: Arc<AttemptClient>, uri: String, options: FileOptions) -> Self {
        let (bytes, received) = duplex(BUFFER_BYTES);
        let sending = tokio::spawn(receive(attempt.clone(), uri.clone(), options, received));
        Self { uri, attempt, bytes, sending, outcome: None }
    }

    /// Leaves the file out of the commit.
    pub async fn discard(mut self) {
        self.sending.abort();
        // Wait for the sending task first. A part that arrived after the upload's abort would be left behind.
        if self.outcome.is_none() {
            let _ = (&mut self.sending).await;
        }
        self.attempt.discard(&self.uri).await;
    }

    fn poll_outcome(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        if self.outcome.is_none() {
            let sent = ready!(Pin::new(&mut self.sending).poll(context)).unwrap_or_else(|error| Err(ended(&error)));
            self.outcome = Some(sent.map(|file| self.attempt.keep(&self.uri, file)));
        }
        let outcome = self.outcome.clone().unwrap_or(Ok(()));
        Poll::Ready(outcome.map_err(io::Error::from))
    }
}

impl AsyncWrite for File {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        match ready!(Pin::new(&mut self.bytes).poll_write(context, bytes)) {
            Ok(count) => Poll::Ready(Ok(count)),
            // The sending task has ended, because the file was shut down or a part failed.
            Err(error) => Poll::Ready(Err(ready!(self.poll_outcome(context)).err().unwrap_or(error))),
        }
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(Pin::new(&mut self.bytes).poll_shutdown(context))?;
        self.poll_outcome(context)
    }
}

impl Drop for File {
    /// Cancels the sending task before `bytes` is dropped, which the task would mistake for the end of the file.
    fn drop(&mut self) {
        self.sending.abort();
    }
}
