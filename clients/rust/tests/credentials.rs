//! The files with which a client connects. Nothing listens at the endpoint.

use std::fs;

use commitbridge::{Daemon, Job, JobOptions};

/// Copies a TLS file of the tests, with a byte order mark.
fn marked(name: &str) -> Option<String> {
    let path = format!("{}/marked-{name}", env!("CARGO_TARGET_TMPDIR"));
    let text = fs::read_to_string(format!("../../test/e2e/daemon/tls/{name}")).unwrap();
    fs::write(&path, format!("\u{feff}{text}")).unwrap();
    Some(path)
}

#[tokio::test]
async fn only_the_unusable_file_is_named() {
    let empty = || Some("/dev/null".to_owned());
    let daemon = Daemon {
        endpoints: "127.0.0.1:1".into(),
        tls: true,
        ca_file: marked("ca.pem"),
        cert_file: marked("client.pem"),
        key_file: marked("client.key"),
        token_file: empty(),
    };
    for (daemon, wanted) in [
        (Daemon { ca_file: empty(), ..daemon.clone() }, "/dev/null contains no PEM certificate"),
        (Daemon { cert_file: empty(), ..daemon.clone() }, "/dev/null contains no PEM certificate"),
        (Daemon { key_file: empty(), ..daemon.clone() }, "/dev/null contains no unencrypted PEM private key"),
        (Daemon { key_file: None, ..daemon.clone() }, "client.pem needs a key file"),
        (daemon, "the token in /dev/null: the file is empty"),
    ] {
        let options = JobOptions { daemon: Some(daemon), ..Default::default() };
        let error = Job::begin("s3://lake/table", options).await.err().unwrap().to_string();
        assert!(error.contains(wanted), "{error}");
    }
}
