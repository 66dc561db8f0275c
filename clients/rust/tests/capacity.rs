//! How many parts may be in flight, in simulated time.

#[path = "../src/capacity.rs"]
mod capacity;

use std::time::Duration;

use tokio::time::timeout;

async fn parts_in_flight(bytes: usize, is_streamed: bool) -> usize {
    let mut permits = Vec::new();
    while let Ok(permit) = timeout(Duration::from_secs(1), capacity::reserve(bytes, is_streamed)).await {
        permits.push(permit);
    }
    permits.len()
}

#[tokio::test(start_paused = true)]
async fn the_size_of_parts_decides_how_many_are_in_flight() {
    for (bytes, expected) in [(0, 64), (100_000, 64), (5 << 19, 51), (8 << 20, 16), (200 << 20, 1)] {
        assert_eq!(parts_in_flight(bytes, false).await, expected, "parts of {bytes} bytes");
        assert_eq!(parts_in_flight(bytes, true).await, expected.min(16), "streamed parts of {bytes} bytes");
    }
}
