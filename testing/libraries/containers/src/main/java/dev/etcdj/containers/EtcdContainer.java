package dev.etcdj.containers;

import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.utility.DockerImageName;

/// A single-member cluster of etcd or etcd-j in a container. After `start()`, it serves clients at
/// [#endpoint].
///
/// ```java
/// try (EtcdContainer etcd = EtcdContainer.ofEtcd()) {
///   etcd.start();
///   Client client = Client.open(etcd.endpoint());
///   …
/// }
/// ```
///
/// The member list reports the container's internal port, so do not let a client sync its endpoints
/// from that list.
public final class EtcdContainer extends GenericContainer<EtcdContainer> {
  private static final int CLIENT_PORT = 2379;
  private static final DockerImageName ETCD =
      DockerImageName.parse("gcr.io/etcd-development/etcd:v3.7.5");

  private EtcdContainer(DockerImageName image, String program) {
    super(image);
    withCreateContainerCmdModifier(command -> command.withEntrypoint(program));
    // An image may run as a user who can write to few folders.
    withCommand(
        "--data-dir=/tmp/etcd",
        "--listen-client-urls=http://0.0.0.0:" + CLIENT_PORT,
        "--advertise-client-urls=http://localhost:" + CLIENT_PORT);
    withExposedPorts(CLIENT_PORT);
    waitingFor(Wait.forHttp("/health").forPort(CLIENT_PORT));
  }

  /// Returns a container that runs the official etcd 3.7.5 image.
  public static EtcdContainer ofEtcd() {
    return ofEtcd(ETCD);
  }

  /// Returns a container that runs the `etcd` executable of `image`.
  public static EtcdContainer ofEtcd(DockerImageName image) {
    return new EtcdContainer(image, "etcd");
  }

  /// Returns a container that runs etcd-j from an image built by `bin/image`.
  public static EtcdContainer ofEtcdJ(DockerImageName image) {
    return new EtcdContainer(image, "etcd-j");
  }

  /// Returns the client URL as seen from the host, such as `http://localhost:32768`.
  public String endpoint() {
    return "http://%s:%d".formatted(getHost(), getMappedPort(CLIENT_PORT));
  }
}
