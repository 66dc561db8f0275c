/**
 * Lets {@code saveAsTable} commit its files before it replaces the old table. The switch is {@code
 * commitbridge.spark.save-as-table}. Without it, a failed write loses the table.
 */
package io.commitbridge.internal.spark.tables;
