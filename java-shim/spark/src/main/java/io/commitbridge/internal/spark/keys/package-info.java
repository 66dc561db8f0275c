/**
 * Checks a write's idempotency key, and records what the application deletes. {@link KeyUse} sends
 * those facts with SetupJob. The daemon then skips the write, publishes it again, or refuses it.
 *
 * <p>The switch for the record is {@code commitbridge.spark.own-deletions}. Without it, a rerun
 * that empties its table and loads it with a key fails.
 */
package io.commitbridge.internal.spark.keys;
