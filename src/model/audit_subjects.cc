#include "model/audit_subjects.h"

#include <string_view>

#include <boost/json.hpp>

#include "base/error_json.h"

namespace cc {
namespace {

std::string_view audited_kind(const AuditRecord& record) {
  return std::string_view(record.action).substr(0, record.action.find('.'));
}

// Adds a name, or each name of a list.
void add_audited_names(const boost::json::value& value, std::set<std::string>& names) {
  if (value.is_string() && !value.get_string().empty()) names.emplace(std::string_view(value.get_string()));
  if (!value.is_array()) return;
  for (const boost::json::value& item : value.get_array())
    add_audited_names(item, names);
}

// `other_side` has the values before the change if `values` has those after it, and the other way around.
void add_named_subjects(const AuditRecord& record, const boost::json::object& values,
                        const boost::json::object& other_side, AuditSubjects& subjects) {
  for (const auto& member : values) {
    const std::string_view name = member.key();
    const boost::json::value* const other = other_side.if_contains(name);
    const bool has_changed = other == nullptr || *other != member.value();
    if (name == "application" || name == "applications" || (name == "exempt" && has_changed) ||
        (name == "target" && record.target.starts_with("nacos-group/"))) {
      add_audited_names(member.value(), subjects.applications);
    } else if (name == "team" || name == "teams" || (name.starts_with("team of ") && has_changed)) {
      add_audited_names(member.value(), subjects.teams);
    } else if (name == "user" || name == "users" || name == "author" || name == "on_behalf_of" ||
               name == "created_by") {
      add_audited_names(member.value(), subjects.users);
    }
  }
}

}  // namespace

std::set<std::string> AuditSubjects::names() const {
  std::set<std::string> all = applications;
  all.insert(users.begin(), users.end());
  all.insert(teams.begin(), teams.end());
  return all;
}

bool targets_part_of_application(const AuditRecord& record) {
  // These have other targets with a slash: "nacos-group/SHOP", "GET /v1/users" and, from version 1, "prod/12".
  const std::string_view kind = audited_kind(record);
  return record.target.contains('/') && kind != "mapping" && kind != "authenticate" && kind != "request" &&
         kind != "change_request" && kind != "login";
}

AuditSubjects find_audit_subjects(const AuditRecord& record) {
  AuditSubjects subjects;
  const std::string_view kind = audited_kind(record);
  if (targets_part_of_application(record)) {
    subjects.applications.emplace(split_config_address(record.target + '/').application);
    // Most records are of this kind, and name nobody else.
    if (!record.after_json.contains(R"("author":)") && !record.after_json.contains(R"("on_behalf_of":)"))
      return subjects;
  } else if (kind == "application" || kind == "environment_keys") {
    subjects.applications.insert(record.target);
  } else if (kind == "team") {
    subjects.teams.insert(record.target);
  } else if (kind == "user" || kind == "grant" || kind == "login" || kind == "token") {
    subjects.users.insert(record.target);
  }
  if (record.revision == 0) return subjects;
  const boost::json::object before = parse_json_object_or_empty(record.before_json);
  const boost::json::object after = parse_json_object_or_empty(record.after_json);
  add_named_subjects(record, before, after, subjects);
  add_named_subjects(record, after, before, subjects);
  return subjects;
}

std::string find_audit_environment(const AuditRecord& record) {
  if (targets_part_of_application(record)) return record.target.substr(0, record.target.find('/'));
  std::set<std::string> environments;
  for (const std::string* const side : {&record.before_json, &record.after_json}) {
    const boost::json::object values = parse_json_object_or_empty(*side);
    const boost::json::value* const name = values.if_contains("environment");
    if (name != nullptr && name->is_string()) environments.emplace(std::string_view(name->get_string()));
  }
  return environments.size() == 1 ? *environments.begin() : "";
}

}  // namespace cc
