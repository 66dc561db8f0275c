//! Jobs on a real daemon and S3 server.

mod lake;

use std::{
    collections::BTreeMap,
    io::{self, BufRead, BufReader, Write},
    pin::pin,
    process::{Command, Stdio},
    task::{Context, Waker},
};

use commitbridge::{ConflictMode, Daemon, FileOptions, Job, JobOptions, ObjectAttributes, Outcome, Receipt, Task};
use lake::{ask, objects, rows};
use tokio::io::AsyncWriteExt;

async fn begin(folder: &str) -> Job {
    Job::begin(&format!("s3://lake/{folder}"), JobOptions::default()).await.unwrap()
}

async fn write(job: &Job, path: &str, content: &str, options: FileOptions) -> io::Result<()> {
    let mut file = job.create(path, options).await?;
    file.write_all(content.as_bytes()).await?;
    file.shutdown().await
}

/// Takes several parts.
fn large() -> String {
    "0123456789abcdef".repeat(800_000)
}

fn one(name: &str, content: &str) -> BTreeMap<String, String> {
    BTreeMap::from([(name.to_owned(), content.to_owned())])
}

/// 100 files of four processes, one of which is killed in the middle.
#[test]
fn example() {
    let tests = std::env::current_exe().unwrap();
    let program = tests.parent().unwrap().parent().unwrap().join("examples/processes");
    // The second commit meets an existing table.
    for (end, files) in [("commit", 100), ("commit", 100), ("abort", 0)] {
        let folder = format!("example-{end}");
        let output = Command::new(&program).args([&format!("s3://lake/{folder}"), "kill", end]).output().unwrap();
        let said = String::from_utf8(output.stderr).unwrap();
        assert!(output.status.success() && said.contains("retrying task 5: signal: 9"), "{said}");
        let wanted: BTreeMap<_, _> = (0..files).map(|number| (format!("part-{number:05}.csv"), rows(number))).collect();
        assert!(objects(&folder) == wanted, "{folder} holds other rows");
    }
}

#[tokio::test]
async fn files_of_all_sizes() {
    let job = begin("sizes").await;
    let medium = "medium".repeat(10_000);
    let mut wanted = BTreeMap::new();
    for (path, content) in [("empty", ""), ("small", "a"), ("day=1/a file+", &medium), ("large", &large())] {
        write(&job, path, content, FileOptions::default()).await.unwrap();
        wanted.insert(path.to_owned(), content.to_owned());
    }
    let options = FileOptions { part_bytes: 5 << 20, content_type: "text/plain".into() };
    write(&job, "equal parts", &large(), options).await.unwrap();
    wanted.insert("equal parts".into(), large());
    let published = job.commit().await.unwrap();
    assert_eq!((published.files, published.tasks), (5, 1));
    assert_eq!(job.commit().await.unwrap(), published);
    assert!(!job.abort("too late").await.unwrap());
    assert!(objects("sizes") == wanted);
}

/// A run whose receipt the job was not given is left out, though it is committed.
#[tokio::test]
async fn receipts() {
    let daemon = Daemon { endpoints: std::env::var("TEST_SOCKET").unwrap(), ..Default::default() };
    let options = JobOptions { daemon: Some(daemon), ..Default::default() };
    let job = Job::begin("s3://lake/receipts", options).await.unwrap();
    for run in 0..3 {
        let task: Task = job.task(7).to_string().parse().unwrap();
        assert_eq!(task, job.task(7));
        let attempt = task.begin().await.unwrap();
        let mut file = attempt.create(&format!("run {run}"), FileOptions::default()).unwrap();
        file.write_all(b"rows").await.unwrap();
        file.shutdown().await.unwrap();
        let receipt: Receipt = attempt.commit().await.unwrap().to_string().parse().unwrap();
        assert_eq!(receipt, attempt.commit().await.unwrap());
        if run == 1 {
            assert!(begin("receipts").await.add(receipt.clone()).is_err());
            job.add(receipt).unwrap();
        }
    }
    job.commit().await.unwrap();
    assert_eq!(objects("receipts"), one("run 1", "rows"));
}

#[tokio::test]
async fn parts_that_the_store_refuses_at_first() {
    for (status, code) in [(503, "SlowDown"), (403, "AccessDenied"), (400, "ExpiredToken")] {
        let folder = format!("refused-{status}");
        ask(&format!("refuse/{folder}/file?status={status}&code={code}"));
        let job = begin(&folder).await;
        write(&job, "file", &large(), FileOptions::default()).await.unwrap();
        job.commit().await.unwrap();
        assert!(objects(&folder) == one("file", &large()));
    }
}

#[tokio::test]
async fn the_client_follows_the_contract_for_a_part() {
    let cases = std::fs::read_to_string("../../test/clients/retry/parts.txt").unwrap();
    for line in cases.lines().filter(|line| !line.starts_with('#')) {
        let [status, code, times, result] = line.split(' ').collect::<Vec<_>>()[..] else { panic!("{line}") };
        let folder = line.replace(' ', "-");
        ask(&format!("fail/{folder}/file?status={status}&code={code}&times={times}"));
        let job = begin(&folder).await;
        let is_written = write(&job, "file", &rows(0), FileOptions::default()).await.is_ok();
        assert_eq!(is_written && job.commit().await.is_ok(), result == "stored", "{line}");
    }
}

#[tokio::test]
async fn sixteen_parts_of_a_large_file_are_in_flight() {
    ask("watch/in-flight/file?parts=16");
    assert_eq!(peak_of_upload("in-flight", 145 << 20).await, "parts: 16, MiB: 128");
}

#[tokio::test]
async fn parts_that_were_throttled_once_are_retried_together() {
    ask("throttle/throttled-once/file?parts=4&times=1");
    ask("watch/throttled-once/file?parts=4");
    assert_eq!(peak_of_upload("throttled-once", 32 << 20).await, "parts: 4, MiB: 32");
}

#[tokio::test]
async fn parts_that_keep_failing_are_retried_one_at_a_time() {
    ask("throttle/throttled/file?parts=4&times=3");
    ask("watch/throttled/file?parts=1");
    assert_eq!(peak_of_upload("throttled", 32 << 20).await, "parts: 1, MiB: 8");
}

async fn peak_of_upload(folder: &str, bytes: usize) -> String {
    // The period does not divide a part, so that parts in the wrong order would be noticed.
    let content = &"0123456".repeat(bytes / 7 + 1)[..bytes];
    let job = begin(folder).await;
    write(&job, "file", content, FileOptions::default()).await.unwrap();
    job.commit().await.unwrap();
    assert!(objects(folder) == one("file", content));
    ask(&format!("peak/{folder}/file"))
}

#[tokio::test]
async fn a_part_that_the_store_refuses_for_good() {
    ask("refuse/refused/file?status=400&code=EntityTooSmall");
    let job = begin("refused").await;
    let written = write(&job, "file", &large(), FileOptions::default()).await;
    let error = written.as_ref().unwrap_err().to_string();
    assert!(error.contains("EntityTooSmall") && !error.contains("X-Amz"), "{error}");
    assert!(job.commit().await.is_err());
    assert!(job.finish(written).await.unwrap_err().to_string().contains("EntityTooSmall"));
    assert_eq!(objects("refused"), BTreeMap::new());
}

/// The script starts the servers and the proxies, names the files to publish, and verifies them.
#[tokio::test]
async fn published_files_are_correct_if_a_bit_flips_in_transit() {
    let arguments = ["--import", "tsx", "../../test/clients/bit-flips.ts"];
    let mut script = Command::new("node").args(arguments).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut replies = script.stdin.take().unwrap();
    for route in BufReader::new(script.stdout.take().unwrap()).lines().map(Result::unwrap) {
        let [endpoint, destination, word, count] = route.split(' ').collect::<Vec<_>>().try_into().unwrap();
        let daemon = Some(Daemon { endpoints: endpoint.into(), ..Default::default() });
        let job = Job::begin(destination, JobOptions { daemon, ..Default::default() }).await.unwrap();
        write(&job, "file", &word.repeat(count.parse().unwrap()), FileOptions::default()).await.unwrap();
        job.commit().await.unwrap();
        writeln!(replies).unwrap();
    }
    assert!(script.wait().unwrap().success());
}

#[tokio::test]
async fn a_daemon_that_is_killed_and_comes_back() {
    let job = begin("restarted").await;
    let content = large();
    let (first, second) = content.split_at(10 << 20);
    let mut file = job.create("file", FileOptions::default()).await.unwrap();
    file.write_all(first.as_bytes()).await.unwrap();
    let restarted = tokio::task::spawn_blocking(|| ask("restart"));
    file.write_all(second.as_bytes()).await.unwrap();
    file.shutdown().await.unwrap();
    job.commit().await.unwrap();
    restarted.await.unwrap();
    assert!(objects("restarted") == one("file", &content));
}

#[tokio::test]
async fn files_that_nobody_shut_down() {
    let job = begin("half").await;
    write(&job, "whole", "rows", FileOptions::default()).await.unwrap();
    let mut half = job.create("half", FileOptions::default()).await.unwrap();
    half.write_all(large().as_bytes()).await.unwrap();
    assert!(job.commit().await.unwrap_err().to_string().contains("half/half was never shut down"));
    half.discard().await;
    let dropped = job.create("dropped", FileOptions::default()).await.unwrap();
    drop(dropped);
    assert!(job.commit().await.unwrap_err().to_string().contains("half/dropped was never shut down"));
    job.abort("a test").await.unwrap();
    assert_eq!(objects("half"), BTreeMap::new());
}

#[tokio::test]
async fn errors() {
    let job = begin("errors").await;
    write(&job, "file", "rows", FileOptions::default()).await.unwrap();
    assert!(job.create("../file", FileOptions::default()).await.is_err());
    job.commit().await.unwrap();
    let options = JobOptions { conflict_mode: ConflictMode::Fail, ..Default::default() };
    let error = Job::begin("s3://lake/errors", options).await.unwrap().commit().await.unwrap_err();
    assert_eq!(error.reason(), "DESTINATION_EXISTS");
    assert!(error.to_string().contains("options.conflict_mode"), "{error}");

    let stranger = Daemon { token_file: None, ..Daemon::from_env() };
    let options = JobOptions { daemon: Some(stranger), ..Default::default() };
    let error = Job::begin("s3://lake/errors", options).await.err().unwrap();
    assert_eq!(error.reason(), "UNAUTHENTICATED", "{error}");

    let nobody = Daemon { endpoints: "nobody".into(), ..Default::default() };
    let options = JobOptions { daemon: Some(nobody), ..Default::default() };
    let error = Job::begin("s3://lake/errors", options).await.err().unwrap();
    assert!(error.to_string().contains("host:port"), "{error}");
}

#[tokio::test]
async fn parts_go_through_the_daemon_where_the_root_says_so() {
    let job = begin("streamed/rust").await;
    write(&job, "large", &large(), FileOptions::default()).await.unwrap();
    job.commit().await.unwrap();
    assert!(objects("streamed/rust") == one("large", &large()));
}

#[tokio::test]
async fn a_manifest_names_the_files() {
    let job =
        Job::begin("s3://lake/listed", JobOptions { publish_manifest: true, ..Default::default() }).await.unwrap();
    write(&job, "a", "rows", FileOptions::default()).await.unwrap();
    job.commit().await.unwrap();
    assert_eq!(objects("listed")["_symlink_format_manifest/manifest"], "s3://lake/listed/a\n");
}

/// Writes one file, named after the task.
async fn run(task: &Task) -> Receipt {
    let attempt = task.begin().await.unwrap();
    let mut file = attempt.create(&task.name, FileOptions::default()).unwrap();
    file.write_all(b"rows").await.unwrap();
    file.shutdown().await.unwrap();
    attempt.commit().await.unwrap()
}

#[tokio::test]
async fn a_committed_job_takes_no_more_output() {
    let job = begin("sealed").await;
    let (first, second) = (run(&job.task(0)).await, run(&job.task(1)).await);
    job.add(first.clone()).unwrap();
    job.skip(&job.task(1));
    job.commit().await.unwrap();
    job.add(first).unwrap();
    assert!(job.add(second).unwrap_err().to_string().contains("begin a new job"));
    assert!(job.create("late", FileOptions::default()).await.unwrap_err().to_string().contains("begin a new job"));
    assert_eq!(objects("sealed"), one("m-000000", "rows"));
}

#[tokio::test]
async fn an_append_with_a_forgotten_receipt_is_refused() {
    let job = begin("forgotten").await;
    run(&job.task(0)).await;
    job.add(run(&job.task(1)).await).unwrap();
    assert!(job.commit().await.unwrap_err().to_string().contains("no receipt of task m-000000"));
    job.skip(&job.task(0));
    job.commit().await.unwrap();
    assert_eq!(objects("forgotten"), one("m-000001", "rows"));
}

#[tokio::test]
async fn an_overwrite_with_missing_receipts_is_refused() {
    let old = begin("omitted").await;
    write(&old, "old", "rows", FileOptions::default()).await.unwrap();
    old.commit().await.unwrap();

    let options = JobOptions { conflict_mode: ConflictMode::Replace, ..Default::default() };
    let job = Job::begin("s3://lake/omitted", options).await.unwrap();
    let (first, second) = (job.task(0), job.task(1));
    assert!(job.commit().await.unwrap_err().to_string().contains("no receipt of task m-000000, m-000001"));
    run(&second).await;
    job.add(run(&first).await).unwrap();
    assert!(job.commit().await.unwrap_err().to_string().contains("no receipt of task m-000001"));
    assert_eq!(objects("omitted"), one("old", "rows"));

    job.skip(&second);
    assert_eq!(job.changes(), None);
    job.commit().await.unwrap();
    assert_eq!(job.changes(), Some(commitbridge::FileChanges { added: 1, replaced: 0, deleted: 1 }));
    assert_eq!(objects("omitted"), one("m-000000", "rows"));
}

#[tokio::test]
async fn a_file_whose_shutdown_was_cancelled_makes_the_commit_fail() {
    let job = begin("cancelled").await;
    let mut file = job.create("file", FileOptions::default()).await.unwrap();
    file.write_all(large().as_bytes()).await.unwrap();
    assert!(pin!(file.shutdown()).poll(&mut Context::from_waker(Waker::noop())).is_pending());
    assert!(job.commit().await.unwrap_err().to_string().contains("never shut down"));
    file.discard().await;
    job.abort("a test").await.unwrap();
}

#[tokio::test]
async fn the_success_marker_is_empty_by_default() {
    begin("marker").await.commit().await.unwrap();
    assert_eq!(ask("object/marker/_SUCCESS"), "");
    let job = Job::begin_with_json_marker("s3://lake/marker", JobOptions::default()).await.unwrap();
    job.commit().await.unwrap();
    assert!(ask("object/marker/_SUCCESS").contains(job.token()));
}

#[tokio::test]
async fn files_get_the_attributes_of_their_job() {
    let attributes = ObjectAttributes {
        content_type: "text/csv".into(),
        content_encoding: "gzip".into(),
        cache_control: "no-cache".into(),
        tags: one("Team", "a b"),
        metadata: one("run", "7"),
    };
    let job = Job::begin_with_attributes("s3://lake/tagged", JobOptions::default(), attributes).await.unwrap();
    write(&job, "a", "rows", FileOptions::default()).await.unwrap();
    job.commit().await.unwrap();
    assert_eq!(ask("attributes/tagged/a"), r#"["text/csv","gzip","no-cache",{"Team":"a b"},{"run":"7"}]"#);
}

#[tokio::test]
async fn a_dropped_commit_has_an_unknown_outcome_until_the_job_is_finished() {
    let first = begin("dropped-commit").await;
    first.finish(write(&first, "a", "old", FileOptions::default()).await).await.unwrap();
    let job = begin("dropped-commit").await;
    write(&job, "a", "new", FileOptions::default()).await.unwrap();
    assert_eq!(job.outcome(), Outcome::NotPublished);
    ask("hold/dropped-commit/a");
    tokio::select! {
        result = job.commit() => panic!("the commit was not held: {result:?}"),
        _ = tokio::task::spawn_blocking(|| ask("held/dropped-commit/a")) => {}
    }
    assert_eq!(job.outcome(), Outcome::Unknown);
    let refusal = job.abort("timeout").await.unwrap_err();
    assert!(refusal.reason() == "OVERWROTE_OBJECTS" && refusal.to_string().contains("unknown whether"), "{refusal}");
    ask("release/dropped-commit/a");
    assert_eq!(job.finish(Err(io::Error::other("timeout"))).await.unwrap().files, 1);
    assert_eq!((job.outcome(), objects("dropped-commit")), (Outcome::Published, one("a", "new")));

    let options = JobOptions { conflict_mode: ConflictMode::Fail, ..Default::default() };
    let refusal = Job::begin("s3://lake/dropped-commit", options).await.unwrap().commit().await.unwrap_err();
    assert!(refusal.to_string().ends_with("is not published"), "{refusal}");
}

#[tokio::test]
async fn runs_with_one_key_publish_once() {
    let keyed = |key| Job::builder("s3://lake/keyed", JobOptions::default()).idempotency_key(key).begin();
    let (first, concurrent) = (keyed("day 1").await.unwrap(), keyed("day 1").await.unwrap());
    first.finish(write(&first, "a", "1", FileOptions::default()).await).await.unwrap();
    let later = keyed("day 1").await.unwrap();
    assert_eq!([&first, &concurrent, &later].map(Job::already_committed), [false, false, true]);
    for job in [concurrent, later] {
        let published = job.finish(write(&job, "b", &rows(1), FileOptions::default()).await).await.unwrap();
        assert_eq!((published.files, job.already_committed(), job.outcome()), (0, true, Outcome::Published));
    }
    assert_eq!(objects("keyed"), one("a", "1"));
    assert_eq!(keyed("").await.err().unwrap().reason(), "INVALID_FIELD");
}

#[tokio::test]
async fn a_job_has_the_warnings_of_the_daemon() {
    let old = begin("warned").await;
    write(&old, "_delta_log/0.json", "log", FileOptions::default()).await.unwrap();
    old.commit().await.unwrap();

    let options = JobOptions { conflict_mode: ConflictMode::Replace, ..Default::default() };
    let job = Job::begin("s3://lake/warned", options).await.unwrap();
    job.commit().await.unwrap();
    assert!(job.warnings().concat().contains("kept the hidden file"), "{:?}", job.warnings());
}

#[tokio::test]
async fn an_overwrite_of_a_whole_bucket_is_refused() {
    let options = JobOptions { conflict_mode: ConflictMode::Replace, ..Default::default() };
    let refusal = Job::begin("s3://lake/", options).await.err().unwrap();
    assert!(refusal.to_string().contains("would delete the data in all its directories"), "{refusal}");
}

#[tokio::test]
async fn named_partitions_are_replaced_even_without_files() {
    let old = begin("named").await;
    for path in ["day=1/old", "day=2/old"] {
        write(&old, path, "old", FileOptions::default()).await.unwrap();
    }
    old.commit().await.unwrap();
    let naming = |days: &[&str]| {
        Job::builder("s3://lake/named", JobOptions::default()).replace_partitions(days.iter().copied()).begin()
    };
    assert_eq!(naming(&[]).await.err().unwrap().reason(), "INVALID_FIELD");

    let outside = naming(&["day=1"]).await.unwrap();
    write(&outside, "day=2/new", "new", FileOptions::default()).await.unwrap();
    assert_eq!(outside.commit().await.unwrap_err().reason(), "PATH_OUTSIDE_DESTINATION");
    assert_eq!(outside.outcome(), Outcome::NotPublished);
    outside.abort("refused").await.unwrap();

    naming(&["day=1"]).await.unwrap().commit().await.unwrap();
    assert_eq!(objects("named"), one("day=2/old", "old"));
}
