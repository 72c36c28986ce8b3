package dev.etcdj.server.durable.joinfiles;

/// An empty member's proof that a cluster has gone on without it, perhaps at another site. Members
/// send it to each other as JSON, so the name of the component is a wire format.
///
/// @param takeOverRevision at which the restored cluster began; 0 if the member was removed
public record Exclusion(long takeOverRevision) {
  public static final Exclusion REMOVED = new Exclusion(0);
}
