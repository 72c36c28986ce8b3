package dev.etcdj.server.admission;

/// Kinds of requests that must not starve each other: however many there are of one, the others
/// find room. What members say to each other comes in on a port of its own.
public enum RequestClass {
  /// What frees something, or an operator needs to get out of trouble: keep-alives, revokes,
  /// compactions, alarms, users, members.
  CONTROL,
  /// What adds to the store, and what stands on that.
  WRITE,
  READ,
  /// Streams that stay open for as long as their clients like.
  WATCH;

  /// The class of an RPC.
  ///
  /// @param method service and method, `etcdserverpb.KV/Put`
  public static RequestClass of(String method) {
    return switch (method) {
      case "etcdserverpb.KV/Put",
          "etcdserverpb.KV/DeleteRange",
          "etcdserverpb.KV/Txn",
          "etcdserverpb.Lease/LeaseGrant",
          "v3lockpb.Lock/Lock",
          "v3electionpb.Election/Campaign",
          "v3electionpb.Election/Proclaim" ->
          WRITE;
      case "etcdserverpb.KV/Range", "etcdserverpb.KV/RangeStream", "v3electionpb.Election/Leader" ->
          READ;
      case "etcdserverpb.Watch/Watch", "v3electionpb.Election/Observe" -> WATCH;
      default -> CONTROL;
    };
  }
}
