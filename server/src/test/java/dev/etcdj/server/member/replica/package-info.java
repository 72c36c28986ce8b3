/// Tests of the parts that a replica itself brings.
@NullMarked
package dev.etcdj.server.member.replica;

import org.jspecify.annotations.NullMarked;
