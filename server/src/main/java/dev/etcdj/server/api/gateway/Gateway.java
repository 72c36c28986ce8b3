package dev.etcdj.server.api.gateway;

import dev.etcdj.core.pipeline.Operation;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.api.service.Services;
import dev.etcdj.server.transport.http.Route;
import dev.etcdj.server.transport.http.Router;
import io.grpc.ServerStreamTracer;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Serves the API as JSON by HTTP: `POST /v3/…`, for clients that have no gRPC. Any thread.
public final class Gateway {
  /// A request as gRPC takes it may be this much longer than what is proposed (LIM-2).
  private static final int OVERHEAD_BYTES = 512 << 10;

  private final Services services;
  private final int maxMessageBytes;
  private final ServerStreamTracer.Factory metrics;

  /// By path. Null until the first request: descriptors cost a start more than they are worth to
  /// members that nobody asks in JSON. Read by all event loops; two may make it, of equal content.
  private volatile @Nullable Map<String, GatewayMethod<?>> methods;

  /// @param maxRequestBytes of one proposal (LIM-1)
  /// @param metrics counts the calls together with those of gRPC
  public Gateway(Services services, int maxRequestBytes, ServerStreamTracer.Factory metrics) {
    this.metrics = metrics;
    this.services = services;
    this.maxMessageBytes = maxRequestBytes + OVERHEAD_BYTES;
  }

  /// Adds the paths. May be called for several ports.
  public void addTo(Router router) {
    Route route = new Route.Streamed(this::open);
    router.add("*", "/v3/", route);
    // The name of the API before it was finished.
    router.add("*", "/v3beta/", route);
  }

  private Route.Body open(Route.HttpExchange exchange, HttpRequest head) {
    String path = new QueryStringDecoder(head.uri()).path();
    String name = path.substring(path.indexOf('/', 1) + 1);
    GatewayMethod<?> method = methods().get(name);
    if (WebSocketExchange.isAskedFor(head) && head.method().equals(HttpMethod.GET)) {
      boolean unary = method == null || method.operation() instanceof UnaryOperation;
      return WebSocketExchange.open(
          exchange, head, 2 * maxMessageBytes, unary, socket -> open(socket, head, name, method));
    }
    if (method != null && !head.method().equals(HttpMethod.POST)) {
      return refuse(exchange, RpcError.Code.UNIMPLEMENTED, "Method Not Allowed");
    }
    return open(exchange, head, name, method);
  }

  private Route.Body open(
      Route.Exchange exchange, HttpRequest head, String name, @Nullable GatewayMethod<?> method) {
    if (method == null) {
      return GatewayRoutes.table().containsKey(name)
          ? refuse(exchange, RpcError.Code.UNIMPLEMENTED, "unknown method")
          : refuse(exchange, RpcError.Code.NOT_FOUND, "Not Found");
    }
    GatewayOrigin origin = new GatewayOrigin(head.headers(), exchange);
    GatewayMeter meter = new GatewayMeter(metrics, method.operation().name(), origin);
    return method.open(services, exchange, origin, meter);
  }

  private static Route.Body refuse(Route.Exchange exchange, RpcError.Code code, String text) {
    return exchange.discardThen(GatewayErrors.reply(new EtcdException(code, text)));
  }

  private Map<String, GatewayMethod<?>> methods() {
    Map<String, GatewayMethod<?>> known = methods;
    if (known == null) {
      known = table();
      methods = known;
    }
    return known;
  }

  private Map<String, GatewayMethod<?>> table() {

    Map<String, GatewayMethod<?>> table = new HashMap<>();
    GatewayRoutes.table()
        .forEach(
            (path, name) -> {
              Operation<?> operation = services.operations().find(name);
              if (operation != null) {
                table.put(path, GatewayMethod.of(operation, maxMessageBytes));
              }
            });
    return Map.copyOf(table);
  }
}
