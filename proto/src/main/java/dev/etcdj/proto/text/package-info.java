/// Decodes the text files that people write: settings, passwords, keys and certificates.
@NullMarked
package dev.etcdj.proto.text;

import org.jspecify.annotations.NullMarked;
