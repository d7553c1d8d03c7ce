#include "cli/access/weakening.h"

#include <algorithm>
#include <set>
#include <utility>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "contract/identity/teams.h"
#include "contract/scopes/environments.h"
#include "model/team.h"
#include "model/weakened_rules.h"

namespace cc::access_files {
namespace {

// Returns an Environment or TeamRules. Its guard has the text of the declaration in place of an address, so two guards
// are equal if their declarations are.
template <class Rules>
Result<Rules> decode_rules(const json::object& members) {
  json::object all = contract::to_json(Rules{}).as_object();
  for (const auto& member : members) {
    if (member.key() != "steps") all[member.key()] = member.value();
  }
  TRY(Rules rules, contract::from_json<Rules>(all, contract::DecodeMode::lenient));
  if (!members.contains("steps")) return rules;
  json::object steps = get_object(members, "steps"), guard = get_object(steps, "guard");
  const bool has_guard = steps.erase("guard") != 0;
  TRY(const auto request, contract::from_json<contract::StepsRequest>(steps, contract::DecodeMode::lenient));
  TRY(rules.steps, contract::merge_policy_steps(request, std::nullopt));
  const bool stops = guard.stable_erase("on_failure") != 0;
  std::set<std::string> parts;
  for (const auto& member : guard)
    parts.insert(std::string(member.key()) + json::serialize(member.value()));
  if (has_guard)
    rules.steps->guards.push_back({.query = fmt::to_string(fmt::join(parts, "\n")), .stop_on_failure = stops});
  return rules;
}

class WeakeningFinder {
 public:
  WeakeningFinder(const Records& stored, const Records& result, Timestamp now)
      : stored_(stored), result_(result), now_(now) {}

  Result<> compare_environments(const json::object& before, const json::object& after) {
    TRY(const auto earlier, decode_rules<Environment>(before));
    TRY(const auto later, decode_rules<Environment>(after));
    compare(earlier, later);
    if (later.anonymous_read && !earlier.anonymous_read) names_.insert("anonymous_read");
    return {};
  }

  Result<> compare_team_rules(const json::object& before, const json::object& after) {
    TRY(const auto earlier, decode_rules<TeamRules>(before));
    TRY(const auto later, decode_rules<TeamRules>(after));
    compare(to_environment_rules(earlier), to_environment_rules(later));
    return {};
  }

  // For something that moves from one team to another. Either may be "".
  Result<> compare_teams(const std::string& from, const std::string& to) {
    if (from == to) return {};
    const auto rules_of = [](const Records& records, const std::string& team, const std::string& environment) {
      const Record* const rules = find_record(records, {Kind::rules, team + "/" + environment});
      return rules == nullptr ? json::object() : rules->members;
    };
    for (auto it = result_.lower_bound({Kind::environment}); it != result_.lower_bound({Kind::rules}); ++it)
      TRYV(compare_team_rules(rules_of(stored_, from, it->first.name), rules_of(result_, to, it->first.name)));
    return {};
  }

  Result<> compare_application_access(const json::object& before, const json::object& after) {
    const std::vector<std::string> was_open = get_texts(before, "anonymous_read");
    if (!std::ranges::includes(was_open, get_texts(after, "anonymous_read"))) names_.insert("anonymous_read");
    const json::object &earlier = get_object(before, "config_teams"), &later = get_object(after, "config_teams");
    for (const json::object* const owners : {&earlier, &later}) {
      for (const auto& config : *owners)
        TRYV(compare_teams(get_text(earlier, config.key()), get_text(later, config.key())));
    }
    return {};
  }

  std::vector<std::string> names() const { return {names_.begin(), names_.end()}; }

 private:
  void compare(const Environment& before, const Environment& after) {
    for (std::string& name : find_weakened_rules(before, after, now_))
      names_.insert(std::move(name));
    if (before.steps && after.steps && before.steps->waits_for_restart && !after.steps->waits_for_restart)
      names_.insert("steps");
  }

  const Records& stored_;
  const Records& result_;
  Timestamp now_;
  std::set<std::string> names_;
};

}  // namespace

Result<std::vector<std::string>> find_weakening(const PlannedChange& change, const Records& stored,
                                                const Records& result, Timestamp now) {
  WeakeningFinder finder(stored, result, now);
  const Kind kind = change.key.kind;
  const json::object after = change.action == Action::remove ? json::object() : change.record.members;
  // A new environment or application has had no rules, and only an empty one can be deleted.
  const bool is_update = change.action == Action::update;
  if (kind == Kind::environment && is_update) TRYV(finder.compare_environments(change.before, after));
  if (kind == Kind::application && is_update)
    TRYV(finder.compare_teams(get_text(change.before, "team"), get_text(after, "team")));
  if (kind == Kind::rules) TRYV(finder.compare_team_rules(change.before, after));
  if (kind == Kind::application_access) TRYV(finder.compare_application_access(change.before, after));
  return finder.names();
}

}  // namespace cc::access_files
