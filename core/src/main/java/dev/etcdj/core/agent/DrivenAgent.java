package dev.etcdj.core.agent;

/// An agent and its [Wakeup]. The code that runs the agent must connect the wake-up.
public record DrivenAgent(Agent agent, Wakeup wakeup) {}
