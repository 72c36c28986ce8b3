/// What a command line says: flags and their values, and the global flags that every command has.
///
/// It is the only layer over picocli. etcdutl-j also uses it to find a command, parse flags, and
/// print their help and completion scripts.
@NullMarked
package dev.etcdj.etcdctl.flags;

import org.jspecify.annotations.NullMarked;
