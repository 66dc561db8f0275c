package io.commitbridge.internal.spark.setup;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Destination;
import java.util.Locale;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.SparkConf;

/** Sets the committers of RDD writes, which do not ask Spark's commit protocol. */
public final class RddCommitters {
  private static final String OLD_API = "mapred.output.committer.class";
  private static final String FACTORY = "mapreduce.outputcommitter.factory.";

  private RddCommitters() {}

  /** Replaces only Hadoop's own committers, because a program may rely on what its own does. */
  public static void bind(SparkConf conf, Configuration hadoop) {
    if (isHadoops(hadoop.getTrimmed(OLD_API, ""))) {
      hadoop.set(OLD_API, "io.commitbridge.mapred.BridgeOutputCommitter");
    }
    String schemes = hadoop.getTrimmed(ConfKeys.SCHEMES, "");
    for (String scheme : (schemes.isEmpty() ? ConfKeys.SCHEMES_DEFAULT : schemes).split(",")) {
      bindFactory(FACTORY + "scheme." + scheme.trim().toLowerCase(Locale.ROOT), conf, hadoop);
    }
    // This key takes precedence, and is the only one that applies to a path without a scheme.
    if (!hadoop.getTrimmed(FACTORY + "class", "").isEmpty()
        || Destination.isBridged(new Path("/rdd"), hadoop)) {
      bindFactory(FACTORY + "class", conf, hadoop);
    }
  }

  private static void bindFactory(String key, SparkConf conf, Configuration hadoop) {
    String former = hadoop.getTrimmed(key, "");
    if (isHadoops(former)) {
      hadoop.set(key, "io.commitbridge.BridgeCommitterFactory");
      // A session lays its own keys over Hadoop's. So a SQL write that is left to another protocol
      // keeps its former committer.
      conf.setIfMissing(key, former);
    }
  }

  private static boolean isHadoops(String name) {
    return name.isEmpty() || name.startsWith("org.apache.hadoop.");
  }
}
