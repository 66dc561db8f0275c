package io.commitbridge.it.s3a;

import io.commitbridge.BridgeOutputCommitter;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.application.ApplicationDaemon;
import io.commitbridge.internal.daemon.HandedFiles;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringReader;
import java.util.Properties;
import java.util.UUID;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapred.JobConf;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.TaskAttemptID;
import org.apache.hadoop.mapreduce.TaskType;
import org.apache.hadoop.mapreduce.task.TaskAttemptContextImpl;
import org.apache.hadoop.security.alias.CredentialProvider;
import org.apache.hadoop.security.alias.CredentialProviderFactory;

/**
 * Writes a file to each root with S3A, and another through the plugin's daemon. Each argument is a
 * configuration in the format of a properties file. A failure is printed after its root.
 */
public final class WriteTwice {
  /** Marks a setting that goes into S3A's keystore. */
  private static final String STORED = "stored.";

  private WriteTwice() {}

  private interface Write {
    void run() throws IOException;
  }

  public static void main(String[] args) throws IOException {
    for (String text : args) {
      Configuration conf = parse(text);
      report(conf.get(ConfKeys.DAEMON_ROOTS), () -> writeAll(conf));
      FileSystem.closeAll();
    }
    System.exit(0);
  }

  private static Configuration parse(String text) throws IOException {
    Properties settings = new Properties();
    settings.load(new StringReader(text));
    Configuration ofKeystore = new Configuration(false);
    ofKeystore.set(CredentialProviderFactory.CREDENTIAL_PROVIDER_PATH,
        settings.getProperty("fs.s3a.security.credential.provider.path"));
    CredentialProvider keystore = CredentialProviderFactory.getProviders(ofKeystore).get(0);
    Configuration conf = new Configuration();
    for (String key : settings.stringPropertyNames()) {
      String value = settings.getProperty(key);
      if (key.startsWith(STORED)) {
        keystore.createCredentialEntry(key.substring(STORED.length()), value.toCharArray());
        keystore.flush();
      } else {
        conf.set(key, value);
      }
    }
    return conf;
  }

  private static void writeAll(Configuration conf) throws IOException {
    ApplicationDaemon daemon = ApplicationDaemon.start(conf, "127.0.0.1", "127.0.0.1");
    try {
      daemon.settings().forEach(conf::set);
      HandedFiles.take(daemon.files());
      for (String root : conf.getTrimmedStrings(ConfKeys.DAEMON_ROOTS)) {
        report(root, () -> {
          Path file = new Path(root, "stock");
          file.getFileSystem(conf).create(file).close();
          commit(new Path(root, "ours"), new JobConf(conf));
        });
      }
    } finally {
      daemon.stop();
    }
  }

  private static void commit(Path table, JobConf conf) throws IOException {
    conf.set(ConfKeys.JOB_TOKEN, UUID.randomUUID().toString());
    TaskAttemptContext task =
        new TaskAttemptContextImpl(conf, new TaskAttemptID("1", 1, TaskType.MAP, 0, 0));
    BridgeOutputCommitter committer = new BridgeOutputCommitter(table, task);
    committer.setupJob(task);
    committer.setupTask(task);
    Path file = new Path(committer.getWorkPath(), "file");
    try (OutputStream out = file.getFileSystem(conf).create(file)) {
      out.write(1);
    }
    committer.commitTask(task);
    committer.commitJob(task);
  }

  private static void report(String root, Write write) {
    try {
      write.run();
    } catch (IOException e) {
      System.out.println(root + " " + e.toString().replace('\n', ' '));
    }
  }
}
