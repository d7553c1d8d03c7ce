// The lock of an installation, which allows one operation at a time. It is a directory on the first host of the main
// site, and contains the holder, the time and the operation.
#pragma once

#include <string>
#include <string_view>

#include "base/async/deadline.h"
#include "base/result.h"
#include "operations/deploy/hosts/connection.h"

namespace cc::deploy {

class DeploymentLock {
 public:
  // Returns conflict, with the holder and how to remove the lock, if it is held; unavailable, with the reason, if the
  // host cannot store it. `connection` (to the host of the lock) must outlive the lock.
  static Result<DeploymentLock> acquire(HostConnection& connection, const std::string& operation, const Clock& clock);
  ~DeploymentLock();
  DeploymentLock(DeploymentLock&& other) noexcept
      : connection_(std::exchange(other.connection_, nullptr)),
        clock_(other.clock_),
        holder_(std::move(other.holder_)) {}
  DeploymentLock& operator=(DeploymentLock&&) = delete;

 private:
  DeploymentLock(HostConnection& connection, const Clock& clock, std::string holder)
      : connection_(&connection), clock_(&clock), holder_(std::move(holder)) {}
  HostConnection* connection_;
  const Clock* clock_;
  std::string holder_;  // description of the holder
};

// The host on which the lock is stored: the same before and after nodes are added or removed. `excluded_host`: a host
// that is permanently lost, so no other operation can use its lock; empty if there is none.
const Host& select_lock_host(const Topology& topology, std::string_view excluded_host = {});

// Returns a description of the lock's holder, or "" if the lock is free.
Result<std::string> read_lock_holder(HostConnection& connection, const Deadline& deadline);
// Converts the result of read_lock_holder(), which is in English, to a localizable message.
MessageArg describe_lock_holder(std::string_view holder);
Result<> force_unlock(HostConnection& connection, const Deadline& deadline);

}  // namespace cc::deploy
