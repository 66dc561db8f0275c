/**
 * Spark's commit protocol on top of the committer. The switch is {@code
 * spark.sql.sources.commitProtocolClass}. Without it, Spark deletes old data before the first task,
 * and a dynamic overwrite is refused.
 */
package io.commitbridge.internal.spark.protocol;
