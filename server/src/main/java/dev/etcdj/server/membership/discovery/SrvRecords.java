package dev.etcdj.server.membership.discovery;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Hashtable;
import java.util.List;
import javax.naming.Context;
import javax.naming.NameNotFoundException;
import javax.naming.NamingEnumeration;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.InitialDirContext;

/// Asks the system's name servers for SRV records. The JVM's property `java.naming.provider.url`
/// names others, as `dns://host:port`.
public final class SrvRecords {
  /// @param target without the dot at its end
  public record Record(int priority, int weight, String target, int port) {}

  private SrvRecords() {}

  /// The records of `name`, those to be preferred first. Blocks. The DNS provider makes nothing but
  /// text of what it receives, so the danger of which the compiler warns is none here.
  ///
  /// @throws IOException when there are none, or nobody tells
  @SuppressWarnings("BanJNDI")
  public static List<Record> of(String name) throws IOException {
    Hashtable<String, String> settings = new Hashtable<>();
    settings.put(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
    try {
      InitialDirContext dns = new InitialDirContext(settings);
      try {
        Attribute found = dns.getAttributes(name, new String[] {"SRV"}).get("SRV");
        if (found == null) {
          throw new IOException("no such host");
        }
        return read(found);
      } finally {
        dns.close();
      }
    } catch (NameNotFoundException e) {
      throw new IOException("no such host", e);
    } catch (NamingException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private static List<Record> read(Attribute found) throws NamingException {
    List<Record> records = new ArrayList<>();
    NamingEnumeration<?> values = found.getAll();
    for (Object value : Collections.list(values)) {
      // priority, weight, port, target
      String[] parts = value.toString().split(" ");
      records.add(
          new Record(
              Integer.parseInt(parts[0]),
              Integer.parseInt(parts[1]),
              parts[3].endsWith(".") ? parts[3].substring(0, parts[3].length() - 1) : parts[3],
              Integer.parseInt(parts[2])));
    }
    records.sort(Comparator.comparing(Record::priority));
    return records;
  }
}
