package io.commitbridge.internal.daemon;

import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.io.UncheckedIOException;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;

/** One try of a call of several messages, which go as fast as the daemon takes them. */
final class MessageStream<Q, R> implements ClientResponseObserver<Q, R> {
  private final Iterator<Q> messages;
  private final CompletableFuture<R> result = new CompletableFuture<>();
  private ClientCallStreamObserver<Q> requests;
  private R response;
  private boolean halfClosed;
  private int sent;

  MessageStream(Iterable<Q> messages) {
    this.messages = messages.iterator();
  }

  /** Hands this to the stub's method. */
  Future<R> send(Consumer<MessageStream<Q, R>> call) {
    call.accept(this);
    return result;
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<Q> requestStream) {
    requests = requestStream;
    requests.setOnReadyHandler(this::push);
    result.whenComplete((value, error) -> {
      if (result.isCancelled()) {
        cancel();
      }
    });
  }

  /** Returns how many messages the transport has taken. */
  synchronized int sent() {
    return sent;
  }

  /** Ends the try with a failure that this side detected. */
  void fail(RuntimeException cause) {
    if (result.completeExceptionally(cause)) {
      cancel();
    }
  }

  /** By any thread, and a call takes one at a time. */
  private synchronized void cancel() {
    requests.cancel("The caller cancelled the call", null);
  }

  private synchronized void push() {
    if (result.isDone()) {
      return;
    }
    try {
      while (requests.isReady() && messages.hasNext()) {
        requests.onNext(messages.next());
        sent++;
      }
    } catch (UncheckedIOException e) {
      fail(e);
      return;
    }
    if (!messages.hasNext() && !halfClosed) {
      halfClosed = true;
      requests.onCompleted();
    }
  }

  @Override
  public void onNext(R value) {
    response = value;
  }

  @Override
  public void onError(Throwable error) {
    result.completeExceptionally(error);
  }

  @Override
  public void onCompleted() {
    result.complete(response);
  }
}
