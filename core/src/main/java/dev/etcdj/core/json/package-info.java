/// Converts records to JSON and back, for stored values, peers and HTTP endpoints.
///
/// [Json] is the only class.
@NullMarked
package dev.etcdj.core.json;

import org.jspecify.annotations.NullMarked;
