package dev.etcdj.core.statemachine.apply;

/// The index and term of the last applied entry.
public record AppliedPoint(long index, long term) {}
