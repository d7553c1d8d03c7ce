#include "base/async/deadline.h"

#include <algorithm>
#include <utility>

namespace cc {

using std::chrono::milliseconds;

Deadline::Deadline(const Clock& clock, SteadyTime expires_at, std::stop_token stop)
    : clock_(&clock), expires_at_(expires_at), stop_(std::move(stop)) {}

bool Deadline::is_expired() const {
  return stop_.stop_requested() || (clock_ != nullptr && clock_->now() >= expires_at_);
}

milliseconds Deadline::remaining() const {
  constexpr milliseconds kDay = std::chrono::hours(24);
  if (stop_.stop_requested()) return milliseconds::zero();
  if (clock_ == nullptr) return kDay;
  const SteadyTime now = clock_->now();
  if (now >= expires_at_) return milliseconds::zero();
  if (expires_at_ >= now + kDay) return kDay;
  return std::chrono::ceil<milliseconds>(expires_at_ - now);
}

}  // namespace cc
