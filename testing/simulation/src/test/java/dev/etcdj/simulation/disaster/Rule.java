package dev.etcdj.simulation.disaster;

/// The names of the checks for the six rules of recovery, and for the four of the fence.
public final class Rule {
  public static final String DELETES = "nothing is deleted without a durable replacement";
  public static final String HEALTH = "a healthy backup can be restored";
  public static final String RESTORES = "a restore gives what was asked, or fails";
  public static final String REVISIONS = "a revision never means two things";
  public static final String ADVICE = "doing what the logs say is safe";
  public static final String EXITS = "the logs lead out of every dead end";
  public static final String STAYS_OUT = "a replaced member acknowledges no write";
  public static final String ONE_CLUSTER = "a site with proof of a take-over is no second cluster";
  public static final String NO_FALSE_FENCE = "only a take-over fences a cluster";
  public static final String COPY = "a copy never writes to the original's backup";

  private Rule() {}
}
