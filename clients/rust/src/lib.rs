//! Writes files to an object store that appear together when their job commits, or not at all.
//!
//! ```no_run
//! use commitbridge::{Error, FileOptions, Job, JobOptions};
//! use tokio::io::AsyncWriteExt;
//!
//! # async fn publish(rows: &[u8]) -> std::io::Result<()> {
//! let job = Job::begin("s3://lake/events", JobOptions::default()).await?;
//! let mut file = job.create("day=1/part-0.csv", FileOptions::default()).await?;
//! file.write_all(rows).await?;
//! file.shutdown().await?; // marks the file as complete
//! job.commit().await?;
//! # Ok(())
//! # }
//! ```
//!
//! Other processes can write for the job as tasks: see [`Job::task`], [`Task::begin`] and [`Job::add`]. Calls and
//! uploads that fail transiently are retried for two minutes, which is long enough for a daemon to restart.

mod attempt;
mod attributes;
mod backoff;
mod capacity;
mod channel;
mod checksum;
mod connection;
mod daemon;
mod error;
mod failure;
mod file;
mod job;
mod outcome;
mod progress;
mod put;
mod receipts;
#[cfg(test)]
mod retry_contract;
mod setup;
mod task;
mod upload;
#[allow(clippy::all, clippy::pedantic, dead_code, unreachable_pub)]
#[rustfmt::skip]
mod v1;

pub use attempt::Attempt;
pub use attributes::ObjectAttributes;
pub use daemon::Daemon;
pub use error::Error;
pub use file::{File, FileOptions};
pub use job::{FileChanges, Job, Published};
pub use outcome::Outcome;
pub use setup::{ConflictMode, ConflictScope, JobBuilder, JobOptions};
pub use task::{Receipt, Task};
