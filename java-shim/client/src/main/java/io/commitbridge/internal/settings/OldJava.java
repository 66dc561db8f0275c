package io.commitbridge.internal.settings;

import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.DataPlane;
import java.util.Collections;
import java.util.List;

/** The HTTP client cannot load without a socket option that Java 8 got with update 261. */
final class OldJava {
  private static final boolean RUNS_HTTP_CLIENT = hasSocketOption();

  private OldJava() {}

  /** Returns those of the data planes that this JVM can use. */
  static List<DataPlane> usable(List<DataPlane> allowed) {
    if (RUNS_HTTP_CLIENT) {
      return allowed;
    }
    if (!allowed.contains(DataPlane.DATA_PLANE_STREAM)) {
      throw new IllegalArgumentException(ConfKeys.DATA_PLANE + " cannot be direct, because direct"
          + " uploads need Java 8 update 261 or later. Upgrade Java, or remove that key");
    }
    return Collections.singletonList(DataPlane.DATA_PLANE_STREAM);
  }

  private static boolean hasSocketOption() {
    try {
      Class.forName("jdk.net.ExtendedSocketOptions").getField("TCP_KEEPIDLE");
      return true;
    } catch (ReflectiveOperationException e) {
      return false;
    }
  }
}
