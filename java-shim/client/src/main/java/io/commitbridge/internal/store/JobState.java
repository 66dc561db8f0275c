package io.commitbridge.internal.store;

import com.google.common.hash.Hashing;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.Timestamp;
import io.commitbridge.internal.engine.DataFiles;
import io.commitbridge.internal.engine.Place;
import io.commitbridge.proto.v1.UnfinishedJob;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.Inflater;
import java.util.zip.InflaterInputStream;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.LocatedFileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RemoteIterator;

/**
 * Finds the unfinished jobs of some directories through the application's connector, for a reader
 * that has no daemon. It corrects nothing. docs/internals/protocol.md describes the records.
 */
final class JobState {
  private static final Pattern RECORD = Pattern.compile("(.+)\\.([0-9]+)\\.[0-9a-f]{12}");
  private static final int MAX_AREA_DEPTH = 15;
  private static final long DATE_TOLERANCE_MS = 2_000;

  private final Configuration conf;
  private final Map<Place, Path> directories = new HashMap<>();
  private final Set<String> areas = new HashSet<>();
  /** The dates of the files in each directory that was looked at, by their names. */
  private final Map<Path, Map<String, Long>> listed = new HashMap<>();

  JobState(Collection<Path> directories, Configuration conf) {
    this.conf = conf;
    for (Path directory : directories) {
      this.directories.put(Place.of(directory), directory);
      areas.add(areaOf(directory));
    }
  }

  /** Leaves out the bucket, which may have several names. */
  private static String areaOf(Path directory) {
    return Arrays.stream(directory.toUri().getPath().split("/")).filter(name -> !name.isEmpty())
        .limit(MAX_AREA_DEPTH).map(name -> Hashing.sha256()
            .hashString(name, StandardCharsets.UTF_8).toString().substring(0, 4))
        .collect(Collectors.joining());
  }

  /** A job stays in the queue until it has ended, so an idle staging root costs one listing. */
  List<UnfinishedJob> unfinishedIn(Path staging) throws IOException {
    FileSystem fs = staging.getFileSystem(conf);
    Map<String, Long> renewals = new HashMap<>();
    for (FileStatus entry : filesBelow(fs, new Path(staging, ".queue"))) {
      renewals.merge(entry.getPath().getParent().getName(), entry.getModificationTime(), Math::max);
    }
    renewals.keySet().removeIf(name -> name.startsWith("."));
    List<UnfinishedJob> jobs = new ArrayList<>();
    if (renewals.isEmpty()) {
      return jobs;
    }
    for (FileStatus record : filesBelow(fs, new Path(staging, ".changes"))) {
      Matcher name = RECORD.matcher(record.getPath().getName());
      String area = record.getPath().getParent().getName().replaceFirst("^in-(.{4})?", "");
      if (!name.matches() || !renewals.containsKey(name.group(1))
          || areas.stream().noneMatch(own -> own.startsWith(area) || area.startsWith(own))) {
        continue;
      }
      String token = name.group(1);
      String outcome =
          outcomeOf(fs, new Path(staging, token + "/" + name.group(2) + "/outcome.json"));
      if (!outcome.equals("done") && !outcome.equals("rolled-back")
          && isPartlyVisible(fs, record, outcome.equals("published"))) {
        jobs.add(UnfinishedJob.newBuilder().setToken(token).setPartlyVisible(true)
            .setRenewTime(Timestamp.newBuilder().setSeconds(renewals.get(token) / 1000))
            .setRepairCommand("`commitbridge jobs repair " + token + " "
                + directories.values().iterator().next() + "`").build());
      }
    }
    return jobs;
  }

  private boolean isPartlyVisible(FileSystem fs, FileStatus record, boolean isPublished)
      throws IOException {
    Set<String> added = new HashSet<>();
    Set<String> removed = new HashSet<>();
    read(fs, record.getPath(), line -> {
      if (line.has("add") || line.has("remove")) {
        (line.has("add") ? added : removed)
            .add(line.get(line.has("add") ? "add" : "remove").getAsString());
      }
    });
    int visible = 0;
    for (String uri : isPublished ? removed : added) {
      long dateMs = dateOf(uri);
      boolean isOverwritten = added.contains(uri) && removed.contains(uri);
      boolean isNew = dateMs >= record.getModificationTime() - DATE_TOLERANCE_MS;
      visible += dateMs >= 0 && (!isOverwritten || isNew && !isPublished) ? 1 : 0;
    }
    return visible > 0 && (visible < added.size() || !removed.isEmpty());
  }

  /** Returns -1 unless this is a data file in the directories, and exists. */
  private long dateOf(String uri) throws IOException {
    Place file = Place.of(new Path(uri));
    Place holder = file.nearestIn(directories.keySet());
    if (holder == null || !DataFiles.isData(file.below(holder))) {
      return -1;
    }
    Path path = new Path(directories.get(holder) + "/" + file.below(holder));
    Map<String, Long> dates = listed.get(path.getParent());
    if (dates == null) {
      dates = new HashMap<>();
      for (FileStatus each : children(path.getFileSystem(conf), path.getParent())) {
        dates.put(each.getPath().getName(), each.getModificationTime());
      }
      listed.put(path.getParent(), dates);
    }
    return dates.getOrDefault(path.getName(), -1L);
  }

  private static String outcomeOf(FileSystem fs, Path outcome) throws IOException {
    StringBuilder found = new StringBuilder();
    read(fs, outcome, line -> found.append(line.get("outcome").getAsString()));
    return found.toString();
  }

  /** A record that does not exist has no lines. */
  private static void read(FileSystem fs, Path record, Consumer<JsonObject> visit)
      throws IOException {
    try (InputStream in = fs.open(record)) {
      read(in, visit);
    } catch (FileNotFoundException e) {
      return;
    }
  }

  private static void read(InputStream in, Consumer<JsonObject> visit) throws IOException {
    BufferedReader lines = new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8));
    for (String text = lines.readLine(); text != null; text = lines.readLine()) {
      JsonObject line = JsonParser.parseString(text).getAsJsonObject();
      if (!line.has("deflated")) {
        visit.accept(line);
        continue;
      }
      byte[] block = Base64.getDecoder().decode(line.get("deflated").getAsString());
      Inflater inflater = new Inflater(true);
      try {
        read(new InflaterInputStream(new ByteArrayInputStream(block), inflater), visit);
      } finally {
        inflater.end();
      }
    }
  }

  /** Hadoop's recursive listing of a disk fails if an entry is deleted meanwhile. */
  private static List<FileStatus> filesBelow(FileSystem fs, Path directory) throws IOException {
    List<FileStatus> files = new ArrayList<>();
    if (Place.of(directory).hasScheme("s3")) {
      try {
        for (RemoteIterator<LocatedFileStatus> it = fs.listFiles(directory, true); it.hasNext(); ) {
          files.add(it.next());
        }
        return files;
      } catch (FileNotFoundException e) {
        return files;
      }
    }
    for (FileStatus child : children(fs, directory)) {
      files.addAll(child.isFile() ? Arrays.asList(child) : filesBelow(fs, child.getPath()));
    }
    return files;
  }

  static FileStatus[] children(FileSystem fs, Path directory) throws IOException {
    try {
      return fs.listStatus(directory);
    } catch (FileNotFoundException e) {
      return new FileStatus[0];
    }
  }
}
