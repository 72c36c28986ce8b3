package dev.etcdj.etcdctl.ui;

import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.doctor.CommandLines;
import dev.etcdj.etcdctl.inspect.ClusterInspector;
import dev.etcdj.etcdctl.text.ErrorText;
import dev.etcdj.etcdctl.top.Rankings;
import dev.etcdj.proto.etcdjpb.TopRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.text.SafeText;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/// All that the page can read. The routes are private to the page, and may change with it.
/// Thread: safe.
final class UiRoutes {
  /// The ages are a little below the page's intervals, so that a single tab always gets new data.
  private static final Duration CLUSTER_AGE = Duration.ofMillis(1_800);

  private static final Duration REPORT_AGE = Duration.ofMillis(4_500);
  private static final Duration HOUR_AGE = Duration.ofMillis(9_500);

  /// Examinations only take turns. The page repeats one when a member's health changes, and must
  /// not get the findings from before that.
  private static final Duration FINDINGS_AGE = Duration.ZERO;

  private static final List<TopRequest.Order> ORDERS =
      List.of(TopRequest.Order.REQUESTS, TopRequest.Order.BYTES);

  private final ResponseCache cache = new ResponseCache(System::nanoTime);
  private final ClusterPanel members;
  private final InspectPanels reports;
  private final HourPanel hour;

  UiRoutes(ClusterInspector cluster, CommandLines commands) {
    members = new ClusterPanel(cluster);
    reports = new InspectPanels(cluster, commands);
    hour = new HourPanel(cluster, commands);
  }

  /// Reads from the members, and blocks until they respond or the calls time out.
  UiResponse serve(UiQuery query) {
    return switch (query.path()) {
      case "/api/cluster" -> shared(query, CLUSTER_AGE, members::read);
      case "/api/findings" -> shared(query, FINDINGS_AGE, reports::findings);
      case "/api/hour" -> shared(query, HOUR_AGE, hour::read);
      case "/api/past" ->
          respond(
              () ->
                  hour.top(
                      query.time(),
                      query.choice("by", List.of(Rankings.By.values())),
                      query.choice("order", ORDERS)));
      case "/api/slow" -> shared(query, REPORT_AGE, reports::slowRequests);
      case "/api/quotas" -> shared(query, REPORT_AGE, reports::quotas);
      case "/api/usage" ->
          shared(query, REPORT_AGE, () -> reports.usage(query.key("prefix"), query.separators()));
      case "/api/scan" ->
          shared(
              query,
              REPORT_AGE,
              () -> reports.scan(members.keySource(), query.key("prefix"), query.separators()));
      case "/api/top" ->
          shared(
              query,
              REPORT_AGE,
              () ->
                  reports.top(
                      query.choice("by", List.of(Rankings.By.values())),
                      query.choice("order", ORDERS)));
      case "/api/keys" ->
          respond(
              () ->
                  keys()
                      .list(
                          query.key("prefix"),
                          query.separators(),
                          query.key("start"),
                          query.revision()));
      case "/api/versions" -> respond(() -> keys().versions(query.key("key"), query.revision()));
      case "/api/value" -> respond(() -> value(query));
      default -> UiResponse.error(HttpResponseStatus.NOT_FOUND, "there is no such route");
    };
  }

  private ValueView value(UiQuery query) {
    ByteString key = query.key("key");
    ValueView.Notation notation = query.choice("notation", List.of(ValueView.Notation.values()));
    boolean reveal = query.text("reveal").equals("true");
    return ValueView.of(key, keys().value(key, query.revision()), notation, reveal);
  }

  private KeyBrowser keys() {
    return new KeyBrowser(members.keySource());
  }

  private UiResponse shared(UiQuery query, Duration maxAge, Supplier<Object> read) {
    return cache.get(query, maxAge, () -> respond(read));
  }

  private static UiResponse respond(Supplier<Object> read) {
    try {
      return UiResponse.json(read.get());
    } catch (IllegalArgumentException e) {
      return UiResponse.error(HttpResponseStatus.BAD_REQUEST, String.valueOf(e.getMessage()));
    } catch (EtcdException e) {
      return UiResponse.error(status(e), SafeText.of(ErrorText.of(e)));
    } catch (Failure e) {
      return UiResponse.error(HttpResponseStatus.BAD_GATEWAY, e.text());
    }
  }

  private static HttpResponseStatus status(EtcdException error) {
    if (error.text().endsWith(RpcError.PERMISSION_DENIED.text())
        || error.text().endsWith(RpcError.USER_EMPTY.text())) {
      return HttpResponseStatus.FORBIDDEN;
    }
    return switch (error.code()) {
      case PERMISSION_DENIED -> HttpResponseStatus.FORBIDDEN;
      case UNIMPLEMENTED -> HttpResponseStatus.NOT_IMPLEMENTED;
      case INVALID_ARGUMENT, OUT_OF_RANGE -> HttpResponseStatus.BAD_REQUEST;
      default -> HttpResponseStatus.BAD_GATEWAY;
    };
  }
}
