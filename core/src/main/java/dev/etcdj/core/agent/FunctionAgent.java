package dev.etcdj.core.agent;

import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/// An [Agent] that is made of two functions. It is for classes that cannot implement [Agent]
/// because their module, such as `wal` or `mvcc`, does not depend on `core`.
///
/// @param work implements [Agent#doWork]
/// @param due implements [Agent#nanosUntilDue]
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
