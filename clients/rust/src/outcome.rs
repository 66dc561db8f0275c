use std::sync::Mutex;

use crate::Error;

/// Whether a job is published; see [`Job::outcome`](crate::Job::outcome).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Outcome {
    /// No file of the job is visible, and no commit is in progress.
    #[default]
    NotPublished,
    /// The job is published, or another run with its idempotency key. This is final.
    Published,
    /// A commit has begun and has no result, so any of the job's files may be visible. Commit again or abort to find
    /// out.
    Unknown,
}

/// What the calls of a job have shown about its outcome.
#[derive(Default)]
pub(crate) struct KnownOutcome(Mutex<Outcome>);

impl KnownOutcome {
    pub fn get(&self) -> Outcome {
        *self.0.lock().expect("the lock is not poisoned")
    }

    pub fn learn(&self, outcome: Outcome) {
        let mut known = self.0.lock().expect("the lock is not poisoned");
        if *known != Outcome::Published {
            *known = outcome;
        }
    }

    /// Learns from an error of CommitJob or AbortJob.
    pub fn learn_from(&self, error: &Error) {
        match error.reason() {
            "DESTINATION_EXISTS"
            | "DUPLICATE_KEY"
            | "JOB_ABORTED"
            | "KEY_IN_DOUBT"
            | "PATH_OUTSIDE_DESTINATION"
            | "WINNER_NOT_COMMITTED" => {
                self.learn(Outcome::NotPublished);
            }
            "TABLE_DAMAGED" => self.learn(Outcome::Unknown),
            _ => {}
        }
    }

    /// Adds the outcome to the message of an error.
    pub fn explain(&self, token: &str, error: &Error) -> Error {
        let text = match self.get() {
            Outcome::NotPublished => format!("{error}; job {token} is not published"),
            Outcome::Published => format!("{error}; job {token} is published"),
            Outcome::Unknown => format!(
                "{error}; it is unknown whether job {token} is published: commit again, or check with \
                 `commitbridge jobs show`"
            ),
        };
        Error::with_reason(error.reason(), text)
    }
}
