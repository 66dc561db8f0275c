//! Limits the parts in flight by their total size, across all files of the process.

use tokio::sync::{Semaphore, SemaphorePermit};

const BYTES_AT_ONCE: usize = 128 << 20;
/// The minimum weight of a part, so that small parts use at most 64 connections.
const LEAST_BYTES: usize = BYTES_AT_ONCE / 64;
/// This is higher, because the daemon has one short queue for the parts of all its clients.
const LEAST_STREAMED_BYTES: usize = BYTES_AT_ONCE / 16;

static SENDING: Semaphore = Semaphore::const_new(BYTES_AT_ONCE);

/// Waits until a part of this size fits into the limit. A part that exceeds the limit is sent alone.
pub(crate) async fn reserve(bytes: usize, is_streamed: bool) -> SemaphorePermit<'static> {
    let least = if is_streamed { LEAST_STREAMED_BYTES } else { LEAST_BYTES };
    let weight = bytes.clamp(least, BYTES_AT_ONCE) as u32;
    SENDING.acquire_many(weight).await.expect("the semaphore is never closed")
}
