package io.commitbridge.internal.rules;

import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Checks that Spark has everything that a rule's code uses. The JVM resolves a reference only when
 * it is first executed, which may be after the rule has dropped a table. See docs/decisions/0040.
 */
final class Linkage {
  private static final String RULES = "io.commitbridge.internal.rules.";
  private static final String ENGINE = "io.commitbridge.internal.engine.";

  private final ClassLoader loader;
  private final Set<String> visited = new HashSet<>();

  private Linkage(ClassLoader loader) {
    this.loader = loader;
  }

  /**
   * Describes the first missing class or member, or returns null if nothing is missing.
   *
   * @param classes simple names in this package. The classes that they use are checked too.
   */
  static String missing(ClassLoader loader, String... classes) {
    try {
      Linkage linkage = new Linkage(loader);
      for (String name : classes) {
        linkage.check(RULES + name);
      }
      return null;
    } catch (ReflectiveOperationException | LinkageError | TypeNotPresentException
        | IOException e) {
      return e.toString();
    }
  }

  private void check(String name) throws ReflectiveOperationException, IOException {
    Class<?> type = load(name);
    if (!(name.startsWith(RULES) || name.startsWith(ENGINE)) || !visited.add(name)) {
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
    }
    CallsByName calls = type.getAnnotation(CallsByName.class);
    for (String entry : calls == null ? new String[0] : calls.value()) {
      requireMethods(loader, entry);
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

  /** Checks one entry in the format of {@link CallsByName}. */
  static void requireMethods(ClassLoader loader, String entry) throws ReflectiveOperationException {
    String[] words = entry.split(" ");
    Class<?> owner =
        Class.forName(words[0].replaceFirst("^\\.", "org.apache.spark.sql."), false, loader);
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
