package io.commitbridge.internal.spark.history;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.Test;

class HistoryTest {
  private final History history = new History();
  private final Object session = new Object();
  private final WriteAuthor author = new WriteAuthor(session, null);

  private void finish(String id, WriteAuthor writer, long queryId) {
    history.add(new FinishedJob(writer, new Path("s3a://lake/t"), id, false, queryId, 0));
  }

  private List<String> before(long queryId, long startMs) {
    return history.jobsBefore(author, queryId, startMs).stream().map(job -> job.id)
        .collect(Collectors.toList());
  }

  @Test
  void anotherSessionOrStreamIsAnotherWriter() {
    finish("own", new WriteAuthor(session, null), 1);
    finish("of a session", new WriteAuthor(new Object(), null), 2);
    finish("of a stream", new WriteAuthor(session, "query"), 3);
    assertEquals(Collections.singletonList("own"), before(4, Long.MAX_VALUE));
  }

  @Test
  void jobThatEndsDuringAStatementCountsOnlyIfItIsPartOfThatStatement() {
    finish("of another thread", author, 1);
    finish("of the same multi-insert", author, 2);
    assertEquals(Collections.singletonList("of the same multi-insert"), before(2, 0));
  }

  @Test
  void fullHistoryForgetsItsOldestJob() {
    for (int i = 0; i <= History.MAX_ENTRIES; i++) {
      finish("job " + i, author, i);
    }
    assertEquals(History.MAX_ENTRIES, before(-1, Long.MAX_VALUE).size());
    assertEquals("job 1", before(-1, Long.MAX_VALUE).get(0));
  }
}
