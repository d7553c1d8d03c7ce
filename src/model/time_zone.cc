#include "model/time_zone.h"

#include <absl/time/time.h>

#include "model/errors.h"

namespace cc {

Result<std::vector<UtcOffset>> utc_offsets(const std::string& zone, Wall since) {
  constexpr auto kKnownFor = absl::Hours(20 * 366 * 24);
  absl::TimeZone known;
  if (zone.empty() || !absl::LoadTimeZone(zone, &known)) {
    return fail(errors::TimeZoneUnknownOnNode{.zone = zone});
  }
  const absl::Time begin = absl::FromUnixMillis(since.time_since_epoch().count());
  const auto offset_at = [&](absl::Time time) {
    return UtcOffset{.from = Wall(std::chrono::milliseconds(absl::ToUnixMillis(time))),
                     .ahead = std::chrono::seconds(known.At(time).offset)};
  };
  std::vector<UtcOffset> offsets{offset_at(begin)};
  absl::Time at = begin;
  for (absl::TimeZone::CivilTransition change; known.NextTransition(at, &change);) {
    at = known.At(change.to).trans;
    if (at > begin + kKnownFor) break;
    offsets.push_back(offset_at(at));
  }
  return offsets;
}

}  // namespace cc
