package dev.etcdj.etcdctl.command;

import com.google.protobuf.ByteString;
import dev.etcdj.client.lease.KeepAlive;
import dev.etcdj.client.lease.Lease;
import dev.etcdj.client.lease.LeaseKeepAliveResponse;
import dev.etcdj.client.lease.LeaseListResponse;
import dev.etcdj.client.lease.LeaseTimeToLiveResponse;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.output.Answer;
import dev.etcdj.etcdctl.text.ErrorText;
import dev.etcdj.etcdctl.text.GoText;
import dev.etcdj.proto.status.EtcdException;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// `lease`: makes, renews, shows and ends leases.
public final class LeaseCommands {
  private LeaseCommands() {}

  /// `lease grant`.
  public static CtlCommand grant() {
    return new CtlCommand(
        "lease grant",
        "<ttl>",
        "Creates leases",
        (arguments, session) -> {
          Parse.count(arguments, 1, "lease grant command needs TTL argument");
          long ttlSeconds;
          try {
            ttlSeconds = GoText.parseInt(arguments.at(0), 10);
          } catch (IllegalArgumentException e) {
            throw new Failure(Failure.BAD_ARGS, "bad TTL (" + e.getMessage() + ")");
          }
          var lease = change("grant", session.client().lease().grant(ttlSeconds));
          print(lease, lease.id(), "granted with TTL(" + lease.ttlSeconds() + "s)", session);
        });
  }

  /// `lease revoke`. It deletes the lease's keys.
  public static CtlCommand revoke() {
    return new CtlCommand(
        "lease revoke",
        "<leaseID>",
        "Revokes leases",
        (arguments, session) -> {
          long id = id(arguments, "lease revoke command needs 1 argument");
          print(change("revoke", session.client().lease().revoke(id)), id, "revoked", session);
        });
  }

  /// `lease list`.
  public static CtlCommand list() {
    return new CtlCommand(
        "lease list",
        "",
        "List all active leases",
        (arguments, session) -> {
          var answer = new Answer<>(await(session.client().lease().list()));
          session.printer().print(answer, list -> list(list, session.console()));
        });
  }

  private static void list(LeaseListResponse list, Console console) {
    console.line("found " + list.ids().size() + " leases");
    list.ids().forEach(id -> console.line(HexFormat.of().toHexDigits(id)));
  }

  /// `lease timetolive`.
  public static CtlCommand timeToLive() {
    return new CtlCommand(
        "lease timetolive",
        "<leaseID> [options]",
        "Get lease information",
        List.of(Flag.bool("keys", "Get keys attached to this lease")),
        (arguments, session) -> {
          long id = id(arguments, "lease timetolive command needs lease ID as argument");
          boolean keys = arguments.is("keys");
          var answer = new Answer<>(await(session.client().lease().timeToLive(id, keys)));
          session.printer().print(answer, lease -> timeToLive(lease, keys, session.console()));
        });
  }

  private static void timeToLive(LeaseTimeToLiveResponse lease, boolean keys, Console console) {
    if (lease.grantedTtlSeconds() == 0 && lease.ttlSeconds() == -1) {
      console.line(about(lease.id(), "already expired"));
      return;
    }
    console.print(about(lease.id(), "granted with TTL(" + lease.grantedTtlSeconds() + "s)"));
    console.print(", remaining(" + lease.ttlSeconds() + "s)");
    if (keys) {
      console.print(", attached keys([");
      String separator = "";
      for (ByteString key : lease.keys()) {
        console.print(separator);
        console.bytes(key);
        separator = " ";
      }
      console.print("])");
    }
    console.line("");
  }

  /// `lease keep-alive`. It renews a lease until it is gone, or once.
  public static CtlCommand keepAlive() {
    return new CtlCommand(
        "lease keep-alive",
        "[options] <leaseID>",
        "Keeps leases alive (renew)",
        List.of(
            Flag.bool(
                "once", "Resets the keep-alive time to its original value and exits immediately")),
        (arguments, session) -> {
          long id = id(arguments, "lease keep-alive command needs lease ID as argument");
          if (arguments.is("once")) {
            renewed(await(session.client().lease().keepAliveOnce(id)), session);
          } else {
            renewUntilGone(id, session);
          }
        });
  }

  private static void renewUntilGone(long id, Session session) {
    CompletableFuture<Void> refused = new CompletableFuture<>();
    Lease leases = session.client().lease();
    try (KeepAlive keepAlive =
        leases.keepAlive(id, renewal -> renewed(renewal, session, refused))) {
      Session.get(CompletableFuture.anyOf(keepAlive.ended(), refused));
    }
    if (session.printer().format().equals("simple")) {
      session.console().line(about(id, "expired or revoked."));
    }
  }

  /// Prints on the event loop; a format that has no form for it ends the command instead.
  private static void renewed(
      LeaseKeepAliveResponse renewal, Session session, CompletableFuture<Void> refused) {
    try {
      renewed(renewal, session);
      session.console().flush();
    } catch (Failure failure) {
      refused.completeExceptionally(failure);
    }
  }

  private static void renewed(LeaseKeepAliveResponse renewal, Session session) {
    print(renewal, renewal.id(), "keepalived with TTL(" + renewal.ttlSeconds() + ")", session);
  }

  private static long id(Arguments arguments, String complaint) {
    Parse.count(arguments, 1, complaint);
    return Parse.leaseId(arguments.at(0), "bad lease ID arg (%s), expecting ID in Hex");
  }

  private static <T> T change(String verb, CompletableFuture<T> call) {
    try {
      return Session.get(call);
    } catch (EtcdException e) {
      throw new Failure(Failure.ERROR, "failed to " + verb + " lease (" + ErrorText.of(e) + ")");
    }
  }

  /// etcdctl takes any failure of a read or a renewal for a bad connection.
  private static <T> T await(CompletableFuture<T> call) {
    try {
      return Session.get(call);
    } catch (EtcdException e) {
      throw new Failure(Failure.BAD_CONNECTION, ErrorText.of(e));
    }
  }

  private static void print(Object response, long id, String news, Session session) {
    session.printer().print(new Answer<>(response), _ -> session.console().line(about(id, news)));
  }

  private static String about(long id, String news) {
    return "lease " + HexFormat.of().toHexDigits(id) + " " + news;
  }
}
