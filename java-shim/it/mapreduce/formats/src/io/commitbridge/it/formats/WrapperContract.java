package io.commitbridge.it.formats;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.commitbridge.internal.upload.DestinationFileSystem;
import java.io.File;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.contract.AbstractContractCreateTest;
import org.apache.hadoop.fs.contract.AbstractContractDeleteTest;
import org.apache.hadoop.fs.contract.AbstractContractGetFileStatusTest;
import org.apache.hadoop.fs.contract.AbstractContractMkdirTest;
import org.apache.hadoop.fs.contract.AbstractContractOpenTest;
import org.apache.hadoop.fs.contract.AbstractContractRenameTest;
import org.apache.hadoop.fs.contract.AbstractFSContract;
import org.apache.hadoop.fs.contract.ContractOptions;
import org.apache.hadoop.fs.s3a.S3AFileSystem;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * Runs Hadoop's FileSystem contract tests on S3A, with and without the wrapper that tasks get, and
 * reports each result. See {@link Comparison} for the arguments.
 */
public final class WrapperContract {
  private static FileSystem tested;
  private static Path directory;

  private WrapperContract() {}

  /** Writes the report. */
  public static void main(String[] args) throws Exception {
    Configuration wrapping = new Configuration();
    DestinationFileSystem.install("s3a", wrapping);
    new ObjectMapper().writeValue(new File(args[1]), Map.of(
        "plain", run(new Path(args[0], "plain"), new Configuration(), S3AFileSystem.class),
        "wrapped", run(new Path(args[0], "wrapped"), wrapping, DestinationFileSystem.class)));
    System.exit(0);
  }

  private static Map<String, String> run(
      Path root, Configuration conf, Class<? extends FileSystem> type) throws IOException {
    // A server on a disk cannot store a file below a file. Do not retry such errors for minutes.
    conf.setInt("fs.s3a.attempts.maximum", 1);
    conf.setInt("fs.s3a.retry.limit", 1);
    directory = root;
    tested = type.cast(root.getFileSystem(conf));
    Map<String, String> results = new TreeMap<>();
    var request = LauncherDiscoveryRequestBuilder.request().selectors(Arrays
        .stream(WrapperContract.class.getClasses()).map(DiscoverySelectors::selectClass).toList());
    LauncherFactory.create().execute(request.build(), new TestExecutionListener() {
      @Override
      public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (test.isTest()) {
          results.put(test.getUniqueId(), result.getStatus()
              + result.getThrowable().map(error -> " " + error.getClass().getName()).orElse(""));
        }
      }
    });
    return results;
  }

  private static final class Contract extends AbstractFSContract implements ContractOptions {
    Contract(Configuration conf) {
      super(conf);
      for (String feature : List.of(IS_BLOBSTORE, CREATE_VISIBILITY_DELAYED, IS_CASE_SENSITIVE,
          SUPPORTS_GETFILESTATUS, SUPPORTS_SEEK, SUPPORTS_STRICT_EXCEPTIONS,
          RENAME_CREATES_DEST_DIRS, RENAME_REMOVE_DEST_IF_EMPTY_DIR,
          CREATE_FILE_UNDER_FILE_ALLOWED)) {
        conf.setBoolean(getConfKey(feature), true);
      }
    }

    @Override
    public FileSystem getTestFileSystem() {
      return tested;
    }

    @Override
    public String getScheme() {
      return "s3a";
    }

    @Override
    public Path getTestPath() {
      return directory;
    }
  }

  public static final class Create extends AbstractContractCreateTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new Contract(conf);
    }
  }

  public static final class Open extends AbstractContractOpenTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new Contract(conf);
    }
  }

  public static final class GetFileStatus extends AbstractContractGetFileStatusTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new Contract(conf);
    }
  }

  public static final class Mkdir extends AbstractContractMkdirTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new Contract(conf);
    }
  }

  public static final class Delete extends AbstractContractDeleteTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new Contract(conf);
    }
  }

  public static final class Rename extends AbstractContractRenameTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new Contract(conf);
    }
  }
}
