#include "store/state/apply/freezes.h"

#include "store/proto/command.pb.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

Freeze freeze_of(const log::Freeze& stored) {
  Freeze freeze{.from = wall(stored.from_ms()), .until = wall(stored.until_ms()), .reason = stored.reason()};
  if (!stored.has_weekly()) return freeze;
  WeeklyRange& weekly = freeze.weekly.emplace();
  weekly.from = std::chrono::minutes(stored.weekly().from());
  weekly.until = std::chrono::minutes(stored.weekly().until());
  weekly.zone = stored.weekly().zone();
  for (const auto& offset : stored.weekly().offsets())
    weekly.offsets.push_back({.from = wall(offset.from_ms()), .ahead = std::chrono::seconds(offset.seconds())});
  return freeze;
}

void put(const Freeze& freeze, log::Freeze& into) {
  into.set_reason(freeze.reason);
  if (!freeze.weekly) {
    into.set_from_ms(milliseconds(freeze.from));
    into.set_until_ms(milliseconds(freeze.until));
    return;
  }
  log::Freeze::Weekly& weekly = *into.mutable_weekly();
  weekly.set_from(static_cast<std::uint32_t>(freeze.weekly->from.count()));
  weekly.set_until(static_cast<std::uint32_t>(freeze.weekly->until.count()));
  weekly.set_zone(freeze.weekly->zone);
  for (const UtcOffset& offset : freeze.weekly->offsets) {
    auto& one = *weekly.add_offsets();
    one.set_from_ms(milliseconds(offset.from));
    one.set_seconds(static_cast<std::int32_t>(offset.ahead.count()));
  }
}

std::vector<Freeze> read_freezes(std::string_view bytes) {
  std::vector<Freeze> freezes;
  log::Freezes stored;
  if (bytes.empty() || !stored.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return freezes;
  for (const log::Freeze& each : stored.all())
    freezes.push_back(freeze_of(each));
  return freezes;
}

std::string write_freezes(const std::vector<Freeze>& freezes) {
  log::Freezes stored;
  for (const Freeze& each : freezes)
    put(each, *stored.add_all());
  return stored.SerializeAsString();
}

}  // namespace cc::state
