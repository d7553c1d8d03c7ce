#include "cli/administration/audit_names.h"

#include <algorithm>

#include "cli/session.h"
#include "cli/suggestion.h"
#include "cli/translated.h"
#include "cli/typed_names.h"
#include "contract/identity/audit.h"
#include "contract/identity/login.h"
#include "model/audit_action.h"

namespace cc::cli {
namespace {

std::vector<std::string> audit_outcomes() {
  std::vector<std::string> all{"done"};
  for (int code = 0; code <= static_cast<int>(Code::internal); ++code)
    all.emplace_back(to_string(static_cast<Code>(code)));
  return all;
}

// There are too many actions to list: those in the group of `word` ("config."), or else one example from each group.
std::vector<std::string> audit_choices(std::string_view word, const std::vector<std::string>& known) {
  const auto group_of = [](std::string_view name) { return name.substr(0, name.find('.')); };
  std::vector<std::string> related, examples;
  for (const std::string& each : known) {
    if (group_of(each) == group_of(word)) related.push_back(each);
    if (std::ranges::find(examples, group_of(each), group_of) == examples.end()) examples.push_back(each);
  }
  if (!related.empty()) return related;
  if (examples.size() < known.size()) examples.emplace_back("…");
  return examples;
}

Result<> check_audit_word(std::string_view option, const std::string& word, const std::vector<std::string>& known) {
  if (word.empty() || std::ranges::find(known, word) != known.end()) return {};
  const std::string meant = word == "emergency" ? "--emergency" : near_miss(word, known);
  return wrong_usage(
      translated("{}: unknown value \"{}\"", option, word) +
      (meant.empty() ? translated("; available: {}", list_text(audit_choices(word, known))) : did_you_mean(meant)));
}

Result<std::vector<AuditRecord>> newest_records(Session& session, const AuditFilter& filter, std::size_t count) {
  TRY(auto page, session.call(contract::kReadAudit, {filter, {.limit = count}}));
  return std::move(page.items);
}

// One member of the newest records.
Result<std::vector<std::string>> recent_values(Session& session, const AuditFilter& filter,
                                               std::string AuditRecord::* member) {
  TRY(const auto records, newest_records(session, filter, PageRequest::kMaxItems));
  std::vector<std::string> values;
  values.reserve(records.size());
  for (const AuditRecord& each : records)
    values.push_back(each.*member);
  return values;
}

Result<> check_audit_target(Session& session, const std::string& target) {
  TRY(const auto own, newest_records(session, {.target = target}, 1));
  if (!own.empty()) return {};
  if (target.contains('/')) return check_place(session, target);
  if (check_place(session, target)) return {};  // an environment
  TRY(std::vector<std::string> targets, recent_values(session, {}, &AuditRecord::target));
  for (std::string& each : targets)
    each = each.substr(0, each.find('/'));
  return fail(Code::not_found,
              translated("no audit record has the target \"{}\"", target) + did_you_mean(near_miss(target, targets)));
}

Result<> check_audit_actor(Session& session, const AuditFilter& filter) {
  const std::string& actor = filter.actor;
  if (actor == "system" || actor == "anonymous") return {};
  // Other callers may read only the records of the target.
  TRY(const auto caller, session.call(contract::kWhoAmI));
  const bool reads_all = std::ranges::any_of(caller.grants, [](const Grant& grant) {
    return allows(grant.role, Permission::read_audit) && grant.scope == Scope{};
  });
  const std::string target = reads_all ? "" : filter.target;
  TRY(const auto own, newest_records(session, {.actor = actor, .target = target}, 1));
  if (!own.empty()) return {};
  TRY(std::vector<std::string> actors, recent_values(session, {.target = target}, &AuditRecord::actor));
  return check_user(session, actor, std::move(actors));
}

}  // namespace

Result<> check_audit_names(Session& session, const AuditFilter& filter) {
  TRYV(check_audit_word("--action", filter.action, {kAuditActionNames.begin(), kAuditActionNames.end()}));
  TRYV(check_audit_word("--outcome", filter.outcome, audit_outcomes()));
  if (!filter.target.empty()) TRYV(check_audit_target(session, filter.target));
  if (!filter.actor.empty()) TRYV(check_audit_actor(session, filter));
  return {};
}

}  // namespace cc::cli
