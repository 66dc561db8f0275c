package io.commitbridge.it.differential;

import java.util.function.Consumer;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.LogEvent;
import org.apache.logging.log4j.core.LoggerContext;
import org.apache.logging.log4j.core.appender.AbstractAppender;
import org.apache.logging.log4j.core.config.LoggerConfig;
import org.apache.logging.log4j.core.config.Property;

/** Receives what Commitbridge's jar logs in this JVM, until it is closed. */
final class JarLog extends AbstractAppender implements AutoCloseable {
  private static final String LOGGER = "io.commitbridge";

  private final LoggerContext context = LoggerContext.getContext(false);
  private final Consumer<String> lines;

  JarLog(Consumer<String> lines) {
    this(LOGGER, lines);
  }

  /** Receives the lines of another logger instead. */
  JarLog(String name, Consumer<String> lines) {
    super(name, null, null, true, Property.EMPTY_ARRAY);
    this.lines = lines;
    start();
    LoggerConfig logger = new LoggerConfig(name, Level.INFO, false);
    logger.addAppender(this, Level.INFO, null);
    context.getConfiguration().addLogger(name, logger);
    context.updateLoggers();
  }

  @Override
  public synchronized void append(LogEvent event) {
    lines.accept(event.getLevel() + " " + event.getMessage().getFormattedMessage());
  }

  @Override
  public void close() {
    context.getConfiguration().removeLogger(getName());
    context.updateLoggers();
  }
}
