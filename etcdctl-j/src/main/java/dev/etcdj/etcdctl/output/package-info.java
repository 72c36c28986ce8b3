/// One printer per format. Each takes an [Answer], and most commands bring their own simple form.
/// [Printer] refuses an answer for which a format has no form. The table and the simple form share
/// `Rows`.
@NullMarked
package dev.etcdj.etcdctl.output;

import org.jspecify.annotations.NullMarked;
