plugins {
    java
}

repositories {
    mavenLocal { content { includeGroup("dev.etcdj") } }
    mavenCentral()
}

dependencies {
    implementation(platform("dev.etcdj:etcd-j-bom:0.7.0-SNAPSHOT"))
    implementation("dev.etcdj:etcd-j-client")
    implementation("dev.etcdj:etcd-j-server")
    testImplementation("dev.etcdj:etcd-j-junit")
    testImplementation("org.junit.jupiter:junit-jupiter:5.13.4")
    testRuntimeOnly("org.junit.platform:junit-platform-launcher")
}

tasks.test {
    useJUnitPlatform()
    jvmArgs("--add-opens=java.base/java.nio=ALL-UNNAMED", "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED")
}
