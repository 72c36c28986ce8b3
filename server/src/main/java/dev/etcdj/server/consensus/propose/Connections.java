package dev.etcdj.server.consensus.propose;

/// Which members this one has been in touch with, and since when.
@FunctionalInterface
public interface Connections {
  /// Nano-clock reading since when the connection to `id` stands without a break, 0 when it does
  /// not.
  long activeSince(long id);

  /// False if `id`, which may be this member, is known to be unable to serve. A bare transport
  /// knows of no such member.
  default boolean canServe(long id) {
    return true;
  }
}
