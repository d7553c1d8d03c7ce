#include "store/state/commands/freeze_codec.h"

#include "store/proto/command.pb.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

Freeze from_proto(const log::Freeze& stored) {
  Freeze freeze{.from = from_unix_ms(stored.start_ms()), .until = from_unix_ms(stored.end_ms()), .reason = stored.reason()};
  if (!stored.has_weekly()) return freeze;
  WeeklyRange& weekly = freeze.weekly.emplace();
  weekly.from = std::chrono::minutes(stored.weekly().start_minute());
  weekly.until = std::chrono::minutes(stored.weekly().end_minute());
  weekly.zone = stored.weekly().zone();
  for (const auto& offset : stored.weekly().offsets())
    weekly.offsets.push_back({.starts_at = from_unix_ms(offset.start_ms()), .offset = std::chrono::seconds(offset.seconds())});
  return freeze;
}

void to_proto(const Freeze& freeze, log::Freeze& out) {
  out.set_reason(freeze.reason);
  if (!freeze.weekly) {
    out.set_start_ms(to_unix_ms(freeze.from));
    out.set_end_ms(to_unix_ms(freeze.until));
    return;
  }
  log::Freeze::Weekly& weekly = *out.mutable_weekly();
  weekly.set_start_minute(static_cast<std::uint32_t>(freeze.weekly->from.count()));
  weekly.set_end_minute(static_cast<std::uint32_t>(freeze.weekly->until.count()));
  weekly.set_zone(freeze.weekly->zone);
  for (const UtcOffset& offset : freeze.weekly->offsets) {
    auto& item = *weekly.add_offsets();
    item.set_start_ms(to_unix_ms(offset.starts_at));
    item.set_seconds(static_cast<std::int32_t>(offset.offset.count()));
  }
}

std::vector<Freeze> decode_freezes(std::string_view bytes) {
  std::vector<Freeze> freezes;
  log::FreezeList stored;
  if (bytes.empty() || !stored.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return freezes;
  for (const log::Freeze& entry : stored.items())
    freezes.push_back(from_proto(entry));
  return freezes;
}

std::string encode_freezes(const std::vector<Freeze>& freezes) {
  log::FreezeList stored;
  for (const Freeze& entry : freezes)
    to_proto(entry, *stored.add_items());
  return stored.SerializeAsString();
}

}  // namespace cc::state
