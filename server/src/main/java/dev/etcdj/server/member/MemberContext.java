package dev.etcdj.server.member;

import dev.etcdj.core.node.Wakeups;
import dev.etcdj.server.admission.memory.MemoryBudget;
import dev.etcdj.server.api.login.TokenOptions;
import dev.etcdj.server.config.ServerConfig;
import java.util.function.LongSupplier;

/// The settings and helpers that exist before a member's storage opens. Every part may use them.
///
/// @param nanoClock monotonic
record MemberContext(
    ServerConfig config,
    TokenOptions tokens,
    MemoryBudget memory,
    LongSupplier nanoClock,
    MemberLifecycle lifecycle,
    SlowWork slowWork,
    Wakeups wakeups) {}
