package dev.etcdj.server.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URI;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Reads `--backup-url` as people write it, with spaces and accents, and gives a URI in ASCII. No
/// message quotes the text, which may hold a password.
final class BackupUrl {
  private static final Pattern BUCKET =
      Pattern.compile("((?:s3|gs)://[\\w.-]+)(/[^?#]*)?(?:\\?(.*))?");
  private static final Pattern FILE = Pattern.compile("file:(?://(?:localhost)?|(?!//))(/.*)");
  private static final Pattern OPTION =
      Pattern.compile("sse=(AES256|aws:kms|aws:kms:dsse)|kms-key-id=[\\w:/.-]+");
  private static final Pattern STRAY_PERCENT = Pattern.compile("%(?!\\p{XDigit}{2})");

  private BackupUrl() {}

  static URI parse(String text) throws ConfigException {
    Matcher bucket = BUCKET.matcher(text);
    if (bucket.matches()) {
      String prefix = bucket.group(2) == null ? "" : encode(bucket.group(2));
      return URI.create(bucket.group(1) + prefix + options(bucket));
    }
    ConfigException.require(text.indexOf('\0') < 0, () -> "--backup-url holds a zero byte");
    Matcher file = FILE.matcher(text);
    if (file.matches()) {
      return URI.create("file://" + encode(file.group(1)));
    }
    // A relative path without a dot is more likely a bucket whose scheme was forgotten.
    ConfigException.require(
        text.matches("(/|\\.\\.?/).*"),
        () ->
            "--backup-url must be s3://bucket/prefix, gs://bucket/prefix, file:///dir, or a path"
                + " that begins with / or ./");
    String path =
        text.startsWith("/")
            ? text
            : Path.of("").toAbsolutePath() + "/" + text.replaceFirst("^\\./", "");
    return URI.create("file://" + encode(path.replace("%", "%25")));
  }

  private static String options(Matcher bucket) throws ConfigException {
    String query = bucket.group(3);
    if (query == null) {
      return "";
    }
    ConfigException.require(
        bucket.group(1).startsWith("s3:"), () -> "a gs:// URL in --backup-url takes no options");
    for (String option : query.split("&", -1)) {
      ConfigException.require(
          OPTION.matcher(option).matches(),
          () ->
              "the options of --backup-url are kms-key-id=KEY and sse=AES256, sse=aws:kms or"
                  + " sse=aws:kms:dsse");
    }
    ConfigException.require(
        !(query.contains("sse=AES256") && query.contains("kms-key-id=")),
        () -> "--backup-url cannot have both sse=AES256 and kms-key-id");
    return "?" + query;
  }

  /// Keeps the escapes that `path` has. `URI#toASCIIString` would normalize accents, and so name
  /// another folder.
  private static String encode(String path) {
    StringBuilder encoded = new StringBuilder();
    for (byte one : STRAY_PERCENT.matcher(path).replaceAll("%25").getBytes(UTF_8)) {
      boolean isPlain =
          one > 0 && (Character.isLetterOrDigit(one) || "%/-_.~!$&'()*+,;=:@".indexOf(one) >= 0);
      encoded.append(isPlain ? Character.toString(one) : "%%%02X".formatted(one));
    }
    return encoded.toString();
  }
}
