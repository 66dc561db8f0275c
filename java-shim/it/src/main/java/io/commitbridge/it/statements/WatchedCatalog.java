package io.commitbridge.it.statements;

import java.io.File;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalog;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalogWithListener;
import org.apache.spark.sql.internal.SQLConf;

/** Reports the catalog's calls to {@link Calls}, in the sessions that begin after it. */
public final class WatchedCatalog extends ExternalCatalogWithListener {
  /** In a session that has this key, each partition of a dynamic load is a call of its own. */
  private static final String SPLIT_LOADS = "proof.split-loads";
  private static final int LOAD_PATH = 2;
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
      if (method.getName().equals("loadDynamicPartitions") && SQLConf.get().contains(SPLIT_LOADS)) {
        loadAllButLast(real, method, args);
      }
      Calls.Call call = () -> invoke(real, method, args);
      return isWatched.test(method.getName()) ? Calls.around(method.getName(), call) : call.run();
    });
  }

  /**
   * Hive moves and registers the partitions of a load one by one, so stock Spark can stop between
   * two of them. The proof cannot hold a driver inside that call, which has the catalog's lock.
   */
  private static void loadAllButLast(Object real, Method load, Object[] args) throws Throwable {
    File staging = new File(new Path((String) args[LOAD_PATH]).toUri().getPath());
    File[] partitions = staging.listFiles((parent, name) -> name.contains("="));
    if (partitions == null) {
      return;
    }
    Arrays.sort(partitions);
    for (int i = 0; i < partitions.length - 1; i++) {
      File alone = Files.createDirectory(new File(staging + "-" + i).toPath()).toFile();
      Files.move(partitions[i].toPath(), new File(alone, partitions[i].getName()).toPath());
      Object[] own = args.clone();
      own[LOAD_PATH] = "file:" + alone;
      Calls.around(load.getName(), () -> invoke(real, load, own));
    }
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
