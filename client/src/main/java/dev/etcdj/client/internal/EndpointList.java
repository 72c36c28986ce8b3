package dev.etcdj.client.internal;

import dev.etcdj.client.transport.Endpoint;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/// The endpoints of one gRPC channel, which its [EndpointResolver] reads. gRPC gives a resolver
/// only a target, so the open lists are registered by number.
///
/// Thread: safe. The resolver and the client's threads share the volatile fields.
final class EndpointList implements AutoCloseable {
  private static final AtomicLong IDS = new AtomicLong();
  private static final Map<Long, EndpointList> OPEN = new ConcurrentHashMap<>();

  private final long id = IDS.incrementAndGet();
  private final List<Endpoint> configured;
  private final AtomicLong chosenCluster = new AtomicLong();
  private volatile List<Endpoint> endpoints;
  private volatile int addresses;
  private volatile Runnable listener = () -> {};

  private EndpointList(List<Endpoint> configured) {
    this.configured = configured;
    this.endpoints = configured;
    this.addresses = configured.stream().mapToInt(endpoint -> endpoint.isLiteral() ? 1 : 2).sum();
  }

  static EndpointList open(List<Endpoint> configured) {
    EndpointList list = new EndpointList(configured);
    OPEN.put(list.id, list);
    return list;
  }

  /// Returns an empty list if that one is closed: a channel may go idle while it shuts down.
  static EndpointList find(long id) {
    return OPEN.getOrDefault(id, new EndpointList(List.of()));
  }

  long id() {
    return id;
  }

  /// See [ClusterChoice#CHOSEN].
  AtomicLong chosenCluster() {
    return chosenCluster;
  }

  List<Endpoint> endpoints() {
    return endpoints;
  }

  /// Replaces the endpoints that are used beside the configured ones.
  void setDiscovered(List<Endpoint> discovered) {
    List<Endpoint> all =
        Stream.concat(configured.stream(), discovered.stream()).distinct().toList();
    if (!all.equals(endpoints)) {
      endpoints = all;
      listener.run();
    }
  }

  void onChange(Runnable value) {
    listener = value;
  }

  /// Returns the number of addresses in the last lookup. Before the first, a name counts as two.
  int addresses() {
    return addresses;
  }

  void setAddresses(int count) {
    addresses = count;
  }

  @Override
  public void close() {
    OPEN.remove(id);
  }
}
