package dev.etcdj.simulation.disaster;

import dev.etcdj.server.backup.store.ObjectStore;
import dev.etcdj.testkit.ObjectStoreContract;
import java.io.Closeable;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;

/// The object store's contract on the simulation's twin.
class ShareContractTest extends ObjectStoreContract {
  private final Share share = new Share(new PodWorld(1, new HashMap<>()), "store");
  private WriteFault next;
  private final ObjectStore store = share.openWith(() -> next);

  @Override
  protected Closeable failWrite(WriteFault fault) {
    next = fault;
    return () -> next = null;
  }

  @Override
  protected Closeable disconnect() {
    share.set(Share.Fault.DOWN);
    return () -> share.set(Share.Fault.NONE);
  }

  @Override
  protected boolean create(String name, byte[] contents) throws IOException {
    return store.create(name, contents);
  }

  @Override
  protected void put(String name, byte[] contents) throws IOException {
    store.put(name, contents);
  }

  @Override
  protected byte[] get(String name, int maxBytes) throws IOException {
    return store.get(name, maxBytes);
  }

  @Override
  protected List<String> list(String folder, String after, int limit) throws IOException {
    return store.list(folder, after, limit);
  }

  @Override
  protected void delete(String name) throws IOException {
    store.delete(name);
  }
}
