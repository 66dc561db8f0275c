package io.commitbridge.it.programs;

import com.cloudera.sqoop.SqoopOptions;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.UUID;
import org.apache.hadoop.conf.Configured;
import org.apache.hadoop.util.Tool;
import org.apache.sqoop.tool.ImportTool;

/**
 * Imports a table in this JVM's memory with Sqoop. The arguments are the target directory and
 * Sqoop's flags. Sqoop's own parser does not work with the Commons CLI of current Hadoop versions.
 */
public final class SqoopImport extends Configured implements Tool {
  @Override
  public int run(String[] args) throws IOException, SQLException, ClassNotFoundException {
    SqoopOptions options = new SqoopOptions(getConf());
    options.setConnectString(createDatabase());
    options.setTableName("ORDERS");
    options.setTargetDir(args[0]);
    options.setAppendMode(List.of(args).contains("--append"));
    options.setDeleteMode(List.of(args).contains("--delete-target-dir"));
    options.setUseCompression(List.of(args).contains("--compress"));
    options.setSkipDistCache(true);
    Path generated = Files.createTempDirectory("sqoop");
    options.setCodeOutputDir(Files.createTempDirectory("sqoop").toString());
    options.setJarOutputDir(generated.toString());
    // Local tasks must find the class that Sqoop generates for the table.
    ClassLoader before = Thread.currentThread().getContextClassLoader();
    try (var loader = new URLClassLoader(new URL[] {generated.toUri().toURL()}, before)) {
      Thread.currentThread().setContextClassLoader(loader);
      getConf().setClassLoader(loader);
      return new ImportTool().run(options);
    } finally {
      Thread.currentThread().setContextClassLoader(before);
    }
  }

  private static String createDatabase() throws SQLException, ClassNotFoundException {
    String database = "jdbc:hsqldb:mem:" + UUID.randomUUID();
    Class.forName("org.hsqldb.jdbcDriver");
    try (Connection connection = DriverManager.getConnection(database);
        Statement sql = connection.createStatement()) {
      sql.execute("CREATE TABLE ORDERS (ID INT PRIMARY KEY, ITEM VARCHAR(20))");
      for (int id = 0; id < 100; id++) {
        sql.execute("INSERT INTO ORDERS VALUES (" + id + ", 'item " + id % 7 + "')");
      }
    }
    return database;
  }
}
