/// Settings as an operator gives them: flags, `ETCD_*` variables, or a file.
///
/// Read in this order: [dev.etcdj.server.config.flags.Setting] (what is known of one),
/// [dev.etcdj.server.config.flags.Flags] (all of them, in sections), then
/// [dev.etcdj.server.config.flags.ConfigLoader], which fills the groups of
/// [dev.etcdj.server.config.ServerConfig]. The help, the names of variables, the keys of the file
/// and
/// `docs/configuration.md` come from the same table: a new setting is one entry there.
@NullMarked
package dev.etcdj.server.config.flags;

import org.jspecify.annotations.NullMarked;
