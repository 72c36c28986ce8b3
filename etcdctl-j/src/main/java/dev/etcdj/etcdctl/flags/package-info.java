/// What a command line says: flags and their values, and the global flags that every command has.
///
/// It is the only layer over picocli. etcdutl-j uses it too: `CommandTable` lists and completes a
/// program's commands, `CommandWords` finds one in a command line, `FlagParser` parses its flags,
/// and `GlobalFlags` with `TlsFlags` makes a client's settings of them.
@NullMarked
package dev.etcdj.etcdctl.flags;

import org.jspecify.annotations.NullMarked;
