package dev.etcdj.core.agent;

import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/// Adapts two functions to [Agent], for a class that does not depend on this module.
public record FunctionAgent(String name, BooleanSupplier work, LongSupplier due) implements Agent {
  @Override
  public boolean doWork() {
    return work.getAsBoolean();
  }

  @Override
  public long nanosUntilDue() {
    return due.getAsLong();
  }
}
