package dev.etcdj.server.config;

import java.net.URI;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Where one kind of connection is accepted: from clients, or from other members.
///
/// @param urls addresses to bind, not names; port 0 takes any that is free
/// @param tls used by the URLs whose scheme asks for it
/// @param sharedPorts other processes that ask for it may listen on the same ports
public record ListenConfig(List<URI> urls, TlsConfig tls, boolean sharedPorts) {

  /// Whether connections come from this JVM, without sockets.
  public boolean isLocal() {
    return urls.stream().anyMatch(Urls::isLocal);
  }

  /// Default: etcd's port on localhost.
  public static final class Builder {
    private final URI byDefault;
    private @Nullable List<URI> urls;
    private final TlsConfig.Builder tls = new TlsConfig.Builder();
    private boolean sharedPorts;

    Builder(String byDefault) {
      this.byDefault = URI.create(byDefault);
    }

    public Builder urls(List<URI> value) {
      urls = List.copyOf(value);
      return this;
    }

    public Builder url(String value) {
      return urls(List.of(URI.create(value)));
    }

    public Builder tls(Consumer<TlsConfig.Builder> settings) {
      settings.accept(tls);
      return this;
    }

    public Builder sharedPorts(boolean value) {
      sharedPorts = value;
      return this;
    }

    boolean isSet() {
      return urls != null;
    }

    ListenConfig build() throws ConfigException {
      List<URI> all = urls == null ? List.of(byDefault) : urls;
      requireBindable(all);
      return new ListenConfig(all, tls.build(), sharedPorts);
    }
  }

  /// Only addresses can be bound, names cannot; `localhost` is taken for an address.
  static void requireBindable(List<URI> urls) throws ConfigException {
    for (URI url : urls) {
      String host = Urls.host(url);
      ConfigException.require(
          url.getScheme().startsWith("unix")
              || Urls.isLocal(url)
              || host.equals("localhost")
              || host.contains(":")
              || host.matches("[0-9]+(\\.[0-9]+){3}"),
          () -> "expected IP in URL for binding (%s)".formatted(url));
    }
  }
}
