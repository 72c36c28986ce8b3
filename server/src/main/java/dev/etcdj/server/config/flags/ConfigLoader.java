package dev.etcdj.server.config.flags;

import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ConfigException.Kind;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.LogConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.flags.Setting.Given;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/// Turns the command line, the environment or a configuration file into a validated
/// [ServerConfig].
public final class ConfigLoader {
  private static final Logger LOG = LoggerFactory.getLogger(ConfigLoader.class);

  private final Map<String, String> environment;
  private final String versionText;
  private final Logging logging;

  /// What the command line asks for.
  public sealed interface Request {
    /// Run a member.
    record Run(ServerConfig config) implements Request {}

    /// Print this and end with 0.
    record Print(String text) implements Request {}
  }

  /// Makes log lines go where the settings want them.
  @FunctionalInterface
  public interface Logging {
    /// @throws ConfigException when a line could not be written there
    void use(LogConfig settings) throws ConfigException;
  }

  /// @param environment all variables of the process; only `ETCD_*` are looked at
  /// @param versionText what `--version` prints
  public ConfigLoader(Map<String, String> environment, String versionText) {
    this(environment, versionText, _ -> {});
  }

  /// @param logging told as soon as the settings of logs are known, so that what is wrong with the
  ///     others is logged by them
  public ConfigLoader(Map<String, String> environment, String versionText, Logging logging) {
    this.environment = environment;
    this.versionText = versionText;
    this.logging = logging;
  }

  /// What a process prints to standard error behind a refusal of its command line's grammar.
  public static String usage() {
    return HelpText.USAGE;
  }

  /// @throws ConfigException with one line that says what is wrong
  public Request load(String... arguments) throws ConfigException {
    CommandLineFlags parsed = CommandLineFlags.parse(List.of(arguments));
    if (parsed.help()) {
      return new Request.Print(HelpText.text());
    }
    if (!parsed.rest().isEmpty()) {
      int at = arguments.length - parsed.rest().size();
      String hint = FlagHints.ofArgument(arguments[at], at == 0 ? "" : arguments[at - 1]);
      throw new ConfigException(
          Kind.CHECK, "\"%s\" is not a valid flag%s".formatted(arguments[at], hint));
    }
    if (Boolean.TRUE.equals(last(parsed.given(), Flags.VERSION, false))) {
      return new Request.Print(versionText);
    }
    String file = configFile(parsed);
    return new Request.Run(
        file.isEmpty() ? fromFlags(parsed.given()) : fromFile(Path.of(file), parsed.given()));
  }

  private String configFile(CommandLineFlags parsed) {
    String variable = environment.getOrDefault(Flags.CONFIG_FILE.variable(), "");
    return last(parsed.given(), Flags.CONFIG_FILE, variable);
  }

  private static <T> T last(List<Given<?>> given, Setting<T> flag, T otherwise) {
    T value = otherwise;
    for (Given<?> each : given) {
      if (each.flag().name().equals(flag.name())) {
        @SuppressWarnings("unchecked") // A value is of its flag's type.
        T own = (T) each.value();
        value = own;
      }
    }
    return value;
  }

  /// The variables of older versions apply where they can, but never stop a start.
  private ServerConfig fromFlags(List<Given<?>> flags) throws ConfigException {
    try {
      return fromFlags(flags, Environment.read(environment, flags));
    } catch (ConfigException refused) {
      List<String> old = environment.keySet().stream().filter(Environment::isOld).sorted().toList();
      if (old.isEmpty()) {
        throw refused;
      }
      Map<String, String> current = new LinkedHashMap<>(environment);
      old.forEach(current::remove);
      ServerConfig config = fromFlags(flags, Environment.read(current, flags));
      LOG.atWarn()
          .addKeyValue("environment-variables", old)
          .addKeyValue("error", refused.getMessage())
          .log("ignoring the variables that etcd 3.7 does not read");
      return config;
    }
  }

  private ServerConfig fromFlags(List<Given<?>> flags, Environment variables)
      throws ConfigException {
    List<Given<?>> given = new ArrayList<>(flags);
    given.addAll(variables.given());
    ServerConfig.Builder settings = ServerConfig.builder();
    settle(settings, given);
    new SafetySettings(given).requireVariablesUsed(environment);
    for (String name : variables.unknown()) {
      LoggingEventBuilder warning = LOG.atWarn().addKeyValue("environment-variable", name);
      Optional<String> nearest = Environment.nearest(name);
      if (nearest.isPresent()) {
        warning = warning.addKeyValue("did-you-mean", nearest.get());
      }
      warning.log("unrecognized environment variable");
    }
    return finish(settings, given);
  }

  private ServerConfig fromFile(Path file, List<Given<?>> flags) throws ConfigException {
    ServerConfig.Builder settings = ServerConfig.builder();
    List<Given<?>> given = new ArrayList<>();
    // Only on a command line must a member that is told where to listen also be told what to say.
    Flags.named("advertise-client-urls").ifPresent(flag -> given.add(flag.given(flag.byDefault())));
    ConfigFile content = ConfigFile.read(file);
    given.addAll(content.given());
    settle(settings, given);
    SafetySettings safety = new SafetySettings(given);
    safety.requireInFile(flags);
    safety.requireVariablesUsed(environment);
    LOG.atInfo()
        .addKeyValue("path", file)
        .log(
            "loaded server configuration, other configuration command line flags and environment"
                + " variables will be ignored if provided");
    content.warnings().forEach(warning -> LOG.atWarn().addKeyValue("path", file).log(warning));
    List<String> ignored = ignoredBesideFile(flags);
    if (!ignored.isEmpty()) {
      LOG.atWarn()
          .addKeyValue("settings", ignored)
          .log("flags and variables are ignored beside --config-file; move them into the file");
    }
    return finish(settings, given);
  }

  private List<String> ignoredBesideFile(List<Given<?>> flags) {
    List<String> ignored = new ArrayList<>();
    for (Setting<?> flag : Flags.listed()) {
      // The launcher sizes the heap from this one in any case.
      if (flag.name().equals("memory-limit")) {
        continue;
      }
      if (flags.stream().anyMatch(each -> Flags.currentName(each.flag()).equals(flag.name()))) {
        ignored.add("--" + flag.name());
      }
      if (!environment.getOrDefault(flag.variable(), "").isEmpty()) {
        ignored.add(flag.variable());
      }
    }
    return ignored;
  }

  private void settle(ServerConfig.Builder settings, List<Given<?>> given) throws ConfigException {
    for (Given<?> each : given) {
      try {
        each.giveTo(settings);
      } catch (InvalidPathException e) {
        throw new ConfigException(
            Kind.CHECK, "invalid path for %s: %s".formatted(each.flag().name(), e.getReason()));
      }
    }
    logging.use(settings.buildLogs());
  }

  private static ServerConfig finish(ServerConfig.Builder settings, List<Given<?>> given)
      throws ConfigException {
    Map<String, Given<?>> last = new LinkedHashMap<>();
    given.forEach(each -> last.put(each.flag().name(), each));
    AdvertisedUrls.complete(last, settings);
    for (Given<?> each : last.values()) {
      warnIfOld(each.flag());
      Setting.Effect effect = each.flag().effect();
      if (effect.kind() == Setting.Effect.Kind.FULL || !each.isChange()) {
        continue;
      }
      if (effect.kind() == Setting.Effect.Kind.REFUSED) {
        throw new ConfigException(Kind.CHECK, effect.reason());
      }
      warnOfNoEffect(each.flag(), effect.reason());
    }
    ServerConfig config = settings.build();
    for (Given<?> each : last.values()) {
      if (each.flag().effect().equals(Setting.Effect.FULL) && each.isChange()) {
        Optional<String> missing = Prerequisites.missing(Flags.currentName(each.flag()), config);
        if (missing.isPresent() && SafetySettings.includes(each.flag())) {
          throw SafetySettings.refusal(
              "--%s needs %s".formatted(each.flag().name(), missing.get()));
        }
        missing.ifPresent(needed -> warnOfNoEffect(each.flag(), "it needs " + needed));
      }
    }
    Given<?> discovery = last.get(RemovedFlags.DISCOVERY.name());
    if (discovery != null && discovery.isChange()) {
      RemovedFlags.requireDataForDiscovery(config.storage());
    }
    for (Feature feature : Feature.values()) {
      boolean asDefault = config.features().enabled().contains(feature) == feature.byDefault();
      if (!asDefault && !feature.reason().isEmpty()) {
        LOG.atWarn()
            .addKeyValue("feature", feature.label())
            .addKeyValue("reason", feature.reason())
            .log("feature gate has no effect");
      }
    }
    return config;
  }

  private static void warnOfNoEffect(Setting<?> flag, String reason) {
    LOG.atWarn()
        .addKeyValue("flag", "--" + flag.name())
        .addKeyValue("reason", reason)
        .log("flag has no effect");
  }

  private static void warnIfOld(Setting<?> flag) {
    Flags.deprecation(flag).ifPresent(LOG::warn);
    Flags.successor(flag)
        .ifPresent(
            successor ->
                LOG.atWarn()
                    .addKeyValue("flag", "--" + flag.name())
                    .addKeyValue("use", successor)
                    .log("flag has been renamed"));
    if (Flags.isIgnored(flag)) {
      LOG.atWarn()
          .addKeyValue("flag-name", flag.name())
          .log("flag is no longer supported - ignoring");
    }
  }
}
