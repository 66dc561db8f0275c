package io.commitbridge.internal.settings;

import java.io.IOException;
import org.apache.hadoop.security.UserGroupInformation;

/** The user as Hadoop has it: in a container of YARN's the process may belong to another. */
final class HadoopUser {
  private HadoopUser() {}

  /** {@code alice}, or {@code alice via hive} where hive acts for her, as in the audit log of HDFS. */
  static String current() {
    try {
      UserGroupInformation user = UserGroupInformation.getCurrentUser();
      UserGroupInformation real = user.getRealUser();
      return real == null ? user.getUserName() : user.getUserName() + " via " + real.getUserName();
    } catch (IOException | RuntimeException e) {
      // A process without a name on its host can't log in to Hadoop. It may write all the same.
      return System.getProperty("user.name", "");
    }
  }
}
