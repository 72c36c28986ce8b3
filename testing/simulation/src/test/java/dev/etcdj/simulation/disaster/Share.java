package dev.etcdj.simulation.disaster;

import static dev.etcdj.simulation.disaster.PodWorld.SECOND;

import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.store.ObjectStore;
import dev.etcdj.testkit.ObjectStoreContract.WriteFault;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// The objects under one backup URL, and what is wrong with their store.
final class Share {
  static final long INTACT = -1;

  private static final long TIMEOUT_NANOS = 4 * SECOND;

  /// What requests meet.
  enum Fault {
    NONE,
    DOWN,
    READ_ONLY,
    /// Some requests take seconds, and some writes take effect after their caller has given up.
    /// Other writes meet a [WriteFault].
    SLOW,
    /// It looks empty, as a share that is not mounted. What is written meanwhile is lost.
    VANISHED
  }

  /// @param sinceNanos when it was written; for a snapshot, when the log object before it was
  record Stored(byte[] bytes, long sinceNanos, PodProcess writer) {}

  private final PodWorld world;
  private final String name;

  /// Whether it checks `If-None-Match` when a request begins, and stores the object when it ends.
  private final boolean checksEarly;

  private NavigableMap<String, Stored> objects = new TreeMap<>();
  private NavigableMap<String, Stored> hidden;
  private Fault fault = Fault.NONE;

  /// The temporary files of writes that were cut off. Only lists and deletions see them.
  private final NavigableSet<String> leftovers = new TreeSet<>();

  /// When an object was last lost or replaced behind the members' backs, or [#INTACT].
  long damagedNanos = INTACT;

  long writeRequests;

  Share(PodWorld world, String name) {
    this.world = world;
    this.name = name;
    this.checksEarly = world.random.nextBoolean();
  }

  Fault fault() {
    return fault;
  }

  void set(Fault next) {
    if (fault == next) {
      return;
    }
    world.note(name + " is " + next);
    if (fault == Fault.VANISHED) {
      objects = hidden;
      damaged();
    } else if (next == Fault.VANISHED) {
      hidden = objects;
      objects = new TreeMap<>();
      damaged();
    }
    fault = next;
  }

  void end(Fault ending) {
    if (fault == ending) {
      set(Fault.NONE);
    }
  }

  private void damaged() {
    damagedNanos = world.time.now();
  }

  private NavigableMap<String, Stored> folder(String folder, String after) {
    return objects.subMap(folder + "/" + after, false, folder + "0", false);
  }

  /// The log object with the same sequence number.
  private static String logObjectOf(String object) {
    int digits = object.indexOf('/') + 1;
    return "log/" + object.substring(digits, Math.min(object.length(), digits + 16));
  }

  boolean hasSnapshot() {
    return !folder("snapshots", "").isEmpty();
  }

  /// Loses one of the newest objects of a folder.
  void loseObject(String folder) {
    List<String> names = List.copyOf(folder(folder, "").descendingKeySet());
    if (!names.isEmpty()) {
      String lost = names.get(world.random.nextInt(Math.min(8, names.size())));
      objects.remove(lost);
      damaged();
      world.happened("lost objects", lost);
    }
  }

  void cutOffLastObject() {
    var last = folder("log", "").lastEntry();
    if (last != null) {
      Stored whole = last.getValue();
      byte[] part = Arrays.copyOf(whole.bytes, world.random.nextInt(whole.bytes.length));
      objects.put(last.getKey(), new Stored(part, whole.sinceNanos, whole.writer));
      damaged();
      world.happened("objects cut off", last.getKey());
    }
  }

  /// @param caller null for the operator and the checks, whose requests meet no fault
  Backup open(PodProcess caller) {
    try {
      return new Backup(
          new Requests(caller, caller == null ? null : this::drawWriteFault), null, Runnable::run);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Opens the store for no process. Each write meets the fault that `writeFaults` gives, if any.
  ObjectStore openWith(Supplier<WriteFault> writeFaults) {
    return new Requests(null, writeFaults);
  }

  private WriteFault drawWriteFault() {
    if (fault != Fault.SLOW || world.random.nextInt(4) > 0) {
      return null;
    }
    WriteFault drawn = WriteFault.values()[world.random.nextInt(WriteFault.values().length)];
    world.happened("faulty uploads", drawn);
    return drawn;
  }

  @Override
  public String toString() {
    return name;
  }

  private interface Upload<T> {
    T send() throws IOException;
  }

  private final class Requests implements ObjectStore {
    private final PodProcess caller;

    /// Null if requests meet no fault at all.
    private final Supplier<WriteFault> writeFaults;

    Requests(PodProcess caller, Supplier<WriteFault> writeFaults) {
      this.writeFaults = writeFaults;
      this.caller = caller;
    }

    /// Has `effect` happen at some moment of the request.
    private <T> T request(boolean writes, Supplier<T> effect) throws IOException {
      writeRequests += writes ? 1 : 0;
      if (writeFaults == null) {
        return effect.get();
      }
      if (caller != null) {
        caller.requireAlive();
        world.require(!writes || caller.world.copyOf != Share.this, Rule.COPY, caller.pod::state);
        if (!caller.world.reachesStore || !caller.pod.reachesStore) {
          throw new IOException(name + " cannot be reached");
        }
      }
      if (fault == Fault.DOWN || (writes && fault == Fault.READ_ONLY)) {
        throw new IOException(name + " is " + fault);
      }
      if (fault != Fault.SLOW || world.random.nextInt(writes ? 3 : 12) > 0) {
        return effect.get();
      }
      world.count("late answers");
      long effectNanos = world.random.nextLong(writes ? 2 * TIMEOUT_NANOS : SECOND);
      Object[] result = new Object[1];
      world.time.after(effectNanos, () -> result[0] = effect.get());
      caller.sleep(Math.min(TIMEOUT_NANOS, effectNanos + world.random.nextLong(SECOND)));
      if (effectNanos >= TIMEOUT_NANOS) {
        throw new IOException("a request to " + name + " has timed out");
      }
      @SuppressWarnings("unchecked")
      T answer = (T) result[0];
      return answer;
    }

    private <T> T write(String object, Upload<T> upload) throws IOException {
      WriteFault met = writeFaults == null ? null : writeFaults.get();
      if (met == WriteFault.CUT_OFF) {
        var _ = request(true, () -> leftovers.add(object + ".1.tmp"));
        throw new IOException("an upload to " + name + " was cut off");
      }
      T result = upload.send();
      if (met == WriteFault.RESPONSE_LOST) {
        throw new IOException("a response of " + name + " was lost");
      }
      return met == WriteFault.REPEATED ? upload.send() : result;
    }

    private Stored store(String object, byte[] contents) {
      Stored logObject = objects.get(logObjectOf(object));
      long sinceNanos = logObject == null ? world.time.now() : logObject.sinceNanos;
      return objects.put(object, new Stored(contents, sinceNanos, caller));
    }

    @Override
    public boolean create(String object, byte[] contents) throws IOException {
      return write(object, () -> sendCreate(object, contents));
    }

    private boolean sendCreate(String object, byte[] contents) throws IOException {
      boolean wasFree = !objects.containsKey(object);
      return request(
          true,
          () -> {
            boolean isFree = checksEarly ? wasFree : !objects.containsKey(object);
            if (isFree && store(object, contents) != null) {
              damaged();
              world.happened("objects replaced by a slow upload", object);
            }
            return isFree;
          });
    }

    @Override
    public void put(String object, byte[] contents) throws IOException {
      var _ = write(object, () -> request(true, () -> store(object, contents)));
    }

    @Override
    public byte[] get(String object, int maxBytes) throws IOException {
      Stored found = request(false, () -> objects.get(object));
      return found == null
          ? null
          : Arrays.copyOf(found.bytes, Math.min(maxBytes, found.bytes.length));
    }

    @Override
    public List<String> list(String folder, String after, int limit) throws IOException {
      return request(
          false,
          () ->
              Stream.concat(
                      folder(folder, after).keySet().stream().limit(limit),
                      leftovers.subSet(folder + "/" + after, false, folder + "0", false).stream())
                  .sorted()
                  .limit(limit)
                  .map(object -> object.substring(folder.length() + 1))
                  .toList());
    }

    @Override
    public void delete(String object) throws IOException {
      var _ =
          request(
              true,
              () -> {
                leftovers.remove(object);
                Stored deleted = objects.remove(object);
                if (deleted != null && caller != null) {
                  world.backupChecks.deleted(caller, object, deleted);
                }
                return deleted;
              });
    }

    @Override
    public void close() {}
  }
}
