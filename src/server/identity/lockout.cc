#include "server/identity/lockout.h"

#include <algorithm>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "server/identity/address.h"
#include "server/identity/errors.h"

namespace cc::identity {
namespace {

constexpr std::size_t kOfAccount = 32;  // length of the common prefix of all hashes of an account
constexpr unsigned kDoublings = 6;      // from the shortest wait to the longest

std::string of_account(std::string_view user) {
  return sha256_hex(fmt::format("account {}", user));
}
std::string of_account_there(std::string_view user, std::string_view address) {
  const std::string there = sha256_hex(fmt::format("{}\n{}", network_of(address), user));
  return of_account(user).substr(0, kOfAccount) + there.substr(0, kOfAccount);
}
std::string of_network(std::string_view address) {
  return sha256_hex(fmt::format("network {}", network_of(address)));
}

}  // namespace

Lockout::Entry* Lockout::Entries::find(const std::string& who) {
  const auto at = by_who_.find(who);
  return at == by_who_.end() ? nullptr : &*at->second;
}

Lockout::Entry& Lockout::Entries::at(const std::string& who) {
  const auto at = by_who_.find(who);
  if (at == by_who_.end()) {
    entries_.push_front({.who = who});
    by_who_.emplace(who, entries_.begin());
  } else {
    entries_.splice(entries_.begin(), entries_, at->second);
  }
  return entries_.front();
}

void Lockout::Entries::forget(const std::string& who) {
  const auto at = by_who_.find(who);
  if (at == by_who_.end()) return;
  const auto entry = at->second;
  by_who_.erase(at);
  entries_.erase(entry);
}

void Lockout::Entries::keep(std::size_t limit) {
  while (entries_.size() > limit) {
    by_who_.erase(entries_.back().who);
    entries_.pop_back();
  }
}

void Lockout::observe(Observer observer) {
  observer_ = std::move(observer);
}

Result<> Lockout::check(std::string_view user, std::string_view address) {
  const std::lock_guard lock(mutex_);
  const std::string there = of_account_there(user, address);
  TRYV(check_one(there));
  if (logins_.find(there) != nullptr) return {};
  return check_one(of_network(address));
}

Result<> Lockout::check_one(const std::string& who) {
  const Entry* entry = counts_.find(who);
  if (entry == nullptr) return {};
  const auto left = entry->locked_until - clock_.now();
  if (left <= Mono::duration::zero()) return {};
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(left).count();
  return fail(errors::TooManyFailedLogins{.seconds = seconds},
              boost::json::serialize(boost::json::object{{"retry_after_seconds", seconds}}));
}

void Lockout::failed(std::string_view user, std::string_view address) {
  const std::lock_guard lock(mutex_);
  const std::string account = of_account(user), there = of_account_there(user, address);
  const Entry* everywhere = counts_.find(account);
  const bool under_attack =
      everywhere != nullptr && !is_over(*everywhere) && everywhere->failures >= options_.many_failures;
  count(account, Kind::account, 0);
  count(there, Kind::account_there, under_attack && logins_.find(there) == nullptr ? 1 : options_.failures);
  count(of_network(address), Kind::network, options_.many_failures);
  counts_.keep(options_.max_remembered);
}

// The failures of the network are kept: an attacker may have one valid account.
void Lockout::succeeded(std::string_view user, std::string_view address) {
  const std::lock_guard lock(mutex_);
  const std::string there = of_account_there(user, address);
  remember_login(there, address);
  counts_.forget(there);
  if (observer_.forgotten) observer_.forgotten(there);
}

void Lockout::mark_known(std::string_view user, std::string_view address) {
  const std::lock_guard lock(mutex_);
  remember_login(of_account_there(user, address), address);
}

void Lockout::remember_login(const std::string& there, std::string_view address) {
  logins_.at(there);
  logins_.keep(options_.max_remembered);
  networks_.at(of_network(address));
  networks_.keep(options_.max_remembered);
}

bool Lockout::is_known(std::string_view user, std::string_view address) {
  const std::string there = of_account_there(user, address);
  const std::lock_guard lock(mutex_);
  return logins_.find(there) != nullptr;
}

unsigned Lockout::failures_in_network(std::string_view address) {
  const std::string network = of_network(address);
  const std::lock_guard lock(mutex_);
  const Entry* entry = counts_.find(network);
  return entry == nullptr || is_over(*entry) ? 0 : entry->failures;
}

bool Lockout::is_known_network(std::string_view address) {
  const std::lock_guard lock(mutex_);
  return networks_.find(of_network(address)) != nullptr;
}

void Lockout::unlock(std::string_view user) {
  const std::lock_guard lock(mutex_);
  const std::string account = of_account(user), begin = account.substr(0, kOfAccount);
  std::vector<std::string> all{account};
  for (const Entry& entry : counts_.all()) {
    if (entry.who.starts_with(begin) && entry.who != account) all.push_back(entry.who);
  }
  for (const std::string& who : all) {
    counts_.forget(who);
    if (observer_.forgotten) observer_.forgotten(who);
  }
}

Lockout::Status Lockout::status_of(std::string_view user) {
  const std::lock_guard lock(mutex_);
  const Entry* entry = counts_.find(of_account(user));
  if (entry == nullptr) return {};
  const auto left = std::chrono::ceil<milliseconds>(entry->locked_until - clock_.now());
  return {.failures = is_over(*entry) ? 0 : entry->failures, .locked = std::max(left, milliseconds(0))};
}

void Lockout::count(const std::string& who, Kind kind, unsigned free) {
  Entry& entry = counts_.at(who);
  const bool begins = entry.failures == 0 || entry.kind != kind || is_over(entry);
  if (begins) entry.failures = 0;
  entry.kind = kind;
  entry.free = free;
  if (begins || kind != Kind::network) entry.since = clock_.now();
  ++entry.failures;
  make_wait(entry);
  if (observer_.failed) observer_.failed(who, keep_for(kind), kind == Kind::network);
}

void Lockout::make_wait(Entry& entry) {
  milliseconds wait{0};
  if (entry.kind == Kind::account || entry.failures < entry.free) return;
  if (entry.kind == Kind::network) {
    wait = options_.lock / options_.many_failures;
  } else {
    wait = options_.lock / (1u << (kDoublings - std::min(kDoublings, entry.failures - entry.free)));
  }
  const Mono until = clock_.now() + wait;
  if (until <= entry.locked_until) return;
  entry.locked_until = until;
  if (observer_.locked) observer_.locked(entry.who, wait);
  if (entry.kind == Kind::network) return;
  // Also sets the status of the account, which has the same hash prefix.
  const std::string_view begin = std::string_view(entry.who).substr(0, kOfAccount);
  const auto account = std::ranges::find_if(
      counts_.all(), [&](const Entry& each) { return each.kind == Kind::account && each.who.starts_with(begin); });
  if (account == counts_.all().end()) return;
  account->locked_until = std::max(account->locked_until, until);
  if (observer_.locked) observer_.locked(account->who, wait);
}

void Lockout::set_failures(const std::string& who, std::uint64_t failures) {
  const std::lock_guard lock(mutex_);
  Entry* entry = counts_.find(who);
  if (entry == nullptr || failures <= entry->failures) return;
  entry->failures = static_cast<unsigned>(std::min<std::uint64_t>(failures, 1'000'000));
  make_wait(*entry);
}

void Lockout::lock(const std::string& who, milliseconds left) {
  const std::lock_guard lock(mutex_);
  Entry& entry = counts_.at(who);
  entry.locked_until = std::max(entry.locked_until, clock_.now() + std::min(left, options_.lock));
  counts_.keep(options_.max_remembered);
}

}  // namespace cc::identity
