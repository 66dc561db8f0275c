use std::time::{Duration, Instant};

#[cfg(not(test))]
use tokio::time::sleep;

#[cfg(test)]
pub(crate) use crate::retry_contract::now;
#[cfg(test)]
use crate::retry_contract::sleep;

#[cfg(not(test))]
pub(crate) fn now() -> Instant {
    Instant::now()
}

/// How long a call or a part is retried after its first failure. A daemon can restart in that time.
pub(crate) const PATIENCE: Duration = Duration::from_secs(120);
const FIRST: Duration = Duration::from_millis(100);
const LONGEST: Duration = Duration::from_secs(5);

/// Sleeps between the retries of one operation. Half of each delay is random, so that many tasks do not retry at the
/// same moment.
pub(crate) struct Backoff {
    patience: Duration,
    first_failure: Option<Instant>,
    pub failures: u32,
}

impl Backoff {
    pub fn new(patience: Duration) -> Self {
        Self { patience, first_failure: None, failures: 0 }
    }

    /// Sleeps after a failure. Returns false immediately if the time for retries is over.
    pub async fn wait(&mut self, at_least: Duration) -> bool {
        let first = *self.first_failure.get_or_insert_with(now);
        let longest = LONGEST.min(FIRST * 2u32.pow(self.failures.min(10)));
        self.failures += 1;
        let left = self.patience.saturating_sub(now() - first);
        if left.is_zero() {
            return false;
        }
        let chance = f64::from(random::<1>()[0]) / 255.0;
        sleep(at_least.min(left).max(longest.mul_f64(0.5 + chance / 2.0))).await;
        true
    }
}

pub(crate) fn random<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    getrandom::getrandom(&mut bytes).expect("the system has random numbers");
    bytes
}

/// 128 bits in hex.
pub(crate) fn random_id() -> String {
    format!("{:032x}", u128::from_ne_bytes(random()))
}
