package io.commitbridge.internal.spark.setup;

import io.commitbridge.internal.settings.Releases;
import org.apache.spark.sql.SparkSessionExtensions;
import org.apache.spark.sql.SparkSessionExtensionsProvider;
import scala.runtime.BoxedUnit;

/**
 * Runs {@link Releases} even if a jar of 0.3.0 or earlier hides this jar's other classes. Spark
 * loads the services of every jar, and those releases have no class of this name.
 */
public final class ReleaseCheck implements SparkSessionExtensionsProvider {
  @Override
  public BoxedUnit apply(SparkSessionExtensions extensions) {
    Releases.warnOnce();
    return BoxedUnit.UNIT;
  }
}
