#include "server/notifications/events.h"

#include <algorithm>
#include <array>
#include <set>

#include <boost/json.hpp>

#include "model/audit_action.h"
#include "model/change_request.h"
#include "model/quote.h"
#include "server/notifications/errors.h"

namespace cc::notifications {
namespace {

namespace json = boost::json;

constexpr std::string_view kAll = "all", kEmergency = "emergency";

constexpr auto kGroups = std::to_array<EventGroup>({
    {"publish",
     "every new release: configs published, imported, rolled back, promoted from a gray release, or restored; and "
     "releases that harm instances",
     true},
    {"delete", "configs deleted", true},
    {"rollback", "configs rolled back", true},
    {"gray-release", "gray releases started, changed by a user, paused, waiting, promoted, abandoned", true},
    {"change-request", "change requests opened, reviewed, published", true},
    {kEmergency, "emergency changes, which bypass the rules of their environment, and weakened rules", true},
    {"key-expiry", "access keys that expire soon", true},
    {"draft", "drafts saved and discarded"},
    {"schema", "schemas saved and deleted"},
    {"environment", "environments and their rules"},
    {"application", "applications and their clusters"},
    {"access", "users, roles, access keys"},
    {"subscription", "subscriptions to notifications"},
    {"operation", "restores from backups, new encryption keys, mappings of names"},
    {kAll, "all changes"},
});

struct Action {
  std::string_view begins, group;
};
// The first match decides.
constexpr auto kActions = std::to_array<Action>({
    {"config.delete", "delete"},
    {"config.rollback", "rollback"},
    {"config.", "publish"},
    {"release.fail", "publish"},
    {"draft.", "draft"},
    {"gray.", "gray-release"},
    {"change_request.", "change-request"},
    {"schema.", "schema"},
    {"environment.", "environment"},
    {"mapping.", "operation"},
    {"cluster.restore", "operation"},
    {"cluster.", "application"},
    {"application.", "application"},
    {"user.", "access"},
    {"grant.", "access"},
    {"team.", "access"},
    {"key.expiring", "key-expiry"},
    {"key.", "access"},
    {"subscription.", "subscription"},
    {"encryption.", "operation"},
});

json::object object_in(const std::string& text) {
  boost::system::error_code broken;
  json::value value = text.empty() ? json::value() : json::parse(text, broken);
  return !broken && value.is_object() ? std::move(value.get_object()) : json::object();
}

std::string text_in(const json::object& object, std::string_view member) {
  const json::value* const found = object.if_contains(member);
  return found != nullptr && found->is_string() ? std::string(found->get_string()) : std::string();
}

// The scope of a change; "": all environments or applications, or none.
struct Place {
  std::string environment, application;
};

// From the members of the changed object.
Place place_in_details(const AuditRecord& record) {
  const json::object details = object_in(record.after.empty() ? record.before : record.after);
  return {.environment = text_in(details, "environment"), .application = text_in(details, "application")};
}

Place place_of(const AuditRecord& record, std::string_view group) {
  const std::string& target = record.target;
  if (group == "environment") return {.environment = target, .application = {}};
  if (record.action.starts_with("application.")) return {.environment = {}, .application = target};
  if (group == "access" || group == "key-expiry" || group == "subscription") return place_in_details(record);
  if (group == "operation" || group.empty()) return {};
  // A config, a cluster, a pattern of them, or a change request: "prod/12".
  const std::size_t first = target.find('/');
  Place place{.environment = target.substr(0, first), .application = {}};
  if (first != std::string::npos && group != "change-request")
    place.application = target.substr(first + 1, target.find('/', first + 1) - first - 1);
  for (std::string* const each : {&place.environment, &place.application}) {
    if (*each == "*") each->clear();
  }
  return place;
}

// Whether it concerns the applications of one team. The record does not say which these are.
bool is_for_one_team(const AuditRecord& record, std::string_view group) {
  if (group != "access") return false;
  return record.action == AuditAction::team_rules ||
         object_in(record.after.empty() ? record.before : record.after).contains("team");
}

bool is_in_place(const Subscription& to, const AuditRecord& record, std::string_view group) {
  if (to.environment.empty() && to.application.empty()) return true;
  if (!to.application.empty() && is_for_one_team(record, group)) return false;
  const Place place = place_of(record, group);
  if (const auto of_key =
          record.action.starts_with("key.") ? applications_of_event(record.after) : std::set<std::string>();
      !of_key.empty()) {
    return (to.environment.empty() || place.environment.empty() || to.environment == place.environment) &&
           (to.application.empty() || of_key.contains(to.application));
  }
  if (place.environment.empty() && place.application.empty() && group != "schema") return false;
  const auto fits = [](const std::string& wanted, const std::string& given) {
    return wanted.empty() || given.empty() || wanted == given;
  };
  if (!fits(to.environment, place.environment) || !fits(to.application, place.application)) return false;
  return group != "change-request" || to.application.empty() ||
         applications_of_event(record.after).contains(to.application);
}

// Whether a change of a gray release has only paused or continued its steps.
bool has_same_instances(const AuditRecord& record) {
  constexpr auto kMembers =
      std::to_array<std::string_view>({"percent", "labels", "addresses", "members", "format", "sha256"});
  const json::object before = object_in(record.before), after = object_in(record.after);
  if (!after.contains("sha256")) return false;  // a secret config: its content may have changed
  return std::ranges::all_of(kMembers, [&](std::string_view member) {
    const json::value *const old = before.if_contains(member), *const now = after.if_contains(member);
    return old == nullptr || now == nullptr ? old == now : *old == *now;
  });
}

// Whether applications may get other configs after the change.
bool may_change_configs(const AuditRecord& record) {
  constexpr auto kOthers = std::to_array(
      {AuditAction::change_request_publish, AuditAction::change_request_gray, AuditAction::cluster_restore});
  if (record.action == AuditAction::gray_change) return !has_same_instances(record);
  if (record.action == AuditAction::gray_wait) return false;
  return record.action.starts_with("config.") || record.action.starts_with("gray.") ||
         std::ranges::any_of(kOthers, [&](AuditAction other) { return record.action == other; });
}

// Whether the leader has chosen members, or has begun the next step, as the user has planned it.
bool is_planned_step(const AuditRecord& record) {
  return record.action == AuditAction::gray_change && record.actor == "system" &&
         !object_in(record.after).contains("held");
}

bool only_refreshes(MessageForm form) {
  return form == MessageForm::spring_refresh || form == MessageForm::spring_bus_refresh;
}

}  // namespace

std::span<const EventGroup> event_groups() {
  return kGroups;
}

std::vector<std::string> usual_events() {
  std::vector<std::string> usual;
  for (const EventGroup& group : kGroups) {
    if (group.usual) usual.emplace_back(group.name);
  }
  return usual;
}

Result<> check_events(std::span<const std::string> events) {
  std::vector<std::string_view> names;
  names.reserve(kGroups.size());
  for (const EventGroup& group : kGroups)
    names.push_back(group.name);
  if (events.empty()) return fail(errors::SubscriptionEventsMissing{.names = names});
  for (const std::string& event : events) {
    if (std::ranges::find(kGroups, event, &EventGroup::name) == kGroups.end())
      return fail(errors::SubscriptionEventUnknown{.event = event, .names = names});
  }
  return {};
}

std::string_view group_of(std::string_view action) {
  const auto found =
      std::ranges::find_if(kActions, [&](const Action& each) { return action.starts_with(each.begins); });
  return found == kActions.end() ? std::string_view() : found->group;
}

Emergency emergency_of(const AuditRecord& record) {
  if (!record.after.contains("\"emergency\"")) return {};
  const json::object details = object_in(record.after);
  const json::value* const mark = details.if_contains("emergency");
  if (mark == nullptr || (mark->is_bool() && !mark->get_bool())) return {};
  return {.is_one = true, .reason = mark->is_string() ? std::string(mark->get_string()) : text_in(details, "reason")};
}

bool weakens_rules(const AuditRecord& record) {
  return record.after.contains(R"("weakened":)") && object_in(record.after).contains("weakened");
}

bool makes_version(const AuditRecord& record) {
  // A gray release that ends with the publish of its change request has no version: that is in another record.
  if (record.action == AuditAction::gray_promote) return object_in(record.after).contains("version");
  return record.action.starts_with("config.") && record.action != AuditAction::config_delete;
}

bool is_for(const Subscription& subscription, const AuditRecord& record) {
  if (subscription.paused) return false;
  const std::string_view group = group_of(record.action);
  const auto wants = [&](std::string_view name) {
    return std::ranges::find(subscription.events, name) != subscription.events.end();
  };
  const bool is_wanted = wants(kAll) || (!group.empty() && wants(group)) ||
                         (wants("publish") && makes_version(record)) ||
                         (wants(kEmergency) && (emergency_of(record).is_one || weakens_rules(record)));
  if (!is_wanted) return false;
  const bool is_news =
      only_refreshes(subscription.form) ? may_change_configs(record) : wants(kAll) || !is_planned_step(record);
  return is_news && is_in_place(subscription, record, group);
}

bool includes_all_applications(const Subscription& subscription, const AuditRecord& record) {
  return subscription.application.empty() || !record.action.starts_with("key.") ||
         std::ranges::all_of(applications_of_event(record.after),
                             [&](const std::string& each) { return each == subscription.application; });
}

}  // namespace cc::notifications
