package dev.etcdj.server.config;

import java.net.URI;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// How a member without data begins, and which changes of the members it lets through later.
///
/// @param initialMembers peer URLs by member name, this member among them; empty with `srv` or a
///     `fault`
/// @param fault what is wrong with the members as they were given, null when nothing is: who has
///     data does not read them (CLUS-20)
/// @param srv names the members instead, or null
/// @param registry does, or null
/// @param token mixed into the ids of cluster and members
/// @param forceNew a member that has data makes a cluster of itself alone
/// @param strictChanges whether changes are refused that might cost the majority
/// @param maxLearners the limit for the learners that are added through this member (CLUS-72)
/// @param autoJoin if enabled, `state` is ignored and the order of `initialMembers` matters
/// @param replica whether this member serves clients while it is a learner
public record ClusterConfig(
    SequencedMap<String, List<URI>> initialMembers,
    @Nullable String fault,
    @Nullable Srv srv,
    @Nullable RegistryConfig registry,
    String token,
    State state,
    boolean forceNew,
    boolean strictChanges,
    int maxLearners,
    AutoJoinConfig autoJoin,
    boolean replica) {

  /// Settings of a member that is no replica.
  public ClusterConfig(
      SequencedMap<String, List<URI>> initialMembers,
      @Nullable String fault,
      @Nullable Srv srv,
      @Nullable RegistryConfig registry,
      String token,
      State state,
      boolean forceNew,
      boolean strictChanges,
      int maxLearners,
      AutoJoinConfig autoJoin) {
    this(
        initialMembers,
        fault,
        srv,
        registry,
        token,
        state,
        forceNew,
        strictChanges,
        maxLearners,
        autoJoin,
        false);
  }

  /// Settings without auto-join.
  public ClusterConfig(
      SequencedMap<String, List<URI>> initialMembers,
      @Nullable String fault,
      @Nullable Srv srv,
      @Nullable RegistryConfig registry,
      String token,
      State state,
      boolean forceNew,
      boolean strictChanges,
      int maxLearners) {
    this(
        initialMembers,
        fault,
        srv,
        registry,
        token,
        state,
        forceNew,
        strictChanges,
        maxLearners,
        AutoJoinConfig.OFF);
  }

  /// The same settings for a new cluster of `founder` alone.
  public ClusterConfig founding(IdentityConfig founder, String newToken) {
    var alone = new LinkedHashMap<>(Map.of(founder.name(), founder.peerUrls()));
    return starting(Collections.unmodifiableSequencedMap(alone), newToken, State.NEW, false);
  }

  /// The same settings for a cluster that exists.
  public ClusterConfig existing() {
    return starting(initialMembers, token, State.EXISTING, forceNew);
  }

  private ClusterConfig starting(
      SequencedMap<String, List<URI>> members, String newToken, State newState, boolean force) {
    return new ClusterConfig(
        members,
        fault,
        srv,
        registry,
        newToken,
        newState,
        force,
        strictChanges,
        maxLearners,
        autoJoin,
        replica);
  }

  /// A domain whose SRV records name the members (CLUS-40).
  ///
  /// @param service what follows the usual name of the service there, after a dash; may be empty
  public record Srv(String domain, String service) {}

  /// Whether the cluster is to be made or runs already.
  public enum State {
    NEW,
    EXISTING
  }

  /// The members that `name=url,name=url` names. A part without `=` is a name without a URL, and
  /// refused for that.
  public static SequencedMap<String, List<URI>> parse(String text) {
    SequencedMap<String, List<URI>> cluster = new LinkedHashMap<>();
    for (String part : text.split(",")) {
      if (part.isBlank()) {
        continue;
      }
      int equals = part.indexOf('=');
      String name = equals < 0 ? part.strip() : part.substring(0, equals).strip();
      URI url = Urls.parse(equals < 0 ? "" : part.substring(equals + 1).strip());
      cluster.computeIfAbsent(name, _ -> new ArrayList<>()).add(url);
    }
    cluster.replaceAll((_, urls) -> List.copyOf(urls));
    return cluster;
  }

  /// Defaults: a new cluster of this member alone, with etcd's token; strict, and one learner.
  public static final class Builder {
    private @Nullable SequencedMap<String, List<URI>> members;
    private @Nullable String membersText;
    private final RegistryConfig.Builder registry = new RegistryConfig.Builder();
    private final AutoJoinConfig.Builder autoJoin = new AutoJoinConfig.Builder();
    private String srvDomain = "";
    private String srvService = "";
    private String token = "etcd-cluster";
    private State state = State.NEW;
    private boolean forceNew;
    private boolean strictChanges = true;
    private int maxLearners = 1;
    private boolean replica;

    Builder() {}

    public Builder initialMembers(SequencedMap<String, List<URI>> value) {
      members = new LinkedHashMap<>(value);
      membersText = null;
      return this;
    }

    /// The same as `name=url,name=url`; a name may occur several times (CLUS-10).
    public Builder initialMembers(String value) {
      membersText = value;
      return this;
    }

    public Builder registry(Consumer<RegistryConfig.Builder> settings) {
      settings.accept(registry);
      return this;
    }

    public Builder autoJoin(Consumer<AutoJoinConfig.Builder> settings) {
      settings.accept(autoJoin);
      return this;
    }

    /// Empty for none.
    public Builder srvDomain(String value) {
      srvDomain = value;
      return this;
    }

    public Builder srvService(String value) {
      srvService = value;
      return this;
    }

    public Builder token(String value) {
      token = value;
      return this;
    }

    public Builder state(State value) {
      state = value;
      return this;
    }

    /// The same as `new` or `existing`.
    public Builder state(String value) {
      return state(value.equals("existing") ? State.EXISTING : State.NEW);
    }

    public Builder strictChanges(boolean value) {
      strictChanges = value;
      return this;
    }

    public Builder maxLearners(int value) {
      maxLearners = value;
      return this;
    }

    /// Makes a member that was added as a learner serve clients. It has no effect on a voter.
    public Builder replica(boolean value) {
      replica = value;
      return this;
    }

    /// Unsafe: the other members must never run again with their data (CLUS-30).
    public Builder forceNew(boolean value) {
      forceNew = value;
      return this;
    }

    /// Who names the members must not have them looked for, too.
    void requireOneSource() throws ConfigException {
      boolean named = members != null || (membersText != null && !membersText.isEmpty());
      long sources =
          Stream.of(named, !srvDomain.isEmpty(), registry.hasEndpoints())
              .filter(given -> given)
              .count();
      ConfigException.require(
          sources <= 1,
          () ->
              "multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\","
                  + " \"discovery-endpoints\" or \"discovery-srv\"");
      registry.requireWhole();
    }

    ClusterConfig build(IdentityConfig identity) throws ConfigException {
      SequencedMap<String, List<URI>> all = new LinkedHashMap<>();
      String fault = null;
      Srv srv = srvDomain.isEmpty() ? null : new Srv(srvDomain, srvService);
      RegistryConfig found = registry.build();
      boolean named = srv == null && found == null;
      if (named && membersText != null) {
        try {
          all = parse(membersText);
        } catch (IllegalArgumentException e) {
          fault = String.valueOf(e.getMessage());
        }
      } else if (named) {
        all =
            members != null
                ? members
                : new LinkedHashMap<>(Map.of(identity.name(), identity.peerUrls()));
      }
      return new ClusterConfig(
          Collections.unmodifiableSequencedMap(all),
          fault,
          srv,
          found,
          found == null ? token : found.token(),
          state,
          forceNew,
          strictChanges,
          maxLearners,
          autoJoin.build(),
          replica);
    }
  }
}
