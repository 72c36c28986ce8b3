/// Keeps a continuous backup of the cluster in an object store, and restores from it (ADR 29).
///
/// | package   | its job                                                                    |
/// |-----------|----------------------------------------------------------------------------|
/// | `store`   | objects by name, in a bucket or a directory                                |
/// | `archive` | what the objects hold, and how they are checked, expired and restored      |
/// | `upload`  | what a member uploads and when, and whether the backup is healthy          |
/// | this one  | [ContinuousBackup] connects the uploader to a member and gives it a thread |
///
/// [BackupControl] serves `etcdctl-j backup`. Each package uses only those above it in the table. A
/// member passes in its parts and its clocks; auto-join and `etcdutl-j` use `archive` alone.
@NullMarked
package dev.etcdj.server.backup;

import org.jspecify.annotations.NullMarked;
