//! The timeout of a part, in simulated time.

#[path = "../src/progress.rs"]
mod progress;

use std::time::Duration;

use http_body_util::BodyExt;

/// Sends 1,000,000 bytes with a pause after each piece, and returns how many arrived.
async fn send_with_pauses(seconds: u64) -> Result<usize, Duration> {
    progress::unless_stalled(vec![0; 1_000_000].into(), |mut pieces| async move {
        let mut arrived = 0;
        while let Some(Ok(frame)) = pieces.frame().await {
            arrived += frame.into_data().unwrap().len();
            tokio::time::sleep(Duration::from_secs(seconds)).await;
        }
        arrived
    })
    .await
}

#[tokio::test(start_paused = true)]
async fn a_part_times_out_only_without_progress() {
    assert_eq!(send_with_pauses(100).await, Ok(1_000_000));
    assert!(send_with_pauses(3_600).await.is_err());
}
