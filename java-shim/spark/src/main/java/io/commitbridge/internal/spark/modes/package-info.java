/**
 * Applies a write's save mode again at its commit. Its switch is
 * {@code commitbridge.spark.save-modes}. Without it, two concurrent writes to a new directory both
 * keep their rows, a dead job's files can pass for a table, and under the committer classes an
 * overwrite deletes the old data first.
 */
package io.commitbridge.internal.spark.modes;
