#include "cli/access/plan.h"

#include <algorithm>
#include <set>
#include <utility>

#include "cli/access/errors.h"
#include "cli/access/plan_checks.h"
#include "cli/access/secret_references.h"
#include "cli/access/sections.h"
#include "cli/access/weakening.h"
#include "model/types.h"
#include "server/notifications/outbound_client.h"

namespace cc::access_files {
namespace {

// Returns true if what the server shows of a secret member proves that it has another value, or if the user says so.
bool is_secret_outdated(const Record& declared, const SecretMember& member, const Record& stored,
                        const PlanOptions& options) {
  if (std::ranges::count(options.updated_secrets, secret_name(*member.value)) != 0) return true;
  const Result<std::string> value = read_secret(declared, member, options.secrets_directory);
  const std::string& shown = stored.redacted_address;
  if (!value || member.name == "secret") return false;
  if (member.name == "token") return !value->empty() && !shown.ends_with("/…");
  if (declared.text("form") == "email") return *value != shown;
  const std::string origin = notifications::url_origin(*value);
  if (declared.kind == Kind::subscription) return shown != origin + "/…";
  const bool has_path = *value != origin && *value != origin + "/";
  const bool may_have_token = get_object(get_object(declared.members, "steps"), "guard").contains("token");
  return shown != origin + (has_path ? "/…" : "") && (!may_have_token || shown != origin + "/…");
}

// Returns the stored members for PlannedChange::before.
json::object align_secrets(Record declared, const Record& stored, const PlanOptions& options) {
  json::object before = stored.members;
  const bool is_subscription = declared.kind == Kind::subscription;
  json::object* const stored_owner = is_subscription ? &before : find_guard(before);
  if (stored_owner == nullptr) return before;
  const std::vector<SecretMember> members = find_secret_members(declared.kind, declared.members);
  const auto is_outdated = [&](const SecretMember& member) {
    return (member.name != "token" && !stored_owner->contains(member.name)) ||
           is_secret_outdated(declared, member, stored, options);
  };
  // The server takes a guard's address only with its token. Whoever set the address of a paused subscription has left.
  const bool sends_all = is_subscription ? stored.is_paused || declared.text("form") != stored.text("form")
                                         : members.empty() || std::ranges::any_of(members, is_outdated);
  for (const SecretMember& member : find_secret_members(stored.kind, before)) {
    if (member.value->is_object() || stored.is_paused) *member.value = "(stored)";
  }
  if (sends_all) return before;
  // A webhook always has a secret, and a guard may not have a token.
  if (!is_subscription) stored_owner->stable_erase("token");
  if (is_subscription && stored.text("form").empty() && !declared.members.contains("secret"))
    before.stable_erase("secret");
  for (const SecretMember& member : members) {
    if (!is_subscription || !is_outdated(member)) (*stored_owner)[member.name] = *member.value;
  }
  return before;
}

Result<> check_updated_secrets(const Directory& directory, const PlanOptions& options) {
  if (options.updated_secrets.empty()) return {};
  std::set<std::string> named;
  for (auto [key, record] : directory.records) {
    for (const SecretMember& member : find_secret_members(record.kind, record.members))
      named.insert(secret_name(*member.value));
  }
  for (const std::string& name : options.updated_secrets) {
    if (!named.contains(name)) return fail(errors::AccessSecretNotNamed{.name = name});
  }
  return {};
}

// Rules and schemas are deleted with their owner. So they stay in force if the server refuses to delete that.
bool goes_with_owner(const Record& record, const Records& stored, const Records& declared) {
  const auto is_pruned = [&](Kind kind, std::string_view name) {
    const RecordKey key{kind, std::string(name)};
    return stored.contains(key) && !declared.contains(key);
  };
  if (record.kind == Kind::rules)
    return is_pruned(Kind::team, record.text("team")) || is_pruned(Kind::environment, record.text("environment"));
  if (record.kind == Kind::environment_keys) return is_pruned(Kind::application, record.text("application"));
  if (record.kind != Kind::schema) return false;
  const std::string pattern = record.text("pattern");
  const ConfigAddressParts parts = split_config_address(pattern);
  return is_pruned(Kind::environment, parts.environment) || is_pruned(Kind::application, parts.application);
}

// Records are created in the order of their kinds and removed in the reverse order, with these exceptions.
int execution_rank(const PlannedChange& change) {
  const auto rank_of = [](Kind kind) { return 2 * static_cast<int>(kind); };
  const Kind kind = change.key.kind;
  // An application moves once its new team has its rules.
  if (kind == Kind::application && change.action == Action::update) return rank_of(Kind::rules) + 1;
  if (change.action != Action::remove) return rank_of(kind);
  // New members must not get a role that their team is about to lose.
  if (kind == Kind::grant) return rank_of(Kind::grant) + 1;
  return 2 * rank_of(Kind::transfer) - rank_of(kind);
}

// Returns true for a record that states only what holds without it, which the server does not store.
bool is_empty_record(const Record& record) {
  if (record.kind == Kind::environment_keys)
    return record.members.contains("application") && !record.members.contains("patterns");
  return (record.kind == Kind::rules || record.kind == Kind::application_access) &&
         record.members.size() == section_of(record.kind).id_members.size();
}

}  // namespace

Result<Plan> make_plan(const Transport& transport, const Directory& directory, const Installation& installation,
                       const PlanOptions& options, Timestamp now) {
  if (options.prune && !directory.has_global_file)
    return fail(errors::AccessPruneWithoutGlobal{.directory = directory.path.string()});
  TRYV(check_updated_secrets(directory, options));
  Plan plan{.directory = directory.path};
  Records result = directory.records;
  for (const auto& [key, declared] : directory.records) {
    if (key.kind == Kind::transfer) continue;
    if (const Record* const stored = find_record(installation.records, key)) {
      json::object before = align_secrets(declared, *stored, options);
      if (stored->is_undeclared) before["undeclared"] = true;
      if (before != declared.members) plan.changes.push_back({Action::update, key, declared, std::move(before)});
    } else if (!is_empty_record(declared)) {
      plan.changes.push_back({Action::create, key, declared});
    }
  }
  for (const auto& [key, stored] : installation.records) {
    if (directory.records.contains(key)) continue;
    // An application that a publish has created is no part of the access, and its configs must not fail each run.
    if (!options.prune || stored.is_undeclared) {
      plan.undeclared.push_back(key);
      result.emplace(key, stored);
    } else if (!goes_with_owner(stored, installation.records, directory.records)) {
      plan.changes.push_back({Action::remove, key, stored, stored.members});
    }
  }
  std::ranges::stable_sort(plan.changes, {}, execution_rank);
  TRYV(check_plan(transport, plan, directory, installation, result));
  for (PlannedChange& change : plan.changes) {
    TRY(change.weakened_rules, find_weakening(change, installation.records, result, now));
  }
  return plan;
}

}  // namespace cc::access_files
