// Checks passwords under the rules of the lockout, and remembers correct ones, so that many clients with one password
// cost one hash.
//
// It remembers only that a password matches a stored hash: an HMAC of both, with a random key of this process. The
// caller passes the current hash each time, so a changed password or a disabled user needs no invalidation. A wrong
// password is never remembered: each one costs a hash, and counts. Thread-safe.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <mutex>
#include <set>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"
#include "server/identity/lockout.h"
#include "server/identity/password.h"

namespace cc::identity {

class PasswordChecker {
 public:
  static constexpr std::chrono::minutes kRemembered{5};  // from the hash; use does not extend it
  static constexpr std::size_t kMaxRemembered = 10'000;

  enum class Outcome : unsigned char { wrong, correct, remembered };
  using Verify = std::function<bool(std::string_view hash, std::string_view password)>;

  // `lockout` and `clock` must outlive it. `verify` must not throw.
  PasswordChecker(Lockout& lockout, const Clock& clock, Verify verify = verify_password);

  // Blocks for the time of a hash: use a worker thread. The errors of Lockout::check(), also for a remembered password.
  // `from`: the address or device for which wrong passwords are counted. `hash`: "" if the user cannot log in.
  Result<Outcome> check(std::string_view user, std::string_view from, std::string_view hash, std::string_view password);

 private:
  struct Remembered {
    std::set<std::string>::iterator digest;
    Mono until;
  };
  void forget_old();

  Lockout& lockout_;
  const Clock& clock_;
  const Verify verify_;
  const std::string key_;
  std::mutex mutex_;
  std::condition_variable hashed_;
  std::set<std::string> correct_, being_hashed_;  // digests; guarded by mutex_
  std::deque<Remembered> by_age_;                 // of correct_, the oldest first; guarded by mutex_
};

}  // namespace cc::identity
