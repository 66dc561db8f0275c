package io.commitbridge.internal.spark.internals;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.Arrays;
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
    assertNull(Linkage.missing(LOADER, "internals.ByName"));
    assertEquals("java.lang.ClassNotFoundException: scala.Product",
        Linkage.missing(without, "internals.ByName"));
  }

  /** These tests have no Hive. */
  @Test
  void classNeedsTheDeclaredMethodsThatItUsesAndNoOthers() {
    assertEquals("java.lang.ClassNotFoundException: org.apache.spark.sql.hive.HiveExternalCatalog",
        Linkage.missing(LOADER, "internals.WithHive"));
    assertNull(Linkage.missing(LOADER, "internals.WithoutHive"));
    assertThrows(UnknownSparkException.class, () -> WithHive.METHOD.call(this));
  }

  @Test
  void classIsFoundUnderItsFormerName() throws Exception {
    assertEquals(String.class, Linkage.ownerOf(LOADER, "java.lang.Text|java.lang.String trim()"));
  }
}

/** Not nested, because a nested class refers to its siblings. */
final class WithHive {
  static final SparkMethod METHOD = SparkMethod.HIVE_CLIENT;
}

final class WithoutHive {
  static final SparkMethod METHOD = SparkMethod.COMMIT_JOB;
}
