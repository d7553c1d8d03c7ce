// Checks passwords under the rules of the lockout, and remembers correct ones, so that many clients with one password
// cost one hash.
//
// It remembers only that a password matches a stored hash: an HMAC of both, with a random key of this process. The
// caller passes the current hash each time, so a changed password or a disabled user needs no invalidation. A wrong
// password is never remembered: each one costs a hash, and counts. Thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/mutex.h"
#include "base/result.h"
#include "server/identity/login_lockout.h"
#include "server/identity/password.h"

namespace cc::identity {

class PasswordChecker {
 public:
  static constexpr std::chrono::minutes kCacheTtl{5};  // counted from hashing; hits do not extend it
  static constexpr std::size_t kMaxCacheEntries = 10'000;

  enum class Outcome : unsigned char { incorrect, correct, correct_cached };
  using VerifyFunction = std::function<bool(std::string_view hash, std::string_view password)>;

  // `lockout` and `clock` must outlive it. `verify` must not throw.
  PasswordChecker(LoginLockout& lockout, const Clock& clock, VerifyFunction verify = verify_password);

  // Blocks while hashing, so call it on a worker. Fails if LoginLockout::check_not_locked() does, even for a cached
  // password. `client_id` is the IP or device that failures count against. Pass an empty `hash` if the user cannot log
  // in.
  Result<Outcome> check(std::string_view user, std::string_view client_id, std::string_view hash,
                        std::string_view password);

 private:
  struct CacheEntry {
    std::set<std::string>::iterator digest;
    SteadyTime expires_at;
  };
  void evict_expired() REQUIRES(mutex_);

  LoginLockout& lockout_;
  const Clock& clock_;
  const VerifyFunction verify_;
  const std::string hmac_key_;
  Mutex mutex_;
  CondVar hash_done_;
  std::set<std::string> verified_digests_ GUARDED_BY(mutex_);
  std::set<std::string> in_flight_digests_ GUARDED_BY(mutex_);
  std::deque<CacheEntry> expiry_queue_ GUARDED_BY(mutex_);  // of verified_digests_, the oldest first
};

}  // namespace cc::identity
