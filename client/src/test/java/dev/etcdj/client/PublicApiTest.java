package dev.etcdj.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.module.ModuleDescriptor;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Guarantees about the exported packages: their public types do not mention Netty, only deprecated
/// members mention deprecated types, and each class that a program uses has an example in its
/// Javadoc.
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

  private static boolean isDeprecated(Class<?> type) {
    return type.isAnnotationPresent(Deprecated.class)
        || (type.isMemberClass() && isDeprecated(type.getDeclaringClass()));
  }

  private static boolean mentionsDeprecatedType(Executable member) {
    return Stream.of(member.getParameterTypes()).anyMatch(PublicApiTest::isDeprecated)
        || (member instanceof Method method && isDeprecated(method.getReturnType()));
  }

  @Test
  void onlyDeprecatedMembersMentionDeprecatedTypes() throws Exception {
    assertEquals(
        List.of(),
        publicTypes().stream()
            .filter(type -> !isDeprecated(type))
            .flatMap(
                type ->
                    Stream.<Executable>concat(
                        Stream.of(type.getConstructors()), Stream.of(type.getMethods())))
            .filter(member -> !member.isAnnotationPresent(Deprecated.class))
            .filter(PublicApiTest::mentionsDeprecatedType)
            .toList());
  }

  @Test
  void everyClassAndRequestHasAnExample() throws Exception {
    for (Class<?> type : publicTypes()) {
      boolean data = type.isRecord() || type.isEnum() || type.isSealed() || type.isMemberClass();
      if ((!data || type.getName().endsWith("Request")) && !isDeprecated(type)) {
        Path source = Path.of("src/main/java", type.getName().replace('.', '/') + ".java");
        assertTrue(Files.readString(source).contains("/// ```java"), type.getName());
      }
    }
  }
}
