// The lock of an installation, which allows one operation at a time. It is a folder on the first host of the main site,
// and contains the holder, the time and the operation.
#pragma once

#include <string>
#include <string_view>

#include "base/async/deadline.h"
#include "base/result.h"
#include "operations/deploy/hosts/connection.h"

namespace cc::deploy {

class Lock {
 public:
  // Returns conflict, with the holder and how to remove the lock, if it is held; unavailable, with the reason, if the
  // host cannot store it. `connection` (to the host of the lock) must outlive the lock.
  static Result<Lock> take(Connection& connection, const std::string& operation, const Clock& clock);
  ~Lock();
  Lock(Lock&& other) noexcept
      : connection_(std::exchange(other.connection_, nullptr)), clock_(other.clock_), words_(std::move(other.words_)) {}
  Lock& operator=(Lock&&) = delete;

 private:
  Lock(Connection& connection, const Clock& clock, std::string words)
      : connection_(&connection), clock_(&clock), words_(std::move(words)) {}
  Connection* connection_;
  const Clock* clock_;
  std::string words_;  // description of the holder
};

// The host on which the lock is stored: the same before and after nodes are added or removed. `lost`: a host that is
// permanently lost, so no other operation can use its lock; empty if there is none.
const Host& host_of_lock(const Topology& topology, std::string_view lost = {});

// The holder of the lock; empty: it is not held.
Result<std::string> holder(Connection& connection, const Deadline& until);
// That text, which is stored in English, for a sentence in any language.
ErrorValue holder_phrase(std::string_view holder);
Result<> break_lock(Connection& connection, const Deadline& until);

}  // namespace cc::deploy
