package dev.etcdj.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;

/// The dependency direction between modules, and the seams: clock, randomness and files enter
/// through constructors and are touched only where this list says so. Loosening a rule takes an
/// ADR.
@AnalyzeClasses(packages = "dev.etcdj", importOptions = ImportOption.DoNotIncludeTests.class)
class ArchitectureTest {
  private static final String[] JDK = {
    "java..", "javax..", "jdk..", "org.jspecify..", "com.google.errorprone.annotations.."
  };

  /// The top-level packages of `core`, lowest first (ADR 41).
  static final List<String> CORE_PACKAGES =
      List.of(
          "json",
          "agent",
          "snapshot",
          "refusal",
          "membership",
          "statemachine",
          "consensus",
          "lease",
          "login",
          "pipeline",
          "service",
          "node");

  /// The top-level packages of the server, lowest first (ADR 25).
  static final List<String> ROOMS =
      List.of(
          "config",
          "membership",
          "durable",
          "transport",
          "admission",
          "cluster",
          "api",
          "backup",
          "autojoin",
          "authfile",
          "observability",
          "member",
          "embed",
          "main");

  /// The highest package of `core` that the server's lower packages may use. All others may use the
  /// whole of `core`.
  private static final Map<String, String> HIGHEST_CORE_PACKAGE =
      Map.of(
          "config..", "agent",
          "membership..", "membership",
          "durable..", "statemachine",
          "transport..", "consensus",
          "admission..", "pipeline",
          "admission.memory..", "statemachine",
          "admission.quota..", "statemachine",
          "cluster..", "lease");

  /// Where real time, randomness, files and threads come in. A room is named without `..`, so that
  /// the packages inside it get no permission from it.
  private static final String[] EDGES = {
    "dev.etcdj.server.member",
    "dev.etcdj.server.main..",
    "dev.etcdj.training..",
    "dev.etcdj.server.observability.logging..",
    "dev.etcdj.core.agent..",
    "dev.etcdj.client..",
    "dev.etcdj.etcdctl..",
    "dev.etcdj.wal.io.."
  };

  private static final String[] FILES = {
    "dev.etcdj.wal.io..",
    "dev.etcdj.mvcc.backend..",
    "dev.etcdj.mvcc.bbolt..",
    "dev.etcdj.server.durable",
    "dev.etcdj.server.backup.archive..",
    "dev.etcdj.server.backup.store..",
    "dev.etcdj.server.durable.convert..",
    "dev.etcdj.server.durable.snapshot..",
    "dev.etcdj.server.main..",
    "dev.etcdj.training..",
    // The operator's files: settings and log lines.
    "dev.etcdj.server.config.flags..",
    "dev.etcdj.server.config.yaml..",
    "dev.etcdj.server.authfile..",
    "dev.etcdj.server.observability.logging..",
    "dev.etcdj.server.observability.metrics..",
    "dev.etcdj.server.transport.http..",
    "dev.etcdj.server.transport.tls..",
    "dev.etcdj.proto.files..",
    "dev.etcdj.proto.x509..",
    "dev.etcdj.client..",
    "dev.etcdj.etcdctl..",
    "dev.etcdj.etcdutl.offline..",
    "dev.etcdj.etcdutl.undo.."
  };

  @ArchTest
  static final ArchRule RAFT_DEPENDS_ON_NOTHING =
      classes()
          .that()
          .resideInAPackage("dev.etcdj.raft..")
          .should()
          .onlyDependOnClassesThat(
              resideInAnyPackage(JDK).or(resideInAnyPackage("dev.etcdj.raft..")));

  @ArchTest
  static final ArchRule WAL_KNOWS_RAFTS_RECORDS_AND_PROTO =
      classes()
          .that()
          .resideInAPackage("dev.etcdj.wal..")
          .should()
          .onlyDependOnClassesThat(
              resideInAnyPackage(JDK)
                  .or(
                      resideInAnyPackage(
                          "dev.etcdj.wal..",
                          "dev.etcdj.raft.log..",
                          "dev.etcdj.proto..",
                          "com.google.protobuf..")));

  @ArchTest
  static final ArchRule MVCC_KNOWS_PROTO_LMDB_AND_ZSTD =
      classes()
          .that()
          .resideInAPackage("dev.etcdj.mvcc..")
          .should()
          .onlyDependOnClassesThat(
              resideInAnyPackage(JDK)
                  .or(
                      resideInAnyPackage(
                          "dev.etcdj.mvcc..",
                          "dev.etcdj.proto..",
                          "com.google.protobuf..",
                          "org.lmdbjava..",
                          "com.github.luben.zstd..")));

  /// gRPC is on the class path of `core`, because `proto` has the stubs. So the compiler does not
  /// enforce this rule.
  @ArchTest
  static final ArchRule CORE_KNOWS_NO_TRANSPORT_AND_NO_SERVER =
      classes()
          .that()
          .resideInAPackage("dev.etcdj.core..")
          .should()
          .onlyDependOnClassesThat(
              resideInAnyPackage(JDK)
                  .or(
                      resideInAnyPackage(
                          "dev.etcdj.core..",
                          "dev.etcdj.raft..",
                          "dev.etcdj.wal..",
                          "dev.etcdj.mvcc..",
                          "dev.etcdj.proto..",
                          "com.google.protobuf..",
                          "org.slf4j..",
                          "com.google.gson..",
                          "com.google.common..",
                          "at.favre.lib.crypto.bcrypt..",
                          "org.jctools..")));

  @ArchTest
  static final ArchRule EVERY_CORE_CLASS_IS_IN_A_LISTED_PACKAGE =
      classes()
          .that()
          .resideInAPackage("dev.etcdj.core..")
          .should()
          .resideInAnyPackage(packagesOf("core", CORE_PACKAGES));

  @ArchTest
  static void a_package_of_core_uses_only_lower_ones(JavaClasses product) {
    checkOrder(product, "core", CORE_PACKAGES);
  }

  @ArchTest
  static final ArchRule SERVER_KNOWS_NO_CLIENT =
      noClasses()
          .that()
          .resideInAPackage("dev.etcdj.server..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("dev.etcdj.client..", "dev.etcdj.etcdctl..", "dev.etcdj.etcdutl..");

  /// The training is compiled with the server, but is not in its jar.
  @ArchTest
  static final ArchRule SERVER_KNOWS_NO_TRAINING =
      noClasses()
          .that()
          .resideInAPackage("dev.etcdj.server..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("dev.etcdj.training..");

  @ArchTest
  static final ArchRule EVERY_SERVER_CLASS_IS_IN_A_ROOM =
      classes()
          .that()
          .resideInAPackage("dev.etcdj.server..")
          .should()
          .resideInAnyPackage(packagesOf("server", ROOMS));

  @ArchTest
  static void a_room_uses_only_lower_rooms(JavaClasses product) {
    checkOrder(product, "server", ROOMS);
  }

  @ArchTest
  static void a_low_room_uses_only_low_packages_of_core(JavaClasses product) {
    HIGHEST_CORE_PACKAGE.forEach(
        (user, highest) ->
            noClasses()
                .that()
                .resideInAPackage("dev.etcdj.server." + user)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(packagesOf("core", above(highest, CORE_PACKAGES)))
                .check(product));
  }

  private static void checkOrder(JavaClasses product, String module, List<String> order) {
    for (String name : order.subList(0, order.size() - 1)) {
      noClasses()
          .that()
          .resideInAnyPackage(packagesOf(module, List.of(name)))
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(packagesOf(module, above(name, order)))
          .check(product);
    }
  }

  private static List<String> above(String name, List<String> order) {
    return order.subList(order.indexOf(name) + 1, order.size());
  }

  private static String[] packagesOf(String module, List<String> names) {
    return names.stream()
        .map(name -> "dev.etcdj." + module + "." + name + "..")
        .toArray(String[]::new);
  }

  /// What is served does not depend on how it is asked for, so that another way in needs an
  /// adapter and nothing else.
  @ArchTest
  static final ArchRule SERVICES_KNOW_NO_TRANSPORT =
      noClasses()
          .that()
          .resideInAnyPackage(
              "dev.etcdj.core..",
              "dev.etcdj.server.api.service..",
              "dev.etcdj.server.admission",
              "dev.etcdj.server.admission.policy..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "io.grpc..",
              "io.netty..",
              "dev.etcdj.server.api.grpc..",
              "dev.etcdj.server.transport.http..");

  /// Only the peer protocol needs the members and the interfaces of Raft.
  @ArchTest
  static final ArchRule PORTS_USE_ONLY_THE_LOWEST_PACKAGES_OF_CORE =
      noClasses()
          .that()
          .resideInAPackage("dev.etcdj.server.transport..")
          .and()
          .resideOutsideOfPackage("dev.etcdj.server.transport.peer..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(packagesOf("core", above("agent", CORE_PACKAGES)));

  /// The transport moves bytes, whatever they mean.
  @ArchTest
  static final ArchRule TRANSPORT_KNOWS_NO_STATE =
      noClasses()
          .that()
          .resideInAPackage("dev.etcdj.server.transport..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "dev.etcdj.server.membership..",
              "dev.etcdj.server.durable..",
              "dev.etcdj.core.statemachine..");

  /// An upgrade of grpc-java can break one package, which has a contract test (ADR 19).
  @ArchTest
  static final ArchRule GRPC_INTERNALS_STAY_IN_ONE_PACKAGE =
      noClasses()
          .that()
          .resideInAPackage("dev.etcdj.server..")
          .and()
          .resideOutsideOfPackage("dev.etcdj.server.transport.grpcnetty")
          .should()
          .dependOnClassesThat()
          .haveNameMatching("io\\.grpc\\.(internal\\..*|(\\w+\\.)*(Internal|GrpcHttp2).*)");

  @ArchTest
  static final ArchRule BYTES_KNOW_NO_CALLS =
      noClasses()
          .that()
          .resideInAnyPackage(
              "dev.etcdj.core.statemachine.wire..", "dev.etcdj.core.statemachine.auth..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "dev.etcdj.core.pipeline..",
              "dev.etcdj.core.service..",
              "dev.etcdj.server.api.service..",
              "dev.etcdj.core.consensus.propose..",
              "dev.etcdj.core.consensus.read..");

  @ArchTest
  static final ArchRule THE_WAY_INTO_THE_LOG_KNOWS_NO_SERVICE =
      noClasses()
          .that()
          .resideInAnyPackage(
              "dev.etcdj.core.consensus.propose..", "dev.etcdj.core.consensus.read..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "dev.etcdj.core.pipeline..",
              "dev.etcdj.core.service..",
              "dev.etcdj.server.api.service..");

  @ArchTest
  static final ArchRule THE_GRPC_ADAPTER_KNOWS_NO_PORT =
      noClasses()
          .that()
          .resideInAPackage("dev.etcdj.server.api.grpc..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("dev.etcdj.server.transport.http..");

  @ArchTest
  static final ArchRule STORAGE_KNOWS_NO_PEER =
      noClasses()
          .that()
          .resideInAPackage("dev.etcdj.server.durable..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "dev.etcdj.core.consensus.peer..", "dev.etcdj.server.transport.peer..");

  @ArchTest
  static final ArchRule CLIENTS_KNOW_NO_SERVER =
      noClasses()
          .that()
          .resideInAnyPackage("dev.etcdj.client..", "dev.etcdj.etcdctl..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "dev.etcdj.server..",
              "dev.etcdj.core..",
              "dev.etcdj.mvcc..",
              "dev.etcdj.wal..",
              "dev.etcdj.raft..");

  /// `undo` is the only command of etcdutl-j that calls a cluster (ADR 10).
  @ArchTest
  static final ArchRule ONLY_UNDO_USES_THE_CLIENT =
      noClasses()
          .that()
          .resideInAPackage("dev.etcdj.etcdutl..")
          .and()
          .resideOutsideOfPackage("..undo..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("dev.etcdj.client..");

  @ArchTest
  static final ArchRule CLIENT_KNOWS_NO_COMMAND_LINE =
      noClasses()
          .that()
          .resideInAPackage("dev.etcdj.client..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("dev.etcdj.etcdctl..");

  @ArchTest
  static final ArchRule TIME_COMES_IN =
      noClasses()
          .that()
          .resideOutsideOfPackages(EDGES)
          .should()
          .callMethod(System.class, "currentTimeMillis")
          .orShould()
          .callMethod(System.class, "nanoTime")
          .orShould()
          .callMethod(java.time.Instant.class, "now")
          .orShould()
          .callMethod(Thread.class, "sleep", long.class);

  /// The JDK hands a generator to `DiallingProvider`, which only passes it on (ADR 20).
  @ArchTest
  static final ArchRule RANDOMNESS_COMES_IN =
      noClasses()
          .that()
          .resideOutsideOfPackages(EDGES)
          .and()
          .doNotHaveFullyQualifiedName("dev.etcdj.proto.x509.DiallingProvider$Context")
          .should()
          .callMethod(Math.class, "random")
          .orShould()
          .dependOnClassesThat()
          .haveFullyQualifiedName("java.util.concurrent.ThreadLocalRandom")
          .orShould()
          .dependOnClassesThat()
          .haveFullyQualifiedName("java.security.SecureRandom")
          .orShould()
          .callConstructor(java.util.Random.class)
          .orShould()
          .callMethod(java.util.UUID.class, "randomUUID");

  @ArchTest
  static final ArchRule FILES_ARE_TOUCHED_BEHIND_SEAMS =
      noClasses()
          .that()
          .resideOutsideOfPackages(FILES)
          .should()
          .dependOnClassesThat()
          .haveFullyQualifiedName("java.nio.file.Files")
          .orShould()
          .dependOnClassesThat()
          .haveFullyQualifiedName("java.nio.channels.FileChannel")
          .orShould()
          .dependOnClassesThat()
          .haveFullyQualifiedName("java.io.File")
          .orShould()
          .dependOnClassesThat()
          .haveFullyQualifiedName("java.io.RandomAccessFile")
          .orShould()
          .dependOnClassesThat()
          .haveFullyQualifiedName("dev.etcdj.proto.files.DurableFiles");

  /// The intrinsic of that decoder can write beyond its array on a user's JDK (ADR 2).
  @ArchTest
  static final ArchRule NOTHING_USES_THE_BASE64_DECODER_OF_THE_JDK =
      noClasses().should().dependOnClassesThat().belongToAnyOf(Base64.Decoder.class);

  /// These classes of libraries call that decoder. `JsonDecoder` gives its parser no bytes field.
  @ArchTest
  static final ArchRule NO_LIBRARY_DECODES_BASE64_WITH_THE_JDK =
      noClasses()
          .that()
          .doNotHaveFullyQualifiedName("dev.etcdj.server.api.gateway.JsonDecoder")
          .should()
          .dependOnClassesThat()
          .haveNameMatching(
              "com\\.google\\.protobuf\\.util\\.JsonFormat\\$Parser"
                  + "|org\\.yaml\\.snakeyaml\\.constructor\\..*")
          .orShould()
          .callMethodWhere(target(nameMatching("fromBase64(Bytes)?")));

  /// A user's JDK may trust a server that sends no certificate, unless `DiallingProvider` has made
  /// the connection (ADR 20). `TlsContexts` and the training make contexts for accepting.
  @ArchTest
  static final ArchRule ONLY_THE_PROVIDER_MAKES_CONTEXTS_FOR_DIALLING =
      noClasses()
          .that()
          .haveNameNotMatching(".*\\.(DiallingProvider(\\$.*)?|TlsContexts|TrainingCertificate)")
          .should()
          .dependOnClassesThat()
          .belongToAnyOf(SSLContext.class);

  @ArchTest
  static void who_dials_with_netty_sets_the_provider(JavaClasses product) {
    assertEquals(callers(product, "forClient"), callers(product, "sslContextProvider"));
  }

  private static Set<String> callers(JavaClasses product, String methodOfBuilder) {
    return product.stream()
        .flatMap(type -> type.getMethodCallsFromSelf().stream())
        .filter(call -> call.getTargetOwner().getSimpleName().equals("SslContextBuilder"))
        .filter(call -> call.getName().equals(methodOfBuilder))
        .map(call -> call.getOriginOwner().getName())
        .collect(Collectors.toSet());
  }

  /// Virtual threads are not preempted, so a walk over the store would starve the others.
  @ArchTest
  static final ArchRule WALKS_OVER_THE_STORE_USE_PLATFORM_THREADS =
      noClasses()
          .that()
          .resideInAnyPackage(
              "dev.etcdj.core.pipeline..",
              "dev.etcdj.core.service..",
              "dev.etcdj.server.admission.policy..",
              "dev.etcdj.server.api.service..",
              "dev.etcdj.server.cluster.corruption..",
              "dev.etcdj.server.durable..")
          .should()
          .callMethod(Thread.class, "ofVirtual");

  @ArchTest
  static final ArchRule BELOW_THE_SERVER_ONLY_AGENTS_MAKE_THREADS =
      noClasses()
          .that()
          .resideInAnyPackage(
              "dev.etcdj.raft..", "dev.etcdj.wal..", "dev.etcdj.mvcc..", "dev.etcdj.core..")
          .and()
          .resideOutsideOfPackage("dev.etcdj.core.agent..")
          .should()
          .dependOnClassesThat()
          .haveFullyQualifiedName("java.util.concurrent.Executors")
          .orShould()
          .callConstructor(Thread.class, Runnable.class)
          .orShould()
          .callMethod(Thread.class, "ofPlatform")
          .orShould()
          .callMethod(Thread.class, "ofVirtual");

  /// A service gets capacity through its call's permit (ADR 41). Outside `admission`, only the
  /// assembly and the adapters use the limiters. The excepted classes describe the load, report it
  /// or start a thread.
  @ArchTest
  static final ArchRule ONLY_ADMISSION_USES_THE_LIMITERS =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              "dev.etcdj.server.admission..",
              "dev.etcdj.server.member..",
              "dev.etcdj.server.api.service",
              "dev.etcdj.server.api.grpc..",
              "dev.etcdj.server.api.gateway..",
              // The adapter for the nested calls of locks and elections.
              "dev.etcdj.server.api.service.lock..")
          .should()
          .dependOnClassesThat(
              resideInAnyPackage("dev.etcdj.server.admission..")
                  .and(
                      not(
                          nameMatching(
                              ".*\\.(Flow|Backlog|RequestClass|ServingState|Shedding|PrefixQuotas(\\$Use)?|QuotaFile\\$(Limit|Resource)|WorkerThreads)"))));

  /// Calls use the pool through their accounts, which give everything back when they are closed.
  @ArchTest
  static final ArchRule ONLY_ADMISSION_COMPUTES_WITH_THE_POOL =
      noClasses()
          .that()
          .resideOutsideOfPackage("dev.etcdj.server.admission..")
          .should()
          .dependOnClassesThat()
          .haveFullyQualifiedName("dev.etcdj.server.admission.memory.MemoryPool$Use");
}
