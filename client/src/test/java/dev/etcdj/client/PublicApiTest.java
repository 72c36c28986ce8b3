package dev.etcdj.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.module.ModuleDescriptor;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Guarantees about the exported packages: their public types do not mention Netty, only the
/// members that the client's own packages call mention internal types, and each class that a
/// program uses has an example in its Javadoc.
class PublicApiTest {
  private static final Path CLASSES = Path.of("target/classes");

  private static List<Class<?>> publicTypes() throws Exception {
    List<Class<?>> types = new ArrayList<>();
    try (var descriptor = Files.newInputStream(CLASSES.resolve("module-info.class"))) {
      for (ModuleDescriptor.Exports exported : ModuleDescriptor.read(descriptor).exports()) {
        for (String file : CLASSES.resolve(exported.source().replace('.', '/')).toFile().list()) {
          if (file.endsWith(".class")) {
            types.add(
                Class.forName(
                    exported.source() + "." + file.replace(".class", ""),
                    false,
                    Client.class.getClassLoader()));
          }
        }
      }
    }
    types.removeIf(type -> !Modifier.isPublic(type.getModifiers()));
    assertTrue(types.contains(Client.class));
    return types;
  }

  private static List<String> nettyIn(Class<?> type) {
    List<String> signatures = new ArrayList<>();
    signatures.add(
        type.toGenericString()
            + type.getGenericSuperclass()
            + Arrays.toString(type.getGenericInterfaces()));
    Stream.of(type.getConstructors()).forEach(each -> signatures.add(each.toGenericString()));
    Stream.of(type.getMethods()).forEach(each -> signatures.add(each.toGenericString()));
    Stream.of(type.getFields()).forEach(each -> signatures.add(each.toGenericString()));
    return signatures.stream().filter(signature -> signature.contains(".netty.")).toList();
  }

  private interface Leaky {
    List<io.netty.channel.EventLoop> loops();
  }

  @Test
  void noPublicTypeMentionsNetty() throws Exception {
    assertEquals(1, nettyIn(Leaky.class).size());
    for (Class<?> type : publicTypes()) {
      assertEquals(List.of(), nettyIn(type));
    }
  }

  /// The constructors of the APIs take internal types too. Javadoc hides all of these.
  @Test
  void onlyTwoMethodsMentionInternalTypes() throws Exception {
    assertEquals(
        List.of("Kv.ownDeletions", "Lease.through"),
        publicTypes().stream()
            .flatMap(type -> Stream.of(type.getMethods()))
            .filter(method -> method.toGenericString().contains(".client.internal."))
            .map(method -> method.getDeclaringClass().getSimpleName() + "." + method.getName())
            .sorted()
            .toList());
  }

  @Test
  void everyClassAndRequestHasAnExample() throws Exception {
    for (Class<?> type : publicTypes()) {
      boolean data = type.isRecord() || type.isEnum() || type.isSealed() || type.isMemberClass();
      if (!data || type.getName().endsWith("Request")) {
        Path source = Path.of("src/main/java", type.getName().replace('.', '/') + ".java");
        assertTrue(Files.readString(source).contains("/// ```java"), type.getName());
      }
    }
  }
}
