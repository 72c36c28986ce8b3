package dev.etcdj.mvcc.index;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: the index takes no more of the heap than it counts, and at most 22 bytes less for
/// each key. Memory limits rest on that count.
///
/// Method: adds up the sizes of the tree's objects, as a JVM with compressed references has them.
class IndexBytesTest {
  private static final int KEYS = 20_000;

  private final Random random = new Random(1);
  private final KeyIndex index = new KeyIndex();
  private long revision;

  @ParameterizedTest
  @ValueSource(longs = {1, 1L << 31, 1L << 46})
  void theCountCoversTheObjects(long firstRevision) throws Exception {
    revision = firstRevision;
    List<byte[]> keys = pods();
    keys.forEach(this::put);
    assertCovered();
    keys.subList(0, KEYS / 10).forEach(this::put);
    assertCovered();
    keys.subList(0, KEYS / 2).forEach(key -> index.delete(key, ++revision, 0));
    assertCovered();
    index.beginPrune(revision);
    index.pruneStep(Integer.MAX_VALUE);
    assertCovered();
  }

  @Test
  void aPrefixIsCountedOnceInEachLeaf() {
    for (int i = 0; i < KEYS; i++) {
      put(("p".repeat(60) + (100_000 + i)).getBytes(UTF_8));
    }
    assertEquals(Leaf.ENTRY_BYTES + 2, index.bytes() / KEYS);
  }

  /// Deletions are the way out of a full index, so they must not need more of it.
  @Test
  void aDeletionAddsNothing() {
    List<byte[]> keys = pods();
    keys.forEach(this::put);
    long before = index.bytes();
    keys.forEach(key -> assertTrue(index.delete(key, ++revision, 0)));
    assertEquals(before, index.bytes());
  }

  /// A start loads the keys in another order, and must not find that they no longer fit.
  @ParameterizedTest
  @ValueSource(ints = {0, 120, 250, 5_000})
  void theOrderOfTheKeysChangesTheCountLittle(int prefixLength) {
    List<byte[]> keys = new ArrayList<>();
    for (int i = 0; i < 5_000; i++) {
      keys.add(("p".repeat(prefixLength) + (100_000 + i)).getBytes(UTF_8));
    }
    keys.forEach(this::put);
    KeyIndex restarted = new KeyIndex();
    Collections.reverse(keys); // This leaves every leaf half full.
    keys.forEach(key -> restarted.load(key, ++revision, 0, revision, 1, 0));
    assertEquals((double) index.bytes(), (double) restarted.bytes(), 0.2 * index.bytes());
  }

  private List<byte[]> pods() {
    List<byte[]> keys = new ArrayList<>();
    for (int i = 0; i < KEYS; i++) {
      String key = "/registry/pods/namespace-%d/app-%x".formatted(i % 100, random.nextLong());
      keys.add(key.getBytes(UTF_8));
    }
    return keys;
  }

  private void put(byte[] key) {
    index.put(key, ++revision, 0, random.nextInt(10_000));
    index.freeze();
  }

  private void assertCovered() throws Exception {
    long real = sizeOf(index.freeze().root);
    assertTrue(
        real <= index.bytes() && index.bytes() - real < 22 * KEYS,
        "counts %d bytes, and takes %d".formatted(index.bytes(), real));
  }

  private static long sizeOf(@Nullable Object object) throws Exception {
    return switch (object) {
      case null -> 0;
      case byte[] bytes -> aligned(16 + bytes.length);
      case int[] ints -> aligned(16 + 4L * ints.length);
      case Object[] references -> {
        long size = aligned(16 + 4L * references.length);
        for (Object element : references) {
          size += sizeOf(element);
        }
        yield size;
      }
      default -> sizeOfFields(object);
    };
  }

  private static long sizeOfFields(Object object) throws Exception {
    long own = 12;
    long below = 0;
    for (Class<?> type = object.getClass(); type != Object.class; type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        if (!Modifier.isStatic(field.getModifiers())) {
          field.setAccessible(true);
          own += field.getType() == long.class ? 8 : 4;
          below += field.getType().isPrimitive() ? 0 : sizeOf(field.get(object));
        }
      }
    }
    return aligned(own) + below;
  }

  private static long aligned(long bytes) {
    return Math.ceilDiv(bytes, 8) * 8;
  }
}
