package dev.etcdj.testkit;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// What every `ObjectStore` does, also under faults. The server's tests run it on a directory and
/// on a bucket, and the simulation runs it on its own store. The kit cannot name the server's
/// interface, so a subclass forwards the five calls.
public abstract class ObjectStoreContract {
  private static final byte[] FIRST = {1, 2, 3};
  private static final byte[] SECOND = {4};

  /// What can happen to a write.
  public enum WriteFault {
    /// It fails without an effect on the object. It may leave a temporary name.
    CUT_OFF,
    /// It takes effect and fails.
    RESPONSE_LOST,
    /// It takes effect, and a lower layer sends it again.
    REPEATED
  }

  protected abstract boolean create(String name, byte[] contents) throws IOException;

  protected abstract void put(String name, byte[] contents) throws IOException;

  protected abstract byte @Nullable [] get(String name, int maxBytes) throws IOException;

  protected abstract List<String> list(String folder, String after, int limit) throws IOException;

  protected abstract void delete(String name) throws IOException;

  /// Makes the one write meet `fault` that is made before the result is closed.
  protected abstract Closeable failWrite(WriteFault fault);

  /// Makes all calls fail until the result is closed.
  protected abstract Closeable disconnect() throws IOException;

  @Test
  protected void onlyPutReplacesAnObject() throws IOException {
    assertNull(get("log/1", 9));
    assertTrue(create("log/1", FIRST));
    assertFalse(create("log/1", SECOND));
    assertArrayEquals(FIRST, get("log/1", Integer.MAX_VALUE));
    assertArrayEquals(new byte[] {1, 2}, get("log/1", 2));
    put("log/1", SECOND);
    assertArrayEquals(SECOND, get("log/1", 9));
    delete("log/1");
    delete("log/1");
    assertTrue(create("log/1", new byte[0]));
    assertArrayEquals(new byte[0], get("log/1", 9));
  }

  @Test
  protected void listsOneFolderInOrder() throws IOException {
    for (String name : List.of("log/3", "log/1", "logs/0", "log/2")) {
      put(name, FIRST);
    }
    assertEquals(List.of("1", "2"), list("log", "", 2));
    assertEquals(List.of("2", "3"), list("log", "1", 9));
    assertEquals(List.of(), list("parts", "", 9));
  }

  @Test
  protected void aWriteThatIsCutOffLeavesNoPartOfAnObject() throws IOException {
    failPutAndCreate(WriteFault.CUT_OFF);
    assertArrayEquals(FIRST, get("log/1", 9));
    assertNull(get("log/2", 9));
    for (String name : list("log", "1", 9)) {
      assertTrue(name.matches("[12]\\..*\\.tmp"), name);
      delete("log/" + name);
    }
    assertEquals(List.of("1"), list("log", "", 9));
  }

  @Test
  protected void aWriteCanFailAfterItTookEffect() throws IOException {
    failPutAndCreate(WriteFault.RESPONSE_LOST);
    assertArrayEquals(SECOND, get("log/1", 9));
    assertFalse(create("log/2", FIRST));
    assertArrayEquals(SECOND, get("log/2", 9));
  }

  private void failPutAndCreate(WriteFault fault) throws IOException {
    put("log/1", FIRST);
    try (Closeable _ = failWrite(fault)) {
      assertThrows(IOException.class, () -> put("log/1", SECOND));
    }
    try (Closeable _ = failWrite(fault)) {
      assertThrows(IOException.class, () -> create("log/2", SECOND));
    }
  }

  @Test
  protected void aRepeatedCreateFindsItsOwnObject() throws IOException {
    try (Closeable _ = failWrite(WriteFault.REPEATED)) {
      assertFalse(create("log/1", FIRST));
    }
    assertArrayEquals(FIRST, get("log/1", 9));
  }

  @Test
  protected void anUnreachableStoreDoesNotLookEmpty() throws IOException {
    put("log/1", FIRST);
    try (Closeable _ = disconnect()) {
      assertThrows(IOException.class, () -> get("log/1", 9));
      assertThrows(IOException.class, () -> list("log", "", 9));
      assertThrows(IOException.class, () -> create("log/1", SECOND));
      assertThrows(IOException.class, () -> delete("log/1"));
    }
    assertArrayEquals(FIRST, get("log/1", 9));
  }
}
