package io.commitbridge.internal.spark.internals;

/** Spark lacks a member that the jar reaches by its name. */
public final class UnknownSparkException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  UnknownSparkException(ReflectiveOperationException cause) {
    super(cause);
  }
}
