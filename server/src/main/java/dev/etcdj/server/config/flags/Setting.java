package dev.etcdj.server.config.flags;

import dev.etcdj.server.config.ServerConfig;
import java.util.Locale;
import java.util.function.BiConsumer;

/// One setting: what the command line, the environment, the configuration file, the help and the
/// documentation know of it.
///
/// @param name as on the command line, without dashes
/// @param byDefault as text
/// @param key in the configuration file, with a dot between an object and its member; empty: none
/// @param effect what becomes of it
/// @param target gives the value to the settings of a member
record Setting<T>(
    String name,
    ValueType<T> type,
    String byDefault,
    String meaning,
    String key,
    Effect effect,
    BiConsumer<ServerConfig.Builder, T> target) {

  /// Whether a setting does anything here, and if not, why.
  ///
  /// @param kind what happens when a value other than the default is given
  record Effect(Kind kind, String reason) {
    static final Effect FULL = new Effect(Kind.FULL, "");

    enum Kind {
      /// It does what it says.
      FULL,
      /// It is accepted with a warning.
      NONE,
      /// The member does not start: going on without it would do harm.
      REFUSED
    }
  }

  /// A setting whose key in the file is its name.
  static <T> Setting<T> of(
      String name,
      ValueType<T> type,
      String byDefault,
      String meaning,
      BiConsumer<ServerConfig.Builder, T> target) {
    return new Setting<>(name, type, byDefault, meaning, name, Effect.FULL, target);
  }

  /// A setting of etcd's that changes nothing here.
  static <T> Setting<T> idle(
      String name, ValueType<T> type, String byDefault, String meaning, String reason) {
    return new Setting<>(
        name, type, byDefault, meaning, name, new Effect(Effect.Kind.NONE, reason), (_, _) -> {});
  }

  /// A setting of etcd's without which a member must not start.
  static <T> Setting<T> refused(
      String name, ValueType<T> type, String byDefault, String meaning, String reason) {
    return new Setting<>(
        name,
        type,
        byDefault,
        meaning,
        name,
        new Effect(Effect.Kind.REFUSED, reason),
        (_, _) -> {});
  }

  /// The same under another key.
  Setting<T> at(String otherKey) {
    return new Setting<>(name, type, byDefault, meaning, otherKey, effect, target);
  }

  /// The same under another name.
  Setting<T> as(String otherName) {
    return new Setting<>(otherName, type, byDefault, meaning, key, effect, target);
  }

  /// The same, where `unset` stands for the default, as a zero value often does in etcd.
  Setting<T> defaultFor(T unset) {
    return new Setting<>(
        name,
        type,
        byDefault,
        meaning,
        key,
        effect,
        (all, v) -> target.accept(all, v.equals(unset) ? type.parser().apply(byDefault) : v));
  }

  /// Its name in the environment.
  String variable() {
    return "ETCD_" + name.toUpperCase(Locale.ROOT).replace('-', '_');
  }

  /// A bare `--name` is enough to switch it on.
  boolean isSwitch() {
    return type.form() == FileForm.BOOL;
  }

  /// @throws IllegalArgumentException with Go's words for what is wrong
  Given<T> given(String text) {
    return new Given<>(this, text, type.parser().apply(text));
  }

  /// A value that somebody has given.
  record Given<T>(Setting<T> flag, String text, T value) {
    void giveTo(ServerConfig.Builder settings) {
      flag.target.accept(settings, value);
    }

    /// Whether it asks for something else than what happens without it.
    boolean isChange() {
      return flag.byDefault.isEmpty()
          ? !text.isEmpty()
          : !value.equals(flag.type.parser().apply(flag.byDefault));
    }
  }
}
