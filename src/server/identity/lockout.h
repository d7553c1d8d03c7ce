// Limits password guessing without locking out the legitimate user.
//
// Wrong passwords are counted for each account and network. After a few of them, the account must wait in that network,
// and longer with each further one; other networks are not affected. Two more counters limit attackers with many
// networks or many accounts. They apply only where the account has not logged in before:
//   * for the account in all networks: after many failures, new networks have no free attempts;
//   * for the network with all accounts: after many failures, each further one causes a short wait for all new accounts
//   there.
//
// Kept in the memory of each node, with limited size. Nodes exchange it through an Observer. Thread-safe.
#pragma once

#include <chrono>
#include <functional>
#include <list>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/result.h"

namespace cc::identity {

class Lockout {
 public:
  using milliseconds = std::chrono::milliseconds;

  struct Options {
    unsigned failures = 5;        // failures of an account in one network before it must wait there
    unsigned many_failures = 50;  // failures of an account in all networks, and of a network with all accounts
    milliseconds lock{std::chrono::minutes(10)};  // the longest wait
    std::size_t max_remembered = 10'000;          // counters, and the same number of known logins
  };
  explicit Lockout(const Clock& clock) : Lockout(clock, Options{}) {}
  Lockout(const Clock& clock, Options options) : clock_(clock), options_(options) {}

  // Callbacks for sharing the counters with other nodes. They must not call the Lockout. `who`: a hash, since people
  // sometimes type their password into the field for the user name.
  struct Observer {
    // A failed login. The counter expires `keep` after the last failure, or, with `from_first`, after the first one.
    std::function<void(const std::string& who, milliseconds keep, bool from_first)> failed;
    std::function<void(const std::string& who)> forgotten;
    std::function<void(const std::string& who, milliseconds left)> locked;
  };
  void observe(Observer observer);  // call it once, before any other function

  // exhausted, with details {"retry_after_seconds": N}, while the user must wait in this network.
  Result<> check(std::string_view user, std::string_view address);

  void failed(std::string_view user, std::string_view address);
  void succeeded(std::string_view user, std::string_view address);
  // Records that the user has logged in there before, perhaps on another node.
  void mark_known(std::string_view user, std::string_view address);
  bool is_known(std::string_view user, std::string_view address);
  // Recent failures of all accounts.
  unsigned failures_in_network(std::string_view address);
  // Whether any user has logged in from this network before, on any node.
  bool is_known_network(std::string_view address);
  // Resets all failures of the user.
  void unlock(std::string_view user);

  struct Status {
    unsigned failures = 0;   // recent failures in all networks, as far as this node knows
    milliseconds locked{0};  // remaining wait in at least one network
  };
  Status status_of(std::string_view user);

  // Sets a counter that was reported to the observer to the sum of all nodes.
  void set_failures(const std::string& who, std::uint64_t failures);
  // Applies a lock of another node for the remaining time.
  void lock(const std::string& who, milliseconds left);

 private:
  enum class Kind : unsigned char { account_there, account, network };
  struct Entry {
    std::string who;
    Kind kind = Kind::account_there;
    unsigned failures = 0, free = 0;  // `free`: failures without a wait
    Mono since{};                     // time of the last failure; for a network, of the first
    Mono locked_until{};
  };
  // Sorted by last use. Guarded by mutex_.
  class Entries {
   public:
    Entry* find(const std::string& who);
    Entry& at(const std::string& who);  // adds it if necessary, and makes it the newest
    void forget(const std::string& who);
    void keep(std::size_t limit);
    std::list<Entry>& all() { return entries_; }

   private:
    std::list<Entry> entries_;
    std::unordered_map<std::string, std::list<Entry>::iterator> by_who_;
  };

  Result<> check_one(const std::string& who);
  void remember_login(const std::string& there, std::string_view address);
  void count(const std::string& who, Kind kind, unsigned free);
  void make_wait(Entry& entry);
  milliseconds keep_for(Kind kind) const { return kind == Kind::network ? options_.lock : 2 * options_.lock; }
  bool is_over(const Entry& entry) const { return clock_.now() - entry.since >= keep_for(entry.kind); }

  const Clock& clock_;
  Options options_;
  Observer observer_;
  std::mutex mutex_;
  Entries counts_, logins_, networks_;  // guarded by mutex_; for logins and networks only the names matter
};

}  // namespace cc::identity
