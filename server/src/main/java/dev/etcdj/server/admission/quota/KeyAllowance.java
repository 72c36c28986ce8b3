package dev.etcdj.server.admission.quota;

import java.util.LinkedHashMap;

/// An amount that each key may use beyond a quota, and that no other key can take from it. The lock
/// of [PrefixQuotas] guards it.
final class KeyAllowance {
  private final Ledger ledger;
  private final long perKey;
  private long total;
  private long mostKeys;

  /// What keys have used of all allowances of a member. When it is full, it forgets the key that
  /// was charged longest ago; the total of each allowance still holds.
  static final class Ledger {
    /// About 400 KB.
    static final int MAX_ACCOUNTS = 4_096;

    private final LinkedHashMap<Account, Long> used = new LinkedHashMap<>();
  }

  private record Account(KeyAllowance allowance, long keyHash) {}

  KeyAllowance(Ledger ledger, long perKey) {
    this.ledger = ledger;
    this.perKey = perKey;
  }

  /// @param keys how many keys the prefix has
  boolean covers(long keyHash, long amount, long keys) {
    mostKeys = Math.max(mostKeys, keys);
    return ledger.used.getOrDefault(new Account(this, keyHash), 0L) + amount <= perKey
        && total + amount <= mostKeys * perKey;
  }

  /// @param amount negative for a refund
  void charge(long keyHash, long amount) {
    Account account = new Account(this, keyHash);
    total = Math.max(0, total + amount);
    ledger.used.putLast(account, Math.max(0, ledger.used.getOrDefault(account, 0L) + amount));
    if (ledger.used.size() > Ledger.MAX_ACCOUNTS) {
      ledger.used.pollFirstEntry();
    }
  }

  /// The same allowance, of which nothing is used.
  KeyAllowance renewed() {
    return mostKeys == 0 ? this : new KeyAllowance(ledger, perKey);
  }
}
