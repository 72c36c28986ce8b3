/// Serves the Backup service, which reports on and controls the continuous backup.
@NullMarked
package dev.etcdj.server.api.service.backup;

import org.jspecify.annotations.NullMarked;
