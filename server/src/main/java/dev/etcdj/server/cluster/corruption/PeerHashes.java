package dev.etcdj.server.cluster.corruption;

import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.mvcc.HashResult;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.peer.PeerClient;
import dev.etcdj.server.transport.peer.PeerServer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Hashes of the members' stores, over the peer port (MAINT-74).
public final class PeerHashes {
  private static final String PATH = "/members/hashkv";
  private static final String CLUSTER_ID = "X-Etcd-Cluster-ID";
  private static final int MAX_ANSWER_BYTES = 64 << 10;

  /// Walks of the store at a time; more are told to ask again. Two leaders in a row and a member
  /// that starts may ask at once.
  private static final int MAX_HASHING = 4;

  private final Membership membership;
  private final PeerClient client;
  private final long timeoutNanos;

  /// What came of asking a member.
  ///
  /// @param hash null when there was no answer
  /// @param error why not; empty when there was one
  record Answer(Member member, @Nullable HashResult hash, String error) {}

  /// @param timeoutNanos for each member
  public PeerHashes(Membership membership, PeerClient client, long timeoutNanos) {
    this.membership = membership;
    this.client = client;
    this.timeoutNanos = timeoutNanos;
  }

  List<Member> members() {
    return membership.members();
  }

  /// Asks all other members for their hash at `revision`, and waits for them.
  List<Answer> at(long revision) {
    return at(revision, _ -> true);
  }

  List<Answer> at(long revision, Predicate<Member> wanted) {
    List<CompletableFuture<Answer>> asked = new ArrayList<>();
    for (Member member : membership.members()) {
      if (member.id() != membership.self() && wanted.test(member)) {
        asked.add(ask(member, revision));
      }
    }
    return asked.stream().map(CompletableFuture::join).toList();
  }

  private CompletableFuture<Answer> ask(Member member, long revision) {
    return client
        .call(
            member.peerUrls(),
            "GET",
            PATH,
            HashMessage.request(revision),
            headers -> {
              headers.set("Content-Type", "application/json");
              headers.set(CLUSTER_ID, MemberIds.hex(membership.clusterId()));
            },
            timeoutNanos,
            MAX_ANSWER_BYTES)
        .handle(
            (response, failure) -> {
              if (response == null) {
                return new Answer(member, null, String.valueOf(failure));
              }
              return read(member, response);
            });
  }

  private static Answer read(Member member, PeerClient.Response response) {
    if (response.status() != 200) {
      String text = new String(response.body(), StandardCharsets.UTF_8).strip();
      return new Answer(member, null, text);
    }
    try {
      return new Answer(member, HashMessage.hash(response.body()), "");
    } catch (IllegalArgumentException e) {
      return new Answer(member, null, String.valueOf(e.getMessage()));
    }
  }

  /// Tells other members the hashes of this one's store.
  public static void serve(PeerServer server, Membership membership, Supplier<KvStore> store) {
    Semaphore places = new Semaphore(MAX_HASHING);
    String cluster = MemberIds.hex(membership.clusterId());
    server.addHandler(
        "GET",
        PATH,
        call -> {
          String asked = call.header(CLUSTER_ID);
          if (asked != null && !asked.isEmpty() && !asked.equals(cluster)) {
            return done(HttpReply.error(412, "cluster ID mismatch"));
          }
          if (!places.tryAcquire()) {
            return done(HttpReply.error(503, "too many requests"));
          }
          CompletableFuture<HttpReply> reply = new CompletableFuture<>();
          Thread.ofPlatform()
              .daemon()
              .name("hash-for-peer")
              .start(
                  () -> {
                    try {
                      reply.complete(answer(call.body(), store.get()).with(CLUSTER_ID, cluster));
                    } catch (RuntimeException e) {
                      reply.completeExceptionally(e);
                    } finally {
                      places.release();
                    }
                  });
          return reply;
        });
  }

  private static CompletableFuture<HttpReply> done(HttpReply reply) {
    return CompletableFuture.completedFuture(reply);
  }

  static HttpReply answer(byte[] request, KvStore store) {
    long revision;
    try {
      revision = HashMessage.revision(request);
    } catch (IllegalArgumentException e) {
      return HttpReply.error(400, "error unmarshalling request");
    }
    try {
      // The member that asks gives up after its request timeout.
      HashResult hash = store.hashAtFullSpeed(revision);
      return HttpReply.json(200, HashMessage.answer(hash));
    } catch (EtcdException e) {
      // Members hear the store's own words, without what clients see before them.
      return HttpReply.error(400, e.text().replace("etcdserver: ", ""));
    } catch (StorageException e) {
      if (StorageException.isClosed(e)) {
        return HttpReply.error(503, "server stopped");
      }
      throw e;
    }
  }
}
