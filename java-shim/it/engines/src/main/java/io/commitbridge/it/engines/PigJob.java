package io.commitbridge.it.engines;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.Properties;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapred.JobConf;
import org.apache.pig.PigServer;
import org.apache.pig.backend.executionengine.ExecJob;
import org.apache.pig.data.Tuple;
import org.apache.pig.impl.util.JarManager;
import org.apache.pig.tools.pigstats.PigStats;
import org.apache.pig.tools.pigstats.ScriptState;

/**
 * Runs {@code it.script} as one batch, or reads the alias {@code it.dump} as DUMP does. The script
 * reads the alias {@code numbers}.
 */
final class PigJob {
  private PigJob() {}

  static void run(Properties settings) throws Exception {
    if (settings.getProperty("it.mode").endsWith("local")) {
      // Pig's local modes ignore the site files, so a user passes these settings as properties.
      new JobConf().getValByRegex("commitbridge|committer\\.(class|factory)|^fs\\.s3a\\.")
          .forEach(settings::putIfAbsent);
    }
    // Pig keeps the previous script's state, which is specific to its mode, in a ThreadLocal.
    ScriptState.start(null);
    PigServer pig = new PigServer(settings.getProperty("it.mode"), settings);
    try {
      // Pig's tasks need these libraries, which Hadoop's nodes no longer have.
      pig.registerJar(JarManager.findContainingJar(org.apache.commons.collections.Bag.class));
      pig.registerJar(JarManager.findContainingJar(org.codehaus.jackson.JsonFactory.class));
      pig.registerJar(JarManager.findContainingJar(org.codehaus.jackson.map.ObjectMapper.class));
      pig.setBatchOn();
      pig.registerQuery("numbers = LOAD '" + writeInput(settings) + "' AS (n:int);");
      pig.registerScript(new ByteArrayInputStream(
          settings.getProperty("it.script").getBytes(StandardCharsets.UTF_8)));
      if (settings.containsKey("it.dump")) {
        dump(pig, settings);
        return;
      }
      for (ExecJob job : pig.executeBatch()) {
        if (job.getStatus() != ExecJob.JOB_STATUS.COMPLETED) {
          throw new IOException("The script failed", job.getException());
        }
      }
      int jobs = PigStats.get().getNumberJobs();
      if (jobs != 1) {
        throw new IllegalStateException("All STOREs should share one job, but Pig ran " + jobs);
      }
    } finally {
      pig.shutdown();
    }
  }

  /** Writes the numbers from 0 to 99 to the default filesystem, and returns the file's path. */
  private static Path writeInput(Properties settings) throws IOException {
    JobConf conf = new JobConf();
    settings.stringPropertyNames().forEach(key -> conf.set(key, settings.getProperty(key)));
    Path file = new Path(settings.getProperty("pig.temp.dir"), "numbers");
    try (FSDataOutputStream out = file.getFileSystem(conf).create(file)) {
      for (int number = 0; number < 100; number++) {
        out.writeBytes(number + "\n");
      }
    }
    return file;
  }

  private static void dump(PigServer pig, Properties settings) throws IOException {
    int rows = 0;
    for (Iterator<Tuple> i = pig.openIterator(settings.getProperty("it.dump")); i.hasNext(); ) {
      i.next();
      rows++;
    }
    if (rows != Integer.parseInt(settings.getProperty("it.rows"))) {
      throw new IllegalStateException("DUMP returned " + rows + " rows");
    }
  }
}
