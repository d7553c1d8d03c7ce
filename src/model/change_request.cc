#include "model/change_request.h"

#include <utility>

#include <boost/json.hpp>

#include "base/error_json.h"

namespace cc {
namespace {

// The texts of these events come from errors and checks, which name configs.
bool may_name_configs(std::string_view what) {
  return what == "fail" || what == "gray_hold" || what == "gray_abandon";
}

// Returns whether it has removed an item of the list `member`.
bool keep_in_list(boost::json::object& details, std::string_view member,
                  const std::function<bool(std::string_view)>& is_kept) {
  boost::json::value* const all = details.if_contains(member);
  if (all == nullptr || !all->is_array()) return false;
  boost::json::array kept;
  for (const boost::json::value& each : all->get_array()) {
    if (each.is_string() && is_kept(std::string_view(each.get_string()))) kept.push_back(each);
  }
  const bool has_removed = kept.size() != all->get_array().size();
  *all = std::move(kept);
  return has_removed;
}

}  // namespace

void keep_visible_part(ChangeRequest& request, const std::function<bool(const ConfigKey&)>& visible) {
  request.other_configs += static_cast<std::uint32_t>(
      std::erase_if(request.configs, [&](const ProposedConfig& config) { return !visible(config.key); }));
  std::erase_if(request.events, [&](const ReviewEvent& event) {
    return !event.key.empty() && !visible(ConfigKey::of(parts_of(event.key)));
  });
  if (request.other_configs == 0) return;
  for (ReviewEvent& event : request.events) {
    if (may_name_configs(event.what)) event.text.clear();
  }
}

std::set<std::string> applications_of_event(std::string_view after) {
  const boost::json::object details = object_in(after);
  std::set<std::string> names;
  const boost::json::value* const all = details.if_contains("applications");
  if (all == nullptr || !all->is_array()) return names;
  for (const boost::json::value& each : all->get_array()) {
    if (each.is_string()) names.emplace(std::string_view(each.get_string()));
  }
  return names;
}

void keep_part_of_application(AuditRecord& record, const std::string& application) {
  const std::string_view what = std::string_view(record.action).substr(record.action.find('.') + 1);
  for (std::string* const text : {&record.before, &record.after}) {
    boost::json::object details = object_in(*text);
    if (!keep_in_list(details, "applications", [&](std::string_view name) { return name == application; })) continue;
    keep_in_list(details, "configs", [&](std::string_view key) { return parts_of(key).application == application; });
    if (may_name_configs(what)) {
      for (const char* const member : {"why", "reason", "text"})
        details.erase(member);
    }
    const boost::json::value* const key = details.if_contains("key");
    if (key != nullptr && key->is_string() &&
        parts_of(std::string_view(key->get_string())).application != application) {
      for (const char* const member : {"key", "line", "text"})
        details.erase(member);
    }
    *text = boost::json::serialize(details);
  }
}

}  // namespace cc
