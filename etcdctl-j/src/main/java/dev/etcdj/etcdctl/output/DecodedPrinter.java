package dev.etcdj.etcdctl.output;

import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.etcdj.client.kv.GetResponse;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.kv.OpResponse;
import dev.etcdj.client.watch.Event;
import dev.etcdj.client.watch.WatchResponse;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.decode.DecodedValue;
import dev.etcdj.etcdctl.decode.DocumentText;
import dev.etcdj.etcdctl.decode.ValueDecoder;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.proto.text.SafeText;

/// The output of `--decode`: a YAML document for each pair, or a line of JSON for each pair or
/// event. A value that is no object is printed as a string, and an encrypted one as null.
public final class DecodedPrinter extends Printer {
  /// The flag of `get` and `watch`.
  public static final Flag FLAG =
      Flag.bool("decode", "Print Kubernetes objects as YAML, or as JSON with --write-out=json");

  private final Console console;
  private final boolean isJson;

  /// @throws Failure if the global flags ask for a format that cannot show objects
  public DecodedPrinter(Console console, Arguments globals) {
    super(globals.text("write-out"));
    this.console = console;
    this.isJson = format().equals("json");
    if (globals.is("hex") || !(isJson || format().equals("simple"))) {
      throw new Failure(
          Failure.BAD_ARGS,
          "--decode is only for `--write-out=simple` or `--write-out=json`, without --hex");
    }
  }

  @Override
  public void operation(Answer<? extends OpResponse> answer, View view) {
    ((GetResponse) answer.response()).kvs().forEach(pair -> pair(pair, view));
  }

  private void pair(KeyValue pair, View view) {
    if (view == View.VALUE) {
      DecodedValue decoded = ValueDecoder.decode(pair.key(), pair.value());
      if (!decoded.note().isEmpty()) {
        console.errorLine(SafeText.of(pair.key()) + ": " + decoded.note());
      }
      JsonElement value = value(pair, decoded);
      console.print(
          isJson ? DocumentText.json(value, "") + "\n" : "---\n" + DocumentText.yaml(value));
    } else if (isJson) {
      console.line(DocumentText.json(json(pair), ""));
    } else {
      yaml("", pair);
    }
  }

  @Override
  public void watch(WatchResponse response) {
    if (response instanceof WatchResponse.Events events) {
      events.events().forEach(this::event);
    } else if (response instanceof WatchResponse.Progress progress) {
      long revision = progress.header().revision();
      JsonObject line = new JsonObject();
      line.addProperty("revision", revision);
      line.addProperty("type", "PROGRESS");
      console.line(isJson ? line.toString() : "# progress notify: " + revision);
    }
  }

  private void event(Event event) {
    KeyValue previous = event.prevKv();
    if (isJson) {
      JsonObject line = new JsonObject();
      line.addProperty("type", event.type().name());
      line.add("kv", json(event.kv()));
      if (previous != null) {
        line.add("prev_kv", json(previous));
      }
      console.line(DocumentText.json(line, ""));
    } else {
      if (previous != null) {
        yaml("PREVIOUS ", previous);
      }
      yaml(event.type().name() + " ", event.kv());
    }
  }

  private void yaml(String label, KeyValue pair) {
    DecodedValue decoded = ValueDecoder.decode(pair.key(), pair.value());
    String encoding = decoded.encoding().isEmpty() ? "" : ", " + decoded.encoding();
    console.line("---");
    console.line(
        "# "
            + label
            + SafeText.of(pair.key())
            + " (revision "
            + pair.modRevision()
            + encoding
            + ")");
    if (!decoded.note().isEmpty()) {
      console.line("# " + decoded.note());
    }
    JsonElement value = value(pair, decoded);
    if (!value.isJsonNull()) {
      console.print(DocumentText.yaml(value));
    }
  }

  private static JsonObject json(KeyValue pair) {
    DecodedValue decoded = ValueDecoder.decode(pair.key(), pair.value());
    JsonObject json = new JsonObject();
    json.addProperty("key", DocumentText.text(pair.key()));
    json.addProperty("create_revision", pair.createRevision());
    json.addProperty("mod_revision", pair.modRevision());
    json.addProperty("version", pair.version());
    json.addProperty("lease", pair.lease());
    json.addProperty("encoding", decoded.encoding());
    json.add("value", value(pair, decoded));
    if (!decoded.note().isEmpty()) {
      json.addProperty("note", decoded.note());
    }
    return json;
  }

  private static JsonElement value(KeyValue pair, DecodedValue decoded) {
    if (decoded.object() != null) {
      return decoded.object();
    }
    boolean isDeleted = pair.version() == 0;
    return isDeleted || decoded.encoding().equals("encrypted")
        ? JsonNull.INSTANCE
        : new JsonPrimitive(DocumentText.text(pair.value()));
  }
}
