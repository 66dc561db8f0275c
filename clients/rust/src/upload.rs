use std::{
    collections::HashMap,
    sync::Arc,
    time::{Duration, SystemTime},
};

use bytes::Bytes;
use tokio::{
    io::{AsyncRead, AsyncReadExt},
    sync::{Mutex, MutexGuard},
    task::{JoinError, JoinSet},
};

use crate::{
    Error, FileOptions,
    attempt::AttemptClient,
    backoff::{Backoff, PATIENCE},
    capacity::reserve,
    checksum::{checksum_to_sign, crc32},
    put::put,
    v1::{ChecksumAlgorithm, ClosedFile, InlineFile, PartChecksum, PendingFile, SignedPart, UploadedPart},
};

const SIGNED_AT_ONCE: i32 = 8;
/// A URL that expires within this time is not used, because the part might arrive too late.
const EXPIRY_MARGIN: Duration = Duration::from_secs(10);
/// Limits the rejected signatures per part. Clock skew or rotated credentials can cause a few.
const SIGNATURE_TRIES: u32 = 6;
/// The signatures of one second are identical, so the tries must span more than a second.
const SIGNATURE_DELAY: Duration = Duration::from_millis(250);
/// A part that the store has refused this often waits for its turn. A few refusals are normal, and delay no other part.
const REFUSALS_BEFORE_TURN: u32 = 3;
/// S3's smallest part. A file up to this size is opened only at its end, so that OpenFile can sign its checksum.
const SMALL_FILE_BYTES: u64 = 5 << 20;

/// Reads a file's bytes to their end and uploads them. A small file is returned inline instead, to be sent with
/// CommitTask.
pub(crate) async fn receive(
    client: Arc<AttemptClient>,
    uri: String,
    options: FileOptions,
    mut bytes: impl AsyncRead + Unpin,
) -> Result<ClosedFile, Error> {
    let broken = |error: std::io::Error| Error::new(format!("cannot read the bytes written to {uri}: {error}"));
    let held = match client.part_checksum {
        ChecksumAlgorithm::Unspecified => client.max_inline,
        _ => client.max_inline.max(SMALL_FILE_BYTES),
    };
    let mut start = Vec::new();
    (&mut bytes).take(held + 1).read_to_end(&mut start).await.map_err(broken)?;
    if client.take_inline(start.len() as u64) {
        let inline = InlineFile { uri, crc32: crc32(&start), content: start, content_type: options.content_type };
        return Ok(ClosedFile { inline: Some(inline), ..Default::default() });
    }
    let has_ended = start.len() as u64 <= held;
    let whole = has_ended.then_some(start.as_slice());
    let upload = Arc::new(Upload::open(client, &uri, options, whole).await?);
    let mut sending = JoinSet::new();
    let mut parts = Vec::new();
    for number in 1.. {
        let size = upload.size_of(number).await?;
        let mut part = std::mem::take(&mut start);
        start = part.split_off(size.min(part.len()));
        let missing = if has_ended { 0 } else { size - part.len() };
        part.reserve_exact(missing);
        (&mut bytes).take(missing as u64).read_to_end(&mut part).await.map_err(broken)?;
        let is_last = part.len() < size;
        if !part.is_empty() || number == 1 {
            let permit = reserve(part.len(), upload.pending.streamed).await;
            // A new part would compete with those that take turns.
            drop(upload.take_turn().await?);
            let upload = upload.clone();
            sending.spawn(async move {
                let _permit = permit;
                upload.store(number, part.into()).await
            });
        }
        while let Some(sent) = if is_last { sending.join_next().await } else { sending.try_join_next() } {
            parts.push(sent.unwrap_or_else(|error| Err(ended(&error)))?);
        }
        if is_last {
            break;
        }
    }
    parts.sort_by_key(|part| part.part_number);
    Ok(ClosedFile { pending: Some(upload.pending.clone()), parts, ..Default::default() })
}

pub(crate) fn ended(error: &JoinError) -> Error {
    Error::new(format!("the file's upload was cancelled or panicked: {error}"))
}

type Turn<'a> = MutexGuard<'a, Option<Error>>;

/// The multipart upload of one file.
struct Upload {
    client: Arc<AttemptClient>,
    pending: PendingFile,
    signed: Mutex<HashMap<i32, SignedPart>>,
    /// Held by one of the parts that stall or keep failing. If that part fails for good, it leaves its error here.
    turn: Mutex<Option<Error>>,
}

impl Upload {
    async fn open(
        client: Arc<AttemptClient>,
        uri: &str,
        options: FileOptions,
        whole: Option<&[u8]>,
    ) -> Result<Self, Error> {
        let (pending, mut first) = client.open_file(uri, options, whole).await?;
        // The checksum of the whole file is that of part 1 only if the file fits into that part.
        first.retain(|part| whole.is_none_or(|whole| whole.len() as i64 <= part.size_bytes));
        let signed = first.into_iter().map(|part| (part.part_number, part)).collect();
        Ok(Self { client, pending, signed: Mutex::new(signed), turn: Mutex::new(None) })
    }

    /// Waits until the parts that took their turn earlier have ended. Parts that fail together on a slow link or a
    /// throttling store may succeed one at a time. If the daemon has not sized the parts to be sent in parallel, they
    /// take no turns: few large parts are in flight anyway, and a program that sets `part_bytes` has chosen their
    /// number.
    async fn take_turn(&self) -> Result<Option<Turn<'_>>, Error> {
        if !self.pending.parallel_parts {
            return Ok(None);
        }
        let turn = self.turn.lock().await;
        turn.clone().map_or(Ok(Some(turn)), Err)
    }

    /// Uploads one part, with retries.
    async fn store(&self, number: i32, body: Bytes) -> Result<UploadedPart, Error> {
        if self.pending.streamed {
            return self.client.upload_part(&self.pending, number, body).await;
        }
        let mut turn = None;
        let stored = self.put_with_retries(number, body, &mut turn).await;
        if let (Err(error), Some(mut turn)) = (&stored, turn) {
            *turn = Some(error.clone());
        }
        stored
    }

    async fn put_with_retries<'a>(
        &'a self,
        number: i32,
        body: Bytes,
        turn: &mut Option<Turn<'a>>,
    ) -> Result<UploadedPart, Error> {
        let mut waits = Backoff::new(PATIENCE);
        let mut refusals = 0;
        let mut known = self.known(number).await.filter(|part| !part.url.is_empty() && !is_expiring(part));
        loop {
            // Get a new signature for every retry. A store that rejects a signature may close the connection early, so
            // the client sees a network error instead of the 403.
            let signed = match known.take() {
                Some(signed) => signed,
                None => self.sign(number, checksum_to_sign(self.pending.part_checksum(), &body)).await?,
            };
            let refusal = match put(&signed, body.clone()).await {
                Ok(etag) => return Ok(UploadedPart { part_number: number, etag, size_bytes: body.len() as i64 }),
                Err(refusal) => refusal,
            };
            let (again, least_delay) = if refusal.is_signature_rejected() {
                refusals += 1;
                (refusals < SIGNATURE_TRIES, SIGNATURE_DELAY)
            } else {
                (refusal.may_repeat(), Duration::ZERO)
            };
            if again && turn.is_none() && (refusal.status.is_none() || waits.failures + 1 >= REFUSALS_BEFORE_TURN) {
                *turn = self.take_turn().await?;
                if turn.is_some() {
                    // The wait for the turn does not count against the time for retries.
                    waits = Backoff::new(PATIENCE);
                }
            }
            if !again || !waits.wait(least_delay).await {
                let text = format!("part {number} of {} was not stored: {}", self.pending.uri, refusal.text);
                return Err(Error::new(text));
            }
        }
    }

    async fn known(&self, number: i32) -> Option<SignedPart> {
        self.signed.lock().await.get(&number).cloned()
    }

    async fn size_of(&self, number: i32) -> Result<usize, Error> {
        let part = match self.known(number).await {
            Some(part) => part,
            None => self.sign(number, None).await?,
        };
        Ok(part.size_bytes as usize)
    }

    /// Asks for this part and the next few. A part that needs a checksum gets only its size without one.
    async fn sign(&self, number: i32, checksum: Option<PartChecksum>) -> Result<SignedPart, Error> {
        let mut signed = self.signed.lock().await;
        let parts = self.client.sign_parts(&self.pending, number, SIGNED_AT_ONCE, checksum).await?;
        signed.extend(parts.into_iter().map(|part| (part.part_number, part)));
        let found = signed.get(&number).cloned();
        found.ok_or_else(|| Error::new(format!("the daemon returned no URL for part {number} of {}", self.pending.uri)))
    }
}

fn is_expiring(part: &SignedPart) -> bool {
    let end = part.expire_time.and_then(|time| SystemTime::try_from(time).ok());
    end.is_none_or(|end| end < SystemTime::now() + EXPIRY_MARGIN)
}
