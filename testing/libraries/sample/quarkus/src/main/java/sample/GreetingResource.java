package sample;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import jakarta.ws.rs.GET;
import jakarta.ws.rs.Path;
import java.util.concurrent.CompletionStage;

@Path("/greeting")
public class GreetingResource {
  private final Client etcd;

  GreetingResource(Client etcd) {
    this.etcd = etcd;
  }

  @GET
  public CompletionStage<String> greeting() {
    return etcd.kv()
        .get(ByteString.copyFromUtf8("greeting"))
        .thenApply(found -> found.kvs().getFirst().value().toStringUtf8());
  }
}
