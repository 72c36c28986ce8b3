package dev.etcdj.server.backup.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import dev.etcdj.proto.files.Digests;
import dev.etcdj.proto.text.TextFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BinaryOperator;
import java.util.zip.CRC32C;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/// Compresses, encrypts and checksums the sections of which objects consist. Thread-safe.
///
/// ```
/// "EJBK" | format u8 | encrypted u8 | plain length u32 | body length u32 | body | CRC-32C u32
/// body:  a zstd frame, or: nonce (12) | that frame in AES-256-GCM | tag (16)
/// ```
///
/// The checksum and the tag also cover the object's name and the section's number, so an object
/// under another name counts as damaged.
final class Envelope {
  /// The oldest format whose readers can use a section. Later formats have only added fields.
  static final int FORMAT = 1;

  private static final int MAGIC = 0x454a424b;
  private static final int HEAD_BYTES = 14;
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BYTES = 16;
  private static final int END_BYTES = TAG_BYTES + Integer.BYTES;
  private static final int CIPHER_SLICE_BYTES = 4 << 10;
  private static final int ZSTD_LEVEL = 1;

  /// The zstd frame of no contents has this length.
  private static final int MIN_FRAME_BYTES = 9;

  /// A zstd block takes at least 4 bytes, and holds at most 128 KiB (RFC 8878, section 3.1.1.2).
  private static final int MAX_COMPRESSION = 32 << 10;

  /// The first one encrypts; none: no encryption.
  private final List<SecretKey> keys;

  private final @Nullable Path keyFile;

  /// For each key, the last name without its folder of an object that it has opened.
  private final Map<SecretKey, String> lastUses = new ConcurrentHashMap<>();

  private Envelope(List<SecretKey> keys, @Nullable Path keyFile) {
    this.keyFile = keyFile;
    this.keys = keys;
  }

  /// @param keyFile null for no encryption
  static Envelope withKeysOf(@Nullable Path keyFile) throws IOException {
    if (keyFile == null) {
      return new Envelope(List.of(), null);
    }
    String text;
    try {
      text = TextFiles.decode(Files.readAllBytes(keyFile));
    } catch (IOException e) {
      throw new IOException("cannot read the backup's key file: " + e, e);
    }
    List<SecretKey> keys = new ArrayList<>();
    for (String line : text.strip().split("\\s+", -1)) {
      if (!line.matches("\\p{XDigit}{64}")) {
        throw new IOException(
            keyFile + " must hold one key of 64 hex digits a line (openssl rand -hex 32)");
      }
      keys.add(new SecretKeySpec(HexFormat.of().parseHex(line), "AES"));
    }
    return new Envelope(List.copyOf(keys), keyFile);
  }

  /// Reads the key file again.
  ///
  /// @param since the digits of the first object that a restore needs
  /// @throws IOException if it lacks the key that encrypts, or one that has opened such an object
  void requireKeysOnDisk(String since) throws IOException {
    List<SecretKey> onDisk = withKeysOf(keyFile).keys;
    for (SecretKey key : keys) {
      boolean isNeeded =
          key.equals(keys.getFirst()) || lastUses.getOrDefault(key, "").compareTo(since) >= 0;
      if (isNeeded && !onDisk.contains(key)) {
        throw new IOException(keyFile + " no longer holds a key that a restore needs");
      }
    }
  }

  /// Returns the first `length` bytes of `plain` as a section.
  byte[] seal(String name, int section, byte[] plain, int length) {
    byte[] frame = new byte[(int) Zstd.compressBound(length)];
    int frameBytes =
        (int) Zstd.compressByteArray(frame, 0, frame.length, plain, 0, length, ZSTD_LEVEL);
    boolean encrypts = !keys.isEmpty();
    int bodyBytes = frameBytes + (encrypts ? NONCE_BYTES + TAG_BYTES : 0);
    ByteBuffer out = ByteBuffer.allocate(HEAD_BYTES + bodyBytes + Integer.BYTES);
    out.putInt(MAGIC).put((byte) FORMAT).put((byte) (encrypts ? 1 : 0));
    out.putInt(length).putInt(bodyBytes);
    byte[] label = label(name, section);
    if (encrypts) {
      try {
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        // Without parameters the provider draws a random nonce.
        cipher.init(Cipher.ENCRYPT_MODE, keys.getFirst());
        cipher.updateAAD(label);
        cipher.updateAAD(out.array(), 0, HEAD_BYTES);
        out.put(cipher.getIV(), 0, NONCE_BYTES);
        encrypt(cipher, frame, frameBytes, out);
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException("every JVM has AES-GCM", e);
      }
    } else {
      out.put(frame, 0, frameBytes);
    }
    return out.putInt(checksum(label, out.array(), 0, out.position())).array();
  }

  /// The JVM uses the CPU's AES instructions only after some thousand calls, hence the slices.
  private static void encrypt(Cipher cipher, byte[] frame, int length, ByteBuffer out)
      throws GeneralSecurityException {
    int end = out.position();
    for (int at = 0; at < length; at += CIPHER_SLICE_BYTES) {
      end += cipher.update(frame, at, Math.min(CIPHER_SLICE_BYTES, length - at), out.array(), end);
    }
    out.position(end + cipher.doFinal(out.array(), end));
  }

  /// Returns the contents of the section at the position of `in`, and moves past it.
  ///
  /// @throws DamagedObjectException if the bytes are not those that were written
  /// @throws IOException if they are intact, but need another key or a newer release
  byte[] open(String name, int section, ByteBuffer in) throws IOException {
    int start = in.position();
    if (in.remaining() < HEAD_BYTES + Integer.BYTES || in.getInt() != MAGIC) {
      throw DamagedObjectException.damaged(name, "it lacks the header of a backup object");
    }
    int format = in.get();
    boolean encrypted = in.get() != 0;
    int plainBytes = in.getInt();
    int bodyBytes = in.getInt();
    if (plainBytes < 0 || bodyBytes < 0 || bodyBytes > in.remaining() - Integer.BYTES) {
      throw DamagedObjectException.damaged(name, "it is shorter than its header says");
    }
    byte[] label = label(name, section);
    in.position(in.position() + bodyBytes);
    if (in.getInt() != checksum(label, in.array(), start, HEAD_BYTES + bodyBytes)) {
      throw DamagedObjectException.damaged(name, "its checksum does not match");
    }
    if (format != FORMAT) {
      throw new IOException(
          "object %s has backup format %d; this release reads up to format %d"
              .formatted(name, format, Backup.FORMAT));
    }
    if (encrypted == keys.isEmpty()) {
      throw new WrongKeyException(
          encrypted
              ? "object " + name + " is encrypted: give --backup-encryption-key-file"
              : "object " + name + " is not encrypted, but a key was given");
    }
    if (!encrypted) {
      return decompress(name, in.array(), start + HEAD_BYTES, bodyBytes, plainBytes);
    }
    byte[] frame = decrypt(name, label, in.array(), start, bodyBytes);
    return decompress(name, frame, 0, frame.length, plainBytes);
  }

  private byte[] decrypt(String name, byte[] label, byte[] in, int start, int bodyBytes)
      throws IOException {
    if (bodyBytes < NONCE_BYTES + TAG_BYTES) {
      throw DamagedObjectException.damaged(name, "it is too short to be encrypted");
    }
    int body = start + HEAD_BYTES;
    for (SecretKey key : keys) {
      try {
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(
            Cipher.DECRYPT_MODE, key, new GCMParameterSpec(8 * TAG_BYTES, in, body, NONCE_BYTES));
        cipher.updateAAD(label);
        cipher.updateAAD(in, start, HEAD_BYTES);
        byte[] frame = cipher.doFinal(in, body + NONCE_BYTES, bodyBytes - NONCE_BYTES);
        lastUses.merge(
            key, name.substring(name.indexOf('/') + 1), BinaryOperator.maxBy(String::compareTo));
        return frame;
      } catch (AEADBadTagException _) {
        // The next key may fit.
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException("every JVM has AES-GCM", e);
      }
    }
    throw new WrongKeyException(
        "object " + name + " was encrypted with another key, or has been tampered with");
  }

  private static byte[] decompress(String name, byte[] in, int offset, int length, int plainBytes)
      throws DamagedObjectException {
    if (length < MIN_FRAME_BYTES || plainBytes > (long) length * MAX_COMPRESSION) {
      throw DamagedObjectException.damaged(name, "its contents have the wrong length");
    }
    byte[] plain = new byte[plainBytes];
    try {
      if (Zstd.decompressByteArray(plain, 0, plainBytes, in, offset, length) != plainBytes) {
        throw DamagedObjectException.damaged(name, "its contents have the wrong length");
      }
    } catch (ZstdException e) {
      throw DamagedObjectException.damaged(name, String.valueOf(e.getMessage()));
    }
    return plain;
  }

  /// Extends `tag` by the section that ends where `object` does. The last bytes of a section are
  /// its checksum and, if it is encrypted, its GCM tag, which nobody can match without the key.
  ///
  /// @param tag 0 for the first section
  static long tag(long tag, byte[] object) {
    MessageDigest sha256 = Digests.sha256();
    sha256.update(ByteBuffer.allocate(Long.BYTES).putLong(tag).array());
    sha256.update(object, object.length - END_BYTES, END_BYTES);
    return ByteBuffer.wrap(sha256.digest()).getLong() | 1;
  }

  /// Returns as much of the end of `object` as [#tag] reads.
  static byte[] end(byte[] object) {
    return Arrays.copyOfRange(object, object.length - END_BYTES, object.length);
  }

  private static byte[] label(String name, int section) {
    return (name + "#" + section).getBytes(UTF_8);
  }

  private static int checksum(byte[] label, byte[] bytes, int offset, int length) {
    CRC32C crc = new CRC32C();
    crc.update(label);
    crc.update(bytes, offset, length);
    return (int) crc.getValue();
  }
}
