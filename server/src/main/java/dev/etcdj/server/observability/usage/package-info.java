/// Reports what the store holds by prefix, and how much of each quota is used.
///
/// The figures are kept elsewhere: [dev.etcdj.mvcc.StoreUsage] reads them from the key index, and
/// [dev.etcdj.server.admission.quota.PrefixQuotas] has the limits.
///
/// [RevisionSampler] records when the store had which revision.
@NullMarked
package dev.etcdj.server.observability.usage;

import org.jspecify.annotations.NullMarked;
