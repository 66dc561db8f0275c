package io.commitbridge.internal.daemon;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.AdminServiceGrpc;
import io.commitbridge.proto.v1.GetServerInfoRequest;
import io.commitbridge.proto.v1.GetServerInfoResponse;
import io.commitbridge.testing.Answers;
import io.commitbridge.testing.Fixture;
import io.commitbridge.testing.LoggedLines;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.unix.DomainSocketAddress;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(value = OS.LINUX, disabledReason = "The jar supports unix sockets only on Linux.")
class UnixSocketTest extends Fixture {
  private EventLoopGroup threads;
  private Server server;
  private String endpoint;

  @BeforeEach
  void listen(@TempDir Path folder) throws IOException {
    Path socket = folder.resolve("commitbridge.sock");
    endpoint = "unix://" + socket;
    threads = new EpollEventLoopGroup(1);
    server = NettyServerBuilder.forAddress(new DomainSocketAddress(socket.toFile()))
        .channelType(EpollServerDomainSocketChannel.class)
        .bossEventLoopGroup(threads).workerEventLoopGroup(threads)
        .addService(new AdminServiceGrpc.AdminServiceImplBase() {
          @Override
          public void getServerInfo(
              GetServerInfoRequest request, StreamObserver<GetServerInfoResponse> response) {
            response.onError(Answers.error(Status.Code.INTERNAL, "REACHED", 0));
          }
        }).build().start();
  }

  @AfterEach
  void close() throws InterruptedException {
    server.shutdownNow().awaitTermination();
    threads.shutdownGracefully();
  }

  private void requireReached() {
    CommitbridgeException e = assertThrows(
        CommitbridgeException.class, () -> committer(task(0, 0)).setupJob(job()));
    assertTrue(e.getMessage().contains("REACHED"), e.getMessage());
  }

  @Test
  void connectionsLogNothing() throws Exception {
    // Netty takes its logger at the first connection, of whichever kind.
    committer(task(0, 0)).setupJob(job());
    conf.set(ConfKeys.ENDPOINTS, endpoint);
    assertEquals(Collections.emptyList(), LoggedLines.of(this::requireReached));
  }

  @Test
  void tlsIsForTcpOnly() {
    conf.set(ConfKeys.ENDPOINTS, endpoint);
    conf.set(ConfKeys.TLS_ENABLED, "true");
    requireReached();
  }
}
