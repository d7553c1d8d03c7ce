#include "model/change_request.h"

#include <utility>

#include <boost/json.hpp>

#include "base/error_json.h"

namespace cc {
namespace {

// The texts of these events come from errors and checks, which name configs.
bool can_mention_configs(std::string_view action) {
  return action == "fail" || action == "gray_hold" || action == "gray_abandon";
}

// Returns whether it has removed an item of the list `member`.
bool filter_list(boost::json::object& details, std::string_view member,
                 const std::function<bool(std::string_view)>& should_keep) {
  boost::json::value* const list = details.if_contains(member);
  if (list == nullptr || !list->is_array()) return false;
  boost::json::array retained;
  for (const boost::json::value& item : list->get_array()) {
    if (item.is_string() && should_keep(std::string_view(item.get_string()))) retained.push_back(item);
  }
  const bool has_removed = retained.size() != list->get_array().size();
  *list = std::move(retained);
  return has_removed;
}

}  // namespace

void remove_hidden_configs(ChangeRequest& request, const std::function<bool(const ConfigAddress&)>& is_visible) {
  request.hidden_config_count += static_cast<std::uint32_t>(
      std::erase_if(request.configs, [&](const ProposedConfig& config) { return !is_visible(config.address); }));
  std::erase_if(request.events, [&](const ReviewEvent& event) {
    return !event.address.empty() && !is_visible(ConfigAddress::from_parts(split_config_address(event.address)));
  });
  if (request.hidden_config_count == 0) return;
  for (ReviewEvent& event : request.events) {
    if (can_mention_configs(event.action)) event.text.clear();
  }
}

std::set<std::string> parse_event_applications(std::string_view details_json) {
  const boost::json::object details = parse_json_object_or_empty(details_json);
  std::set<std::string> names;
  const boost::json::value* const list = details.if_contains("applications");
  if (list == nullptr || !list->is_array()) return names;
  for (const boost::json::value& item : list->get_array()) {
    if (item.is_string()) names.emplace(std::string_view(item.get_string()));
  }
  return names;
}

void restrict_to_application(AuditRecord& record, const std::string& application) {
  const std::string_view action = std::string_view(record.action).substr(record.action.find('.') + 1);
  for (std::string* const text : {&record.before_json, &record.after_json}) {
    boost::json::object details = parse_json_object_or_empty(*text);
    if (!filter_list(details, "applications", [&](std::string_view name) { return name == application; })) continue;
    filter_list(details, "configs",
                [&](std::string_view address) { return split_config_address(address).application == application; });
    if (can_mention_configs(action)) {
      for (const char* const member : {"why", "reason", "text"})
        details.erase(member);
    }
    const boost::json::value* const address = details.if_contains("key");
    if (address != nullptr && address->is_string() &&
        split_config_address(std::string_view(address->get_string())).application != application) {
      for (const char* const member : {"key", "line", "text"})
        details.erase(member);
    }
    *text = boost::json::serialize(details);
  }
}

}  // namespace cc
