package dev.etcdj.server.membership.discovery;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.AuthGrpc;
import dev.etcdj.proto.etcdserverpb.AuthenticateRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchGrpc;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.proto.wire.Prefixes;
import dev.etcdj.proto.x509.ChainTrustManager;
import dev.etcdj.proto.x509.ChainVerifier;
import dev.etcdj.proto.x509.DiallingProvider;
import dev.etcdj.proto.x509.HandshakeLimits;
import dev.etcdj.proto.x509.Pem;
import dev.etcdj.proto.x509.SingleKeyManager;
import dev.etcdj.server.config.RegistryConfig;
import dev.etcdj.server.config.Urls;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.netty.channel.ChannelOption;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The few calls that are made to the etcd which holds the registry. One thread; blocks.
final class MemberRegistry implements AutoCloseable {
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
  private static final long WATCH_SECONDS = 10;

  /// gRPC's port for an endpoint that names none.
  private static final int DEFAULT_PORT = 443;

  private final RegistryConfig config;
  private final List<ManagedChannel> endpoints = new ArrayList<>();

  /// The one that answered last.
  private ManagedChannel current;

  private @Nullable Metadata credentials;

  /// @throws IOException when the files for TLS cannot be used
  MemberRegistry(RegistryConfig config) throws IOException {
    this(config, InetAddress::getAllByName);
  }

  MemberRegistry(RegistryConfig config, RegistryResolver.Lookup lookup) throws IOException {
    this.config = config;
    try {
      for (String endpoint : config.endpoints()) {
        endpoints.add(channel(endpoint, lookup));
      }
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
    current = endpoints.getLast();
  }

  @SuppressWarnings("deprecation") // The alternative registers a resolver for the whole JVM.
  private ManagedChannel channel(String endpoint, RegistryResolver.Lookup lookup)
      throws IOException {
    URI url = URI.create(endpoint.contains("://") ? endpoint : "http://" + endpoint);
    NettyChannelBuilder builder =
        NettyChannelBuilder.forTarget("registry")
            .nameResolverFactory(
                RegistryResolver.factory(Urls.host(url), Urls.port(url, DEFAULT_PORT), lookup))
            // This policy dials all addresses at once, so a dead one delays nothing.
            .defaultLoadBalancingPolicy("round_robin")
            .keepAliveTime(config.keepaliveNanos(), TimeUnit.NANOSECONDS)
            .keepAliveTimeout(config.keepaliveTimeoutNanos(), TimeUnit.NANOSECONDS)
            .withOption(
                ChannelOption.CONNECT_TIMEOUT_MILLIS,
                (int) TimeUnit.NANOSECONDS.toMillis(config.dialNanos()));
    RegistryConfig.Tls tls = config.tls();
    if (!tls.always() && !"https".equals(url.getScheme())) {
      return builder.usePlaintext().build();
    }
    HandshakeLimits.raise();
    // BoringSSL would refuse some certificates before the trust manager is asked.
    SslContextBuilder context =
        GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
            .sslContextProvider(DiallingProvider.INSTANCE);
    if (tls.certificate() != null && tls.key() != null) {
      context.keyManager(SingleKeyManager.read(tls.certificate(), tls.key()));
    }
    return builder.sslContext(context.trustManager(trustManager(tls)).build()).build();
  }

  private static ChainTrustManager trustManager(RegistryConfig.Tls tls) throws IOException {
    if (tls.trustsAll()) {
      return ChainTrustManager.skippingVerification();
    }
    return new ChainTrustManager(
        tls.ca() == null
            ? ChainVerifier.trustingSystem(InstantSource.system())
            : ChainVerifier.trusting(Pem.certificates(tls.ca()), InstantSource.system()));
  }

  /// What `key` holds.
  ///
  /// @throws StatusRuntimeException as the registry answers, or when no endpoint does
  RangeResponse get(String key) {
    RangeRequest request = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    return call(endpoint -> stub(KVGrpc.newBlockingStub(endpoint), endpoint).range(request));
  }

  /// All below `prefix`, which ends in a slash, the oldest first.
  RangeResponse list(String prefix) {
    RangeRequest request =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(prefix))
            .setRangeEnd(Prefixes.rangeEnd(ByteString.copyFromUtf8(prefix)))
            .setSortTarget(RangeRequest.SortTarget.CREATE)
            .setSortOrder(RangeRequest.SortOrder.ASCEND)
            .build();
    return call(endpoint -> stub(KVGrpc.newBlockingStub(endpoint), endpoint).range(request));
  }

  void put(String key, String value) {
    PutRequest request =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value))
            .build();
    var _ = call(endpoint -> stub(KVGrpc.newBlockingStub(endpoint), endpoint).put(request));
  }

  /// Waits until something below `prefix` has changed after `revision`, 10 seconds at most.
  void awaitChange(String prefix, long revision) {
    CompletableFuture<@Nullable Void> changed = new CompletableFuture<>();
    StreamObserver<WatchRequest> watch =
        authorized(WatchGrpc.newStub(current), current)
            .watch(
                new StreamObserver<>() {
                  @Override
                  public void onNext(WatchResponse response) {
                    if (response.getEventsCount() > 0) {
                      changed.complete(null);
                    }
                  }

                  /// Nothing can be said then: whoever waits looks for himself when time is up.
                  @Override
                  public void onError(Throwable failure) {}

                  @Override
                  public void onCompleted() {}
                });
    watch.onNext(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(prefix))
                    .setRangeEnd(Prefixes.rangeEnd(ByteString.copyFromUtf8(prefix)))
                    .setStartRevision(revision + 1))
            .build());
    var _ = changed.completeOnTimeout(null, WATCH_SECONDS, TimeUnit.SECONDS).join();
    watch.onCompleted();
  }

  /// Asks one endpoint after the other, until one answers. For the last one it waits.
  private <R> R call(Function<ManagedChannel, R> request) {
    for (ManagedChannel endpoint : endpoints) {
      try {
        R answer = request.apply(endpoint);
        current = endpoint;
        return answer;
      } catch (StatusRuntimeException e) {
        credentials = null;
        if (endpoint.equals(endpoints.getLast()) || !isUnanswered(e)) {
          throw e;
        }
      }
    }
    throw new IllegalStateException("no endpoints");
  }

  /// Whether another endpoint, or a later attempt, may do better.
  static boolean isUnanswered(StatusRuntimeException failure) {
    Status.Code code = failure.getStatus().getCode();
    return code == Status.Code.UNAVAILABLE || code == Status.Code.DEADLINE_EXCEEDED;
  }

  private <S extends AbstractStub<S>> S stub(S stub, ManagedChannel endpoint) {
    return authorized(limited(stub, endpoint), endpoint);
  }

  private <S extends AbstractStub<S>> S limited(S stub, ManagedChannel endpoint) {
    S timed = stub.withDeadlineAfter(config.requestNanos(), TimeUnit.NANOSECONDS);
    return endpoint.equals(endpoints.getLast()) ? timed.withWaitForReady() : timed;
  }

  private <S extends AbstractStub<S>> S authorized(S stub, ManagedChannel endpoint) {
    return config.user().isEmpty()
        ? stub
        : stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(credentials(endpoint)));
  }

  private Metadata credentials(ManagedChannel endpoint) {
    Metadata known = credentials;
    if (known == null) {
      AuthenticateRequest login =
          AuthenticateRequest.newBuilder()
              .setName(config.user())
              .setPassword(config.password())
              .build();
      known = new Metadata();
      known.put(
          TOKEN,
          limited(AuthGrpc.newBlockingStub(endpoint), endpoint).authenticate(login).getToken());
      credentials = known;
    }
    return known;
  }

  @Override
  public void close() {
    endpoints.forEach(ManagedChannel::shutdownNow);
  }
}
