package dev.etcdj.junit;

import dev.etcdj.client.Client;
import dev.etcdj.junit.EmbeddedEtcd.Endpoint;
import dev.etcdj.junit.EmbeddedEtcd.Scope;
import dev.etcdj.server.embed.EtcdCluster;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.server.embed.MovableClock;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/// Finds the [EmbeddedEtcd] that a parameter belongs to, starts its cluster at the first parameter,
/// and leaves it in the store of its test or class, which closes it.
public final class EmbeddedEtcdExtension implements ParameterResolver {
  private static final Namespace NAMESPACE = Namespace.create(EmbeddedEtcdExtension.class);
  private static final Set<Class<?>> TYPES =
      Set.of(Client.class, EtcdServer.class, EtcdCluster.class, MovableClock.class);

  // A test needs no log, so a project without an SLF4J backend gets no warning about that. The
  // JDK's logger still reports a member's failure.
  static {
    String backends = "META-INF/services/org.slf4j.spi.SLF4JServiceProvider";
    if (EmbeddedEtcdExtension.class.getClassLoader().getResource(backends) == null) {
      System.getProperties().putIfAbsent("slf4j.internal.verbosity", "ERROR");
    }
  }

  /// An annotation, and what it stands on.
  private record Declared(EmbeddedEtcd annotation, ExtensionContext on) {}

  /// JUnit makes it by reflection.
  public EmbeddedEtcdExtension() {}

  /// A constructor runs for one test, so it may have what is that test's alone.
  @Override
  public ExtensionContextScope getTestInstantiationExtensionContextScope(ExtensionContext root) {
    return ExtensionContextScope.TEST_METHOD;
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return TYPES.contains(type)
        || (parameter.isAnnotated(Endpoint.class) && (type == String.class || type == List.class));
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    TestCluster cluster = cluster(context);
    Class<?> type = parameter.getParameter().getType();
    if (type == Client.class) {
      return cluster.client();
    }
    if (type == EtcdServer.class) {
      return cluster.members().member(0);
    }
    if (type == EtcdCluster.class) {
      return cluster.members();
    }
    if (type == MovableClock.class) {
      return cluster.clock();
    }
    List<String> endpoints = cluster.members().endpoints();
    return type == List.class ? endpoints : endpoints.getFirst();
  }

  @SuppressWarnings("deprecation") // JUnit 5 lacks Store.computeIfAbsent
  private static TestCluster cluster(ExtensionContext context) {
    Declared declared = declared(context);
    EmbeddedEtcd annotation = declared.annotation;
    ExtensionContext owner = declared.on;
    if (annotation.scope() == Scope.METHOD) {
      if (context.getTestMethod().isEmpty()) {
        throw new ParameterResolutionException(
            "@EmbeddedEtcd(scope = METHOD) has no cluster before the first test or after the last");
      }
      owner = context;
    }
    // By its id: a store also finds what is in those around it.
    return Objects.requireNonNull(
        owner
            .getStore(NAMESPACE)
            .getOrComputeIfAbsent(
                owner.getUniqueId(),
                _ -> TestCluster.start(annotation.members()),
                TestCluster.class));
  }

  /// The nearest annotation, from the test outwards.
  private static Declared declared(ExtensionContext context) {
    for (Optional<ExtensionContext> at = Optional.of(context);
        at.isPresent();
        at = at.get().getParent()) {
      Optional<EmbeddedEtcd> found =
          AnnotationSupport.findAnnotation(at.get().getElement(), EmbeddedEtcd.class);
      if (found.isPresent()) {
        return new Declared(found.get(), at.get());
      }
    }
    throw new ParameterResolutionException(
        "@EmbeddedEtcd stands on neither the test nor its class");
  }
}
