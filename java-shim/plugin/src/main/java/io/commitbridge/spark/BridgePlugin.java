package io.commitbridge.spark;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.application.ApplicationDaemon;
import io.commitbridge.internal.daemon.HandedFiles;
import io.commitbridge.internal.engine.Undeclared;
import io.commitbridge.internal.settings.Build;
import io.commitbridge.internal.spark.setup.PluginSettings;
import io.commitbridge.internal.spark.setup.RddCommitters;
import io.commitbridge.internal.spark.setup.RddWrites;
import io.commitbridge.internal.spark.setup.SparkSettings;
import java.util.Collections;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.api.plugin.DriverPlugin;
import org.apache.spark.api.plugin.ExecutorPlugin;
import org.apache.spark.api.plugin.PluginContext;
import org.apache.spark.api.plugin.SparkPlugin;

/**
 * All that an application needs: {@code spark.plugins} names it. It sets the commit protocol, and
 * where no {@link ConfKeys#ENDPOINTS} name a daemon, the driver starts one that ends with it.
 */
public class BridgePlugin implements SparkPlugin {
  /** Makes the plugin; Spark does. */
  public BridgePlugin() {}

  @Override
  public DriverPlugin driverPlugin() {
    return new Driver();
  }

  @Override
  public ExecutorPlugin executorPlugin() {
    return new Executor();
  }

  private static final class Driver implements DriverPlugin {
    private ApplicationDaemon daemon;
    private SparkConf conf;
    private Configuration hadoop;

    @Override
    public Map<String, String> init(SparkContext context, PluginContext plugin) {
      Build.logOnce();
      conf = context.conf();
      hadoop = context.hadoopConfiguration();
      removeDaemonSettings();
      SparkSettings settings = new SparkSettings(key -> conf.get(key, ""));
      set(SparkSettings.PLUGIN, "true");
      settings.toBind().forEach(this::set);
      settings.toExtend(context.version()).forEach(this::set);
      if (settings.isRefused()) {
        RddCommitters.bind(conf, hadoop);
      }
      RddWrites.watch(context);
      if (!hadoop.getTrimmed(ConfKeys.ENDPOINTS, "").isEmpty()) {
        return Collections.emptyMap();
      }
      String host = conf.get("spark.driver.host");
      daemon = Undeclared.call(
          () -> ApplicationDaemon.start(hadoop, host, conf.get("spark.driver.bindAddress", host)));
      PluginSettings.noted(daemon.settings())
          .forEach((key, value) -> set("spark.hadoop." + key, value));
      HandedFiles.take(daemon.files());
      return daemon.files();
    }

    /** Spark has copied its configuration into Hadoop's already. */
    private void set(String key, String value) {
      conf.set(key, value);
      if (key.startsWith("spark.hadoop.")) {
        hadoop.set(key.substring("spark.hadoop.".length()), value);
      }
    }

    private void removeDaemonSettings() {
      for (String key : PluginSettings.keysIn(hadoop, "")) {
        hadoop.unset(key);
        conf.remove("spark.hadoop." + key);
      }
    }

    @Override
    public void shutdown() {
      if (daemon != null) {
        daemon.stop();
        removeDaemonSettings();
      }
    }
  }

  private static final class Executor implements ExecutorPlugin {
    @Override
    public void init(PluginContext plugin, Map<String, String> handed) {
      HandedFiles.take(handed);
    }
  }
}
