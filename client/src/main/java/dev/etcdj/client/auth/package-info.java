/// Authentication, users, roles and permissions: [Auth].
@NullMarked
package dev.etcdj.client.auth;

import org.jspecify.annotations.NullMarked;
