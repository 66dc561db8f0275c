/**
 * Connects the features below this package to Spark's analyzer and planner, and to the committer.
 * Only these classes and the public ones use more than one feature.
 */
package io.commitbridge.internal.spark;
