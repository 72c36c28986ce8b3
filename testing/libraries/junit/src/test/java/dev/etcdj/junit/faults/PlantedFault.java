package dev.etcdj.junit.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.client.Client;
import dev.etcdj.junit.faults.callers.SeedRun;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.tools.ToolProvider;

/// A fault that the seeds must find: an edit of one of the client's source files.
enum PlantedFault {
  UNORDERED_LOCK_CALLS(
      "a lock has one holder",
      "concurrency/ContestEntry",
      "lastWrite.thenComposeAsync(",
      "CompletableFuture.completedFuture(null).thenComposeAsync("),
  REPEATED_WRITE("no write is applied twice", "internal/Retry", " && !sent;", ";"),
  WATCH_RESUMES_AT_THE_PRESENT(
      "a watch gives each event once",
      "watch/Watcher",
      ".setStartRevision(Math.max(nextRevision, resumeRevision))",
      ".setStartRevision(nextRevision == request.startRevision() ? nextRevision : 0)"),
  SLOW_RENEWALS_DROPPED(
      "a renewed lease lives",
      "lease/KeepAlives",
      "MAX_SLOW_STREAMS = 6;",
      "MAX_SLOW_STREAMS = 0;"),
  CACHE_KEEPS_DELETED_KEYS(
      "the cache equals the store", "watch/PrefixCache", "!listed.containsKey(key)", "false");

  /// How the message of the check that finds it begins.
  final String check;

  private final Path file;
  private final String original;
  private final String replacement;

  PlantedFault(String check, String file, String original, String replacement) {
    this.check = check;
    this.file = Path.of("../../../client/src/main/java/dev/etcdj/client", file + ".java");
    this.original = original;
    this.replacement = replacement;
  }

  /// Compiles the fault into `folder`, and returns a loader of the faulty client and its callers.
  ClassLoader load(Path folder) throws IOException {
    String source = Files.readString(file);
    assertTrue(source.contains(original), file + " no longer has " + original);
    Path edited = Files.createDirectories(folder).resolve(file.getFileName());
    Files.writeString(edited, source.replace(original, replacement));
    String classPath =
        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
    assertEquals(
        0,
        ToolProvider.getSystemJavaCompiler()
            .run(
                null,
                null,
                null,
                "-proc:none",
                "-nowarn",
                "-cp",
                classPath,
                "-d",
                folder.toString(),
                edited.toString()));
    return new ClassLoader(PlantedFault.class.getClassLoader()) {
      @Override
      protected synchronized Class<?> loadClass(String name, boolean resolve)
          throws ClassNotFoundException {
        if (!name.startsWith(Client.class.getPackageName())
            && !name.startsWith(SeedRun.class.getPackageName())) {
          return super.loadClass(name, resolve);
        }
        Class<?> loaded = findLoadedClass(name);
        return loaded != null ? loaded : findClass(name);
      }

      @Override
      protected Class<?> findClass(String name) throws ClassNotFoundException {
        String path = name.replace('.', '/') + ".class";
        try (InputStream in =
            Files.exists(folder.resolve(path))
                ? Files.newInputStream(folder.resolve(path))
                : getResourceAsStream(path)) {
          byte[] bytes = in.readAllBytes();
          return defineClass(name, bytes, 0, bytes.length);
        } catch (IOException e) {
          throw new ClassNotFoundException(name, e);
        }
      }
    };
  }
}
