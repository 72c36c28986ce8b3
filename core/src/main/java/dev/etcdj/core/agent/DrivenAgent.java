package dev.etcdj.core.agent;

/// An agent and the [Wakeup] that notifies it of new work. The code that starts the agent must call
/// [Wakeup#connect]; until then, wake-ups have no effect.
public record DrivenAgent(Agent agent, Wakeup wakeup) {}
