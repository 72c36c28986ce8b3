package dev.etcdj.proto.text;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: a duration means what it means to etcd. Source: the output of `time.ParseDuration`.
class DurationParserTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          '0' | 0
          '-0' | 0
          '+5s' | 5000000000
          '1h2m3.5s' | 3723500000000
          '.5s' | 500000000
          '2.s' | 2000000000
          '-1.2345us' | -1234
          '1µs1μs' | 2000
          '0.3333333333333333333h' | 1200000000000
          '0.00000000000099h' | 3
          '9223372036854775807ns' | 9223372036854775807
          '9223372036854775808ns' | time: invalid duration "9223372036854775808ns"
          '2562047h48m' | time: invalid duration "2562047h48m"
          '99999999999999999999' | time: invalid duration "99999999999999999999"
          '' | time: invalid duration ""
          '-' | time: invalid duration "-"
          '.s' | time: invalid duration ".s"
          's' | time: invalid duration "s"
          '5' | time: missing unit in duration "5"
          '1s2' | time: missing unit in duration "1s2"
          '1.2.3s' | time: missing unit in duration "1.2.3s"
          '7d' | time: unknown unit "d" in duration "7d"
          '5 min' | time: unknown unit " min" in duration "5 min"
          '1sec' | time: unknown unit "sec" in duration "1sec"
          '1s-2s' | time: unknown unit "s-" in duration "1s-2s"
          """)
  void givesGosValueOrError(String text, String expected) {
    String result;
    try {
      result = Long.toString(DurationParser.parse(text));
    } catch (IllegalArgumentException e) {
      result = e.getMessage();
    }
    assertEquals(expected, result);
  }

  @Test
  void aDayHas24Hours() {
    assertEquals(DurationParser.parse("37h"), DurationParser.parseWithDays("1.5d1h"));
  }
}
