#include "server/notifications/cloud_event.h"

#include <utility>
#include <vector>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "model/audit_action.h"
#include "server/notifications/message_text.h"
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

void add_keys(json::object& data, const ChangedKeyList& keys) {
  if (keys.items.empty()) return;
  json::array items;
  for (const ChangedKey& item : keys.items)
    items.push_back(key_json(item));
  data["changed_keys"] = std::move(items);
  data["more_changed_keys"] = keys.omitted_count;
}

json::array proposals_json(const std::vector<ProposedChange>& proposals) {
  json::array items;
  for (const ProposedChange& item : proposals) {
    json::object entry{
        {"key", item.address}, {"delete", item.is_deletion}, {"new", item.is_new}, {"secret", item.is_secret}};
    add_keys(entry, item.changed_keys);
    items.push_back(std::move(entry));
  }
  return items;
}

void add_config(json::object& data, const AuditEvent& change) {
  // After a restore, the target is an application: "prod/shop".
  const std::string address = change.record.target + (change.record.action == AuditAction::config_restore ? "//" : "");
  const ConfigAddressParts parts = split_config_address(address);
  data["environment"] = std::string(parts.environment);
  data["application"] = std::string(parts.application);
  data["cluster"] = std::string(parts.cluster);
  data["name"] = std::string(parts.name);
  data["secret"] = change.is_secret;
  data["comment"] = change.comment;
  if (change.release_number != 0) data["version"] = change.release_number;
  if (change.rolled_back_from) data["rolled_back_from"] = *change.rolled_back_from;
  add_keys(data, change.changed_keys);
}

}  // namespace

std::string render_cloud_event(const AuditEvent& change, std::string_view source, std::string_view event_id,
                               std::string_view console_url) {
  const AuditRecord& record = change.record;
  json::object data{{"action", record.action},
                    {"target", record.target},
                    {"actor", record.actor},
                    {"revision", record.revision},
                    {"emergency", change.emergency.is_emergency}};
  if (!change.emergency.reason.empty()) data["reason"] = change.emergency.reason;
  if (record.action.starts_with("config.")) add_config(data, change);
  json::object details = filter_public_details(record.action, record.after_json);
  if (const json::value* const number = details.if_contains("change")) data["change"] = *number;
  if (const std::optional<Stop> stop = find_stop(details))
    details["stop"].as_object()["message"] = format_message(MessageArg(describe_stop(*stop)), MessageLanguage::english);
  if (!change.refusal_reason.empty()) details["stop"].as_object()["text"] = change.refusal_reason;
  if (!record.action.starts_with("config.") && !details.empty()) data["details"] = std::move(details);
  if (!change.proposals.empty()) data["proposed"] = proposals_json(change.proposals);
  if (const std::string url = build_console_link(record, console_url); !url.empty()) data["url"] = url;
  return json::serialize(json::object{{"specversion", "1.0"},
                                      {"id", event_id},
                                      {"source", source},
                                      {"type", "config-center." + record.action},
                                      {"subject", record.target},
                                      {"time", format_timestamp(record.time)},
                                      {"datacontenttype", "application/json"},
                                      {"data", std::move(data)}});
}

}  // namespace cc::notifications
