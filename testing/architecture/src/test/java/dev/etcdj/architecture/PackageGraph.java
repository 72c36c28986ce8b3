package dev.etcdj.architecture;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Which part of the code uses which others: modules, or the packages of one module.
/// Draws itself as a Mermaid graph and as a table, in an order that depends on the code alone.
final class PackageGraph {
  private static final String BASE = "dev.etcdj.";

  private final SortedMap<String, SortedSet<String>> uses = new TreeMap<>();

  /// The modules of `classes`. A package's first name below the base names its module.
  static PackageGraph ofModules(JavaClasses classes, List<String> modules) {
    return of(
        classes,
        type -> {
          String module = belowBase(type).split("\\.", 2)[0];
          return modules.contains(module) ? module : "";
        });
  }

  /// The packages of one module, by the names below it; its own root package has the module's.
  static PackageGraph ofPackages(JavaClasses classes, String module) {
    return of(
        classes,
        type -> {
          String name = belowBase(type);
          if (name.equals(module)) {
            return module;
          }
          String below = name.startsWith(module + ".") ? name.substring(module.length() + 1) : "";
          return below.replace('.', '/');
        });
  }

  /// The rooms of one module: each top-level package together with the packages inside it.
  static PackageGraph ofRooms(JavaClasses classes, String module) {
    return of(
        classes,
        type -> {
          String[] names = belowBase(type).split("\\.", 3);
          return names.length > 1 && names[0].equals(module) ? names[1] : "";
        });
  }

  private static String belowBase(JavaClass type) {
    String name = type.getPackageName();
    return name.startsWith(BASE) ? name.substring(BASE.length()) : "";
  }

  /// @param part of a class; empty for a class that belongs to none
  static PackageGraph of(JavaClasses classes, Function<JavaClass, String> part) {
    PackageGraph graph = new PackageGraph();
    for (JavaClass type : classes) {
      String from = part.apply(type);
      if (from.isEmpty() || type.getSimpleName().equals("package-info")) {
        continue;
      }
      SortedSet<String> targets = graph.uses.computeIfAbsent(from, of -> new TreeSet<>());
      for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
        String to = part.apply(dependency.getTargetClass().getBaseComponentType());
        if (!to.isEmpty() && !to.equals(from)) {
          targets.add(to);
        }
      }
    }
    // Only classes that were imported make a part.
    graph.uses.values().forEach(targets -> targets.retainAll(graph.uses.keySet()));
    return graph;
  }

  /// For tests of the drawing.
  static PackageGraph of(Map<String, List<String>> uses) {
    PackageGraph graph = new PackageGraph();
    uses.forEach((from, to) -> graph.uses.put(from, new TreeSet<>(to)));
    return graph;
  }

  SortedSet<String> parts() {
    return new TreeSet<>(uses.keySet());
  }

  SortedSet<String> usedBy(String part) {
    return new TreeSet<>(uses.getOrDefault(part, new TreeSet<>()));
  }

  /// Parts that reach each other, each cycle as a list. Empty when there is none.
  List<SortedSet<String>> cycles() {
    return uses.keySet().stream()
        .map(this::cycleOf)
        .filter(cycle -> cycle.size() > 1)
        .distinct()
        .toList();
  }

  /// `part` and all that it reaches and that reach it.
  private SortedSet<String> cycleOf(String part) {
    SortedSet<String> cycle = new TreeSet<>(reachable(uses, part));
    cycle.removeIf(other -> !reachable(uses, other).contains(part));
    cycle.add(part);
    return cycle;
  }

  private static SortedSet<String> reachable(Map<String, SortedSet<String>> graph, String from) {
    SortedSet<String> seen = new TreeSet<>();
    Deque<String> open = new ArrayDeque<>(graph.getOrDefault(from, new TreeSet<>()));
    while (!open.isEmpty()) {
      String next = open.pop();
      if (seen.add(next)) {
        open.addAll(graph.getOrDefault(next, new TreeSet<>()));
      }
    }
    return seen;
  }

  /// The graph without the arrows that longer paths imply. Arrows inside a cycle stay.
  private SortedMap<String, SortedSet<String>> reduced() {
    SortedMap<String, SortedSet<String>> reduced = new TreeMap<>();
    uses.forEach((from, to) -> reduced.put(from, new TreeSet<>(to)));
    uses.forEach(
        (from, targets) -> {
          SortedSet<String> cycle = cycleOf(from);
          for (String to : targets) {
            SortedSet<String> left = reduced.get(from);
            if (left == null || cycle.contains(to)) {
              continue;
            }
            left.remove(to);
            if (!reachable(reduced, from).contains(to)) {
              left.add(to);
            }
          }
        });
    return reduced;
  }

  /// 0 for a part that uses none, else one above the highest that it uses. The parts of a cycle
  /// share a layer.
  private int layer(String part, Map<String, Integer> known) {
    Integer layer = known.get(part);
    if (layer != null) {
      return layer;
    }
    SortedSet<String> cycle = cycleOf(part);
    int highest =
        cycle.stream()
            .flatMap(member -> uses.getOrDefault(member, new TreeSet<>()).stream())
            .filter(target -> !cycle.contains(target))
            .mapToInt(target -> layer(target, known) + 1)
            .max()
            .orElse(0);
    cycle.forEach(member -> known.put(member, highest));
    return highest;
  }

  /// A Mermaid graph, top down, then a table of all uses, highest layer first.
  String draw(String what) {
    Map<String, Integer> layers = new TreeMap<>();
    uses.keySet().forEach(part -> layer(part, layers));
    List<String> topDown = new ArrayList<>(uses.keySet());
    topDown.sort(
        Comparator.comparing((String part) -> -layers.getOrDefault(part, 0))
            .thenComparing(Comparator.naturalOrder()));
    SortedMap<String, SortedSet<String>> reduced = reduced();

    StringBuilder out = new StringBuilder("```mermaid\ngraph TD\n");
    for (String part : topDown) {
      out.append("  ").append(node(part)).append("[\"").append(part).append("\"]\n");
    }
    for (String part : topDown) {
      for (String target : reduced.getOrDefault(part, new TreeSet<>())) {
        out.append("  ").append(node(part)).append(" --> ").append(node(target)).append('\n');
      }
    }
    out.append("```\n\n| layer | ").append(what).append(" | uses |\n|---|---|---|\n");
    for (String part : topDown) {
      String targets = String.join(", ", uses.getOrDefault(part, new TreeSet<>()));
      out.append("| ").append(layers.get(part)).append(" | ").append(part);
      out.append(targets.isEmpty() ? " | nothing |\n" : " | " + targets + " |\n");
    }
    List<SortedSet<String>> cycles = cycles();
    out.append("\nCycles: ")
        .append(
            cycles.isEmpty()
                ? "none"
                : cycles.stream()
                    .map(cycle -> String.join(" and ", cycle))
                    .collect(Collectors.joining("; ")));
    return out.append(".\n").toString();
  }

  /// Mermaid takes words like `end` and `graph` for its own, and no slash in a name.
  private static String node(String part) {
    return "p_" + part.replace('/', '_');
  }
}
