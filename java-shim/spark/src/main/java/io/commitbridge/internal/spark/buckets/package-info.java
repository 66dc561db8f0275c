/**
 * Lets a static overwrite replace partitions in other buckets. The switch is {@code
 * commitbridge.spark.other-buckets}. Without it, Spark fails such an overwrite with "Wrong FS".
 */
package io.commitbridge.internal.spark.buckets;
