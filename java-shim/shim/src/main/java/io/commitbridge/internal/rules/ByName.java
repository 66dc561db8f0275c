package io.commitbridge.internal.rules;

import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import scala.Product;
import scala.collection.Iterator;
import scala.collection.immutable.List$;
import scala.collection.immutable.Seq;

/**
 * Members of Spark's classes that can't be compiled against: their signatures name collections that
 * are others in Scala 2.13 than in 2.12, or the class isn't in every Spark.
 */
final class ByName {
  private ByName() {}

  /** Calls a public method. Parameters that a newer Spark has added get their defaults. */
  static Object call(Object target, String name, Object... args)
      throws ReflectiveOperationException {
    return callAs(target.getClass(), target, name, args);
  }

  /** Calls a method that the given supertype of the target declares. */
  static Object callAs(Class<?> type, Object target, String name, Object... args)
      throws ReflectiveOperationException {
    Method method = Arrays.stream(type.getMethods())
        .filter(it -> it.getName().equals(name) && !Modifier.isStatic(it.getModifiers())
            && defaults(it, args.length) != null && takes(it, args))
        .min(Comparator.comparingInt(Method::getParameterCount))
        .orElseThrow(() -> new NoSuchMethodException(target.getClass().getName() + "." + name));
    // A public method of a class that isn't public.
    method.setAccessible(true);
    return result(() -> method.invoke(target, withDefaults(method, target, args)));
  }

  /**
   * Returns the methods in which Scala keeps the defaults of the parameters after the given ones, or
   * null if the member cannot be called with that many arguments.
   */
  static List<Method> defaults(Executable member, int given) {
    String name = member instanceof Method ? member.getName() : "$lessinit$greater";
    List<Method> defaults = new ArrayList<>();
    try {
      for (int i = given; i < member.getParameterCount(); i++) {
        defaults.add(member.getDeclaringClass().getMethod(name + "$default$" + (i + 1)));
      }
    } catch (NoSuchMethodException e) {
      return null;
    }
    return given <= member.getParameterCount() ? defaults : null;
  }

  private static Object[] withDefaults(Executable member, Object target, Object[] args)
      throws ReflectiveOperationException {
    List<Object> all = new ArrayList<>(Arrays.asList(args));
    for (Method value : defaults(member, args.length)) {
      all.add(value.invoke(target));
    }
    return all.toArray();
  }

  /** Calls a method of an {@code object} of Scala. */
  static Object callObject(Class<?> type, String name, Object... args)
      throws ReflectiveOperationException {
    Class<?> companion = Class.forName(type.getName() + "$", true, type.getClassLoader());
    return call(companion.getField("MODULE$").get(null), name, args);
  }

  /** Calls the constructor of a class; parameters that are left out have their defaults. */
  static Object create(Class<?> type, Object... args) throws ReflectiveOperationException {
    for (Constructor<?> constructor : type.getConstructors()) {
      if (defaults(constructor, args.length) != null && takes(constructor, args)) {
        return result(() -> constructor.newInstance(withDefaults(constructor, null, args)));
      }
    }
    throw new NoSuchMethodException(type.getName() + " with " + args.length + " parameters");
  }

  /** A map of Scala's with more entries. */
  static Object with(Object map, Map<String, String> added) throws ReflectiveOperationException {
    Object all = map;
    for (Map.Entry<String, String> entry : added.entrySet()) {
      all = call(all, "updated", entry.getKey(), entry.getValue());
    }
    return all;
  }

  static Object emptyMap() throws ReflectiveOperationException {
    return callObject(scala.collection.immutable.Map.class, "empty");
  }

  /** Returns a sequence that Spark accepts on both Scala versions. */
  static <T> Seq<T> seq(List<T> items) {
    scala.collection.immutable.List<T> list = List$.MODULE$.empty();
    for (int i = items.size() - 1; i >= 0; i--) {
      list = list.$colon$colon(items.get(i));
    }
    return list;
  }

  /** Copies a Scala collection. */
  @SuppressWarnings("unchecked")
  static <T> List<T> list(Object collection) throws ReflectiveOperationException {
    List<T> items = new ArrayList<>();
    for (Iterator<T> it = (Iterator<T>) call(collection, "iterator"); it.hasNext(); ) {
      items.add(it.next());
    }
    return items;
  }

  /** Reads a constructor parameter for which Spark has no accessor. */
  static Object field(Object target, String name) throws ReflectiveOperationException {
    return field(target.getClass(), target, name);
  }

  /** Reads such a parameter of a superclass. */
  static Object field(Class<?> type, Object target, String name)
      throws ReflectiveOperationException {
    Field field = type.getDeclaredField(name);
    field.setAccessible(true);
    return field.get(target);
  }

  /** Copies a case class with another value in the field at a position. */
  @SuppressWarnings("unchecked")
  static <T> T copyAt(T original, int position, Object value) throws ReflectiveOperationException {
    Object[] fields = new Object[((Product) original).productArity()];
    for (int i = 0; i < fields.length; i++) {
      fields[i] = i == position ? value : ((Product) original).productElement(i);
    }
    return (T) call(original, "copy", fields);
  }

  /** Copies a case class with another value in a named field. Only Scala 2.13 has the names. */
  static <T> T copy(T original, String field, Object value) throws ReflectiveOperationException {
    return copyAt(
        original, (Integer) call(call(original, "productElementNames"), "indexOf", field), value);
  }

  private static boolean takes(Executable member, Object[] args) {
    Class<?>[] types = member.getParameterTypes();
    for (int i = 0; i < args.length; i++) {
      if (args[i] == null ? types[i].isPrimitive()
          : !types[i].isPrimitive() && !types[i].isInstance(args[i])) {
        return false;
      }
    }
    return true;
  }

  private interface Call {
    Object make() throws ReflectiveOperationException;
  }

  /** An error of Spark's own is about the user's statement: it stays what it is. */
  private static Object result(Call call) throws ReflectiveOperationException {
    try {
      return call.make();
    } catch (InvocationTargetException e) {
      throw ByName.<RuntimeException>raise(e.getCause());
    }
  }

  /** Scala declares no exceptions. */
  @SuppressWarnings("unchecked")
  static <E extends Throwable> RuntimeException raise(Throwable error) throws E {
    throw (E) error;
  }
}
