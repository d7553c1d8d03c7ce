#include "server/identity/password_checker.h"

#include <utility>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/mutex.h"

namespace cc::identity {

PasswordChecker::PasswordChecker(LoginLockout& lockout, const Clock& clock, VerifyFunction verify)
    : lockout_(lockout), clock_(clock), verify_(std::move(verify)), hmac_key_(random_bytes(32)) {}

// The cache is consulted only here, where a miss is always hashed and counted. If it were consulted before a request is
// queued, an attacker could try any number of passwords, and disconnect whenever the response is not immediate.
Result<PasswordChecker::Outcome> PasswordChecker::check(std::string_view user, std::string_view client_id,
                                                        std::string_view hash, std::string_view password) {
  // Include the name, or all users without a hash would wait for each other, which would reveal that they have none.
  const std::string digest =
      hmac_sha256(hmac_key_, fmt::format("{} {} {}{}{}", user.size(), hash.size(), user, hash, password));
  MutexLock lock(mutex_);
  hash_done_.wait(lock, [&]() REQUIRES(mutex_) { return !in_flight_digests_.contains(digest); });
  TRYV(lockout_.check_not_locked(user, client_id));
  evict_expired();
  if (verified_digests_.contains(digest)) {
    lockout_.record_success(user, client_id);
    return Outcome::correct_cached;
  }
  in_flight_digests_.insert(digest);
  lock.unlock();
  const bool correct = verify_(hash, password);
  lock.lock();
  in_flight_digests_.erase(digest);
  hash_done_.notify_all();
  if (!correct) {
    lockout_.record_failure(user, client_id);
    return Outcome::incorrect;
  }
  expiry_queue_.push_back({.digest = verified_digests_.insert(digest).first, .expires_at = clock_.now() + kCacheTtl});
  lockout_.record_success(user, client_id);
  return Outcome::correct;
}

void PasswordChecker::evict_expired() {
  const SteadyTime now = clock_.now();
  while (!expiry_queue_.empty() &&
         (expiry_queue_.front().expires_at <= now || expiry_queue_.size() > kMaxCacheEntries)) {
    verified_digests_.erase(expiry_queue_.front().digest);
    expiry_queue_.pop_front();
  }
}

}  // namespace cc::identity
