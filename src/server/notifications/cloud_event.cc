#include "server/notifications/cloud_event.h"

#include <algorithm>
#include <array>
#include <utility>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "server/notifications/change_text.h"

namespace cc::notifications {
namespace {

namespace json = boost::json;

json::object key_json(const ChangedKey& key) {
  json::object out{{"key", key.key}};
  if (key.before) out["before"] = *key.before;
  if (key.after) out["after"] = *key.after;
  return out;
}

// Members of audit records with names, or with texts that were written for other people. Other texts are not sent: an
// error can quote a value of a config, and with a checksum a password can be guessed offline. "password" is only ever
// "changed".
constexpr auto kPublicDetails = std::to_array<std::string_view>({
    "addresses",
    "administrator",
    "application",
    "applications",
    "approvals",
    "author",
    "backup",
    "change_requests",
    "color",
    "comment",
    "configs",
    "department",
    "description",
    "display_name",
    "environment",
    "environments",
    "events",
    "form",
    "format",
    "freezes",
    "from",
    "gray",
    "key",
    "labels",
    "language",
    "name",
    "owner",
    "password",
    "patterns",
    "percent",
    "publish_at",
    "readers",
    "reason",
    "refuse_warnings",
    "removed_grants",
    "revoked_keys",
    "role",
    "status",
    "text",
    "time",
    "title",
    "user",
});

json::object public_details(const json::object& all) {
  json::object kept;
  for (const auto& member : all) {
    const std::string_view name = member.key();
    const json::value& value = member.value();
    if (value.is_bool() || value.is_number() || std::ranges::find(kPublicDetails, name) != kPublicDetails.end())
      kept[name] = value;
  }
  return kept;
}

void add_config(json::object& data, const Change& change) {
  // After a restore, the target is an application: "prod/shop".
  const std::string key = change.record.target + (change.record.action == "config.restore" ? "//" : "");
  const KeyParts parts = parts_of(key);
  data["environment"] = std::string(parts.environment);
  data["application"] = std::string(parts.application);
  data["cluster"] = std::string(parts.cluster);
  data["name"] = std::string(parts.name);
  data["secret"] = change.secret;
  data["comment"] = change.comment;
  if (change.version != 0) data["version"] = change.version;
  if (change.rolled_back_from) data["rolled_back_from"] = *change.rolled_back_from;
  if (!change.keys.empty()) {
    json::array keys;
    for (const ChangedKey& each : change.keys)
      keys.push_back(key_json(each));
    data["changed_keys"] = std::move(keys);
    data["more_changed_keys"] = change.more_keys;
  }
}

}  // namespace

std::string cloud_event(const Change& change, std::string_view source, std::string_view id,
                        std::string_view console_url) {
  const AuditRecord& record = change.record;
  json::object data{{"action", record.action},
                    {"target", record.target},
                    {"actor", record.actor},
                    {"revision", record.revision},
                    {"emergency", change.emergency.is_one}};
  if (!change.emergency.reason.empty()) data["reason"] = change.emergency.reason;
  if (record.action.starts_with("config.")) {
    add_config(data, change);
  } else if (!record.after.empty() && !record.action.starts_with("draft.")) {
    boost::system::error_code broken;
    const json::value details = json::parse(record.after, broken);
    if (!broken && details.is_object()) data["details"] = public_details(details.get_object());
  }
  if (const std::string url = url_of(record, console_url); !url.empty()) data["url"] = url;
  return json::serialize(json::object{{"specversion", "1.0"},
                                      {"id", id},
                                      {"source", source},
                                      {"type", "config-center." + record.action},
                                      {"subject", record.target},
                                      {"time", format_time(record.time)},
                                      {"datacontenttype", "application/json"},
                                      {"data", std::move(data)}});
}

}  // namespace cc::notifications
