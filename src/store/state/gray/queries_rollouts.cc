// What has become of a rollout: its gray releases say it while it runs, and the table change_log afterwards.
#include <cstdint>
#include <utility>

#include "store/state/gray/errors.h"
#include "store/state/gray/gray_rows.h"
#include "store/state/queries/queries_impl.h"

namespace cc::state {
namespace {

// Returns false if its end is no longer known. requires: it has a config
bool read_rollout_end(Database& db, RolloutStatus& status) {
  const ConfigAddress first = ConfigAddress::from_parts(split_config_address(status.configs.front().address));
  RowCursor rows = db.query(
      "SELECT revision, first_id <> 0, comment, author FROM change_log INDEXED BY change_log_of_application "
      "WHERE environment = ? AND application = ? AND revision > ? AND gray_name = ? "
      "AND action IN ('gray.promote', 'gray.abandon') ORDER BY revision LIMIT 1",
      first.environment, first.application, status.revision, status.name);
  if (!rows.next()) return false;
  status.revision = rows.get_uint(0);
  if (!rows.get_bool(1)) {
    status.phase = RolloutStatus::Phase::abandoned;
    status.reason = rows.get_string(2);
    status.ended_by = rows.get_string(3);
    return true;
  }
  status.phase = RolloutStatus::Phase::published;
  for (RolloutStatus::ConfigRelease& config : status.configs) {
    RowCursor release = db.query(
        "SELECT r.version FROM config c CROSS JOIN release r ON r.config = c.number WHERE c.key = ? AND r.revision = ? "
        "ORDER BY r.version DESC LIMIT 1",
        config.address, status.revision);
    if (release.next()) config.release_number = release.get_uint(0);
  }
  return true;
}

}  // namespace

Result<RolloutStatus> Queries::get_rollout(const std::string& name, const VisibilityFilter& visibility_filter) const {
  const auto start = parse_rollout_revision(name);
  if (!start || !std::in_range<std::int64_t>(*start)) return fail(errors::RolloutNotFound{.name = name});
  return query([&](Database& db) -> Result<RolloutStatus> {
    RolloutStatus status{.name = name, .revision = *start};
    const auto add = [&](const std::string& address) {
      if (!visibility_filter || visibility_filter(ConfigAddress::from_parts(split_config_address(address))))
        status.configs.push_back({.address = address});
    };
    const std::vector<GrayRelease> running = find_gray_members(db, name, *start);
    for (const GrayRelease& member : running) {
      add(member.address);
      status.phase = member.paused ? RolloutStatus::Phase::paused : RolloutStatus::Phase::rolling_out;
      status.reason = member.problem;
    }
    if (running.empty()) {
      for (RowCursor rows = db.query(
               "SELECT gray_key FROM change_log WHERE revision = ? AND gray_name = ? ORDER BY gray_key", *start, name);
           rows.next();)
        add(rows.get_string(0));
    }
    if (status.configs.empty() || (running.empty() && !read_rollout_end(db, status)))
      return fail(errors::RolloutNotFound{.name = name});
    return status;
  });
}

}  // namespace cc::state
