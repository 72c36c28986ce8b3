/// Tests of whole members and clusters that run in the test's JVM.
///
/// `TestMember` starts one member with its data in memory, and `DiskCluster` starts several with
/// data directories. The tests of the embedding API itself are in `embed`.
package dev.etcdj.server.integration;
