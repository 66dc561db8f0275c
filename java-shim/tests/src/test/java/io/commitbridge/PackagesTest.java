package io.commitbridge;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** References between the internal packages go one way. The compiler checks only the modules. */
class PackagesTest {
  /** Each may use those before it, and no class outside but the two that users see too. */
  private static final List<String> ORDER =
      Arrays.asList("settings", "engine", "daemon", "store", "upload", "committer",
          "spark.internals", "spark.statement", "spark.history", "spark.scans", "spark.setup",
          "spark.*", "spark", "application");
  /** These take the place of the asterisk. None may use another. */
  private static final List<String> FEATURES =
      Arrays.asList("spark.protocol", "spark.hive", "spark.tables", "spark.modes", "spark.buckets",
          "spark.options", "spark.consistent", "spark.stale", "spark.rewrites", "spark.keys",
          "spark.backfills", "spark.streams");
  private static final int MAX_FILES = 25;
  private static final List<String> MODULES =
      Arrays.asList("client", "committer", "spark", "plugin", "streams");
  private static final String INTERNAL = "src/main/java/io/commitbridge/internal";
  /** Finds classes and descriptors, and also the strings with which reflection could hide a use. */
  private static final Pattern REFERENCE = Pattern.compile(
      "(io/commitbridge/|io\\.commitbridge\\.internal\\.|org/apache/spark/|scala/|java/lang/)"
          + "([a-z0-9]+[./])*[A-Z]\\w*");

  @Test
  void packagesUseOnlyThoseBelowThem() throws IOException {
    assertEquals(Collections.emptySet(), references((from, to) -> from.contains(".internal.")
        && to.startsWith("io.commitbridge.") && rank(to) > rank(from)));
  }

  @Test
  void featuresDoNotUseEachOther() throws IOException {
    assertEquals(Collections.emptySet(), references((from, to) -> FEATURES.contains(packageOf(from))
        && FEATURES.contains(packageOf(to)) && !packageOf(from).equals(packageOf(to))));
  }

  /** The one other use creates the commit protocol that the user has named. */
  @Test
  void onlyOnePackageOfTheSparkSupportUsesReflectionOrTheCallStack() throws IOException {
    assertEquals(Collections.singleton("io.commitbridge.internal.spark.protocol.OtherProtocols"
        + " uses java.lang.reflect.Constructor"), references((from, to) ->
            from.contains(".spark.") && !packageOf(from).equals("spark.internals")
                && (to.startsWith("java.lang.reflect.") || to.endsWith(".StackTraceElement"))));
  }

  @Test
  void noPackageIsCrowded() throws IOException {
    List<String> exempt = Files.readAllLines(Paths.get("../lint/exempt.txt"));
    Map<Path, Long> crowded = files(INTERNAL, ".java").stream()
        .filter(file -> !exempt.contains(file.toString().replace("..", "java-shim")))
        .collect(Collectors.groupingBy(Path::getParent, Collectors.counting()));
    crowded.values().removeIf(count -> count <= MAX_FILES);
    assertEquals(Collections.emptyMap(), crowded);
  }

  @Test
  void theSearchFindsKnownReferences() throws IOException {
    assertEquals(1, references((from, to) ->
        from.endsWith(".BridgePlugin") && to.endsWith(".ApplicationDaemon")).size());
    assertEquals(1, references((from, to) ->
        from.endsWith(".TableOptions") && to.endsWith(".SparkSession")).size());
  }

  @Test
  void everyPackageHasAPlaceInTheOrderAndAWordOnWhatItIsFor() throws IOException {
    List<String> described = files(INTERNAL, ".java").stream()
        .filter(file -> file.endsWith("package-info.java"))
        .map(file -> below(INTERNAL, file.getParent())).sorted()
        .collect(Collectors.toList());
    assertEquals(Stream.concat(ORDER.stream(), FEATURES.stream()).filter(it -> !it.endsWith("*"))
        .sorted().collect(Collectors.toList()), described);
    assertEquals(described.size(),
        files(INTERNAL, ".java").stream().map(Path::getParent).distinct().count());
  }

  /** Returns the name of a class's package below {@code internal}. */
  private static String packageOf(String name) {
    return name.substring(0, name.lastIndexOf('.')).replace("io.commitbridge.internal.", "");
  }

  private static int rank(String name) {
    if (name.contains(".internal.")) {
      return ORDER.indexOf(FEATURES.contains(packageOf(name)) ? "spark.*" : packageOf(name));
    }
    return name.matches(".*\\.(ConfKeys|CommitbridgeException|proto\\..*)") ? -1 : ORDER.size();
  }

  /** Returns the matching references in the class files. A nested class counts as its outer one. */
  private static Set<String> references(BiPredicate<String, String> filter) throws IOException {
    Set<String> found = new TreeSet<>();
    for (Path file : files("target/classes", ".class")) {
      String from = below("target/classes", file).split("\\$|\\.class$")[0];
      Matcher names =
          REFERENCE.matcher(new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1));
      while (!from.contains(".proto.") && names.find()) {
        String to = names.group().replace('/', '.');
        if (filter.test(from, to)) {
          found.add(from + " uses " + to);
        }
      }
    }
    return found;
  }

  /** Returns the rest of the path after the directory, with dots for slashes. */
  private static String below(String directory, Path path) {
    return path.toString().split(directory + "/")[1].replace('/', '.');
  }

  /** Returns the files below the same directory of each module. */
  private static List<Path> files(String directory, String suffix) throws IOException {
    List<Path> found = new ArrayList<>();
    for (String module : MODULES) {
      try (Stream<Path> files = Files.walk(Paths.get("..", module, directory))) {
        files.filter(file -> file.toString().endsWith(suffix)).forEach(found::add);
      }
    }
    return found;
  }
}
