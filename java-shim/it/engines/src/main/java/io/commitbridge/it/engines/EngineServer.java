package io.commitbridge.it.engines;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Properties;
import org.apache.hadoop.mapred.JobConf;

/**
 * Runs the tests' jobs in one JVM, because loading an engine takes longer than a job. A request's
 * path names the engine, and its body lists the job's Hadoop settings as properties. The response
 * is empty if the job succeeded, and has the stack trace if the job failed.
 */
public final class EngineServer {
  private EngineServer() {}

  public static void main(String[] args) throws IOException {
    InetSocketAddress address =
        new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(args[0]));
    HttpServer server = HttpServer.create(address, 0);
    server.createContext("/", EngineServer::handle);
    server.start();
    System.out.println("EngineServer is listening");
  }

  private static void handle(HttpExchange exchange) throws IOException {
    Properties settings = new Properties();
    settings.load(exchange.getRequestBody());
    StringWriter failure = new StringWriter();
    try {
      run(exchange.getRequestURI().getPath().substring(1), settings);
    } catch (Exception | LinkageError e) {
      e.printStackTrace(new PrintWriter(failure));
    }
    exchange.sendResponseHeaders(200, 0);
    exchange.getResponseBody().write(failure.toString().getBytes(StandardCharsets.UTF_8));
    exchange.close();
  }

  private static void run(String engine, Properties settings) throws Exception {
    JobConf conf = new JobConf();
    settings.stringPropertyNames().forEach(key -> conf.set(key, settings.getProperty(key)));
    switch (engine) {
      case "flink":
        FlinkJob.run(conf);
        break;
      case "tez":
        TezJob.run(conf);
        break;
      case "pig":
        PigJob.run(settings);
        break;
      default:
        throw new IllegalArgumentException("Unknown engine: " + engine);
    }
  }
}
