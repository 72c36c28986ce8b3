/// The room for what clients add: [dev.etcdj.server.statemachine.space.StoreSpace] owns the quota,
/// the room of the store's file and of the disks below the store and the log, and the raising of
/// NOSPACE. [dev.etcdj.server.statemachine.space.Defragmentation] gives the disk back what is free
/// in the store's file.
@NullMarked
package dev.etcdj.server.statemachine.space;

import org.jspecify.annotations.NullMarked;
