#include "server/backup/changes_since_backup_json.h"

#include <boost/json.hpp>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/backup/errors.h"

namespace cc::backup {
namespace {

namespace json = boost::json;

std::string string_member(const json::object& object, std::string_view name) {
  return std::string(object.at(name).as_string());
}
std::uint64_t uint_member(const json::object& object, std::string_view name) {
  return object.at(name).to_number<std::uint64_t>();
}
// Throws for an invalid time, as the other functions do.
Timestamp time_member(const json::object& object, std::string_view name) {
  return parse_timestamp(string_member(object, name)).value();
}

std::string base64_member(const json::object& object, std::string_view name) {
  return from_base64(string_member(object, name)).value();
}

state::ChangesSinceBackup read_changes(const json::object& object) {
  state::ChangesSinceBackup changes{.cluster_id = string_member(object, "cluster_id"),
                                    .backup_revision = uint_member(object, "from_revision"),
                                    .compared_at = time_member(object, "found"),
                                    .applied_index = uint_member(object, "applied"),
                                    .revision = uint_member(object, "revision"),
                                    .last_release_id = uint_member(object, "last_release"),
                                    .last_audit_id = uint_member(object, "last_audit"),
                                    .last_change_number = uint_member(object, "last_change"),
                                    .release_number_floor = uint_member(object, "version_floor"),
                                    .present = base64_member(object, "present"),
                                    .wrapped_keyring = base64_member(object, "keyring")};
  if (const json::value* const member = object.if_contains("forgotten"); member != nullptr && !member->is_null()) {
    const json::object& purged = member->as_object();
    changes.purge_watermark = {uint_member(purged, "release"), uint_member(purged, "revision"),
                               time_member(purged, "time")};
  }
  if (object.contains("later_backup")) changes.later_backup = string_member(object, "later_backup");
  for (const json::value& item : object.at("configs").as_array()) {
    const json::object& config = item.as_object();
    changes.config_changes.push_back({.address = string_member(config, "key"),
                                      .release_number = uint_member(config, "version"),
                                      .deleted = config.at("deleted").as_bool(),
                                      .author = string_member(config, "author"),
                                      .time = time_member(config, "time"),
                                      .only_overlay_changed = config.at("only_overlay").as_bool()});
  }
  for (const json::value& item : object.at("others").as_array()) {
    const json::object& other = item.as_object();
    changes.non_config_changes.push_back({.action = string_member(other, "action"),
                                          .target = string_member(other, "target"),
                                          .actor = string_member(other, "actor"),
                                          .time = time_member(other, "time")});
  }
  return changes;
}

json::value purge_watermark_to_json(const state::PurgeWatermark& purged) {
  if (purged.revision == 0) return nullptr;
  return {{"release", purged.release_id}, {"revision", purged.revision}, {"time", format_timestamp(purged.deleted_at)}};
}

}  // namespace

json::object to_json(const state::ChangesSinceBackup& changes) {
  json::array configs;
  json::array others;
  configs.reserve(changes.config_changes.size());
  others.reserve(changes.non_config_changes.size());
  for (const auto& config : changes.config_changes) {
    configs.push_back({{"key", config.address},
                       {"version", config.release_number},
                       {"deleted", config.deleted},
                       {"author", config.author},
                       {"time", format_timestamp(config.time)},
                       {"only_overlay", config.only_overlay_changed}});
  }
  for (const auto& other : changes.non_config_changes) {
    others.push_back({{"action", other.action},
                      {"target", other.target},
                      {"actor", other.actor},
                      {"time", format_timestamp(other.time)}});
  }
  return {{"cluster_id", changes.cluster_id},
          {"from_revision", changes.backup_revision},
          {"found", format_timestamp(changes.compared_at)},
          {"applied", changes.applied_index},
          {"revision", changes.revision},
          {"last_release", changes.last_release_id},
          {"last_audit", changes.last_audit_id},
          {"last_change", changes.last_change_number},
          {"version_floor", changes.release_number_floor},
          {"configs", std::move(configs)},
          {"others", std::move(others)},
          {"present", to_base64(changes.present)},
          {"keyring", to_base64(changes.wrapped_keyring)},
          {"later_backup", changes.later_backup},
          {"forgotten", purge_watermark_to_json(changes.purge_watermark)}};
}

Result<state::ChangesSinceBackup> parse_changes_since_backup(std::string_view text) {
  try {
    return read_changes(json::parse(text).as_object());
  } catch (const std::exception&) {
    return fail(errors::BackupComparisonInvalid{});
  }
}

}  // namespace cc::backup
