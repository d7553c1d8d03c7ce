#include "server/identity/password_checker.h"

#include <utility>

#include <fmt/format.h>

#include "base/crypto/crypto.h"

namespace cc::identity {

PasswordChecker::PasswordChecker(Lockout& lockout, const Clock& clock, Verify verify)
    : lockout_(lockout), clock_(clock), verify_(std::move(verify)), key_(random_bytes(32)) {}

// The memory is asked only here, where a miss is always followed by the hash and the count. If it answered before a
// request waits for its turn, an attacker could try any number of passwords, and disconnect when no answer comes.
Result<PasswordChecker::Outcome> PasswordChecker::check(std::string_view user, std::string_view from,
                                                        std::string_view hash, std::string_view password) {
  // With the name: otherwise all users without a hash would wait for each other, which shows that they have none.
  const std::string digest =
      hmac_sha256(key_, fmt::format("{} {} {}{}{}", user.size(), hash.size(), user, hash, password));
  std::unique_lock lock(mutex_);
  hashed_.wait(lock, [&] { return !being_hashed_.contains(digest); });
  TRYV(lockout_.check(user, from));
  forget_old();
  if (correct_.contains(digest)) {
    lockout_.succeeded(user, from);
    return Outcome::remembered;
  }
  being_hashed_.insert(digest);
  lock.unlock();
  const bool correct = verify_(hash, password);
  lock.lock();
  being_hashed_.erase(digest);
  hashed_.notify_all();
  if (!correct) {
    lockout_.failed(user, from);
    return Outcome::wrong;
  }
  by_age_.push_back({.digest = correct_.insert(digest).first, .until = clock_.now() + kRemembered});
  lockout_.succeeded(user, from);
  return Outcome::correct;
}

void PasswordChecker::forget_old() {
  const Mono now = clock_.now();
  while (!by_age_.empty() && (by_age_.front().until <= now || by_age_.size() > kMaxRemembered)) {
    correct_.erase(by_age_.front().digest);
    by_age_.pop_front();
  }
}

}  // namespace cc::identity
