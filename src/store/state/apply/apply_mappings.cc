// Mappings of the names that clients of other products send. The proposer has checked that the names are valid.
#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "model/name_mappings.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/change_rules.h"
#include "store/state/apply/errors.h"
#include "store/state/apply/json_text.h"
#include "store/state/apply/mapping_rows.h"

namespace cc::state {
namespace {

std::optional<std::string> find_mapping_target(Database& database, const std::string& kind, const std::string& name) {
  Rows rows = database.query("SELECT target FROM name_mapping WHERE kind = ? AND name = ?", kind, name);
  return rows.next() ? std::optional(rows.text(0)) : std::nullopt;
}

std::string describe_mapping(const std::optional<std::string>& target) {
  return target ? json_text({{"target", *target}}) : "";
}

void note_mapping_change(ApplyContext& context, const std::string& kind, const std::string& name,
                         const std::string& old_target) {
  context.db.run("INSERT INTO mapping_change VALUES (NULL, ?, ?, ?, ?, ?)", context.revision(),
                 milliseconds(context.now()), kind, name, old_target);
  context.db.run("DELETE FROM mapping_change WHERE id <= (SELECT max(id) FROM mapping_change) - ?", kMaxMappings);
}

// Whether a name with this target leads clients to a published config of the application in the environment.
bool leads_to_configs(Database& database, MappingKind kind, const std::string& target, const std::string& environment,
                      const std::string& application) {
  if (kind == MappingKind::consul_datacenter) return false;  // all data centers have the same keys
  if (kind == MappingKind::nacos_namespace && target != environment) return false;
  if (kind == MappingKind::spring_label && is_default_branch(target) &&
      leads_to_configs(database, kind, "default", environment, application))
    return true;
  if (kind == MappingKind::nacos_group && target != application) return false;
  const std::string cluster = kind == MappingKind::spring_label ? target : "default";
  const bool is_one_name = kind == MappingKind::nacos_data_id;
  const std::string first = is_one_name ? target : "", last = is_one_name ? target : "\U0010FFFF";
  return database
      .query(
          "SELECT 1 FROM (SELECT environment || '/' || application || '/' || name || '/' AS prefix FROM cluster "
          "WHERE environment = ? AND application = ? AND name = ?) "
          "CROSS JOIN config WHERE key BETWEEN prefix || ? AND prefix || ? AND NOT deleted LIMIT 1",
          environment, application, cluster, first, last)
      .next();
}

// The change of a mapping for a part of a group. It can take dataIds from any other part, or give them back.
class GroupPartChange {
 public:
  GroupPartChange(Database& database, const Mapping& changed, GroupPart part)
      : database_(database),
        part_(part),
        before_(load_mappings(database)),
        after_(before_.with(changed)),
        renamed_(before_.all()) {
    std::erase_if(renamed_, [&](const Mapping& each) {
      return each.kind != MappingKind::nacos_data_id || !matches_wildcards(part_.pattern, each.name);
    });
  }

  // Whether clients begin or cease to get a published config of the application in the environment.
  bool affects(const std::string& environment, const std::string& application) const {
    const auto is_moved = [&](std::string_view data_id) {
      return (before_.application_of_nacos(part_.group, data_id) == application) !=
             (after_.application_of_nacos(part_.group, data_id) == application);
    };
    const std::string first = fmt::format("{}/{}/default/{}", environment, application, part_.prefix());
    const std::string last = first + "\U0010FFFF";
    for (Rows rows = database_.query("SELECT key FROM config WHERE key BETWEEN ? AND ? AND NOT deleted", first, last);
         rows.next();) {
      if (is_moved(parts_of(rows.view(0)).name)) return true;
    }
    return std::ranges::any_of(renamed_, [&](const Mapping& each) {
      return is_moved(each.name) && leads_to_configs(database_, each.kind, each.target, environment, application);
    });
  }

 private:
  Database& database_;
  GroupPart part_;
  NameMappings before_, after_;
  std::vector<Mapping> renamed_;  // the mappings of the dataIds that match
};

// Clients get other contents when their name gets another target, so the rules for these contents apply. `changed` has
// no target if it is deleted. `before`: its target so far, or its name.
Result<> check_rules_for_mapping(const ApplyContext& context, const Mapping& changed, const std::string& before) {
  const std::string& after = changed.target.empty() ? changed.name : changed.target;
  if (before == after) return {};
  const auto part = group_part_of(changed.kind, changed.name);
  std::optional<GroupPartChange> part_change;
  const auto affects = [&](const std::string& environment, const std::string& application) {
    if (part && !part_change) part_change.emplace(context.db, changed, *part);
    if (part_change) return part_change->affects(environment, application);
    return leads_to_configs(context.db, changed.kind, before, environment, application) ||
           leads_to_configs(context.db, changed.kind, after, environment, application);
  };
  Rows rows = context.db.query("SELECT DISTINCT environment, application FROM cluster ORDER BY 1, 2");
  while (rows.next()) {
    const std::string environment = rows.text(0), application = rows.text(1);
    auto allowed = check_change_allowed(context, ConfigKey{environment, application, {}, {}});
    if (allowed || !affects(environment, application)) continue;
    // A change request cannot contain a mapping, so the usual advice does not apply.
    return fail(errors::MappingNeedsEmergency{.environment = place_of_rules(
                                                  rules_for(context, ConfigKey{environment, application, {}, {}}))},
                allowed.error().details);
  }
  return {};
}

}  // namespace

NameMappings load_mappings(Database& database) {
  std::vector<Mapping> all;
  for (Rows rows = database.query("SELECT kind, name, target FROM name_mapping"); rows.next();) {
    if (const auto kind = parse_mapping_kind(rows.view(0)))
      all.push_back({.kind = *kind, .name = rows.text(1), .target = rows.text(2)});
  }
  return NameMappings(all);
}

void store_mapping(ApplyContext& context, const log::PutMapping& what) {
  context.db.run("INSERT OR REPLACE INTO name_mapping VALUES (?, ?, ?, ?)", what.kind(), what.name(), what.target(),
                 context.revision());
  context.cursor.changes.mappings = true;
}

Result<> apply(ApplyContext& context, const log::PutMapping& what) {
  context.set_action(AuditAction::mapping_put, fmt::format("{}/{}", what.kind(), what.name()));
  TRY(const MappingKind kind, parse_mapping_kind(what.kind()));
  if (kind == MappingKind::nacos_namespace) TRYV(require_environment(context, what.target()));
  const auto before = find_mapping_target(context.db, what.kind(), what.name());
  if (before == what.target()) {
    context.audit_unchanged();
    return {};
  }
  if (!before && context.db.number("SELECT count(*) FROM name_mapping") >= kMaxMappings)
    return fail(errors::TooManyMappings{.limit = kMaxMappings});
  TRYV(check_rules_for_mapping(context, {kind, what.name(), what.target()}, before.value_or(what.name())));
  store_mapping(context, what);
  note_mapping_change(context, what.kind(), what.name(), before.value_or(""));
  context.outcome.set_created(!before);
  context.audit_change(describe_mapping(before), describe_mapping(what.target()));
  return {};
}

Result<> apply(ApplyContext& context, const log::DeleteMapping& what) {
  context.set_action(AuditAction::mapping_delete, fmt::format("{}/{}", what.kind(), what.name()));
  TRY(const MappingKind kind, parse_mapping_kind(what.kind()));
  const auto before = find_mapping_target(context.db, what.kind(), what.name());
  if (!before) return fail(errors::MappingNotFound{.kind = what.kind(), .name = what.name()});
  TRYV(check_rules_for_mapping(context, {kind, what.name(), ""}, *before));
  context.db.run("DELETE FROM name_mapping WHERE kind = ? AND name = ?", what.kind(), what.name());
  note_mapping_change(context, what.kind(), what.name(), *before);
  context.cursor.changes.mappings = true;
  context.audit_change(describe_mapping(before), "");
  return {};
}

}  // namespace cc::state
