#include "model/time_zone.h"

#include <absl/time/time.h>

#include "model/errors.h"

namespace cc {

Result<std::vector<TimeZoneTransition>> load_time_zone_transitions(const std::string& zone_name, Timestamp since) {
  constexpr auto kHorizon = absl::Hours(20 * 366 * 24);
  absl::TimeZone time_zone;
  if (zone_name.empty() || !absl::LoadTimeZone(zone_name, &time_zone)) {
    return fail(errors::TimeZoneUnknownOnNode{.zone = zone_name});
  }
  const absl::Time begin = absl::FromUnixMillis(since.time_since_epoch().count());
  const auto offset_at = [&](absl::Time time) {
    return TimeZoneTransition{.starts_at = Timestamp(std::chrono::milliseconds(absl::ToUnixMillis(time))),
                              .utc_offset = std::chrono::seconds(time_zone.At(time).offset)};
  };
  std::vector<TimeZoneTransition> offsets{offset_at(begin)};
  absl::Time transition_time = begin;
  for (absl::TimeZone::CivilTransition change; time_zone.NextTransition(transition_time, &change);) {
    transition_time = time_zone.At(change.to).trans;
    if (transition_time > begin + kHorizon) break;
    offsets.push_back(offset_at(transition_time));
  }
  return offsets;
}

}  // namespace cc
