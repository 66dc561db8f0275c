package io.commitbridge.internal.daemon;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** The token file, as people save it. */
class BearerTokenTest {
  private static String read(String text) throws IOException {
    return BearerToken.tokenIn(text.getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void marksLineEndsAndSpacesAroundItAreNoPartOfIt() throws IOException {
    assertEquals("a-token", read("a-token"));
    assertEquals("a-token", read("\ufeff\ta-token \r\n\r\n"));
  }

  @Test
  void anEmptyFileIsRefused() {
    assertEquals("it is empty", assertThrows(IOException.class, () -> read("\n")).getMessage());
  }

  @Test
  void utf16IsRefused() {
    byte[] content = "a-token".getBytes(StandardCharsets.UTF_16);
    assertThrows(IOException.class, () -> BearerToken.tokenIn(content));
  }

  @Test
  void moreThanTheTokenIsRefused() {
    for (String text : new String[] {"alice a-token", "a-token\nb-token", "a-\u200btoken"}) {
      IOException e = assertThrows(IOException.class, () -> read(text));
      assertEquals("it must contain only the token, without a name, spaces or invisible characters"
          + ". Save the file as UTF-8",
          e.getMessage());
    }
  }
}
