package io.commitbridge.internal.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class LinkageTest {
  private static final ClassLoader LOADER = LinkageTest.class.getClassLoader();

  /** What Scala compiles {@code def repeat(text: String, times: Int = 2)} to. */
  public static final class Newer {
    public String repeat(String text, int times) {
      return text + times;
    }

    public int repeat$default$2() {
      return 2;
    }
  }

  @Test
  void parameterThatSparkAddedGetsItsDefault() throws Exception {
    Linkage.requireMethods(LOADER, Newer.class.getName() + " new() repeat(String)");
    assertEquals("a2", ByName.call(new Newer(), "repeat", "a"));
  }

  @Test
  void methodWithOtherParametersIsMissing() {
    for (String call : Arrays.asList("repeat()", "repeat(int)", "repeat(String,int,int)", "x()")) {
      assertThrows(NoSuchMethodException.class,
          () -> Linkage.requireMethods(LOADER, Newer.class.getName() + " " + call));
    }
  }

  @Test
  void missingClassIsNamed() {
    ClassLoader without = new ClassLoader(LOADER) {
      @Override
      protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (name.equals("scala.Product")) {
          throw new ClassNotFoundException(name);
        }
        return super.loadClass(name, resolve);
      }
    };
    assertNull(Linkage.missing(LOADER, "ByName"));
    assertEquals(
        "java.lang.ClassNotFoundException: scala.Product", Linkage.missing(without, "ByName"));
  }

  @Test
  void everyCallByNameIsDeclaredInItsFile() throws Exception {
    List<String> ofCollections = Arrays.asList("iterator", "nonEmpty", "removed");
    // The lookahead also finds a call that is the first argument of another.
    Pattern call = Pattern.compile("(?=ByName\\.(?:call|callObject|copy)\\("
        + "(?:[^(),]|\\((?:[^()]|\\([^()]*\\))*\\))+,\\s+\"(\\w+)\"[,)])");
    int count = 0;
    for (File file : new File("src/main/java/io/commitbridge/internal/rules").listFiles()) {
      // This class makes its calls before a rule starts, and falls back if one fails.
      if (file.getName().equals("GuardedRules.java")) {
        continue;
      }
      String source = new String(Files.readAllBytes(file.toPath()), UTF_8);
      for (Matcher calls = call.matcher(source); calls.find(); count++) {
        String name = calls.group(1);
        Pattern declaration = Pattern.compile("\"[^\"\n]* " + name + "\\([^\"\n]*\"");
        assertTrue(ofCollections.contains(name) || declaration.matcher(source).find(),
            file.getName() + " does not declare " + name);
      }
    }
    assertTrue(count > 40, "calls found: " + count);
  }
}
