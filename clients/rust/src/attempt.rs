use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard},
    time::Duration,
};

use bytes::Bytes;
use prost::Message;

use crate::{
    Error, File, FileOptions, Receipt, Task,
    backoff::{PATIENCE, random, random_id},
    checksum::{checksum_to_sign, crc32},
    connection::{Connection, Limits, TRY},
    v1::{
        AbortFileRequest, AbortFileResponse, AbortTaskRequest, AbortTaskResponse, ChecksumAlgorithm, ClosedFile,
        ClosedFiles, CommitTaskHeader, CommitTaskRequest, CommitTaskResponse, DataPlane, JobRef, OpenFileRequest,
        OpenFileResponse, PartChecksum, PendingFile, SetupTaskRequest, SetupTaskResponse, SignPartsRequest,
        SignPartsResponse, SignedPart, TaskAttemptRef, UploadPartHeader, UploadPartRequest, UploadPartResponse,
        UploadedPart, commit_task_request, upload_part_request,
    },
};

/// Half of the message size that every daemon accepts.
const BATCH_BYTES: usize = 512 << 10;
const DATA_BYTES: usize = 256 << 10;
/// Aborts are retried only briefly, because the daemon aborts leftover uploads when the job ends.
const ABORT: Limits = Limits { one_try: TRY, patience: Duration::from_secs(30) };
/// The daemon ends a part that stalls, and pings detect a frozen daemon.
const PART: Limits = Limits { one_try: Duration::from_secs(3_600), patience: PATIENCE };

/// One run of a task, with the files that it writes.
#[derive(Debug)]
pub struct Attempt(Arc<AttemptClient>);

impl Attempt {
    pub(crate) async fn begin(task: &Task) -> Result<Self, Error> {
        let connection = Connection::to(&task.daemon)?;
        let job =
            JobRef { tokens: vec![task.token.clone()], destination: task.destination.clone(), ..Default::default() };
        // The number can be random. The daemon uses it to choose between attempts only if CommitJob does not name the
        // winners, and this client always names them.
        let number = i32::from_ne_bytes(random()) & i32::MAX;
        let attempt = TaskAttemptRef { task: task.name.clone(), attempt_number: number, attempt_id: random_id() };
        let request = SetupTaskRequest { job: Some(job.clone()), attempt: Some(attempt.clone()) };
        let limits: SetupTaskResponse = connection.call("JobService/SetupTask", &[request], Limits::default()).await?;
        let state = State { inline_left: limits.max_inline_bytes_per_attempt as u64, ..Default::default() };
        let max_inline = limits.max_inline_bytes as u64;
        Ok(Self(Arc::new(AttemptClient {
            connection,
            job,
            attempt,
            max_inline,
            part_checksum: limits.part_checksum(),
            state: Mutex::new(state),
        })))
    }

    /// Opens a file for writing. `path` is relative to the job's destination, such as `day=1/part-0.parquet`.
    pub fn create(&self, path: &str, options: FileOptions) -> Result<File, Error> {
        let uri = format!("{}/{path}", self.0.job.destination);
        if path.split('/').any(|segment| matches!(segment, "" | "." | "..")) {
            return Err(Error::new(format!("{uri:?} is not a file path: use a path such as day=1/part-0.parquet")));
        }
        let mut state = self.0.state();
        if state.has_ended {
            return Err(Error::new(format!("cannot create {uri}, because its task attempt has ended")));
        }
        if state.files.contains_key(&uri) {
            return Err(Error::new(format!("this attempt has already created {uri}: discard that file first")));
        }
        state.files.insert(uri.clone(), Entry::default());
        drop(state);
        Ok(File::new(self.0.clone(), uri, options))
    }

    /// Records the attempt's files, which must all have been shut down. They become visible only when the job commits
    /// with the returned receipt. Calling it again returns the same receipt.
    pub async fn commit(&self) -> Result<Receipt, Error> {
        if let Some(receipt) = &self.0.state().receipt {
            return Ok(receipt.clone());
        }
        let closed = self.0.state().seal()?;
        let answer = self.0.commit(closed).await?;
        let TaskAttemptRef { task, attempt_number, attempt_id } = self.0.attempt.clone();
        let token = self.0.job.tokens[0].clone();
        let receipt = Receipt { token, task, attempt_number, attempt_id, files: answer.files, bytes: answer.bytes };
        self.0.state().receipt = Some(receipt.clone());
        Ok(receipt)
    }

    /// Discards all files of the attempt. It does nothing after a successful commit. If the daemon is unreachable, it
    /// cleans up when the job ends.
    pub async fn abort(&self) {
        let files = {
            let mut state = self.0.state();
            if state.receipt.is_some() || state.is_aborted {
                return;
            }
            state.has_ended = true;
            state.is_aborted = true;
            std::mem::take(&mut state.files)
        };
        let pending: Vec<_> = files.into_values().filter_map(|file| file.pending).collect();
        let mut calls: Vec<_> = batches(pending).collect();
        if calls.is_empty() {
            calls.push(Vec::new());
        }
        for files in calls {
            let (job, attempt) = self.0.names();
            let request = AbortTaskRequest { job, attempt, files };
            let answer: Result<AbortTaskResponse, _> =
                self.0.connection.call("JobService/AbortTask", &[request], ABORT).await;
            if answer.is_err() {
                return;
            }
        }
    }
}

/// Makes the calls of one task attempt, and knows its files.
pub(crate) struct AttemptClient {
    connection: Arc<Connection>,
    job: JobRef,
    attempt: TaskAttemptRef,
    pub max_inline: u64,
    /// The algorithm that the daemon will probably ask for.
    pub part_checksum: ChecksumAlgorithm,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    inline_left: u64,
    files: BTreeMap<String, Entry>,
    has_ended: bool,
    is_aborted: bool,
    receipt: Option<Receipt>,
}

impl State {
    /// Returns the files to commit. No file can be created after that, because the commit in flight would miss it.
    fn seal(&mut self) -> Result<Vec<ClosedFile>, Error> {
        if self.is_aborted {
            return Err(Error::with_reason("ATTEMPT_ABORTED", "cannot commit an aborted attempt: begin a new attempt"));
        }
        let open =
            |uri| Error::new(format!("{uri} was never shut down, so it may be incomplete: shut it down or discard it"));
        let files = self.files.iter().map(|(uri, file)| file.closed.clone().ok_or_else(|| open(uri)));
        let closed = files.collect::<Result<_, _>>()?;
        self.has_ended = true;
        Ok(closed)
    }
}

/// The state of one file of the attempt.
#[derive(Default)]
struct Entry {
    pending: Option<PendingFile>,
    closed: Option<ClosedFile>,
}

impl AttemptClient {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("the lock is not poisoned")
    }

    fn names(&self) -> (Option<JobRef>, Option<TaskAttemptRef>) {
        (Some(self.job.clone()), Some(self.attempt.clone()))
    }

    /// Reserves space for a file that is sent with CommitTask instead of being uploaded. Returns whether it fits.
    pub fn take_inline(&self, bytes: u64) -> bool {
        let mut state = self.state();
        let fits = bytes <= self.max_inline && bytes <= state.inline_left;
        if fits {
            state.inline_left -= bytes;
        }
        fits
    }

    /// Includes a closed file in the commit.
    pub fn keep(&self, uri: &str, file: ClosedFile) {
        if let Some(entry) = self.state().files.get_mut(uri) {
            entry.closed = Some(file);
        }
    }

    /// `whole` is the content of the file, if that has already ended.
    pub async fn open_file(
        &self,
        uri: &str,
        options: FileOptions,
        whole: Option<&[u8]>,
    ) -> Result<(PendingFile, Vec<SignedPart>), Error> {
        let (job, attempt) = self.names();
        let FileOptions { content_type, part_bytes } = options;
        let part_bytes = part_bytes as i64;
        let request = OpenFileRequest {
            data_planes: vec![DataPlane::Direct.into(), DataPlane::Stream.into()],
            job,
            attempt,
            uri: uri.to_owned(),
            parts_to_sign: 1,
            content_type,
            part_bytes,
            more_uris: Vec::new(),
            sends_checksums: true,
            parallel_parts: true,
            first_part_checksums: Vec::from_iter(whole.and_then(|bytes| checksum_to_sign(self.part_checksum, bytes))),
        };
        let opened: OpenFileResponse =
            self.connection.call("UploadService/OpenFile", &[request], Limits::default()).await?;
        let pending = opened.file.unwrap_or_default();
        if let Some(entry) = self.state().files.get_mut(uri) {
            entry.pending = Some(pending.clone());
        }
        Ok((pending, opened.signed_parts))
    }

    /// Sends a part through the daemon.
    pub async fn upload_part(&self, file: &PendingFile, part_number: i32, body: Bytes) -> Result<UploadedPart, Error> {
        use upload_part_request::Message::{Data, Header};
        let (job, attempt) = self.names();
        let header = UploadPartHeader {
            job,
            attempt,
            file: Some(file.clone()),
            part_number,
            size_bytes: body.len() as i64,
            crc32: crc32(&body),
        };
        let data = body.chunks(DATA_BYTES).map(|chunk| Data(body.slice_ref(chunk)));
        let messages: Vec<_> =
            [Header(header)].into_iter().chain(data).map(|each| UploadPartRequest { message: Some(each) }).collect();
        let answer: UploadPartResponse = self.connection.call("UploadService/UploadPart", &messages, PART).await?;
        answer.part.ok_or_else(|| Error::new(format!("the daemon's response lacks part {part_number} of {}", file.uri)))
    }

    pub async fn sign_parts(
        &self,
        file: &PendingFile,
        first: i32,
        count: i32,
        checksum: Option<PartChecksum>,
    ) -> Result<Vec<SignedPart>, Error> {
        let (job, attempt) = self.names();
        let request = SignPartsRequest {
            job,
            attempt,
            file: Some(file.clone()),
            first_part_number: first,
            count,
            checksums: Vec::from_iter(checksum),
        };
        let answer: SignPartsResponse =
            self.connection.call("UploadService/SignParts", &[request], Limits::default()).await?;
        Ok(answer.signed_parts)
    }

    /// Removes a file from the attempt and aborts its upload. If that call fails, the upload is aborted when the job
    /// ends.
    pub async fn discard(&self, uri: &str) {
        let entry = self.state().files.remove(uri);
        if let Some(file) = entry.and_then(|entry| entry.pending) {
            let (job, attempt) = self.names();
            let request = AbortFileRequest { job, attempt, file: Some(file) };
            let _: Result<AbortFileResponse, _> =
                self.connection.call("UploadService/AbortFile", &[request], ABORT).await;
        }
    }

    async fn commit(&self, files: Vec<ClosedFile>) -> Result<CommitTaskResponse, Error> {
        use commit_task_request::Message::{Files, Header};
        let (job, attempt) = self.names();
        let one_try = TRY + Duration::from_millis(10) * files.len() as u32;
        let file_count = files.len() as i64;
        let header = Header(CommitTaskHeader { job, attempt, file_count, winners_are_named: true });
        let batches = batches(files).map(|files| Files(ClosedFiles { files }));
        let messages: Vec<_> =
            [header].into_iter().chain(batches).map(|message| CommitTaskRequest { message: Some(message) }).collect();
        self.connection.call("JobService/CommitTask", &messages, Limits { one_try, ..Limits::default() }).await
    }
}

impl std::fmt::Debug for AttemptClient {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:?}", self.attempt)
    }
}

/// Splits messages into batches that each fit into one request.
fn batches<M: Message>(messages: Vec<M>) -> impl Iterator<Item = Vec<M>> {
    let mut messages = messages.into_iter().peekable();
    std::iter::from_fn(move || {
        let mut batch = vec![messages.next()?];
        let mut size = batch[0].encoded_len();
        while let Some(next) = messages.next_if(|next| size + next.encoded_len() <= BATCH_BYTES) {
            size += next.encoded_len();
            batch.push(next);
        }
        Some(batch)
    })
}
