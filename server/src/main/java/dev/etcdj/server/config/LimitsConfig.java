package dev.etcdj.server.config;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// How large requests and the store may get.
///
/// @param maxRequestBytes of one client request
/// @param maxTxnOps operations in one branch of a transaction
/// @param quotaBackendBytes 0: the default of 2 GiB; negative: none (KV-119)
/// @param memoryBytes what the process may take in all; 0: what the machine or container has
/// @param prefixQuotaFile declares quotas by prefix; null for none
public record LimitsConfig(
    int maxRequestBytes,
    int maxTxnOps,
    long quotaBackendBytes,
    long memoryBytes,
    @Nullable Path prefixQuotaFile) {
  /// Below this the JVM itself leaves too little.
  private static final long LEAST_MEMORY_BYTES = 192L << 20;

  /// Limits without quotas by prefix.
  public LimitsConfig(
      int maxRequestBytes, int maxTxnOps, long quotaBackendBytes, long memoryBytes) {
    this(maxRequestBytes, maxTxnOps, quotaBackendBytes, memoryBytes, null);
  }

  /// Defaults: 1.5 MiB, 128 and 0.
  public static final class Builder {
    private int maxRequestBytes = 3 << 19;
    private int maxTxnOps = 128;
    private long quotaBackendBytes;
    private long memoryBytes;
    private @Nullable Path prefixQuotaFile;

    Builder() {}

    public Builder maxRequestBytes(int value) {
      maxRequestBytes = value;
      return this;
    }

    public Builder maxTxnOps(int value) {
      maxTxnOps = value;
      return this;
    }

    public Builder quotaBackendBytes(long value) {
      quotaBackendBytes = value;
      return this;
    }

    public Builder memoryBytes(long value) {
      memoryBytes = value;
      return this;
    }

    public Builder prefixQuotaFile(@Nullable Path value) {
      prefixQuotaFile = value;
      return this;
    }

    LimitsConfig build() throws ConfigException {
      ConfigException.require(maxRequestBytes > 0, () -> "--max-request-bytes must be >0");
      ConfigException.require(maxTxnOps > 0, () -> "--max-txn-ops must be >0");
      ConfigException.require(
          memoryBytes == 0 || memoryBytes >= LEAST_MEMORY_BYTES,
          () -> "--memory-limit must be at least 192MiB");
      return new LimitsConfig(
          maxRequestBytes, maxTxnOps, quotaBackendBytes, memoryBytes, prefixQuotaFile);
    }
  }
}
