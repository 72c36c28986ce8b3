import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.reflect.AccessFlag;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Pattern;

/// Checks that etcd-j's jars link against the library versions that an application has chosen. A
/// sample's tests run only a part of the code; this check reads all of it.
///
/// Usage: `java Linkage.java EXCEPTIONS CLASSPATH_FILE…`. Prints each class, field or method that
/// is missing, and exits with 1 unless a regular expression in EXCEPTIONS matches the line.
final class Linkage {
  private final ClassLoader classPath;
  private final Map<String, Optional<ClassModel>> classes = new HashMap<>();
  private final Map<String, Set<String>> members = new HashMap<>();
  private final Set<String> missing = new TreeSet<>();

  private Linkage(ClassLoader classPath) {
    this.classPath = classPath;
  }

  public static void main(String[] arguments) throws IOException {
    List<String> exceptions = new ArrayList<>(Files.readAllLines(Path.of(arguments[0])));
    exceptions.removeIf(line -> line.isBlank() || line.startsWith("#"));
    Pattern expected = Pattern.compile(String.join("|", exceptions));
    int status = 0;
    for (String file : List.of(arguments).subList(1, arguments.length)) {
      for (String line : check(Files.readString(Path.of(file)).strip().split(File.pathSeparator))) {
        if (!expected.matcher(line).matches()) {
          System.out.println(file + ": " + line);
          status = 1;
        }
      }
    }
    System.exit(status);
  }

  private static Set<String> check(String[] jars) throws IOException {
    URL[] urls = new URL[jars.length];
    for (int i = 0; i < jars.length; i++) {
      urls[i] = Path.of(jars[i]).toUri().toURL();
    }
    try (URLClassLoader loader = new URLClassLoader(urls, ClassLoader.getPlatformClassLoader())) {
      Linkage linkage = new Linkage(loader);
      for (String jar : jars) {
        // gRPC's transport is checked too, because it may meet another Netty than its own.
        if (Path.of(jar).getFileName().toString().matches("(etcd-j|grpc-netty)-.*")) {
          linkage.checkJar(jar);
        }
      }
      if (linkage.classes.isEmpty()) {
        linkage.missing.add("the class path has no jar of etcd-j");
      }
      return linkage.missing;
    }
  }

  private void checkJar(String file) throws IOException {
    try (JarFile jar = new JarFile(file)) {
      for (String name : jar.stream().map(JarEntry::getName).toList()) {
        if (name.endsWith(".class") && !name.endsWith("-info.class")) {
          ClassModel type = find(name.substring(0, name.lastIndexOf('.'))).orElseThrow();
          checkReferences(type);
          checkAbstractMethods(type);
        }
      }
    }
  }

  private void checkReferences(ClassModel type) {
    String user = type.thisClass().asInternalName();
    for (PoolEntry entry : type.constantPool()) {
      if (entry instanceof ClassEntry used && !used.asSymbol().isArray()) {
        if (find(used.asInternalName()).isEmpty()) {
          missing.add(user + " needs " + used.asInternalName());
        }
      } else if (entry instanceof MemberRefEntry used) {
        String owner = used.owner().asInternalName();
        String member = used.name() + ":" + used.type();
        // The methods of VarHandle and MethodHandle take any descriptor.
        boolean isChecked = !owner.startsWith("java/lang/invoke/") && find(owner).isPresent();
        if (isChecked && !membersOf(owner).contains(member)) {
          missing.add(user + " needs " + owner + "." + member);
        }
      }
    }
  }

  private void checkAbstractMethods(ClassModel type) {
    if (type.flags().has(AccessFlag.ABSTRACT)) {
      return;
    }
    Set<String> declared = new HashSet<>();
    Set<String> implemented = new HashSet<>();
    for (ClassModel inherited : hierarchy(type.thisClass().asInternalName())) {
      for (MethodModel method : inherited.methods()) {
        (method.flags().has(AccessFlag.ABSTRACT) ? declared : implemented).add(signature(method));
      }
    }
    declared.removeAll(implemented);
    declared.forEach(method -> missing.add(type.thisClass().name() + " lacks " + method));
  }

  private Set<String> membersOf(String name) {
    return members.computeIfAbsent(
        name,
        _ -> {
          Set<String> all = new HashSet<>();
          for (ClassModel type : hierarchy(name)) {
            type.methods().forEach(method -> all.add(signature(method)));
            type.fields().forEach(field -> all.add(field.fieldName() + ":" + field.fieldType()));
          }
          return all;
        });
  }

  private static String signature(MethodModel method) {
    return method.methodName() + ":" + method.methodType();
  }

  /// The class and all its supertypes that exist.
  private List<ClassModel> hierarchy(String name) {
    List<ClassModel> all = new ArrayList<>();
    find(name)
        .ifPresent(
            type -> {
              all.add(type);
              type.superclass().ifPresent(parent -> all.addAll(hierarchy(parent.asInternalName())));
              type.interfaces().forEach(parent -> all.addAll(hierarchy(parent.asInternalName())));
            });
    return all;
  }

  private Optional<ClassModel> find(String name) {
    return classes.computeIfAbsent(
        name,
        _ -> {
          try (InputStream in = classPath.getResourceAsStream(name + ".class")) {
            return in == null
                ? Optional.empty()
                : Optional.of(ClassFile.of().parse(in.readAllBytes()));
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }
}
