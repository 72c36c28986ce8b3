package dev.etcdj.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/// Gives tests a cluster in memory, in their own JVM, which begins when it is first asked for and
/// ends with the test or the class.
///
/// ```java
/// @EmbeddedEtcd
/// class RegistryTest {
///   @Test
///   void registers(Client client) { … }
/// }
/// ```
///
/// Constructors, tests and methods before and after them may have parameters of these types:
///
/// | type | what it is |
/// |---|---|
/// | `dev.etcdj.client.Client` | a client of the cluster |
/// | `@Endpoint String`, `@Endpoint List<String>` | URL of the first member, of all members |
/// | `dev.etcdj.server.embed.EtcdServer` | the first member |
/// | `dev.etcdj.server.embed.EtcdCluster` | all members, to be stopped and started again |
/// | `dev.etcdj.server.embed.MovableClock` | the clock of all members: leases expire when it is
/// moved |
///
/// On a method it is for that test alone, and stands in for the one of the class.
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@ExtendWith(EmbeddedEtcdExtension.class)
public @interface EmbeddedEtcd {
  /// How many members the cluster has.
  int members() default 1;

  /// How long a cluster lasts, and its keys with it.
  Scope scope() default Scope.CLASS;

  /// Who shares a cluster.
  enum Scope {
    /// All tests of the class, and of those nested in it.
    CLASS,
    /// Nobody: each test has a new one, which takes about 50 ms.
    METHOD
  }

  /// Marks a parameter that takes the URLs of the members.
  @Documented
  @Retention(RetentionPolicy.RUNTIME)
  @Target(ElementType.PARAMETER)
  @interface Endpoint {}
}
