package dev.etcdj.core.agent;

import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/// An agent made of functions, for work of a class that knows nothing of this module.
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
