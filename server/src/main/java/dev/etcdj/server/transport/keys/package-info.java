/// Reads public and private keys in PEM form.
///
/// Read in this order: [PemKeys] (parses the text), [KeyFiles] (reads a file).
///
/// Any thread may call these functions. Reading a file blocks on the disk.
@NullMarked
package dev.etcdj.server.transport.keys;

import org.jspecify.annotations.NullMarked;
