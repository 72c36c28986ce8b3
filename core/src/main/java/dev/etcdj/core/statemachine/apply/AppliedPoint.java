package dev.etcdj.core.statemachine.apply;

/// A place in the log up to which everything is applied.
public record AppliedPoint(long index, long term) {}
