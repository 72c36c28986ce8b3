package dev.etcdj.proto.host;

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
import org.jspecify.annotations.Nullable;

/// Asks the system's name servers for SRV records. The JVM's property `java.naming.provider.url`
/// names others, as `dns://host:port`.
public final class SrvRecords {
  /// @param target without the dot at its end
  public record Record(int priority, int weight, String target, int port) {}

  private SrvRecords() {}

  /// Returns the records of `name` in the order of their priority. Blocks.
  ///
  /// @throws IOException if there are none, or the lookup fails
  public static List<Record> of(String name) throws IOException {
    try {
      List<Record> records = query(name, null);
      if (records.isEmpty()) {
        throw new IOException("no such host");
      }
      return records;
    } catch (NameNotFoundException e) {
      throw new IOException("no such host", e);
    } catch (NamingException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /// As [#of], but the list is empty if `name` has only records of other types.
  ///
  /// @param providerUrl replaces the JVM's property, unless it is null
  /// @throws NamingException if `name` does not exist, or the lookup fails
  @SuppressWarnings("BanJNDI") // The DNS provider returns text and deserializes no objects.
  public static List<Record> query(String name, @Nullable String providerUrl)
      throws NamingException {
    Hashtable<String, String> settings = new Hashtable<>();
    settings.put(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
    if (providerUrl != null) {
      settings.put(Context.PROVIDER_URL, providerUrl);
    }
    InitialDirContext dns = new InitialDirContext(settings);
    try {
      Attribute found = dns.getAttributes(name, new String[] {"SRV"}).get("SRV");
      return found == null ? List.of() : read(found);
    } finally {
      dns.close();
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
