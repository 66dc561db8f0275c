use std::{
    collections::BTreeMap,
    fmt::Display,
    sync::{Arc, Mutex},
    time::Duration,
};

use tokio::sync::OnceCell;

use crate::{
    Attempt, Daemon, Error, File, FileOptions, Receipt, Task,
    backoff::random_id,
    connection::{Connection, Limits, TRY},
    v1::{
        AbortJobRequest, AbortJobResponse, CommitJobRequest, CommitJobResponse, ExactWinners, GetServerInfoRequest,
        GetServerInfoResponse, JobRef, SetupJobRequest, SetupJobResponse, TaskAttemptRef,
    },
};

const PROTOCOL_VERSION: i32 = 1;
/// For the first call of a job: where nobody listens now, nobody will.
const FIRST: Limits = Limits { one_try: TRY, patience: Duration::from_secs(10) };
/// CommitJob and AbortJob answer when all is done.
const JOB: Limits = Limits { one_try: Duration::from_secs(3600), patience: Duration::from_secs(120) };

/// What a commit does with data that its destination holds already.
#[derive(Clone, Copy, Debug, Default)]
pub enum ConflictMode {
    /// Leaves it, but for files of the same names.
    #[default]
    Append = 1,
    /// Refuses to commit.
    Fail = 2,
    /// Deletes it once the new files are there.
    Replace = 3,
}

/// Where a commit looks for such data.
#[derive(Clone, Copy, Debug, Default)]
pub enum ConflictScope {
    #[default]
    Destination = 1,
    /// The directories that the job writes files into.
    Partitions = 2,
}

/// Fixed when a job begins.
#[derive(Clone, Debug, Default)]
pub struct JobOptions {
    pub conflict_mode: ConflictMode,
    pub conflict_scope: ConflictScope,
    /// Leaves out the object `_SUCCESS`, which is written after the last file.
    pub no_success_marker: bool,
    /// Has the commit replace manifests, by which readers see the old files or the new ones, never a mix.
    pub publish_manifest: bool,
    /// For people who look at the running job.
    pub description: String,
    /// By default [`Daemon::from_env`].
    pub daemon: Option<Daemon>,
}

/// What a commit made visible.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Published {
    pub files: i64,
    pub bytes: i64,
    pub tasks: i64,
}

/// Files that appear when it is committed, all of them or none. One that is dropped publishes nothing; its uploads go when
/// somebody ends it: [`Job::abort`], or the daemon's `gc`.
pub struct Job {
    daemon: Daemon,
    connection: Arc<Connection>,
    job: JobRef,
    own: OnceCell<Attempt>,
    receipts: Mutex<BTreeMap<String, Receipt>>,
}

impl Job {
    /// Begins a job that writes into a directory, as `s3://bucket/table`.
    pub async fn begin(destination: &str, options: JobOptions) -> Result<Self, Error> {
        let daemon = options.daemon.unwrap_or_else(Daemon::from_env);
        let connection = Connection::to(&daemon)?;
        let destination = destination.trim_end_matches('/').to_owned();
        check(&connection, &destination).await?;
        let job = JobRef { tokens: vec![format!("rust-{}", random_id())], destination, ..Default::default() };
        let request = SetupJobRequest {
            job: Some(job.clone()),
            setup_id: random_id(),
            options: Some(crate::v1::JobOptions {
                conflict_mode: options.conflict_mode as i32,
                conflict_scope: options.conflict_scope as i32,
                skip_success_marker: options.no_success_marker,
                publish_manifest: options.publish_manifest,
                ..Default::default()
            }),
            description: options.description,
            protocol_version: PROTOCOL_VERSION,
            ..Default::default()
        };
        let _: SetupJobResponse = connection.call("JobService/SetupJob", &[request], Limits::default()).await?;
        Ok(Self { daemon, connection, job, own: OnceCell::new(), receipts: Mutex::default() })
    }

    /// Names the job in the daemon's logs and commands.
    pub fn token(&self) -> &str {
        &self.job.tokens[0]
    }

    /// Opens a file that this process writes; see [`Attempt::create`].
    pub async fn create(&self, path: &str, options: FileOptions) -> Result<File, Error> {
        let begin = || async { self.named("d-000000".into()).begin().await };
        self.own.get_or_try_init(begin).await?.create(path, options)
    }

    /// Names a part of the work, which other processes may do. [`Job::add`] takes what they return.
    pub fn task(&self, number: u32) -> Task {
        self.named(format!("m-{number:06}"))
    }

    fn named(&self, name: String) -> Task {
        let (token, destination) = (self.token().to_owned(), self.job.destination.clone());
        Task { daemon: self.daemon.clone(), token, destination, name }
    }

    /// Takes the output of a task into the commit. Without it, it is never published. Of several receipts of one task the
    /// last one counts.
    pub fn add(&self, receipt: Receipt) -> Result<(), Error> {
        if receipt.token != self.token() {
            let text = format!("the receipt is of job {}, and this one is {}", receipt.token, self.token());
            return Err(Error::new(text));
        }
        self.receipts.lock().expect("nobody panics with the lock").insert(receipt.task.clone(), receipt);
        Ok(())
    }

    /// Publishes what was written here and what [`Job::add`] was given, and returns when all of it is visible. After an
    /// error it may be called again: it goes on where it stopped.
    pub async fn commit(&self) -> Result<Published, Error> {
        if let Some(own) = self.own.get() {
            self.add(own.commit().await?)?;
        }
        let receipts: Vec<_> = self.receipts.lock().expect("nobody panics with the lock").values().cloned().collect();
        let winner =
            |Receipt { task, attempt_number, attempt_id, .. }| TaskAttemptRef { task, attempt_number, attempt_id };
        let exact_winners = Some(ExactWinners { attempts: receipts.into_iter().map(winner).collect() });
        let request = CommitJobRequest { job: Some(self.job.clone()), exact_winners };
        let answer: CommitJobResponse = self.connection.call("JobService/CommitJob", &[request], JOB).await?;
        Ok(Published { files: answer.files, bytes: answer.bytes, tasks: answer.tasks })
    }

    /// Ends the job without output. False where it was published before, and so stays.
    pub async fn abort(&self, reason: &str) -> Result<bool, Error> {
        if let Some(own) = self.own.get() {
            own.abort().await;
        }
        let reason = reason.chars().take(250).collect();
        let request = AbortJobRequest { job: Some(self.job.clone()), reason, ..Default::default() };
        let answer: AbortJobResponse = self.connection.call("JobService/AbortJob", &[request], JOB).await?;
        Ok(!answer.published)
    }

    /// Commits the job where its work went well, and aborts it where that or the commit failed.
    pub async fn finish<E: From<Error> + Display>(&self, work: Result<(), E>) -> Result<Published, E> {
        let error = match work {
            Err(error) => error,
            Ok(()) => match self.commit().await {
                Ok(published) => return Ok(published),
                Err(error) => error.into(),
            },
        };
        match self.abort(&error.to_string()).await {
            // Only the answer of the commit was lost: this one says what is published.
            Ok(false) => Ok(self.commit().await?),
            _ => Err(error),
        }
    }
}

async fn check(connection: &Connection, destination: &str) -> Result<(), Error> {
    let request = GetServerInfoRequest { destination: destination.to_owned() };
    let info: GetServerInfoResponse = connection.call("AdminService/GetServerInfo", &[request], FIRST).await?;
    let (min, max) = (info.min_protocol_version, info.max_protocol_version);
    if !(min..=max).contains(&PROTOCOL_VERSION) {
        let text = format!(
            "the daemon {} speaks protocol versions {min} to {max}, this package {PROTOCOL_VERSION}: update the older one",
            info.version
        );
        return Err(Error::with_reason("UNSUPPORTED", text));
    }
    Ok(())
}
