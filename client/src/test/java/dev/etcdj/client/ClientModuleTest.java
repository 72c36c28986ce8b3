package dev.etcdj.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;

import java.io.File;
import java.lang.module.Configuration;
import java.lang.module.ModuleFinder;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Guarantee: a program of modules can use the client, although gRPC has no descriptors. The client
/// and what it needs are loaded once more, as modules, and without its optional dependencies.
class ClientModuleTest {
  private static final String NAME = "dev.etcdj.client";

  @Test
  void itOpensAsAModule() throws Exception {
    String classPath =
        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
    ModuleFinder finder =
        ModuleFinder.of(
            Stream.of(classPath.split(File.pathSeparator))
                .filter(entry -> !entry.endsWith("test-classes"))
                .filter(entry -> !entry.matches(".*(micrometer|opentelemetry)[^/]*\\.jar"))
                .map(Path::of)
                .toArray(Path[]::new));
    ModuleLayer boot = ModuleLayer.boot();
    Configuration resolved = boot.configuration().resolve(finder, ModuleFinder.of(), Set.of(NAME));
    ModuleLayer layer =
        boot.defineModulesWithOneLoader(resolved, ClassLoader.getPlatformClassLoader());
    Class<?> client = layer.findLoader(NAME).loadClass(Client.class.getName());
    assertNotSame(Client.class, client);
    assertEquals(NAME, client.getModule().getName());
    // Loads the transport with all that it needs.
    Object opened =
        client
            .getMethod("open", String[].class)
            .invoke(null, (Object) new String[] {"http://127.0.0.1:1"});
    ((AutoCloseable) opened).close();
  }
}
