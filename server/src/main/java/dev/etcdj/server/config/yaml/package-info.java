/// Reads the operator's YAML files: the settings, the auth file and the quota file.
///
/// [YamlDocument] runs on its caller's thread and blocks on the disk.
@NullMarked
package dev.etcdj.server.config.yaml;

import org.jspecify.annotations.NullMarked;
