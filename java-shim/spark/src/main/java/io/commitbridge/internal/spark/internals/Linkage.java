package io.commitbridge.internal.spark.internals;

import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.slf4j.LoggerFactory;

/**
 * Checks that Spark has everything that a rule's code uses. The JVM resolves a reference only when
 * it is first executed, which may be after the rule has dropped a table. See
 * docs/design/spark.md#checking-sparks-internals.
 *
 * <p>A member that the jar reaches by name has a declaration: a class and its members, such as
 * {@code ".Row size() get(int)"}. A leading dot stands for {@code org.apache.spark.sql}, and {@code
 * new} for a constructor. A bar separates the names that a class has had. Parameters that have
 * defaults may be left out.
 */
public final class Linkage {
  static final String SQL = "org.apache.spark.sql";
  static final ClassLoader SPARKS_LOADER = Linkage.class.getClassLoader();
  private static final String SPARK = "io.commitbridge.internal.spark.";
  private static final String ENGINE = "io.commitbridge.internal.engine.";

  private final ClassLoader loader;
  private final Set<String> visited = new HashSet<>();

  private Linkage(ClassLoader loader) {
    this.loader = loader;
  }

  /**
   * Describes the first missing class or member, or returns null if nothing is missing.
   *
   * @param classes names below {@code internal.spark}. The classes that they use are checked too.
   */
  static String missing(ClassLoader loader, String... classes) {
    try {
      Linkage linkage = new Linkage(loader);
      for (String name : classes) {
        linkage.check(SPARK + name);
      }
      return null;
    } catch (ReflectiveOperationException | LinkageError | TypeNotPresentException
        | IOException e) {
      return e.toString();
    }
  }

  /**
   * Warns at startup about missing fields and stack frames, which no rule would notice in time.
   * Methods are checked when their rule first runs, because that may load Hive's classes.
   */
  public static void checkAtStartup() {
    List<String> missing = missingFieldsAndFrames();
    // An application may have no MLlib. That field came with Spark 3.4.
    missing.removeAll(Arrays.asList(SparkFrame.SAVE_MODEL.name(), SparkField.INDEX_OPTIONS.name()));
    if (!missing.isEmpty()) {
      LoggerFactory.getLogger(Linkage.class).warn("This version of Spark lacks internals that"
          + " Commitbridge uses: {}. Consistent reads and the check for lost updates may not work."
          + " Use a supported version of Spark", missing);
    }
  }

  /** Names each declaration that this Spark lacks. */
  public static List<String> missingDeclarations() {
    List<String> missing = missingFieldsAndFrames();
    addMissing(missing, SparkMethod.values(), it -> requireMethods(SPARKS_LOADER, it.declaration));
    addMissing(missing, SparkCommand.values(), it -> ownerOf(SPARKS_LOADER, it.className));
    return missing;
  }

  private static List<String> missingFieldsAndFrames() {
    List<String> missing = new ArrayList<>();
    addMissing(missing, SparkField.values(), SparkField::find);
    addMissing(missing, SparkFrame.values(), it -> requireMethods(SPARKS_LOADER, it.declaration));
    return missing;
  }

  private interface Check<T> {
    void require(T declaration) throws ReflectiveOperationException;
  }

  private static <T extends Enum<T>> void addMissing(List<String> names, T[] all, Check<T> check) {
    for (T declaration : all) {
      try {
        check.require(declaration);
      } catch (ReflectiveOperationException | LinkageError e) {
        names.add(declaration.name());
      }
    }
  }

  private void check(String name) throws ReflectiveOperationException, IOException {
    Class<?> type = load(name);
    if (!(name.startsWith(SPARK) || name.startsWith(ENGINE)) || !visited.add(name)) {
      return;
    }
    for (Method method : type.getMethods()) {
      if (Modifier.isAbstract(method.getModifiers()) && !Modifier.isAbstract(type.getModifiers())) {
        throw new AbstractMethodError(method.toString());
      }
    }
    ConstantPool pool = new ConstantPool(type);
    for (String used : pool.classes) {
      check(used);
    }
    for (ConstantPool.Member member : pool.members) {
      if (!member.owner.startsWith("java.") && !member.owner.startsWith("[") && !exists(member)) {
        throw new NoSuchMethodException(member.owner + "." + member.name);
      }
      // A class that refers to a constant of SparkMethod needs that method.
      boolean isConstant = member.owner.equals(SparkMethod.class.getName())
          && !member.descriptor.startsWith("(") && !member.owner.equals(name);
      if (isConstant && Character.isUpperCase(member.name.charAt(0))) {
        requireMethods(loader, SparkMethod.valueOf(member.name).declaration);
      }
    }
  }

  private boolean exists(ConstantPool.Member member) throws ReflectiveOperationException {
    Class<?> owner = load(member.owner);
    boolean isOurs = member.owner.startsWith("io.commitbridge.");
    if (!member.descriptor.startsWith("(")) {
      return isOurs || owner.getField(member.name).getType()
          == MethodType.fromMethodDescriptorString("()" + member.descriptor, loader).returnType();
    }
    MethodType signature = MethodType.fromMethodDescriptorString(member.descriptor, loader);
    if (member.name.equals("<init>")) {
      return Arrays.stream(owner.getDeclaredConstructors())
          .anyMatch(it -> Arrays.equals(it.getParameterTypes(), signature.parameterArray()));
    }
    // A class of the jar may inherit the method from Spark.
    return owner.isInterface() == member.isOfInterface
        && (has(owner.getMethods(), member.name, signature)
            || has(Object.class.getMethods(), member.name, signature)
            || isOurs && has(owner.getDeclaredMethods(), member.name, signature));
  }

  private static boolean has(Method[] methods, String name, MethodType signature) {
    return Arrays.stream(methods).anyMatch(it -> it.getName().equals(name)
        && MethodType.methodType(it.getReturnType(), it.getParameterTypes()).equals(signature));
  }

  /** Returns the class of a declaration. */
  static Class<?> ownerOf(ClassLoader loader, String declaration) throws ClassNotFoundException {
    String[] names = declaration.split(" ")[0].split("\\|", 2);
    try {
      return Class.forName(names[0].startsWith(".") ? SQL + names[0] : names[0], false, loader);
    } catch (ClassNotFoundException e) {
      if (names.length == 1) {
        throw e;
      }
      return ownerOf(loader, names[1]);
    }
  }

  static String methodOf(String declaration) {
    return declaration.substring(declaration.indexOf(' ') + 1, declaration.indexOf('('));
  }

  /** Checks the methods of a declaration. */
  static void requireMethods(ClassLoader loader, String entry) throws ReflectiveOperationException {
    String[] words = entry.split(" ");
    Class<?> owner = ownerOf(loader, entry);
    for (String signature : Arrays.asList(words).subList(1, words.length)) {
      String[] parts = signature.split("[(,)]");
      String[] parameters = Arrays.copyOfRange(parts, 1, parts.length);
      boolean isNew = parts[0].equals("new");
      Executable[] candidates = isNew ? owner.getConstructors() : owner.getMethods();
      if (Arrays.stream(candidates)
          .noneMatch(it -> (isNew || it.getName().equals(parts[0])) && takes(it, parameters))) {
        throw new NoSuchMethodException(owner.getName() + "." + signature);
      }
    }
  }

  /** Compares simple names, because Scala 2.12 and 2.13 keep Seq in different packages. */
  private static boolean takes(Executable member, String[] parameters) {
    return ByName.defaults(member, parameters.length) != null
        && IntStream.range(0, parameters.length)
            .allMatch(i -> member.getParameterTypes()[i].getSimpleName().equals(parameters[i]));
  }

  private Class<?> load(String name) throws ClassNotFoundException {
    return Class.forName(name, false, loader);
  }
}
