package dev.etcdj.server.observability.metrics;

import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Duration;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Publishes a member's metrics into the registries of the application that embeds it. Any thread.
public final class MeterPublisher implements MeterBinder, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MeterPublisher.class);
  private static final String MEMBER = "member";

  /// A registry does not say when it is read, so a timer does what a scrape would do first.
  private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(1);

  private final Metrics metrics;
  private final String memberName;

  // Guarded by this.
  private final Map<MeterRegistry, Target> targets = new IdentityHashMap<>();
  private boolean closed;

  public MeterPublisher(Metrics metrics, String memberName) {
    this.metrics = metrics;
    this.memberName = memberName;
  }

  @Override
  public synchronized void bindTo(MeterRegistry registry) {
    if (closed || targets.containsKey(registry)) {
      return;
    }
    // Micrometer would keep the first member's gauges, and mix both members in its timers.
    if (registry.find("etcd.server.has.leader").tag(MEMBER, memberName).meter() != null) {
      throw new IllegalStateException(
          "the registry already has the metrics of a member named " + memberName);
    }
    metrics.refresh(_ -> true);
    Target target = new Target(registry);
    targets.put(registry, target);
    metrics.registry().subscribe(target);
    if (targets.size() == 1) {
      Thread.ofVirtual().name("publish-metrics").start(this::refreshUntilClosed);
    }
  }

  private synchronized void refreshUntilClosed() {
    try {
      while (!closed) {
        metrics.refresh(_ -> true);
        wait(REFRESH_INTERVAL.toMillis());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Removes the meters from the registries.
  @Override
  public synchronized void close() {
    closed = true;
    notifyAll();
    targets.values().forEach(metrics.registry()::unsubscribe);
    targets.clear();
  }

  /// @param recorder null unless the meter shows a histogram
  private record Published(Meter meter, @Nullable LongConsumer recorder) {}

  /// One registry of the application. The member's [Registry] guards its state.
  private final class Target implements Registry.Listener {
    private final MeterRegistry registry;
    private final Map<Registry.Series, Published> published = new IdentityHashMap<>();

    Target(MeterRegistry registry) {
      this.registry = registry;
    }

    @Override
    public void added(Registry.Series series) {
      // The application measures its process itself, under some of the same names.
      String name = series.family().name();
      if (name.startsWith("etcd") || name.startsWith("grpc_")) {
        guarded(series, () -> published.put(series, publish(series)));
      }
    }

    private Published publish(Registry.Series series) {
      Registry.Family family = series.family();
      String name = family.name().replace('_', '.');
      Tags tags = series.tags().and(MEMBER, memberName);
      if (!(series.source() instanceof Histogram histogram)) {
        DoubleSupplier value = (DoubleSupplier) series.source();
        return new Published(Registry.register(registry, family, name, tags, value), null);
      }
      if (family.unitsPerOne() == Histogram.PLAIN) {
        DistributionSummary summary =
            DistributionSummary.builder(name)
                .description(family.help())
                .tags(tags)
                .serviceLevelObjectives(
                    Arrays.stream(histogram.limits()).asDoubleStream().toArray())
                .register(registry);
        return new Published(summary, histogram.forward(units -> summary.record((double) units)));
      }
      // Each registry has its own unit of time, and appends it to a timer's name if it needs to.
      Timer timer =
          Timer.builder(name.replaceFirst("\\.(milli)?seconds$", ""))
              .description(family.help())
              .tags(tags)
              .serviceLevelObjectives(
                  Arrays.stream(histogram.limits())
                      .mapToObj(Duration::ofNanos)
                      .toArray(Duration[]::new))
              .register(registry);
      return new Published(
          timer, histogram.forward(nanos -> timer.record(nanos, TimeUnit.NANOSECONDS)));
    }

    @Override
    public void removed(Registry.Series series) {
      Published gone = published.remove(series);
      if (gone != null) {
        if (gone.recorder != null) {
          ((Histogram) series.source()).stopForwarding(gone.recorder);
        }
        guarded(series, () -> registry.remove(gone.meter));
      }
    }

    /// A series can begin on the apply loop, where an exception would stop the member.
    private static void guarded(Registry.Series series, Runnable change) {
      try {
        change.run();
      } catch (RuntimeException e) {
        LOG.atWarn()
            .addKeyValue("metric", series.family().name())
            .addKeyValue("error", e.toString())
            .log("the application's registry refused a meter");
      }
    }
  }
}
