/**
 * Commits inserts into Hive's formats through the daemon. The switch is {@code
 * commitbridge.spark.hive-writes}. Without it, Hive copies the files from a staging directory after
 * the commit, which is slow and not atomic.
 */
package io.commitbridge.internal.spark.hive;
