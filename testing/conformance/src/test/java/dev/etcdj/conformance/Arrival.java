package dev.etcdj.conformance;

import io.netty.handler.codec.http2.Http2Headers;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;

/// How one call arrives at a server. A step names it by a seed in the metadata [#KEY], so that a
/// script can replay it.
final class Arrival {
  static final String KEY = "arrival";

  /// Each is drawn by itself, for one call in four.
  enum Trait {
    SMALL_FRAMES,
    PADDING,
    PAUSES,
    /// An empty frame ends the request.
    SEPARATE_END,
    EXTRA_HEADERS,
    GZIP,
    TRACED,
    /// The call goes to the JSON gateway, if that serves it.
    JSON,
    /// A header that makes the server refuse the call. Much rarer than the others.
    BAD_HEADER
  }

  private static final List<Map.Entry<String, String>> LEGAL_HEADERS =
      List.of(
          Map.entry("content-type", "application/grpc+proto"),
          Map.entry("content-type", "application/grpc;charset=utf-8"),
          Map.entry("grpc-encoding", "identity"),
          Map.entry("grpc-accept-encoding", "identity,deflate,gzip"),
          Map.entry("grpc-timeout", "99999999H"),
          Map.entry("grpc-timeout", "3600000m"),
          Map.entry("grpc-trace-bin", "AAAA"),
          Map.entry("grpc-tags-bin", "AA=="),
          Map.entry("host", "member"),
          Map.entry("x-forwarded-for", "192.0.2.1"),
          // It needs a CONTINUATION frame.
          Map.entry("x-baggage", "~".repeat(17_000)));

  private static final List<Map.Entry<String, String>> BAD_HEADERS =
      List.of(
          Map.entry("grpc-timeout", "0n"),
          Map.entry("grpc-timeout", "5"),
          Map.entry("grpc-timeout", "5x"),
          Map.entry("grpc-timeout", "-5S"),
          Map.entry("grpc-timeout", "123456789S"),
          Map.entry("grpc-encoding", "snappy"),
          Map.entry("content-type", "application/grpc-web"),
          Map.entry(":method", "PUT"));

  private final SplittableRandom random;
  private final Set<Trait> traits = EnumSet.noneOf(Trait.class);

  /// @param impossible traits that this call cannot have
  Arrival(long seed, Set<Trait> impossible) {
    random = new SplittableRandom(seed);
    for (Trait trait : Trait.values()) {
      if (random.nextInt(trait == Trait.BAD_HEADER ? 12 : 4) == 0) {
        traits.add(trait);
      }
    }
    traits.removeAll(impossible);
    if (has(Trait.JSON)) {
      traits.removeAll(Set.of(Trait.GZIP, Trait.EXTRA_HEADERS));
    }
  }

  /// Gives each request of `program` an arrival of its own.
  static Program drawFor(Program program, SplittableRandom random) {
    return program.with(program.steps().stream().map(step -> drawFor(step, random)).toList());
  }

  private static Step drawFor(Step step, SplittableRandom random) {
    return switch (step) {
      case Step.Call(var verb, var request, var metadata) ->
          new Step.Call(verb, request, withSeed(metadata, random));
      case Step.Watch(var stream, var request, var metadata) ->
          new Step.Watch(stream, request, withSeed(metadata, random));
      case Step.KeepAlive(var stream, var request, var metadata) ->
          new Step.KeepAlive(stream, request, withSeed(metadata, random));
      case Step.Raw _, Step.Expect _, Step.HalfClose _, Step.Settle _, Step.Sleep _ -> step;
    };
  }

  private static Map<String, String> withSeed(
      Map<String, String> metadata, SplittableRandom random) {
    Map<String, String> all = new TreeMap<>(metadata);
    all.put(KEY, Integer.toString(random.nextInt(1_000_000)));
    return all;
  }

  Set<Trait> traits() {
    return traits;
  }

  boolean has(Trait trait) {
    return traits.contains(trait);
  }

  void addHeaders(Http2Headers headers) {
    if (has(Trait.EXTRA_HEADERS)) {
      for (int left = 1 + random.nextInt(3); left > 0; left--) {
        setOne(LEGAL_HEADERS, headers);
      }
      if (random.nextInt(8) == 0) {
        headers.remove("te");
      }
    }
    if (has(Trait.GZIP)) {
      headers.set("grpc-encoding", "gzip");
    }
    if (has(Trait.TRACED)) {
      headers.set(
          "traceparent", "00-%032x-%016x-01".formatted(random.nextLong(), random.nextLong()));
    }
    if (has(Trait.BAD_HEADER)) {
      setOne(BAD_HEADERS, headers);
    }
  }

  private void setOne(List<Map.Entry<String, String>> choices, Http2Headers headers) {
    Map.Entry<String, String> header = choices.get(random.nextInt(choices.size()));
    headers.set(header.getKey(), header.getValue());
  }

  /// A gzip call may also send a message as it is.
  boolean compressesNext() {
    return has(Trait.GZIP) && random.nextInt(5) > 0;
  }

  /// Draws the size of the next DATA frame. Short ones cut the prefix of a message.
  int nextFrameBytes(int left) {
    return has(Trait.SMALL_FRAMES)
        ? 1 + random.nextInt(random.nextBoolean() ? Math.min(left, 6) : left)
        : left;
  }

  int nextPadding() {
    return has(Trait.PADDING) ? random.nextInt(257) : 0;
  }

  /// Draws the pause before the next frame. Most only put it into another read.
  int nextPauseMillis() {
    if (!has(Trait.PAUSES)) {
      return 0;
    }
    return random.nextInt(200) == 0 ? 250 : random.nextInt(3);
  }
}
