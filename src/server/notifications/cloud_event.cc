#include "server/notifications/cloud_event.h"

#include <utility>
#include <vector>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "model/audit_action.h"
#include "server/notifications/change_text.h"
#include "server/notifications/public_details.h"

namespace cc::notifications {
namespace {

namespace json = boost::json;

json::object key_json(const ChangedKey& key) {
  json::object out{{"key", key.key}};
  if (key.before) out["before"] = *key.before;
  if (key.after) out["after"] = *key.after;
  return out;
}

void add_keys(json::object& data, const ChangedKeys& keys) {
  if (keys.first.empty()) return;
  json::array all;
  for (const ChangedKey& each : keys.first)
    all.push_back(key_json(each));
  data["changed_keys"] = std::move(all);
  data["more_changed_keys"] = keys.more;
}

json::array proposals_json(const std::vector<Proposal>& proposals) {
  json::array all;
  for (const Proposal& each : proposals) {
    json::object one{{"key", each.key}, {"delete", each.remove}, {"new", each.is_new}, {"secret", each.secret}};
    add_keys(one, each.keys);
    all.push_back(std::move(one));
  }
  return all;
}

void add_config(json::object& data, const Change& change) {
  // After a restore, the target is an application: "prod/shop".
  const std::string key = change.record.target + (change.record.action == AuditAction::config_restore ? "//" : "");
  const KeyParts parts = parts_of(key);
  data["environment"] = std::string(parts.environment);
  data["application"] = std::string(parts.application);
  data["cluster"] = std::string(parts.cluster);
  data["name"] = std::string(parts.name);
  data["secret"] = change.secret;
  data["comment"] = change.comment;
  if (change.version != 0) data["version"] = change.version;
  if (change.rolled_back_from) data["rolled_back_from"] = *change.rolled_back_from;
  add_keys(data, change.keys);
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
  if (record.action.starts_with("config.") || makes_version(record)) add_config(data, change);
  if (!record.action.starts_with("config.")) {
    json::object details = public_details(record.action, record.after);
    if (!details.empty()) data["details"] = std::move(details);
  }
  if (!change.proposals.empty()) data["proposed"] = proposals_json(change.proposals);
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
