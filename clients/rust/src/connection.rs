use std::{
    collections::HashMap,
    sync::{
        Arc, LazyLock, Mutex,
        atomic::{AtomicUsize, Ordering::Relaxed},
    },
    time::{Duration, Instant},
};

use http::uri::PathAndQuery;
use prost::Message;
use tonic::{Code, Request, Status, client::Grpc};
use tonic_prost::ProstCodec;
use tonic_types::StatusExt;

use crate::{
    Daemon, Error,
    backoff::{Backoff, PATIENCE},
    channel::Channel,
    daemon::ENDPOINTS,
};

/// The timeout of one try of an ordinary call.
pub(crate) const TRY: Duration = Duration::from_secs(60);

/// The timeout of one try of a call, and how long the call is retried.
#[derive(Clone, Copy)]
pub(crate) struct Limits {
    pub one_try: Duration,
    pub patience: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        Self { one_try: TRY, patience: PATIENCE }
    }
}

/// The channels to the endpoints of a [`Daemon`], shared by all jobs and tasks of the process.
pub(crate) struct Connection {
    token_file: Option<String>,
    channels: Vec<Channel>,
    turn: AtomicUsize,
}

static CONNECTIONS: LazyLock<Mutex<HashMap<Daemon, Arc<Connection>>>> = LazyLock::new(Mutex::default);

impl Connection {
    pub fn to(daemon: &Daemon) -> Result<Arc<Self>, Error> {
        let mut connections = CONNECTIONS.lock().expect("the lock is not poisoned");
        if let Some(known) = connections.get(daemon) {
            return Ok(known.clone());
        }
        let endpoints = daemon.endpoints.split(',').map(str::trim).filter(|endpoint| !endpoint.is_empty());
        let channels = endpoints.map(|endpoint| Channel::new(daemon, endpoint)).collect::<Result<Vec<_>, _>>()?;
        if channels.is_empty() {
            let text = format!("no daemon is configured: set {ENDPOINTS} to its address, such as 127.0.0.1:7420");
            return Err(Error::new(text));
        }
        let opened = Arc::new(Self { token_file: daemon.token_file.clone(), channels, turn: AtomicUsize::new(0) });
        connections.insert(daemon.clone(), opened.clone());
        Ok(opened)
    }

    /// Makes a call with one message or a stream of messages. Retries until the call succeeds, fails permanently, or
    /// the time for retries is over. Every RPC is safe to retry unchanged.
    pub async fn call<Q, A>(&self, method: &str, messages: &[Q], limits: Limits) -> Result<A, Error>
    where
        Q: Message + Clone + 'static,
        A: Message + Default + 'static,
    {
        let mut waits = Backoff::new(limits.patience);
        loop {
            let turn = self.turn.load(Relaxed);
            let channel = &self.channels[turn % self.channels.len()];
            let started = Instant::now();
            let once = tokio::time::timeout(limits.one_try, self.once(channel, method, messages));
            let status = match once.await {
                Ok(Ok(answer)) => return Ok(answer),
                Ok(Err(status)) => status,
                Err(_) => Status::deadline_exceeded(format!("no response within {:?}", limits.one_try)),
            };
            let failure = Failure::of(&status);
            if started.elapsed() > limits.patience {
                // This try ran for so long that its failure is unrelated to the earlier ones.
                waits = Backoff::new(limits.patience);
            }
            if !failure.may_repeat() || !waits.wait(failure.delay).await {
                return Err(failure.error(method, channel.endpoint(), waits.failures));
            }
            if failure.should_fail_over() {
                let _ = self.turn.compare_exchange(turn, turn.wrapping_add(1), Relaxed, Relaxed);
            }
        }
    }

    async fn once<Q, A>(&self, channel: &Channel, method: &str, messages: &[Q]) -> Result<A, Status>
    where
        Q: Message + Clone + 'static,
        A: Message + Default + 'static,
    {
        let mut request = Request::new(tokio_stream::iter(messages.to_vec()));
        if let Some(file) = &self.token_file {
            let refuse = |why: String| Status::invalid_argument(format!("cannot use the token in {file}: {why}"));
            let token = tokio::fs::read_to_string(file).await.map_err(|error| refuse(error.to_string()))?;
            // Some editors begin a file with a byte order mark.
            let token = token.trim_start_matches('\u{feff}');
            let value =
                format!("Bearer {}", token.trim()).parse().map_err(|_| refuse("it has invalid characters".into()))?;
            request.metadata_mut().insert("authorization", value);
        }
        let path = PathAndQuery::try_from(format!("/commitbridge.v1.{method}")).expect("methods are paths");
        let mut client = Grpc::with_origin(channel.clone(), channel.origin());
        client.ready().await?;
        let answer = client.client_streaming(request, path, ProstCodec::<Q, A>::default()).await?;
        Ok(answer.into_inner())
    }
}

/// One failed try of a call.
struct Failure<'a> {
    status: &'a Status,
    /// The daemon's error reason. It is empty if the error did not come from a daemon.
    reason: String,
    delay: Duration,
}

impl<'a> Failure<'a> {
    fn of(status: &'a Status) -> Self {
        let details = status.get_error_details();
        let reason = details.error_info().map(|info| info.reason.clone()).unwrap_or_default();
        let delay = details.retry_info().and_then(|info| info.retry_delay).unwrap_or_default();
        Self { status, reason, delay }
    }

    fn may_repeat(&self) -> bool {
        match self.status.code() {
            Code::Unavailable | Code::DeadlineExceeded => true,
            // Without a reason, these codes mean that the connection broke during the call.
            Code::Cancelled | Code::Internal | Code::Unknown => self.reason.is_empty(),
            _ => self.reason == "CONCURRENT_OPERATION",
        }
    }

    /// Whether the call might succeed on another daemon.
    fn should_fail_over(&self) -> bool {
        self.reason != "CONCURRENT_OPERATION" && self.reason != "STORE_UNAVAILABLE"
    }

    fn error(self, method: &str, endpoint: &str, failures: u32) -> Error {
        let method = method.rsplit('/').next().unwrap_or_default();
        let tried = if failures > 1 { format!("; tried {failures} times") } else { String::new() };
        if self.status.code() == Code::Unimplemented && self.reason.is_empty() {
            let text = format!("the daemon at {endpoint} is too old for the call {method}: update the daemon");
            return Error::with_reason("UNSUPPORTED", text);
        }
        let text = self.status.message();
        let is_silent = self.reason.is_empty() && self.status.code() != Code::DeadlineExceeded && self.may_repeat();
        Error::with_reason(
            self.reason,
            match is_silent {
                true => format!(
                    "{method} failed, because no daemon responds at {endpoint} ({text}{tried}): start one, or set \
                     {ENDPOINTS} to its address, and check whether it expects TLS"
                ),
                false => format!("{method} failed: {text}{tried}"),
            },
        )
    }
}
