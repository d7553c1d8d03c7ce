#include "server/identity/login_lockout.h"

#include <algorithm>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/mutex.h"
#include "server/identity/errors.h"
#include "server/identity/ip_address.h"

namespace cc::identity {
namespace {

constexpr std::size_t kAccountPrefixLength = 32;  // length of the common prefix of all hashes of an account
constexpr unsigned kDoublings = 6;                // from the shortest wait to the longest

std::string account_key(std::string_view user) {
  return sha256_hex(fmt::format("account {}", user));
}
std::string account_network_key(std::string_view user, std::string_view client_ip) {
  const std::string login_key = sha256_hex(fmt::format("{}\n{}", client_network_prefix(client_ip), user));
  return account_key(user).substr(0, kAccountPrefixLength) + login_key.substr(0, kAccountPrefixLength);
}
std::string network_key(std::string_view client_ip) {
  return sha256_hex(fmt::format("network {}", client_network_prefix(client_ip)));
}

}  // namespace

LoginLockout::Entry* LoginLockout::LruEntries::find(const std::string& counter_key) {
  const auto it = index_.find(counter_key);
  return it == index_.end() ? nullptr : &*it->second;
}

LoginLockout::Entry& LoginLockout::LruEntries::find_or_insert(const std::string& counter_key) {
  const auto it = index_.find(counter_key);
  if (it == index_.end()) {
    entries_.push_front({.counter_key = counter_key});
    index_.emplace(counter_key, entries_.begin());
  } else {
    entries_.splice(entries_.begin(), entries_, it->second);
  }
  return entries_.front();
}

void LoginLockout::LruEntries::erase(const std::string& counter_key) {
  const auto it = index_.find(counter_key);
  if (it == index_.end()) return;
  const auto entry = it->second;
  index_.erase(it);
  entries_.erase(entry);
}

void LoginLockout::LruEntries::trim(std::size_t max_entries) {
  while (entries_.size() > max_entries) {
    index_.erase(entries_.back().counter_key);
    entries_.pop_back();
  }
}

void LoginLockout::set_listener(Listener listener) {
  listener_ = std::move(listener);
}

Result<> LoginLockout::check_not_locked(std::string_view user, std::string_view client_ip) {
  const MutexLock lock(mutex_);
  const std::string login_key = account_network_key(user, client_ip);
  TRYV(check_counter(login_key));
  if (known_logins_.find(login_key) != nullptr) return {};
  return check_counter(network_key(client_ip));
}

Result<> LoginLockout::check_counter(const std::string& counter_key) {
  const Entry* entry = counters_.find(counter_key);
  if (entry == nullptr) return {};
  const auto remaining = entry->locked_until - clock_.now();
  if (remaining <= SteadyTime::duration::zero()) return {};
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(remaining).count();
  return fail(errors::TooManyFailedLogins{.seconds = seconds},
              boost::json::serialize(boost::json::object{{"retry_after_seconds", seconds}}));
}

void LoginLockout::record_failure(std::string_view user, std::string_view client_ip) {
  const MutexLock lock(mutex_);
  const std::string account = account_key(user), login_key = account_network_key(user, client_ip);
  const Entry* account_entry = counters_.find(account);
  const bool under_attack = account_entry != nullptr && !is_expired(*account_entry) &&
                            account_entry->failure_count >= options_.max_total_failures;
  increment_counter(account, CounterKind::account, 0);
  increment_counter(login_key, CounterKind::account_in_network,
                    under_attack && known_logins_.find(login_key) == nullptr ? 1 : options_.max_failures);
  increment_counter(network_key(client_ip), CounterKind::network, options_.max_total_failures);
  counters_.trim(options_.max_entries);
}

// The failures of the network are kept: an attacker may have one valid account.
void LoginLockout::record_success(std::string_view user, std::string_view client_ip) {
  const MutexLock lock(mutex_);
  const std::string login_key = account_network_key(user, client_ip);
  record_login(login_key, client_ip);
  counters_.erase(login_key);
  if (listener_.on_reset) listener_.on_reset(login_key);
}

void LoginLockout::record_previous_login(std::string_view user, std::string_view client_ip) {
  const MutexLock lock(mutex_);
  record_login(account_network_key(user, client_ip), client_ip);
}

void LoginLockout::record_login(const std::string& login_key, std::string_view client_ip) {
  known_logins_.find_or_insert(login_key);
  known_logins_.trim(options_.max_entries);
  known_networks_.find_or_insert(network_key(client_ip));
  known_networks_.trim(options_.max_entries);
}

bool LoginLockout::has_previous_login(std::string_view user, std::string_view client_ip) {
  const std::string login_key = account_network_key(user, client_ip);
  const MutexLock lock(mutex_);
  return known_logins_.find(login_key) != nullptr;
}

unsigned LoginLockout::network_failure_count(std::string_view client_ip) {
  const std::string network = network_key(client_ip);
  const MutexLock lock(mutex_);
  const Entry* entry = counters_.find(network);
  return entry == nullptr || is_expired(*entry) ? 0 : entry->failure_count;
}

bool LoginLockout::has_previous_login_from_network(std::string_view client_ip) {
  const MutexLock lock(mutex_);
  return known_networks_.find(network_key(client_ip)) != nullptr;
}

void LoginLockout::unlock(std::string_view user) {
  const MutexLock lock(mutex_);
  const std::string account = account_key(user), prefix = account.substr(0, kAccountPrefixLength);
  std::vector<std::string> keys{account};
  for (const Entry& entry : counters_.entries()) {
    if (entry.counter_key.starts_with(prefix) && entry.counter_key != account) keys.push_back(entry.counter_key);
  }
  for (const std::string& counter_key : keys) {
    counters_.erase(counter_key);
    if (listener_.on_reset) listener_.on_reset(counter_key);
  }
}

LoginLockout::Status LoginLockout::get_status(std::string_view user) {
  const MutexLock lock(mutex_);
  const Entry* entry = counters_.find(account_key(user));
  if (entry == nullptr) return {};
  const auto remaining = std::chrono::ceil<milliseconds>(entry->locked_until - clock_.now());
  return {.failure_count = is_expired(*entry) ? 0 : entry->failure_count,
          .lock_remaining = std::max(remaining, milliseconds(0))};
}

void LoginLockout::increment_counter(const std::string& counter_key, CounterKind kind, unsigned allowed_failures) {
  Entry& entry = counters_.find_or_insert(counter_key);
  const bool is_new_window = entry.failure_count == 0 || entry.kind != kind || is_expired(entry);
  if (is_new_window) entry.failure_count = 0;
  entry.kind = kind;
  entry.allowed_failures = allowed_failures;
  if (is_new_window || kind != CounterKind::network) entry.window_start = clock_.now();
  ++entry.failure_count;
  apply_backoff(entry);
  if (listener_.on_failure) listener_.on_failure(counter_key, counter_ttl(kind), kind == CounterKind::network);
}

void LoginLockout::apply_backoff(Entry& entry) {
  milliseconds wait{0};
  if (entry.kind == CounterKind::account || entry.failure_count < entry.allowed_failures) return;
  if (entry.kind == CounterKind::network) {
    wait = options_.max_lock_duration / options_.max_total_failures;
  } else {
    wait = options_.max_lock_duration /
           (1u << (kDoublings - std::min(kDoublings, entry.failure_count - entry.allowed_failures)));
  }
  const SteadyTime until = clock_.now() + wait;
  if (until <= entry.locked_until) return;
  entry.locked_until = until;
  if (listener_.on_lock) listener_.on_lock(entry.counter_key, wait);
  if (entry.kind == CounterKind::network) return;
  // Also sets the status of the account, which has the same hash prefix.
  const std::string_view prefix = std::string_view(entry.counter_key).substr(0, kAccountPrefixLength);
  const auto account = std::ranges::find_if(counters_.entries(), [&](const Entry& candidate) {
    return candidate.kind == CounterKind::account && candidate.counter_key.starts_with(prefix);
  });
  if (account == counters_.entries().end()) return;
  account->locked_until = std::max(account->locked_until, until);
  if (listener_.on_lock) listener_.on_lock(account->counter_key, wait);
}

void LoginLockout::set_failure_count(const std::string& counter_key, std::uint64_t failure_count) {
  const MutexLock lock(mutex_);
  Entry* entry = counters_.find(counter_key);
  if (entry == nullptr || failure_count <= entry->failure_count) return;
  entry->failure_count = static_cast<unsigned>(std::min<std::uint64_t>(failure_count, 1'000'000));
  apply_backoff(*entry);
}

void LoginLockout::apply_remote_lock(const std::string& counter_key, milliseconds remaining) {
  const MutexLock lock(mutex_);
  Entry& entry = counters_.find_or_insert(counter_key);
  entry.locked_until = std::max(entry.locked_until, clock_.now() + std::min(remaining, options_.max_lock_duration));
  counters_.trim(options_.max_entries);
}

}  // namespace cc::identity
