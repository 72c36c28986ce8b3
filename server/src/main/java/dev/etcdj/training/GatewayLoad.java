package dev.etcdj.training;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;

/// The part of [TrainingLoad] that sends common requests to the JSON gateway, so that the startup
/// cache has its classes.
final class GatewayLoad {
  private static final String KEY = "\"key\":\"anNvbg==\"";

  private GatewayLoad() {}

  static void run(String url) throws IOException {
    post(url + "/v3/maintenance/status", "{}");
    post(url + "/v3/cluster/member/list", "{}");
    post(url + "/v3/lease/grant", "{\"TTL\":60}");
    post(url + "/v3/kv/put", "{" + KEY + ",\"value\":\"dg==\"}");
    post(url + "/v3/kv/range", "{" + KEY + "}");
    post(
        url + "/v3/kv/txn",
        """
        {"compare":[{%1$s,"target":"CREATE","create_revision":"0"}],
         "failure":[{"request_delete_range":{%1$s}}]}"""
            .formatted(KEY));
    post(url + "/v3/watch", "{\"create_request\":{" + KEY + "}}");
  }

  /// Reads only the beginning of the response, because that of a watch has no end.
  private static void post(String url, String json) throws IOException {
    var request = (HttpURLConnection) URI.create(url).toURL().openConnection(Proxy.NO_PROXY);
    request.setDoOutput(true);
    request.getOutputStream().write(json.getBytes(UTF_8));
    // A member on a slow machine may refuse the request, which trains it too.
    if (request.getResponseCode() == HttpURLConnection.HTTP_OK) {
      InputStream response = request.getInputStream();
      var _ = response.read();
    }
    request.disconnect();
  }
}
