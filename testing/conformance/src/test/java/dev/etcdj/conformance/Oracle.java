package dev.etcdj.conformance;

/// The message of a test that is skipped because there is no real etcd to compare with.
final class Oracle {
  static final String MISSING =
      "no real etcd to compare with: run testing/kit/oracle/build,"
          + " or name one with -Doracle.etcd=FILE";

  private Oracle() {}
}
