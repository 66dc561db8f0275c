/**
 * Gives each scan the committed files from the daemon, so that a query sees whole jobs. The switch
 * is {@code commitbridge.spark.consistent-reads}.
 */
package io.commitbridge.internal.spark.consistent;
