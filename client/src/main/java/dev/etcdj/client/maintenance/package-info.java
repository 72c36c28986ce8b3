/// Member status, alarms, defragmentation and backups: [Maintenance].
@NullMarked
package dev.etcdj.client.maintenance;

import org.jspecify.annotations.NullMarked;
