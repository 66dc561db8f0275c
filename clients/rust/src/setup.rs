use std::time::Duration;

use crate::{
    Daemon, Error, Job, ObjectAttributes,
    backoff::random_id,
    connection::{Connection, Limits, TRY},
    v1::{GetServerInfoRequest, GetServerInfoResponse, JobRef, SetupJobRequest, SetupJobResponse},
};

/// A daemon drops the fields that it does not know, so it must have at least this version.
const PROTOCOL_VERSION: i32 = 4;
/// A job's first call is retried only briefly, so that a wrong address fails quickly.
const FIRST: Limits = Limits { one_try: TRY, patience: Duration::from_secs(10) };

/// What a commit does with existing data in the destination.
#[derive(Clone, Copy, Debug, Default)]
pub enum ConflictMode {
    /// Keeps existing data, except for files with the same names.
    #[default]
    Append = 1,
    /// Refuses to commit if there is existing data.
    Fail = 2,
    /// Deletes existing data after the new files are visible.
    Replace = 3,
}

/// The directories that the [`ConflictMode`] applies to.
#[derive(Clone, Copy, Debug, Default)]
pub enum ConflictScope {
    #[default]
    Destination = 1,
    /// The directories that the job writes files into.
    Partitions = 2,
}

/// The settings of a job. They cannot change after it has begun.
#[derive(Clone, Debug, Default)]
pub struct JobOptions {
    pub conflict_mode: ConflictMode,
    pub conflict_scope: ConflictScope,
    /// Omits the object `_SUCCESS`, which is otherwise written after the last file.
    pub no_success_marker: bool,
    /// Makes the commit replace the destination's manifests. Readers that use a manifest see either the old files or
    /// the new ones, never a mix.
    pub publish_manifest: bool,
    /// Free text that is shown to operators who inspect the job.
    pub description: String,
    /// The daemon to use. The default is [`Daemon::from_env`].
    pub daemon: Option<Daemon>,
}

/// Combines [`JobOptions`] with further settings; see [`Job::builder`].
// A new field in `JobOptions` would break the programs that name all its fields.
#[derive(Clone, Debug)]
#[must_use]
pub struct JobBuilder {
    destination: String,
    options: JobOptions,
    attributes: ObjectAttributes,
    empty_success_marker: bool,
    idempotency_key: Option<String>,
    partitions: Option<Vec<String>>,
}

impl JobBuilder {
    pub(crate) fn new(destination: &str, options: JobOptions) -> Self {
        Self {
            destination: destination.to_owned(),
            options,
            attributes: ObjectAttributes::default(),
            empty_success_marker: true,
            idempotency_key: None,
            partitions: None,
        }
    }

    /// Names the work, such as `orders/2026-03-01`. Of all runs with the same key and destination, only one is
    /// published; see [`Job::already_committed`]. An empty key makes [`JobBuilder::begin`] fail.
    pub fn idempotency_key(self, key: impl Into<String>) -> Self {
        Self { idempotency_key: Some(key.into()), ..self }
    }

    /// Makes the job an overwrite of exactly these directories, such as `day=1`, also of those that get no file. A
    /// data file outside them fails the job. An empty list or [`ConflictMode::Fail`] makes [`JobBuilder::begin`] fail.
    pub fn replace_partitions(mut self, directories: impl IntoIterator<Item = impl Into<String>>) -> Self {
        if matches!(self.options.conflict_mode, ConflictMode::Append) {
            self.options.conflict_mode = ConflictMode::Replace;
        }
        Self { partitions: Some(directories.into_iter().map(Into::into).collect()), ..self }
    }

    /// Gives every file the attributes.
    pub fn attributes(self, attributes: ObjectAttributes) -> Self {
        Self { attributes, ..self }
    }

    /// Puts a summary of the job into `_SUCCESS`.
    pub fn json_marker(self) -> Self {
        Self { empty_success_marker: false, ..self }
    }

    /// Begins the job.
    pub async fn begin(self) -> Result<Job, Error> {
        let Self { destination, options, attributes, empty_success_marker, idempotency_key, partitions } = self;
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
                conflict_scope: match partitions {
                    Some(_) => crate::v1::ConflictScope::NamedPartitions as i32,
                    None => options.conflict_scope as i32,
                },
                replace_partitions: partitions.unwrap_or_default(),
                skip_success_marker: options.no_success_marker,
                empty_success_marker,
                publish_manifest: options.publish_manifest,
                object_attributes: attributes.into_message(),
                idempotency_key,
                ..Default::default()
            }),
            description: options.description,
            protocol_version: PROTOCOL_VERSION,
            ..Default::default()
        };
        let answer: SetupJobResponse = connection.call("JobService/SetupJob", &[request], Limits::default()).await?;
        let job = Job::new(daemon, connection, job, answer.warnings);
        if answer.already_committed {
            job.mark_repeated();
        }
        Ok(job)
    }
}

async fn check(connection: &Connection, destination: &str) -> Result<(), Error> {
    let request = GetServerInfoRequest { destination: destination.to_owned(), ..Default::default() };
    let info: GetServerInfoResponse = connection.call("AdminService/GetServerInfo", &[request], FIRST).await?;
    if info.max_protocol_version < PROTOCOL_VERSION {
        let text = format!(
            "cannot use the daemon {}, because it is older than this package: upgrade the daemons first",
            info.version
        );
        return Err(Error::with_reason("UNSUPPORTED", text));
    }
    Ok(())
}
