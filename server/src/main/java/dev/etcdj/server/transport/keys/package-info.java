/// Keys from files, in the forms that people have them in.
/// [dev.etcdj.server.transport.keys.PemKeys] reads text, [dev.etcdj.server.transport.keys.KeyFiles]
/// the file. Functions: any thread, blocks on the disk.
@NullMarked
package dev.etcdj.server.transport.keys;

import org.jspecify.annotations.NullMarked;
