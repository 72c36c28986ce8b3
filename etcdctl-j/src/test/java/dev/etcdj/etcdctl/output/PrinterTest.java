package dev.etcdj.etcdctl.output;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.etcdj.client.cluster.ClusterMember;
import dev.etcdj.client.cluster.MemberListResponse;
import dev.etcdj.client.kv.PutResponse;
import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.proto.text.ByteSizes;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/// Guarantee: forms that the recorded sessions cannot show: several rows, unstarted members, ids
/// above the signed range. Source: etcdctl 3.7.1's table and JSON forms.
class PrinterTest {
  private static final ResponseHeader HEADER = new ResponseHeader(-1, -2, 3, 4);
  private static final MemberListResponse MEMBERS =
      new MemberListResponse(
          HEADER,
          List.of(
              new ClusterMember(-1, "n1", List.of("http://p:1"), List.of("http://c:1"), false),
              new ClusterMember(2, "", List.of("http://p<&>:2"), List.of(), true)));

  private static String printed(Function<Console, Printer> made, Consumer<Printer> use) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Console console = new Console(new ByteArrayInputStream(new byte[0]), out, out, Map.of());
    use.accept(made.apply(console));
    console.flush();
    return out.toString(StandardCharsets.UTF_8);
  }

  /// Source: etcdctl 3.7.5, which prints the term only with the header.
  @Test
  void theFieldsOfAStatusHaveOneRaftTerm() {
    StatusResponse status =
        new StatusResponse(
            HEADER,
            "3.7.5",
            "3.7.0",
            new StatusResponse.Size(100, 40, 0),
            1,
            new StatusResponse.Position(4, 9, 9),
            false,
            List.of(),
            new StatusResponse.Downgrade(false, false, ""));
    String fields =
        printed(
            console -> new FieldsPrinter(console, false),
            printer -> printer.status(List.of(new EndpointAnswer.Status("e", status))));
    assertEquals(
        List.of("\"RaftTerm\" : 4"),
        fields.lines().filter(line -> line.contains("RaftTerm")).toList());
  }

  @Test
  void tableOfSeveralRows() {
    assertEquals(
        """
        ┌──────────────────┬───────────┬──────┬───────────────┬──────────────┬────────────┐
        │        ID        │  STATUS   │ NAME │  PEER ADDRS   │ CLIENT ADDRS │ IS LEARNER │
        ├──────────────────┼───────────┼──────┼───────────────┼──────────────┼────────────┤
        │ ffffffffffffffff │   started │   n1 │    http://p:1 │   http://c:1 │      false │
        │                2 │ unstarted │      │ http://p<&>:2 │              │       true │
        └──────────────────┴───────────┴──────┴───────────────┴──────────────┴────────────┘
        """,
        printed(TablePrinter::new, printer -> printer.members(new Answer<>(MEMBERS))));
  }

  @Test
  void jsonHasUnsignedIdsAndEscapedTexts() {
    assertEquals(
        "{\"header\":{\"cluster_id\":18446744073709551615,\"member_id\":18446744073709551614,"
            + "\"revision\":3,\"raft_term\":4},\"members\":[{\"ID\":18446744073709551615,"
            + "\"name\":\"n1\",\"peerURLs\":[\"http://p:1\"],\"clientURLs\":[\"http://c:1\"]},"
            + "{\"ID\":2,\"peerURLs\":[\"http://p\\u003c\\u0026\\u003e:2\"],\"isLearner\":true}]}\n",
        printed(
            console -> new JsonPrinter(console, false),
            printer -> printer.members(new Answer<>(MEMBERS))));
  }

  @Test
  void aFormatWithoutAFormRefuses() {
    Failure failure =
        assertThrows(
            Failure.class,
            () ->
                printed(
                    TablePrinter::new,
                    printer ->
                        printer.operation(
                            new Answer<>(new PutResponse(HEADER, null)), Printer.View.PAIR)));
    assertEquals(Failure.BAD_FEATURE, failure.exitCode());
    assertEquals("table not supported as output format", failure.text());
  }

  @Test
  void sizesAreDecimal() {
    assertEquals("0 B", ByteSizes.format(0));
    assertEquals("9 B", ByteSizes.format(9));
    assertEquals("999 B", ByteSizes.format(999));
    assertEquals("1.0 kB", ByteSizes.format(1000));
    assertEquals("20 kB", ByteSizes.format(20480));
    assertEquals("2.1 GB", ByteSizes.format(2147483648L));
  }
}
