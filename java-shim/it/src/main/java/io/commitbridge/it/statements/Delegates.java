package io.commitbridge.it.statements;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.StringJoiner;
import java.util.function.BiFunction;
import org.apache.commons.lang3.ClassUtils;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.codehaus.commons.compiler.CompileException;
import org.codehaus.janino.ClassBodyEvaluator;

/**
 * Implements an interface with one handler. A proxy of the JDK would wrap the checked exceptions
 * that Scala throws undeclared, and Spark would then not recognize a missing table.
 */
final class Delegates {
  interface Handler {
    Object call(Method method, Object[] args) throws Throwable;
  }

  private Delegates() {}

  static Object of(Class<?> type, ClassLoader parent, Handler handler) {
    Method[] methods = Arrays.stream(type.getMethods())
        .filter(method -> !Modifier.isStatic(method.getModifiers())).toArray(Method[]::new);
    BiFunction<Integer, Object[], Object> dispatch = (index, args) -> {
      try {
        return handler.call(methods[index], args);
      } catch (Throwable e) {
        return ExceptionUtils.rethrow(e);
      }
    };
    StringBuilder body = new StringBuilder("public java.util.function.BiFunction dispatch;\n");
    for (int i = 0; i < methods.length; i++) {
      body.append(sourceOf(methods[i], i));
    }
    ClassBodyEvaluator compiler = new ClassBodyEvaluator();
    compiler.setParentClassLoader(parent);
    compiler.setImplementedInterfaces(new Class<?>[] {type});
    try {
      compiler.cook(body.toString());
      Object delegate = compiler.getClazz().getConstructor().newInstance();
      compiler.getClazz().getField("dispatch").set(delegate, dispatch);
      return delegate;
    } catch (CompileException | ReflectiveOperationException e) {
      throw new IllegalStateException("Could not implement " + type, e);
    }
  }

  private static String sourceOf(Method method, int index) {
    StringJoiner parameters = new StringJoiner(", ");
    StringJoiner args = new StringJoiner(", ");
    for (int i = 0; i < method.getParameterCount(); i++) {
      parameters.add(method.getParameterTypes()[i].getTypeName() + " a" + i);
      args.add("a" + i);
    }
    Class<?> result = method.getReturnType();
    return "public " + result.getTypeName() + " " + method.getName() + "(" + parameters + ") { "
        + (result == void.class
            ? "" : "return (" + ClassUtils.primitiveToWrapper(result).getTypeName() + ") ")
        + "dispatch.apply(" + index + ", new Object[] {" + args + "}); }\n";
  }
}
