package io.commitbridge.internal.store;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.daemon.DaemonClient;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.proto.v1.CheckStoreRequest;
import io.commitbridge.proto.v1.CheckStoreResponse;
import io.commitbridge.proto.v1.StoreVerdict;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import org.apache.hadoop.fs.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Looks for the objects that the daemon names, and remembers the daemon's verdict. */
final class StoreCheck {
  private static final Logger LOG = LoggerFactory.getLogger(StoreCheck.class);
  /** A check needs four calls at most, unless its witnesses are deleted meanwhile. */
  private static final int MAX_CALLS = 10;
  /** One slow response must not end the checks, but a JVM without a route must not always wait. */
  private static final int MAX_TIMEOUTS = 3;
  private static final Map<String, Integer> TIMEOUTS = new ConcurrentHashMap<>();
  private static final Map<String, CheckStoreResponse> VERDICTS = new ConcurrentHashMap<>();
  private static final Set<String> WARNED = ConcurrentHashMap.newKeySet();

  private final DaemonClient client;
  private final Connector connector;
  private final boolean readOnly;
  private final String store;

  StoreCheck(DaemonClient client, Settings settings, Connector connector, boolean readOnly) {
    this.client = client;
    this.connector = connector;
    this.readOnly = readOnly;
    store = Settings.shortHash(settings.connectionKey() + "\n" + connector.address());
  }

  CheckStoreResponse of(Path directory) throws IOException {
    // A writer can get more evidence than a reader, so they share only a proof.
    String role = readOnly ? " reader" : " writer";
    String ofDirectory = store + " " + directory;
    for (String key : Arrays.asList(store, store + role, ofDirectory, ofDirectory + role)) {
      if (VERDICTS.containsKey(key)) {
        return VERDICTS.get(key);
      }
    }
    CheckStoreResponse result = ask(directory);
    StoreVerdict verdict = result.getVerdict();
    String key = result.getCoversBucket() ? store : ofDirectory;
    if (verdict == StoreVerdict.STORE_VERDICT_SAME) {
      VERDICTS.put(key, result);
      return result;
    }
    boolean differs = verdict == StoreVerdict.STORE_VERDICT_DIFFERENT;
    // A refused write is checked again, because an operator may have corrected the daemon.
    if (verdict == StoreVerdict.STORE_VERDICT_UNKNOWN || differs && readOnly) {
      VERDICTS.put(key + role, result);
    }
    if (differs && readOnly) {
      LOG.warn("Reads of {} are not consistent, because the application and the daemon use"
          + " different stores: {}", directory, result.getExplanation());
    } else if (!differs && !readOnly && WARNED.add(store)) {
      LOG.warn("Could not verify that the application and the daemon use the same store for {}:"
          + " {}. Make sure that their endpoints match", directory, result.getExplanation());
    }
    return result;
  }

  private CheckStoreResponse ask(Path directory) throws IOException {
    CheckStoreRequest.Builder request =
        CheckStoreRequest.newBuilder().setDirectory(directory.toString()).setReadOnly(readOnly);
    try {
      for (int calls = 0; calls < MAX_CALLS; calls++) {
        CheckStoreResponse response = client.checkStore(request.build());
        String key = response.getWitnessKey();
        if (key.isEmpty()) {
          return response;
        }
        request.setWitnessKey(key).setSighting(connector.lookFor(key));
      }
    } catch (TimeoutException e) {
      CheckStoreResponse result =
          unknown("the store did not respond within " + ConfKeys.CONNECT_TIMEOUT);
      return readOnly || TIMEOUTS.merge(store, 1, Integer::sum) >= MAX_TIMEOUTS
          ? result : result.toBuilder().setVerdict(StoreVerdict.STORE_VERDICT_UNDECIDED).build();
    }
    throw new CommitbridgeException("CONCURRENT_OPERATION", "Could not check the store of "
        + directory + ", because each test object vanished. Check that all daemons in "
        + ConfKeys.ENDPOINTS + " use the same store, and try again");
  }

  private static CheckStoreResponse unknown(String explanation) {
    return CheckStoreResponse.newBuilder().setVerdict(StoreVerdict.STORE_VERDICT_UNKNOWN)
        .setExplanation(explanation).setCoversBucket(true).build();
  }
}
