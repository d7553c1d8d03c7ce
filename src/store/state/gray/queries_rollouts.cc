// What has become of a rollout: its gray releases say it while it runs, and the table change_log afterwards.
#include <cstdint>
#include <utility>

#include "store/state/gray/errors.h"
#include "store/state/gray/gray_rows.h"
#include "store/state/queries/queries_impl.h"

namespace cc::state {
namespace {

// Returns false if its end is no longer known. requires: it has a config
bool read_end_of_rollout(Database& db, RolloutStatus& status) {
  const ConfigKey first = ConfigKey::of(parts_of(status.configs.front().key));
  Rows rows = db.query(
      "SELECT revision, first_id <> 0, comment, author FROM change_log INDEXED BY change_log_of_application "
      "WHERE environment = ? AND application = ? AND revision > ? AND gray_name = ? "
      "AND action IN ('gray.promote', 'gray.abandon') ORDER BY revision LIMIT 1",
      first.environment, first.application, status.revision, status.name);
  if (!rows.next()) return false;
  status.revision = rows.number(0);
  if (!rows.flag(1)) {
    status.phase = RolloutStatus::Phase::abandoned;
    status.reason = rows.text(2);
    status.ended_by = rows.text(3);
    return true;
  }
  status.phase = RolloutStatus::Phase::published;
  for (RolloutStatus::Config& config : status.configs) {
    Rows release = db.query(
        "SELECT r.version FROM config c CROSS JOIN release r ON r.config = c.number WHERE c.key = ? AND r.revision = ? "
        "ORDER BY r.version DESC LIMIT 1",
        config.key, status.revision);
    if (release.next()) config.version = release.number(0);
  }
  return true;
}

}  // namespace

Result<RolloutStatus> Queries::rollout(const std::string& name, const Visible& visible) const {
  const auto start = start_of_rollout(name);
  if (!start || !std::in_range<std::int64_t>(*start)) return fail(errors::RolloutNotFound{.name = name});
  return query([&](Database& db) -> Result<RolloutStatus> {
    RolloutStatus status{.name = name, .revision = *start};
    const auto add = [&](const std::string& key) {
      if (!visible || visible(ConfigKey::of(parts_of(key)))) status.configs.push_back({.key = key});
    };
    const std::vector<GrayRelease> running = find_gray_members(db, name, *start);
    for (const GrayRelease& member : running) {
      add(member.key);
      status.phase = member.held ? RolloutStatus::Phase::paused : RolloutStatus::Phase::rolling_out;
      status.reason = member.problem;
    }
    if (running.empty()) {
      for (Rows rows = db.query(
               "SELECT gray_key FROM change_log WHERE revision = ? AND gray_name = ? ORDER BY gray_key", *start, name);
           rows.next();)
        add(rows.text(0));
    }
    if (status.configs.empty() || (running.empty() && !read_end_of_rollout(db, status)))
      return fail(errors::RolloutNotFound{.name = name});
    return status;
  });
}

}  // namespace cc::state
