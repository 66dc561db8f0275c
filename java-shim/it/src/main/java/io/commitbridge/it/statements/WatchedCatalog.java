package io.commitbridge.it.statements;

import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalog;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalogWithListener;

/** Reports the catalog's calls to {@link Calls}, in the sessions that begin after it. */
public final class WatchedCatalog extends ExternalCatalogWithListener {
  private static final Map<List<Object>, Object> ANSWERS = new HashMap<>();

  private final ExternalCatalog real;

  private WatchedCatalog(ExternalCatalog real) {
    // No statement of the proof changes a database, so those calls would only repeat a state.
    super((ExternalCatalog) watch(ExternalCatalog.class, real,
        name -> !name.matches("databaseExists|getDatabase|.*\\$default\\$.*")));
    this.real = real;
  }

  /** Does nothing if the application's catalog is watched already. */
  public static void install(SparkSession spark) throws ReflectiveOperationException {
    ExternalCatalogWithListener shared = spark.sharedState().externalCatalog();
    if (shared instanceof WatchedCatalog) {
      return;
    }
    ExternalCatalog real = shared.unwrapped();
    field(spark.sharedState(), "externalCatalog")
        .set(spark.sharedState(), new WatchedCatalog(real));
    if (real.getClass().getSimpleName().equals("HiveExternalCatalog")) {
      // The jar sends its own requests to the metastore through this method.
      Object client = real.getClass().getMethod("client").invoke(real);
      Field field = field(real, "client");
      field.set(real, watch(field.getType(), client, "withHiveState"::equals));
    }
  }

  @Override
  public ExternalCatalog unwrapped() {
    return real;
  }

  private static Object watch(Class<?> type, Object real, Predicate<String> isWatched) {
    return Delegates.of(type, real.getClass().getClassLoader(), (method, args) -> {
      Calls.Call call = () -> invoke(real, method, args);
      return isWatched.test(method.getName()) ? Calls.around(method.getName(), call) : call.run();
    });
  }

  /** An embedded metastore takes most of the proof's time, so it answers each read only once. */
  private static synchronized Object invoke(Object real, Method method, Object[] args)
      throws Throwable {
    boolean isRead = method.getName().matches("(get|list).*|.*Exists|version");
    List<Object> question = Arrays.asList(method, Arrays.asList(args));
    if (!isRead) {
      ANSWERS.clear();
    } else if (real instanceof ExternalCatalog && ANSWERS.containsKey(question)) {
      return ANSWERS.get(question);
    }
    try {
      Object answer = method.invoke(real, args);
      if (isRead) {
        ANSWERS.put(question, answer);
      }
      return answer;
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }

  private static Field field(Object owner, String name) throws NoSuchFieldException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }
}
