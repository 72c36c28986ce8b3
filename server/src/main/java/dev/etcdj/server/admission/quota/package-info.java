/// Holds writes to the quotas of their keys' prefixes, before they are proposed.
///
/// Read in this order: [dev.etcdj.server.admission.quota.PrefixQuotas], `QuotaTable` (which quotas
/// a key has), `Demand` (what a request asks of them), then `Quota` with `StoredQuota` and
/// `RateQuota`. `KeyAllowance` and `DeletionMark` let Kubernetes delete objects of a full prefix.
/// [QuotaFile] declares the limits, and [QuotaFileWatcher] follows that file.
///
/// | thread        | does                                      | may block on |
/// |---------------|-------------------------------------------|--------------|
/// | a call's loop | reserves for a write, and releases        | nothing      |
/// | quota-file    | reads the file, replaces the limits       | the disk     |
/// | any           | reads the use of each quota               | nothing      |
///
/// The lock of `PrefixQuotas` guards the state of all quotas. It is held for a few lookups in the
/// key index, and no other lock is taken inside it.
///
/// Invariants: apply knows no quota, so members with different limits or none stay equal; a write
/// that was admitted counts as reserved until the store shows it or its call has ended.
@NullMarked
package dev.etcdj.server.admission.quota;

import org.jspecify.annotations.NullMarked;
