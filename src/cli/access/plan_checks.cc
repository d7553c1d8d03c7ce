#include "cli/access/plan_checks.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/text/text.h"
#include "cli/access/errors.h"
#include "cli/access/ownership.h"
#include "cli/access/sections.h"
#include "cli/access/yaml_output.h"

namespace cc::access_files {
namespace {

std::string fold_case(std::string name) {
  std::ranges::transform(name, name.begin(), to_ascii_lower);
  return name;
}

// Whoever has an application has its secrets and its history. So a team takes a name that is or was in use only with
// the consent of its owner's file.
Result<> check_claimed_applications(const Transport& transport, const Plan& plan, const Directory& directory,
                                    const Installation& installation, Problems& problems) {
  std::vector<const Record*> claims;
  for (const PlannedChange& change : plan.changes) {
    if (change.key.kind == Kind::application && change.record.file.type == FileType::team)
      claims.push_back(&change.record);
  }
  if (claims.empty()) return {};
  TRY(auto owners, fetch_deleted_applications(transport));
  std::map<std::string, std::string> owners_by_spelling;
  for (const auto& [key, record] : installation.records) {
    if (key.kind == Kind::application) owners_by_spelling[fold_case(key.name)] = owners[key.name] = record.text("team");
  }
  owners_by_spelling[fold_case(installation.shared_application)] = "";
  for (const Record* const claim : claims) {
    const std::string name = claim->text("name"), team = claim->file.owner;
    std::optional<std::string> owner;
    if (const auto similar = owners_by_spelling.find(fold_case(name)); similar != owners_by_spelling.end())
      owner = similar->second;
    if (owners.contains(name) && (!owner || installation.records.contains({Kind::application, name})))
      owner = owners.at(name);
    if (!owner || *owner == team) continue;
    const FileName file = owner->empty() ? FileName{} : FileName{FileType::team, *owner};
    const std::string transfer = format_flow_yaml(json::object{{"application", name}, {"to", team}});
    if (directory.records.contains({Kind::transfer, transfer + file.path()}) ||
        directory.records.contains({Kind::transfer, transfer + FileName{}.path()}))
      continue;
    problems.add(*claim, errors::AccessApplicationOfOthers{
                             .team = team, .name = name, .file = problems.path_of(file), .item = transfer});
  }
  return {};
}

// `is_changed` limits the checks that depend on other records, so that a change by hand does not invalidate a file.
void check_confinement(const Ownership& ownership, const RecordKey& key, const Record& record, const Record* stored,
                       bool is_changed, Problems& problems) {
  if (record.file.type != FileType::team) return;
  const std::string& team = record.file.owner;
  const std::string name = to_string(key);
  if (ownership.team_of(record) != team) {
    problems.add(record, errors::AccessBeyondTeam{.record = name, .team = team});
  } else if (stored != nullptr && key.kind != Kind::application && ownership.team_of(*stored) != team) {
    problems.add(record, errors::AccessRecordOfOthers{.record = name, .team = team});
  } else if (is_changed && ownership.has_side_effects(record)) {
    problems.add(record, key.kind == Kind::mapping
                             ? MessageArg(errors::AccessMappingOfOthers{.record = name})
                             : MessageArg(errors::AccessMembersGetOtherRoles{.team = team, .record = name}));
  }
}

struct Reference {
  std::string_view member;
  RecordKey target;
};

std::vector<Reference> find_references(const Record& record) {
  std::vector<Reference> references;
  const auto add = [&](Kind kind, std::string_view member) {
    for (const std::string& name : get_texts(record.members, member))
      references.push_back({member, {kind, name}});
    if (const std::string name = record.text(member); !name.empty()) references.push_back({member, {kind, name}});
  };
  for (const std::string_view member : {"environment", "anonymous_read", "shared_secrets"})
    add(Kind::environment, member);
  for (const std::string_view member : {"application", "applications", "exempt"})
    add(Kind::application, member);
  add(Kind::team, "team");
  add(Kind::team, "holder");
  for (const auto& owner : get_object(record.members, "config_teams"))
    references.push_back({"config_teams", {Kind::team, std::string(owner.value().as_string())}});
  if (record.kind == Kind::application_access) add(Kind::application, "name");
  if (record.text("kind") == "nacos-group") add(Kind::application, "target");
  if (record.text("kind") == "nacos-namespace") add(Kind::environment, "target");
  return references;
}

// The server would create an application with a mistyped name, and would delete a record together with its scope.
void check_references(const Record& record, bool is_changed, const Installation& installation, const Records& result,
                      Problems& problems) {
  for (const auto& [member, target] : find_references(record)) {
    if (result.contains(target) || (!is_changed && !installation.records.contains(target))) continue;
    problems.add(record, errors::AccessNotDeclared{.kind = section_of(target.kind).kind_name, .name = target.name},
                 member);
  }
  const std::string user = record.text(record.kind == Kind::member ? "name" : "user");
  if (!user.empty() && !installation.users.contains(user))
    problems.add(record, errors::AccessUserUnknown{.name = user});
}

}  // namespace

Result<> check_plan(const Transport& transport, const Plan& plan, const Directory& directory,
                    const Installation& installation, const Records& result) {
  Problems problems(directory.path);
  TRYV(check_claimed_applications(transport, plan, directory, installation, problems));
  const json::object own_role{{"user", installation.caller}, {"role", "admin"}};
  std::set<RecordKey> changed;
  for (const PlannedChange& change : plan.changes) {
    changed.insert(change.key);
    if (change.action == Action::remove && change.record.members == own_role)
      problems.add(errors::AccessPrunesOwnRole{.item = change.key.name});
  }
  const Ownership ownership(result);
  for (const auto& [key, record] : directory.records) {
    if (key.kind == Kind::transfer) continue;
    const std::size_t known_problems = problems.count();
    const bool is_changed = changed.contains(key);
    check_references(record, is_changed, installation, result, problems);
    if (problems.count() == known_problems)
      check_confinement(ownership, key, record, find_record(installation.records, key), is_changed, problems);
  }
  return problems.to_result();
}

}  // namespace cc::access_files
