package dev.etcdj.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.util.stream.Stream;

/// The five layers of the server, which `docs/architecture/server.md` draws (ADR 25).
@AnalyzeClasses(packages = "dev.etcdj", importOptions = ImportOption.DoNotIncludeTests.class)
class LayersTest {
  private static final DescribedPredicate<JavaClass> START = in("main", "embed");
  private static final DescribedPredicate<JavaClass> NET = in("transport", "membership.discovery");
  private static final DescribedPredicate<JavaClass> DATADIR =
      in("durable", "backup.archive", "backup.store");
  private static final DescribedPredicate<JavaClass> CONFIG = in("config", "observability.logging");
  private static final DescribedPredicate<JavaClass> MEMBER =
      resideInAPackage("dev.etcdj.server..").and(not(START.or(NET).or(DATADIR).or(CONFIG)));

  @ArchTest
  static final ArchRule A_LAYER_USES_ONLY_LOWER_LAYERS =
      layeredArchitecture()
          .consideringOnlyDependenciesInLayers()
          .layer("start")
          .definedBy(START)
          .layer("member")
          .definedBy(MEMBER)
          .layer("net")
          .definedBy(NET)
          .layer("datadir")
          .definedBy(DATADIR)
          .layer("config")
          .definedBy(CONFIG)
          .whereLayer("member")
          .mayOnlyAccessLayers("net", "datadir", "config")
          .whereLayer("net")
          .mayOnlyAccessLayers("config")
          .whereLayer("datadir")
          .mayOnlyAccessLayers("config")
          .whereLayer("config")
          .mayNotAccessAnyLayer();

  @ArchTest
  static final ArchRule THE_DATA_DIRECTORY_AND_THE_SETTINGS_NEED_NO_NETTY =
      noClasses()
          .that(DATADIR.or(CONFIG))
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.netty..", "io.grpc..");

  /// `etcdutl-j check` must run the member's own checks, which are in `StartCheck`.
  @ArchTest
  static final ArchRule ETCDUTL_USES_ONLY_THE_DATA_DIRECTORY_AND_THE_SETTINGS =
      noClasses()
          .that()
          .resideInAPackage("dev.etcdj.etcdutl..")
          .should()
          .dependOnClassesThat(
              START.or(MEMBER).or(NET).and(not(nameMatching(".*\\.StartCheck(\\$.*)?"))));

  private static DescribedPredicate<JavaClass> in(String... packages) {
    return resideInAnyPackage(
        Stream.of(packages).map(name -> "dev.etcdj.server." + name + "..").toArray(String[]::new));
  }
}
