package io.commitbridge.internal.daemon;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.SetupJobRequest;
import io.commitbridge.testing.Fixture;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivilegedExceptionAction;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import org.apache.hadoop.security.UserGroupInformation;
import org.apache.hadoop.security.alias.CredentialProvider;
import org.apache.hadoop.security.alias.CredentialProviderFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a call says of who makes it. */
class IdentityTest extends Fixture {
  private static final String PROVIDER_PATH = "hadoop.security.credential.provider.path";

  @Test
  void tokenComesFromACredentialProvider(@TempDir Path folder) throws Exception {
    conf.set(PROVIDER_PATH, "localjceks://file" + folder.resolve("keys.jceks"));
    CredentialProvider keys = CredentialProviderFactory.getProviders(conf).get(0);
    keys.createCredentialEntry(ConfKeys.AUTH_TOKEN, "kept-in-a-key-store".toCharArray());
    keys.flush();
    committer(task(0, 0)).commitJob(job());
    assertEquals(Collections.singletonList("Bearer kept-in-a-key-store"), daemon.authorizations);
  }

  @Test
  void tokenFileCountsBeforeTheConfiguration(@TempDir Path folder) throws Exception {
    conf.set(ConfKeys.AUTH_TOKEN, "configured");
    committer(task(0, 0)).commitJob(job());
    Path file = folder.resolve("token");
    Files.write(file, "of-a-file".getBytes(StandardCharsets.UTF_8));
    conf.set(ConfKeys.AUTH_TOKEN_FILE, file.toString());
    committer(task(0, 0)).commitJob(job());
    assertEquals(Arrays.asList("Bearer configured", "Bearer of-a-file"), daemon.authorizations);
  }

  @Test
  void providerWithoutATokenAndOneThatCannotBeReadSendNone(@TempDir Path folder) throws Exception {
    conf.set(PROVIDER_PATH, "localjceks://file" + folder.resolve("none.jceks"));
    committer(task(0, 0)).commitJob(job());
    Path damaged = folder.resolve("damaged.jceks");
    Files.write(damaged, "no key store".getBytes(StandardCharsets.UTF_8));
    conf.set(PROVIDER_PATH, "localjceks://file" + damaged);
    committer(task(0, 0)).commitJob(job());
    assertEquals(Arrays.asList("null", "null"), daemon.authorizations);
  }

  @Test
  void tokenWithANameBeforeItIsRefused() throws Exception {
    conf.set(ConfKeys.AUTH_TOKEN, "alice a-token");
    for (int call = 0; call < 2; call++) {
      IOException e =
          assertThrows(IOException.class, () -> committer(task(0, 0)).commitJob(job()));
      assertTrue(e.getMessage().contains(ConfKeys.AUTH_TOKEN + " can't be used"), e.getMessage());
    }
  }

  @Test
  void userIsHadoopsNotThatOfTheProcess() throws Exception {
    UserGroupInformation hive = UserGroupInformation.createRemoteUser("hive/host@EXAMPLE.ORG");
    PrivilegedExceptionAction<Void> write = () -> {
      committer(task(0, 0)).setupJob(job());
      return null;
    };
    UserGroupInformation.createProxyUser("alice", hive).doAs(write);
    String alice = "alice via hive/host@EXAMPLE.ORG";
    assertTrue(daemon.only(SetupJobRequest.class).getDescription().endsWith("(" + alice + ")"));
    assertEquals(Collections.singleton(alice), new HashSet<>(daemon.users));
    daemon.users.clear();
    // In the same JVM, with the same configuration.
    committer(task(0, 0)).commitJob(job());
    assertEquals(Collections.singletonList(UserGroupInformation.getCurrentUser().getUserName()),
        daemon.users);
  }
}
