/**
 * Lets {@code saveAsTable} run its tasks before it drops the old table. The switch is {@code
 * commitbridge.spark.save-as-table}. Without it, a failed task loses the table.
 *
 * <p>No table is dropped or redefined after a commit has published its rows. Only the catalog
 * decides what a drop deletes. Whatever can refuse the write comes before the drop, except for
 * files in the directory of a managed table.
 */
package io.commitbridge.internal.spark.tables;
