package io.commitbridge.it.statements;

import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.util.function.Predicate;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalog;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalogWithListener;

/** Reports the catalog's calls to {@link Calls}, in the sessions that begin after it. */
public final class WatchedCatalog extends ExternalCatalogWithListener {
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
    field(spark.sharedState(), "externalCatalog").set(spark.sharedState(), new WatchedCatalog(real));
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
      Calls.Call call = () -> {
        try {
          return method.invoke(real, args);
        } catch (InvocationTargetException e) {
          throw e.getCause();
        }
      };
      return isWatched.test(method.getName()) ? Calls.around(method.getName(), call) : call.run();
    });
  }

  private static Field field(Object owner, String name) throws NoSuchFieldException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }
}
