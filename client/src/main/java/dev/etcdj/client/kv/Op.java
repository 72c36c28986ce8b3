package dev.etcdj.client.kv;

/// An operation in a transaction.
public sealed interface Op permits GetRequest, PutRequest, DeleteRequest, TxnRequest {}
