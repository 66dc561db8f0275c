use std::{fmt, io};

/// A failed call or upload. The message says why it failed and what to change.
#[derive(Clone, Debug)]
pub struct Error {
    reason: String,
    text: String,
}

impl Error {
    pub(crate) fn new(text: impl Into<String>) -> Self {
        Self::with_reason("", text)
    }

    pub(crate) fn with_reason(reason: impl Into<String>, text: impl Into<String>) -> Self {
        Self { reason: reason.into(), text: text.into() }
    }

    /// The name of the daemon's `ErrorReason` without its prefix, such as `DUPLICATE_KEY`. It is empty if
    /// no such reason applies, for example if no daemon responded.
    pub fn reason(&self) -> &str {
        &self.reason
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl std::error::Error for Error {}

impl From<Error> for io::Error {
    fn from(error: Error) -> Self {
        io::Error::other(error)
    }
}

/// Formats an error together with its causes, which the message of a connection error omits.
pub(crate) fn with_causes(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(error) = cause {
        text = format!("{text}: {error}");
        cause = error.source();
    }
    text
}
