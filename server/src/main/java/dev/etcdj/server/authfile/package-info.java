/// Keeps the users and roles of the cluster equal to `--auth-file`.
///
/// Read in this order: [AuthFile] (the content), [AuthFileWatcher] (follows the file),
/// `AuthFileChanges` (proposes what differs), `DeclaredNames` (remembers what the file has named).
///
/// The thread `auth-file` does all the work. It blocks on the disk, on bcrypt and on each proposal.
@NullMarked
package dev.etcdj.server.authfile;

import org.jspecify.annotations.NullMarked;
