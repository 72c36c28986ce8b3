package dev.etcdj.server.main;

import dev.etcdj.server.config.ConfigException;
import java.util.regex.Pattern;

/// What the log says when a member cannot start. The errors have etcd's texts, which do not change,
/// so the text tells the kind.
///
/// @param hint what the operator can do; empty if the error says it
record StartFailure(String message, String hint) {
  /// etcd logs "discovery failed" for any error. It is true of those about the other members.
  private static final Pattern ABOUT_THE_CLUSTER =
      Pattern.compile(
          "initial cluster|--initial-cluster (has|makes)|missing from --initial-cluster"
              + "|discovery|bootstrapped|cannot fetch cluster info|error validating peerURLs"
              + "|incompatible with current running cluster|too many learner members");

  static StartFailure of(String error) {
    boolean isDiscovery = ABOUT_THE_CLUSTER.matcher(error).find();
    return new StartFailure(
        isDiscovery ? ConfigException.Kind.START.logLine() : "failed to start", hint(error));
  }

  private static String hint(String error) {
    if (error.contains("bind: address already in use")) {
      return "stop the program that listens there, or give each of --listen-client-urls,"
          + " --listen-peer-urls and --listen-metrics-urls a free port of its own";
    }
    if (error.contains("bind: cannot assign requested address")) {
      return "listen on an address of this machine or on 0.0.0.0; the address that others dial"
          + " belongs in --advertise-client-urls or --initial-advertise-peer-urls";
    }
    if (error.contains("couldn't find local name")) {
      return "--name must be one of the names in --initial-cluster";
    }
    if (error.contains("cannot fetch cluster info")) {
      return "a member joins only while another member of --initial-cluster runs; to form a new"
          + " cluster, use --initial-cluster-state=new";
    }
    return "";
  }
}
