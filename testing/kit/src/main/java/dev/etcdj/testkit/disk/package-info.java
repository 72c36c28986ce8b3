/// A disk in memory that loses, tears and fails writes. Start with [FaultyDisk], whose lock guards
/// all state.
@NullMarked
package dev.etcdj.testkit.disk;

import org.jspecify.annotations.NullMarked;
