//! Runs the retry cases that all clients share. test/clients/retry/referee.ts explains the dialogue.

use std::{
    cell::RefCell,
    fs,
    io::{BufRead, BufReader, Write},
    process::{Command, Stdio},
    sync::LazyLock,
    time::{Duration, Instant},
};

use crate::{
    Daemon,
    connection::{Connection, Limits},
    job::JOB,
};

thread_local!(static CLOCK: RefCell<String> = RefCell::default());

fn elapsed() -> Duration {
    Duration::from_millis(CLOCK.with_borrow(|file| fs::read_to_string(file)).unwrap().parse().unwrap())
}

pub(crate) fn now() -> Instant {
    static START: LazyLock<Instant> = LazyLock::new(Instant::now);
    *START + elapsed()
}

pub(crate) async fn sleep(pause: Duration) {
    let until = elapsed() + pause;
    CLOCK.with_borrow(|file| fs::write(file, until.as_millis().to_string())).unwrap();
    tokio::task::yield_now().await;
}

#[tokio::test]
async fn the_client_follows_the_retry_contract() {
    let mut referee = Command::new("node")
        .args(["--import", "tsx", "test/clients/retry/referee.ts"])
        .current_dir("../..")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut replies = referee.stdin.take().unwrap();
    for line in BufReader::new(referee.stdout.take().unwrap()).lines().map(Result::unwrap) {
        let [call, endpoints, clock] = line.split('\t').collect::<Vec<_>>()[..] else { panic!("{line}") };
        CLOCK.set(clock.into());
        let connection = Connection::to(&Daemon { endpoints: endpoints.into(), ..Daemon::default() }).unwrap();
        let limits = if call == "SetupTask" { Limits::default() } else { JOB };
        let result = connection.call::<(), ()>(&format!("JobService/{call}"), &[()], limits).await;
        let error = result.err().map(|error| error.to_string()).unwrap_or_default();
        writeln!(replies, "{}", error.replace(char::is_whitespace, " ")).unwrap();
    }
    assert!(referee.wait().unwrap().success());
}
