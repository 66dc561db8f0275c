package io.commitbridge.it.programs;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * Runs test classes of Hadoop, and writes each test's result to a JSON file. The arguments are that
 * file, the directory for the tests' data, and the classes.
 */
public final class HadoopTests {
  private HadoopTests() {}

  public static void main(String[] args) throws IOException {
    System.setProperty("test.build.data", args[1]);
    Map<String, String> results = new TreeMap<>();
    var request = LauncherDiscoveryRequestBuilder.request()
        .selectors(Arrays.stream(args).skip(2).map(DiscoverySelectors::selectClass).toList());
    LauncherFactory.create().execute(request.build(), new TestExecutionListener() {
      @Override
      public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (test.isTest() && test.getSource().orElse(null) instanceof MethodSource method) {
          results.put(method.getClassName() + "." + method.getMethodName(),
              result.getThrowable().map(Throwable::toString).orElse("passed"));
        }
      }
    });
    new ObjectMapper().writeValue(new File(args[0]), results);
    System.exit(0);
  }
}
