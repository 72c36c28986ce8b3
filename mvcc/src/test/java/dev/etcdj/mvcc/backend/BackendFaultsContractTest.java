package dev.etcdj.mvcc.backend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.check.StorageException;
import dev.etcdj.testkit.disk.FaultyDevice.Fault;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// The part of the contract in which the disk is full or fails.
abstract class BackendFaultsContractTest extends BackendContractTest {
  /// Runs `work`, whose first write meets `fault`.
  abstract void withFault(Fault fault, Runnable work);

  private static BackendListener remembering(List<BackendSpace> told) {
    return new BackendListener() {
      @Override
      public void failed(StorageException failure) {
        throw failure;
      }

      @Override
      public void spaceChanged(BackendSpace space) {
        told.add(space);
      }
    };
  }

  @Test
  void aFullDiskKeepsWhatWasPublishedAndTriesAgain() {
    List<BackendSpace> told = new ArrayList<>();
    backend.close();
    backend = open(options().withListener(remembering(told)));
    put(Bucket.META, "a", "1");
    commitNow();
    put(Bucket.META, "b", "2");
    CompletableFuture<Void> done = backend.commit();
    withFault(Fault.NO_SPACE, () -> assertTrue(backend.doWork()));
    BackendSpace space = backend.space();
    assertEquals(BackendSpace.Kind.DISK_FULL, space.shortage().kind());
    assertEquals(List.of(space), told);
    assertFalse(done.isDone());
    assertEquals(1, backend.durable);
    assertEquals("2", get(Bucket.META, "b"));
    assertFalse(backend.doWork(), "not before the pause is over");
    clock.addAndGet(backend.nanosUntilDue());
    assertTrue(backend.doWork());
    assertTrue(done.isDone());
    assertNull(backend.space().shortage());
    assertEquals(List.of(space, backend.space()), told, "told that there is room again");
    assertEquals(2, backend.durable);
  }

  @ParameterizedTest
  @EnumSource(names = {"ERROR_BEFORE_WRITE", "ERROR_AFTER_WRITE"})
  void aFailedCommitEndsItAllButNotReading(Fault fault) {
    List<StorageException> told = new ArrayList<>();
    backend.close();
    backend = open(options().withListener(told::add));
    put(Bucket.META, "a", "1");
    CompletableFuture<Void> done = backend.commit();
    withFault(fault, () -> assertTrue(backend.doWork()));
    assertFalse(backend.doWork());
    assertEquals(1, told.size());
    CompletionException seen = assertThrows(CompletionException.class, done::join);
    assertSame(told.getFirst(), seen.getCause());
    assertTrue(backend.commit().isCompletedExceptionally());
    assertThrows(StorageException.class, () -> put(Bucket.META, "b", "1"));
    assertEquals("1", get(Bucket.META, "a"));
    assertEquals(0, backend.durable);
    assertEquals(Long.MAX_VALUE, backend.nanosUntilDue());
    backend = crashAndReopen(options());
    String found = get(Bucket.META, "a");
    assertTrue(found == null || (fault == Fault.ERROR_AFTER_WRITE && found.equals("1")), found);
  }

  @ParameterizedTest
  @EnumSource(names = {"NO_SPACE", "ERROR_BEFORE_WRITE"})
  void aFailedDefragmentationLeavesTheStoreUsable(Fault fault) {
    put(Bucket.META, "a", "1");
    commitNow();
    withFault(fault, () -> assertThrows(StorageException.class, backend::defragment));
    put(Bucket.META, "b", "2");
    commitNow();
    backend = crashAndReopen(options());
    assertEquals("1", get(Bucket.META, "a"));
    assertEquals("2", get(Bucket.META, "b"));
  }

  @Test
  void aDeletionNeedsSpaceToo() {
    put(Bucket.META, "a", "1");
    commitNow();
    delete(Bucket.META, "a");
    CompletableFuture<Void> done = backend.commit();
    withFault(Fault.NO_SPACE, backend::doWork);
    assertFalse(done.isDone());
    backend = crashAndReopen(options());
    assertEquals("1", get(Bucket.META, "a"));
  }
}
