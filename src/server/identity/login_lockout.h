// Limits password guessing without locking out the legitimate user.
//
// Failed logins are counted per account and network. After a few, the account is locked in that network only, for
// longer with each failure. Two more counters stop attackers with many networks or many accounts. They apply only where
// the account has not logged in before:
// * Per account, across networks: after many failures, new networks get no free attempts.
// * Per network, across accounts: after many failures, each additional one briefly locks all new accounts there.
//
// Each node keeps a bounded number of counters in memory, and shares them through a Listener. Thread-safe.
#pragma once

#include <chrono>
#include <functional>
#include <list>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"
#include "base/result.h"

namespace cc::identity {

class LoginLockout {
 public:
  using milliseconds = std::chrono::milliseconds;

  struct Options {
    unsigned max_failures = 5;         // failures of an account in one network before it must wait there
    unsigned max_total_failures = 50;  // failures of an account in all networks, and of a network with all accounts
    milliseconds max_lock_duration{std::chrono::minutes(10)};
    std::size_t max_entries = 10'000;  // counters, and the same number of known logins
  };
  explicit LoginLockout(const Clock& clock) : LoginLockout(clock, Options{}) {}
  LoginLockout(const Clock& clock, Options options) : clock_(clock), options_(options) {}

  // Callbacks for sharing the counters with other nodes. They must not call the Lockout. `counter_key`: a hash, since
  // people sometimes type their password into the field for the user name.
  struct Listener {
    // A failed login. The counter expires `ttl` after the last failure, or, with `fixed_window`, after the first one.
    std::function<void(const std::string& counter_key, milliseconds ttl, bool fixed_window)> on_failure;
    std::function<void(const std::string& counter_key)> on_reset;
    std::function<void(const std::string& counter_key, milliseconds remaining)> on_lock;
  };
  void set_listener(Listener listener);  // call it once, before any other function

  // Fails with exhausted, and the details {"retry_after_seconds": N}, while the user is locked in this network.
  Result<> check_not_locked(std::string_view user, std::string_view client_ip);

  void record_failure(std::string_view user, std::string_view client_ip);
  void record_success(std::string_view user, std::string_view client_ip);
  // Records that the user has logged in there before, perhaps on another node.
  void record_previous_login(std::string_view user, std::string_view client_ip);
  bool has_previous_login(std::string_view user, std::string_view client_ip);
  // Returns the number of recent failures from this network, across all accounts.
  unsigned network_failure_count(std::string_view client_ip);
  // Whether any user has logged in from this network before, on any node.
  bool has_previous_login_from_network(std::string_view client_ip);
  // Resets all failures of the user.
  void unlock(std::string_view user);

  struct Status {
    unsigned failure_count = 0;      // recent failures in all networks, as far as this node knows
    milliseconds lock_remaining{0};  // remaining wait in at least one network
  };
  Status get_status(std::string_view user);

  // Sets a counter that was reported to the Listener to its total across all nodes.
  void set_failure_count(const std::string& counter_key, std::uint64_t failure_count);
  // Applies a lock of another node for the remaining time.
  void apply_remote_lock(const std::string& counter_key, milliseconds remaining);

 private:
  enum class CounterKind : unsigned char { account_in_network, account, network };
  struct Entry {
    std::string counter_key;
    CounterKind kind = CounterKind::account_in_network;
    unsigned failure_count = 0, allowed_failures = 0;  // `allowed_failures`: failures without a wait
    SteadyTime window_start{};                         // time of the last failure; for a network, of the first
    SteadyTime locked_until{};
  };
  // Sorted by last use.
  class LruEntries {
   public:
    Entry* find(const std::string& counter_key);
    Entry& find_or_insert(const std::string& counter_key);  // adds it if necessary, and makes it the latest
    void erase(const std::string& counter_key);
    void trim(std::size_t max_entries);
    std::list<Entry>& entries() { return entries_; }

   private:
    std::list<Entry> entries_;
    std::unordered_map<std::string, std::list<Entry>::iterator> index_;
  };

  Result<> check_counter(const std::string& counter_key) REQUIRES(mutex_);
  void record_login(const std::string& login_key, std::string_view client_ip) REQUIRES(mutex_);
  void increment_counter(const std::string& counter_key, CounterKind kind, unsigned allowed_failures) REQUIRES(mutex_);
  void apply_backoff(Entry& entry) REQUIRES(mutex_);
  milliseconds counter_ttl(CounterKind kind) const {
    return kind == CounterKind::network ? options_.max_lock_duration : 2 * options_.max_lock_duration;
  }
  bool is_expired(const Entry& entry) const { return clock_.now() - entry.window_start >= counter_ttl(entry.kind); }

  const Clock& clock_;
  Options options_;
  Listener listener_;
  Mutex mutex_;
  // For logins and networks only the names matter.
  LruEntries counters_ GUARDED_BY(mutex_);
  LruEntries known_logins_ GUARDED_BY(mutex_);
  LruEntries known_networks_ GUARDED_BY(mutex_);
};

}  // namespace cc::identity
