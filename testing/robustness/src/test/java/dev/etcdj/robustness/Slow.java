package dev.etcdj.robustness;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/// Is too long for the quick tests, and so runs only with `-Dslow`, as in `.ci/run`.
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@EnabledIfSystemProperty(
    named = "slow",
    matches = ".*",
    disabledReason = "one of the longer suites: ask for it with -Dslow")
@interface Slow {}
