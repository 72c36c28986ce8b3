package dev.etcdj.etcdctl.doctor;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.etcdctl.doctor.MemberCheckup.Detail;
import dev.etcdj.etcdctl.doctor.MemberCheckup.Probes;
import dev.etcdj.etcdctl.doctor.MemberCheckup.Sample;
import dev.etcdj.etcdctl.history.MemberHistory;
import dev.etcdj.etcdctl.inspect.MemberInspector;
import dev.etcdj.etcdctl.inspect.MetricsPage;
import dev.etcdj.etcdctl.inspect.Reply;
import dev.etcdj.proto.etcdjpb.CertificateInfo;
import dev.etcdj.proto.etcdjpb.TopRequest.Group;
import dev.etcdj.proto.etcdjpb.TopRequest.Order;
import dev.etcdj.proto.etcdjpb.TopResponse;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.MemberListRequest;
import dev.etcdj.proto.etcdserverpb.MemberListResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/// Takes the readings of one member. Each member has its own reader and thread, so that one that
/// does not respond delays no other.
final class CheckupReader {
  private static final Duration PROBE_PAUSE = Duration.ofMillis(250);
  private static final Duration MIN_PROBE_TIMEOUT = Duration.ofMillis(1_500);
  private static final int LISTED = 10;
  private static final int USAGE_DEPTH = 3;
  private static final int USAGE_LIMIT = 100;

  private final MemberInspector member;
  private final Map<Detail<?>, Message> details = new ConcurrentHashMap<>();
  private final Map<Detail<?>, Reply<?>> failures = new ConcurrentHashMap<>();
  private String metricsText = "";

  CheckupReader(MemberInspector member) {
    this.member = member;
  }

  /// Takes two samples, `window` apart, and then the details.
  MemberCheckup read(Duration window) {
    Sample first = sample();
    if (!first.responded()) {
      return checkup(first, first, Probes.NONE);
    }
    Probes probes = probe(window);
    Sample last = sample();
    if (last.status() != null) {
      List.of(
              start(Detail.MEMBERS, this::memberList),
              start(Detail.BACKUP, member::backup),
              start(Detail.QUOTAS, member::quotas),
              start(
                  Detail.TRAFFIC,
                  () -> MemberHistory.currentTraffic(member.history().getPeriodsList())),
              start(Detail.WATCHES, () -> member.watchStreams(LISTED)),
              start(Detail.CLIENTS_BY_REQUESTS, () -> top(Group.CLIENT, Order.REQUESTS)),
              start(Detail.CLIENTS_BY_BYTES, () -> top(Group.CLIENT, Order.BYTES)),
              start(Detail.KEYS_BY_REQUESTS, () -> top(Group.KEY, Order.REQUESTS)),
              start(Detail.PREFIXES_BY_BYTES, () -> top(Group.PREFIX, Order.BYTES)))
          .forEach(CompletableFuture::join);
      // The request goes through the Raft log, so it would wait where nothing commits.
      if (probes.committed() > 0 && probes.timedOut() == 0) {
        fetch(Detail.AUTH, member::authStatus);
      }
      if (!details.containsKey(Detail.DESCRIPTION)) {
        member.serverCertificate().ifPresent(this::addCertificate);
      }
    }
    return checkup(first, last, probes);
  }

  private void addCertificate(X509Certificate certificate) {
    details.put(
        Detail.SERVER_CERTIFICATE,
        CertificateInfo.newBuilder()
            .setFlag("cert-file")
            .setSubject(certificate.getSubjectX500Principal().getName())
            .setNotAfterMillis(certificate.getNotAfter().toInstant().toEpochMilli())
            .build());
  }

  /// Adds the usage by prefix. It is read only when needed, because it costs the member the most.
  MemberCheckup withUsage(MemberCheckup checkup) {
    fetch(Detail.USAGE, () -> member.usage(ByteString.EMPTY, USAGE_DEPTH, USAGE_LIMIT));
    return checkup(checkup.first(), checkup.last(), checkup.probes());
  }

  /// Returns the calls for details that failed.
  Map<Detail<?>, Reply<?>> failures() {
    return failures;
  }

  /// Returns the metrics of the last sample as the member sent them.
  String metricsText() {
    return metricsText;
  }

  private MemberCheckup checkup(Sample first, Sample last, Probes probes) {
    return new MemberCheckup(
        member.member(),
        member.name(),
        member.endpoint(),
        first,
        last,
        probes,
        Map.copyOf(details));
  }

  private Sample sample() {
    long start = System.currentTimeMillis();
    details.remove(Detail.DESCRIPTION);
    Reply<StatusResponse> status = Reply.of(member, MemberInspector::status);
    if (!status.isOk() && !status.isDenied()) {
      return new Sample(start, start, null, MetricsPage.EMPTY, status.problem(), false);
    }
    Reply<String> metrics =
        Reply.of(member, _ -> member.metricsText(fetch(Detail.DESCRIPTION, member::describe)));
    long end = System.currentTimeMillis();
    metricsText = metrics.orElse("");
    String problem = status.isOk() ? metrics.problem() : status.problem();
    MetricsPage page = MetricsPage.parse(metricsText);
    // A proxy serves metrics of its own.
    if (metrics.isOk() && !page.has("etcd_server_id")) {
      page = MetricsPage.EMPTY;
      problem = problem.isEmpty() ? "its /metrics is not that of a member" : problem;
    }
    return new Sample(start, end, status.value(), page, problem, status.isDenied());
  }

  /// Lists the alarms again and again. That changes nothing, but goes through the Raft log, so it
  /// shows whether the cluster commits, and makes an idle member sync its WAL.
  private Probes probe(Duration window) {
    int committed = 0;
    int timedOut = 0;
    long end = System.nanoTime() + window.toNanos();
    for (long left = window.toNanos(); left > 0; left = end - System.nanoTime()) {
      try {
        var _ =
            member.call(
                MaintenanceGrpc.getAlarmMethod(),
                AlarmRequest.newBuilder().setAction(AlarmRequest.AlarmAction.GET).build(),
                Duration.ofNanos(Math.max(left, MIN_PROBE_TIMEOUT.toNanos())));
        committed++;
      } catch (EtcdException e) {
        if (e.code() == RpcError.Code.DEADLINE_EXCEEDED
            || e.text().startsWith(RpcError.TIMEOUT.text())) {
          timedOut++;
        }
      }
      LockSupport.parkNanos(Math.min(PROBE_PAUSE.toNanos(), end - System.nanoTime()));
    }
    return new Probes(committed, timedOut);
  }

  private MemberListResponse memberList() {
    return member.call(ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance());
  }

  private TopResponse top(Group group, Order order) {
    return member.top(group, order, LISTED);
  }

  private <T extends Message> CompletableFuture<?> start(Detail<T> detail, Supplier<T> call) {
    return CompletableFuture.runAsync(() -> fetch(detail, call), Thread::startVirtualThread);
  }

  private <T extends Message> Reply<T> fetch(Detail<T> detail, Supplier<T> call) {
    Reply<T> reply = Reply.of(member, _ -> call.get());
    if (reply.isOk()) {
      details.put(detail, reply.get());
      failures.remove(detail);
    } else {
      failures.put(detail, reply);
    }
    return reply;
  }
}
