package dev.etcdj.client.kv;

import dev.etcdj.client.transport.ResponseHeader;

/// The response to an [Op].
public sealed interface OpResponse permits GetResponse, PutResponse, DeleteResponse, TxnResponse {
  /// The header; inside a transaction only its revision is set.
  ResponseHeader header();
}
