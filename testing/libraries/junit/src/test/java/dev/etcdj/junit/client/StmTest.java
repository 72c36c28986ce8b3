package dev.etcdj.junit.client;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import dev.etcdj.client.concurrency.Stm;
import dev.etcdj.client.concurrency.StmTransaction;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/// Guarantee: transactions are serializable, and one that fails writes nothing.
class StmTest extends ServerUnderTest {
  private static final ByteString A = copyFromUtf8("a");
  private static final ByteString B = copyFromUtf8("b");

  private static int add(StmTransaction txn, ByteString key, int amount)
      throws InterruptedException {
    int sum = amount + txn.get(key).map(value -> Integer.parseInt(value.toStringUtf8())).orElse(0);
    txn.put(key, copyFromUtf8(Integer.toString(sum)));
    return sum;
  }

  @Test
  void concurrentTransfersSeeAndKeepTheSum() throws Exception {
    List<CompletableFuture<Integer>> transfers = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      transfers.add(
          client
              .stm()
              .runAsync(
                  txn -> {
                    int taken = add(txn, A, -1);
                    assertEquals(-taken, add(txn, B, 1));
                    return taken;
                  }));
    }
    assertEquals(12, transfers.stream().map(CompletableFuture::join).distinct().count());
    assertEquals(Optional.of(copyFromUtf8("12")), client.stm().run(txn -> txn.get(B)));
  }

  @Test
  void attemptsAreBoundedAndACompactionCostsOne() throws Exception {
    AtomicInteger runs = new AtomicInteger();
    Stm.Body<Integer> disturbed =
        txn -> {
          txn.get(A);
          long revision = etcd.kv().put(A, A).header().revision();
          if (runs.incrementAndGet() == 1) {
            etcd.kv().compact(revision, true);
          }
          return add(txn, B, 1);
        };
    EtcdException error =
        assertThrows(EtcdException.class, () -> client.stm().withMaxAttempts(3).run(disturbed));
    assertEquals(RpcError.Code.ABORTED, error.code());
    assertEquals(3, runs.get());
    assertEquals(List.of("a"), allKeys(etcd));
  }

  @Test
  void aTransactionSeesItsWritesAndAnExceptionDiscardsThem() throws Exception {
    etcd.kv().put(A, A);
    Stm.Body<Void> failing =
        txn -> {
          txn.delete(A);
          assertEquals(Optional.empty(), txn.get(A));
          add(txn, B, 1);
          assertEquals(2, add(txn, B, 1));
          throw new ArithmeticException();
        };
    assertThrows(ArithmeticException.class, () -> client.stm().run(failing));
    assertEquals(List.of("a"), allKeys(etcd));
  }
}
