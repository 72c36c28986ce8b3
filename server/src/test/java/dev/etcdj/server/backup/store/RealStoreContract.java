package dev.etcdj.server.backup.store;

import dev.etcdj.testkit.ObjectStoreContract;
import java.io.IOException;
import java.util.List;

/// Runs the contract on the store that a subclass opens.
abstract class RealStoreContract extends ObjectStoreContract {
  ObjectStore store;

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
