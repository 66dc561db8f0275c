use std::{
    collections::HashMap,
    sync::{
        Arc, LazyLock, Mutex,
        atomic::{AtomicUsize, Ordering::Relaxed},
    },
    time::Duration,
};

use http::uri::PathAndQuery;
use prost::Message;
use tonic::{Request, Status, client::Grpc};
use tonic_prost::ProstCodec;

use crate::{
    Daemon, Error,
    backoff::{Backoff, PATIENCE, now},
    channel::Channel,
    daemon::ENDPOINTS,
    failure::Failure,
    v1::{GetServerInfoRequest, GetServerInfoResponse},
};

/// The timeout of one try of an ordinary call.
pub(crate) const TRY: Duration = Duration::from_secs(60);

/// The calls whose work survives a cut.
const JOB_ENDS: [&str; 2] = ["JobService/CommitJob", "JobService/AbortJob"];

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

    /// Makes a call with one message or a stream of messages. Retries it and fails over to the next
    /// endpoint as proto/README.md specifies.
    pub async fn call<Q, A>(&self, method: &str, messages: &[Q], limits: Limits) -> Result<A, Error>
    where
        Q: Message + Clone + 'static,
        A: Message + Default + 'static,
    {
        let mut waits = Backoff::new(limits.patience);
        let begun = now();
        let mut answered = begun;
        loop {
            let (failure, endpoint) = match self.try_next(method, messages, limits.one_try).await {
                Ok(answer) => return Ok(answer),
                Err(failed) => failed,
            };
            let continues = JOB_ENDS.contains(&method) && failure.is_cut();
            if (continues || failure.lasted > limits.patience) && now() - begun < limits.one_try {
                if continues && now() - answered > limits.patience {
                    // A proxy that waits in vain for a connection to a daemon cuts calls too.
                    self.ping().await?;
                    answered = now();
                }
                waits = Backoff::new(limits.patience);
            }
            if !failure.may_repeat() || !waits.wait(failure.delay).await {
                return Err(failure.error(method, endpoint, waits.failures));
            }
        }
    }

    /// Succeeds if a daemon answers. This has its own loop, because the compiler cannot prove that a
    /// recursive future is `Send`.
    async fn ping(&self) -> Result<GetServerInfoResponse, Error> {
        let method = "AdminService/GetServerInfo";
        let mut waits = Backoff::new(PATIENCE);
        loop {
            let (failure, endpoint) = match self.try_next(method, &[GetServerInfoRequest::default()], TRY).await {
                Ok(answer) => return Ok(answer),
                Err(failed) => failed,
            };
            if !failure.may_repeat() || !waits.wait(failure.delay).await {
                return Err(failure.error(method, endpoint, waits.failures));
            }
        }
    }

    /// Tries a call at the current endpoint, and moves on if another daemon might do better.
    async fn try_next<Q, A>(&self, method: &str, messages: &[Q], timeout: Duration) -> Result<A, (Failure, &str)>
    where
        Q: Message + Clone + 'static,
        A: Message + Default + 'static,
    {
        let turn = self.turn.load(Relaxed);
        let channel = &self.channels[turn % self.channels.len()];
        let started = now();
        let status = match tokio::time::timeout(timeout, self.once(channel, method, messages)).await {
            Ok(Ok(answer)) => return Ok(answer),
            Ok(Err(status)) => status,
            Err(_) => Status::deadline_exceeded(format!("no response within {timeout:?}")),
        };
        let failure = Failure::of(status, now() - started);
        if failure.may_repeat() && failure.should_fail_over() {
            let _ = self.turn.compare_exchange(turn, turn.wrapping_add(1), Relaxed, Relaxed);
        }
        Err((failure, channel.endpoint()))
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
            let token = token.trim_start_matches('\u{feff}').trim();
            if token.is_empty() {
                return Err(refuse("the file is empty".into()));
            }
            let value = format!("Bearer {token}").parse().map_err(|_| refuse("it has invalid characters".into()))?;
            request.metadata_mut().insert("authorization", value);
        }
        let path = PathAndQuery::try_from(format!("/commitbridge.v1.{method}")).expect("methods are paths");
        let mut client = Grpc::with_origin(channel.clone(), channel.origin());
        client.ready().await?;
        let answer = client.client_streaming(request, path, ProstCodec::<Q, A>::default()).await?;
        Ok(answer.into_inner())
    }
}
