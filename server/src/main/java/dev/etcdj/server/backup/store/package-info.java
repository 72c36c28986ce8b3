/// Gives a backup its objects, in an S3 bucket or in a directory. It knows nothing of their
/// contents.
///
/// Read in this order: [ObjectStore], [ObjectStores], [DirectoryStore], `S3Store`.
/// `S3Connections` makes the connections of `S3Store`, with the CAs and the `ProxyVariables` of the
/// environment. `GoogleSigner` adapts its requests to Google Cloud Storage. `WriteCheck` tests
/// whether a store keeps the promise of [ObjectStore#create]. `RetryingStore` lets a restore wait
/// for a bucket that is unavailable.
///
/// Every call may block on the network or the disk, so no agent makes one.
@NullMarked
package dev.etcdj.server.backup.store;

import org.jspecify.annotations.NullMarked;
