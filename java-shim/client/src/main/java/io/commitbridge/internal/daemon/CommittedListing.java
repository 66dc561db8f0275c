package io.commitbridge.internal.daemon;

import io.commitbridge.internal.engine.DataFiles;
import io.commitbridge.proto.v1.CommittedFile;
import io.commitbridge.proto.v1.ListCommittedFilesRequest;
import io.commitbridge.proto.v1.ListCommittedFilesResponse;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;

/** Collects one try of ListCommittedFiles. The files of a try that fails are never returned. */
final class CommittedListing
    implements ClientResponseObserver<ListCommittedFilesRequest, ListCommittedFilesResponse> {
  final CompletableFuture<CommittedFiles> result = new CompletableFuture<>();
  private final List<Path> directories;
  private final Map<Path, List<FileStatus>> files = new HashMap<>();
  private ClientCallStreamObserver<?> started;
  private ListCommittedFilesResponse header;

  CommittedListing(List<Path> directories) {
    this.directories = directories;
    directories.forEach(directory -> files.put(directory, new ArrayList<>()));
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<ListCommittedFilesRequest> call) {
    started = call;
    result.whenComplete((value, error) -> {
      if (result.isCancelled()) {
        call.cancel("The caller cancelled the call", null);
      }
    });
  }

  /** Ends the try with an error of this side. */
  void giveUp(Throwable error) {
    result.completeExceptionally(error);
    started.cancel("The daemon does not respond", null);
  }

  @Override
  public void onNext(ListCommittedFilesResponse message) {
    header = header == null ? message : header;
    message.getUnservedDirectoriesList().forEach(index -> files.remove(directories.get(index)));
    for (CommittedFile file : message.getFilesList()) {
      if (!DataFiles.isData(file.getPath())) {
        continue;
      }
      Path directory = directories.get(file.getDirectory());
      // Path(parent, child) would take a colon in the file's name for the end of a scheme. The
      // empty authority gives file:///, as in Hadoop's listings and so in input_file_name().
      URI uri = directory.toUri();
      Path path = new Path(uri.getScheme(), Objects.toString(uri.getAuthority(), ""),
          uri.getPath() + "/" + file.getPath());
      long modifiedMs =
          file.getModifyTime().getSeconds() * 1000 + file.getModifyTime().getNanos() / 1_000_000;
      files.get(directory).add(new FileStatus(file.getSizeBytes(), false, 1, 0, modifiedMs, path));
    }
  }

  @Override
  public void onError(Throwable error) {
    result.completeExceptionally(error);
  }

  @Override
  public void onCompleted() {
    // Spark reads files of equal size in the order of the listing, which object stores sort.
    files.values().forEach(list -> list.sort(null));
    result.complete(new CommittedFiles(
        files, header == null ? ListCommittedFilesResponse.getDefaultInstance() : header));
  }
}
