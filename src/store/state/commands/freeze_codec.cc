#include "store/state/commands/freeze_codec.h"

#include "store/proto/command.pb.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

FreezeWindow from_proto(const log::Freeze& proto) {
  FreezeWindow freeze{
      .starts_at = from_unix_ms(proto.start_ms()), .ends_at = from_unix_ms(proto.end_ms()), .reason = proto.reason()};
  if (!proto.has_weekly()) return freeze;
  WeeklyRange& weekly = freeze.weekly.emplace();
  weekly.start = std::chrono::minutes(proto.weekly().start_minute());
  weekly.end = std::chrono::minutes(proto.weekly().end_minute());
  weekly.time_zone = proto.weekly().zone();
  for (const auto& offset : proto.weekly().offsets())
    weekly.zone_transitions.push_back(
        {.starts_at = from_unix_ms(offset.start_ms()), .utc_offset = std::chrono::seconds(offset.seconds())});
  return freeze;
}

void to_proto(const FreezeWindow& freeze, log::Freeze& out) {
  out.set_reason(freeze.reason);
  if (!freeze.weekly) {
    out.set_start_ms(to_unix_ms(freeze.starts_at));
    out.set_end_ms(to_unix_ms(freeze.ends_at));
    return;
  }
  log::Freeze::Weekly& weekly = *out.mutable_weekly();
  weekly.set_start_minute(static_cast<std::uint32_t>(freeze.weekly->start.count()));
  weekly.set_end_minute(static_cast<std::uint32_t>(freeze.weekly->end.count()));
  weekly.set_zone(freeze.weekly->time_zone);
  for (const TimeZoneTransition& offset : freeze.weekly->zone_transitions) {
    auto& item = *weekly.add_offsets();
    item.set_start_ms(to_unix_ms(offset.starts_at));
    item.set_seconds(static_cast<std::int32_t>(offset.utc_offset.count()));
  }
}

std::vector<FreezeWindow> decode_freeze_windows(std::string_view bytes) {
  std::vector<FreezeWindow> freezes;
  log::FreezeList stored;
  if (bytes.empty() || !stored.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return freezes;
  for (const log::Freeze& entry : stored.items())
    freezes.push_back(from_proto(entry));
  return freezes;
}

std::string encode_freeze_windows(const std::vector<FreezeWindow>& freezes) {
  log::FreezeList stored;
  for (const FreezeWindow& entry : freezes)
    to_proto(entry, *stored.add_items());
  return stored.SerializeAsString();
}

}  // namespace cc::state
