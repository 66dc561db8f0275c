package io.commitbridge.it.statements;

import java.util.List;
import org.apache.spark.sql.SparkSession;

/** A statement, the table that it finds, and the statements that another session may run. */
public final class Scenario {
  /** One statement or several. */
  public interface Statement {
    void run(SparkSession session, Table table);
  }

  final Statement before;
  final Statement statement;
  final List<Statement> rivals;

  public Scenario(Statement before, Statement statement, List<Statement> rivals) {
    this.before = before;
    this.statement = statement;
    this.rivals = rivals;
  }
}
