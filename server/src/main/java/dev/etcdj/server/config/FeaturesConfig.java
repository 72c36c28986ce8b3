package dev.etcdj.server.config;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// Which features are switched on.
public record FeaturesConfig(Set<Feature> enabled) {
  public FeaturesConfig {
    enabled = Set.copyOf(enabled);
  }

  public boolean has(Feature feature) {
    return enabled.contains(feature);
  }

  /// Each feature's state by name and stage, as metrics show it. What was switched on and changes
  /// nothing here counts as off.
  public Map<String, Boolean> states() {
    Map<String, Boolean> states = new TreeMap<>();
    for (Feature feature : Feature.values()) {
      states.put(feature.label() + "/" + feature.stage(), isInForce(feature));
    }
    return states;
  }

  private boolean isInForce(Feature feature) {
    return has(feature) && (feature.reason().isEmpty() || feature.byDefault());
  }

  /// Default: see [Feature#byDefault].
  public static final class Builder {
    private final Map<Feature, Boolean> given = new EnumMap<>(Feature.class);

    Builder() {}

    /// Adds to what was given before.
    public Builder set(Map<Feature, Boolean> features) {
      given.putAll(features);
      return this;
    }

    FeaturesConfig build() throws ConfigException {
      Set<Feature> enabled = EnumSet.noneOf(Feature.class);
      for (Feature feature : Feature.values()) {
        if (given.getOrDefault(feature, ofStage(feature))) {
          enabled.add(feature);
        }
      }
      ConfigException.require(
          !enabled.contains(Feature.LEASE_CHECKPOINT_PERSIST)
              || enabled.contains(Feature.LEASE_CHECKPOINT),
          () ->
              "enabling feature gate LeaseCheckpointPersist requires enabling feature gate"
                  + " LeaseCheckpoint");
      return new FeaturesConfig(enabled);
    }

    private boolean ofStage(Feature feature) {
      Feature all = feature.stage() == Feature.Stage.ALPHA ? Feature.ALL_ALPHA : Feature.ALL_BETA;
      return feature == all
          ? feature.byDefault()
          : given.getOrDefault(all, false) || feature.byDefault();
    }
  }
}
