# Merges the programs' CycloneDX files, and adds the Java runtime and the Debian packages of the image.
def field($text; $pattern): $text | capture("(?m)^" + $pattern + "(?<value>[^\"\n]*)").value;

{
  bomFormat: "CycloneDX",
  specVersion: .[0].specVersion,
  version: 1,
  metadata: {component: {type: "application", name: "etcd-j", version: $version}},
  components: (
    ([.[] | .metadata.component, .components[]] | unique_by(."bom-ref"))
    + [{type: "platform", name: "openjdk", version: field($jdk; "JAVA_VERSION=\""),
        publisher: field($jdk; "IMPLEMENTOR=\"")}]
    + [$packages | splits("(?m)^(?=Package: )") | select(. != "")
       | {type: "library", name: field(.; "Package: "), version: field(.; "Version: "),
          description: "Only in the image"}
       | .purl = "pkg:deb/debian/\(.name)@\(.version | @uri)"]),
  dependencies: ([.[].dependencies[]] | group_by(.ref)
    | map({ref: .[0].ref, dependsOn: ([.[].dependsOn[]?] | unique)}))
}
