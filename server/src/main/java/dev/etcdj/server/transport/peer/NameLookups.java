package dev.etcdj.server.transport.peer;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;

/// Resolves host names without blocking the caller. Any thread.
///
/// Callers that ask for the same name share one lookup, so there is at most one thread per name of
/// a peer, and a name whose server does not respond delays no other name.
final class NameLookups {
  /// Blocks until it has all addresses of a name.
  @FunctionalInterface
  interface Resolver {
    InetAddress[] resolve(String host) throws UnknownHostException;
  }

  private static final Executor THREADS =
      Executors.newCachedThreadPool(Thread.ofPlatform().name("peer-resolve").daemon().factory());

  private final Resolver resolver;
  private final Map<String, CompletableFuture<List<InetAddress>>> running =
      new ConcurrentHashMap<>();

  NameLookups(Resolver resolver) {
    this.resolver = resolver;
  }

  /// The addresses of `host`, at least one, in the order in which to try them.
  CompletableFuture<List<InetAddress>> addressesOf(String host) {
    try {
      return CompletableFuture.completedFuture(List.of(InetAddress.ofLiteral(host)));
    } catch (IllegalArgumentException notAnAddress) {
      CompletableFuture<List<InetAddress>> lookup = new CompletableFuture<>();
      CompletableFuture<List<InetAddress>> shared = running.putIfAbsent(host, lookup);
      if (shared != null) {
        return shared;
      }
      THREADS.execute(() -> resolve(host, lookup));
      return lookup;
    }
  }

  private void resolve(String host, CompletableFuture<List<InetAddress>> lookup) {
    try {
      List<InetAddress> addresses = List.of(resolver.resolve(host));
      running.remove(host, lookup);
      lookup.complete(addresses);
    } catch (UnknownHostException | RuntimeException failure) {
      running.remove(host, lookup);
      lookup.completeExceptionally(new UnknownHostException("lookup " + host + ": no such host"));
    }
  }
}
