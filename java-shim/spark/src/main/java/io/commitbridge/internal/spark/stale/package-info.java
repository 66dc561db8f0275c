/**
 * Records scans, so that the daemon can refuse a write whose input a repair has changed. The switch
 * is {@code commitbridge.spark.stale-read-check}. Without it, a write may build on rows that were
 * rolled back.
 */
package io.commitbridge.internal.spark.stale;
