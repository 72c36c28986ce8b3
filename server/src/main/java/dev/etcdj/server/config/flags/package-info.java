/// Reads the settings from flags, `ETCD_*` variables or a configuration file.
///
/// Read in this order: `Setting` (one setting), `Flags` (the table of all settings), [ConfigLoader]
/// (builds a `ServerConfig` from them). The help text, the variable names, the keys of the file and
/// `docs/configuration.md` come from the same table, so a new setting is one entry there.
///
/// The code runs on the main thread before the member starts.
@NullMarked
package dev.etcdj.server.config.flags;

import org.jspecify.annotations.NullMarked;
