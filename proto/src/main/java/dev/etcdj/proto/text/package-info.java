/// Decodes the text files that people write: settings, passwords, keys and certificates. Escapes
/// and splits keys for people to read. Parses numbers, sizes, durations and base64.
@NullMarked
package dev.etcdj.proto.text;

import org.jspecify.annotations.NullMarked;
