package dev.etcdj.core.agent;

/// An agent, with the [Wakeup] that its driver must connect.
public record DrivenAgent(Agent agent, Wakeup wakeup) {}
