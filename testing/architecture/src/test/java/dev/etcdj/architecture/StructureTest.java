package dev.etcdj.architecture;

import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toCollection;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// How the inside of each module is ordered: packages form no circle, so that each can be read
/// after those it uses, and one name stands for one class, so that a reader who meets a name knows
/// which class is meant.
@AnalyzeClasses(packages = "dev.etcdj", importOptions = ImportOption.DoNotIncludeTests.class)
class StructureTest {
  /// Modules whose packages form no circle.
  private static final List<String> WITHOUT_CIRCLES =
      List.of("client", "wal", "raft", "mvcc", "core", "server", "etcdctl", "etcdutl");

  @ArchTest
  static void packages_form_no_circle(JavaClasses product) {
    for (String module : WITHOUT_CIRCLES) {
      slices().assignedFrom(new PackagesOf(module)).should().beFreeOfCycles().check(product);
    }
  }

  /// Generated code is named by the protocol, and a class inside another one is read with it.
  @ArchTest
  static void one_name_is_one_class(JavaClasses product) {
    Map<String, Set<String>> packagesByName =
        product.stream()
            .filter(JavaClass::isTopLevelClass)
            .filter(type -> !type.getSimpleName().equals("package-info"))
            .filter(type -> !type.getPackageName().matches("dev\\.etcdj\\.proto\\.\\w+pb"))
            .collect(
                groupingBy(
                    JavaClass::getSimpleName,
                    TreeMap::new,
                    mapping(JavaClass::getPackageName, toCollection(TreeSet::new))));
    packagesByName.values().removeIf(packages -> packages.size() == 1);
    assertEquals(Map.of(), packagesByName, "names of more than one class");
  }

  /// Each package of a module by itself, the module's root among them.
  private record PackagesOf(String module) implements SliceAssignment {
    @Override
    public SliceIdentifier getIdentifierOf(JavaClass type) {
      String root = "dev.etcdj." + module;
      String name = type.getPackageName();
      return name.equals(root) || name.startsWith(root + ".")
          ? SliceIdentifier.of(name)
          : SliceIdentifier.ignore();
    }

    @Override
    public String getDescription() {
      return "packages of " + module;
    }
  }
}
