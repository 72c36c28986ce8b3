package dev.etcdj.etcdctl.ui;

import com.google.gson.Gson;
import com.google.protobuf.ByteString;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Map;

/// A complete HTTP response.
record UiResponse(HttpResponseStatus status, String contentType, ByteString body) {
  /// Leaves out null fields, which the page reads as "not known".
  private static final Gson GSON = new Gson();

  static UiResponse json(Object value) {
    return json(HttpResponseStatus.OK, value);
  }

  static UiResponse error(HttpResponseStatus status, String text) {
    return json(status, Map.of("error", text));
  }

  private static UiResponse json(HttpResponseStatus status, Object value) {
    return new UiResponse(
        status, "application/json; charset=utf-8", ByteString.copyFromUtf8(GSON.toJson(value)));
  }
}
