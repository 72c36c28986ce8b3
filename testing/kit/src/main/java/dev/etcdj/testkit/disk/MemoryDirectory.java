package dev.etcdj.testkit.disk;

import dev.etcdj.testkit.disk.FaultyDisk.Survival;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Names and the nodes they stand for. A change of names survives a crash once the directory was
/// synced.
final class MemoryDirectory implements MemoryNode {
  private TreeMap<String, MemoryNode> live = new TreeMap<>();
  private TreeMap<String, MemoryNode> durable = new TreeMap<>();
  private final List<Consumer<Map<String, MemoryNode>>> unsynced = new ArrayList<>();

  /// Null when there is no such name.
  @Nullable MemoryNode get(String name) {
    return live.get(name);
  }

  /// All names, ascending.
  List<String> names() {
    return List.copyOf(live.keySet());
  }

  void put(String name, MemoryNode node) {
    change(map -> map.put(name, node));
  }

  void remove(String name) {
    change(map -> map.remove(name));
  }

  void move(String from, String to) {
    change(
        map -> {
          MemoryNode node = map.remove(from);
          if (node != null) {
            map.put(to, node);
          }
        });
  }

  private void change(Consumer<Map<String, MemoryNode>> change) {
    change.accept(live);
    unsynced.add(change);
  }

  void sync() {
    durable = new TreeMap<>(live);
    unsynced.clear();
  }

  /// Puts into the empty directory `copy`, durably, what is durable here.
  void durableInto(MemoryDirectory copy) {
    durable.forEach(
        (name, node) -> {
          switch (node) {
            case MemoryDirectory below -> {
              MemoryDirectory to = new MemoryDirectory();
              below.durableInto(to);
              copy.put(name, to);
            }
            case MemoryFile file -> copy.put(name, file.durableCopy());
          }
        });
    copy.sync();
  }

  @Override
  public void crash(Survival survival) {
    switch (survival) {
      case Survival.Nothing() -> keepFirst(0);
      case Survival.Everything() -> {}
      case Survival.FirstBytes _ -> keepFirst(unsynced.size());
      case Survival.Sectors(RandomGenerator random) ->
          keepFirst(random.nextInt(unsynced.size() + 1));
    }
    live.values().forEach(node -> node.crash(survival));
  }

  private void keepFirst(int changes) {
    unsynced.subList(0, changes).forEach(change -> change.accept(durable));
    unsynced.clear();
    live = new TreeMap<>(durable);
  }
}
