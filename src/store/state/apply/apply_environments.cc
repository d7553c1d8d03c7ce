// Environments, applications and clusters.
#include <fmt/format.h>

#include "base/text/text.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/change_rules.h"
#include "store/state/apply/errors.h"
#include "store/state/apply/freezes.h"
#include "store/state/apply/json_text.h"
#include "store/state/errors.h"
#include "store/state/refusal.h"

namespace cc::state {
namespace {

std::string describe(const std::string& description) {
  return json_text({{"description", description}});
}

struct StoredEnvironment {
  std::string description, color;
  std::uint64_t order = 0;
  bool production = false;
  std::string refuse_warnings;
  std::uint64_t approvals = 0;
  std::string freezes;  // a serialized log::Freezes
  bool operator==(const StoredEnvironment&) const = default;
};

boost::json::array describe_freezes(const std::string& freezes) {
  boost::json::array all;
  for (const Freeze& freeze : read_freezes(freezes)) {
    boost::json::object one{{"reason", freeze.reason}};
    if (freeze.weekly) {
      one["weekly"] = to_string(*freeze.weekly);
      one["zone"] = freeze.weekly->zone;
    } else {
      one["from"] = format_time(freeze.from);
      one["until"] = format_time(freeze.until);
    }
    all.push_back(std::move(one));
  }
  return all;
}

// Fields without a value are left out.
std::string describe(const StoredEnvironment& environment) {
  boost::json::object object{{"description", environment.description}};
  if (environment.order != 0) object["order"] = environment.order;
  if (!environment.color.empty()) object["color"] = environment.color;
  if (environment.production) object["production"] = true;
  if (!environment.refuse_warnings.empty()) object["refuse_warnings"] = environment.refuse_warnings;
  if (environment.approvals != 0) object["approvals"] = environment.approvals;
  if (!environment.freezes.empty()) object["freezes"] = describe_freezes(environment.freezes);
  return json_text(object);
}

struct StoredApplication {
  std::string department, owner, description, readers;
  bool operator==(const StoredApplication&) const = default;
};

std::string describe(const StoredApplication& application) {
  boost::json::object object{
      {"department", application.department}, {"owner", application.owner}, {"description", application.description}};
  if (!application.readers.empty()) object["readers"] = application.readers;
  return json_text(object);
}

// The number of configs and drafts whose keys begin with a prefix that ends with '/'.
struct ConfigCount {
  std::uint64_t configs = 0, drafts = 0;
};

ConfigCount count_below(Database& db, const std::string& prefix) {
  // '0' is the character after '/'.
  const std::string end = prefix.substr(0, prefix.size() - 1) + "0";
  ConfigCount held;
  Rows configs = db.query("SELECT count(*) FROM config WHERE key >= ? AND key < ? AND deleted = 0", prefix, end);
  if (configs.next()) held.configs = configs.number(0);
  Rows drafts = db.query("SELECT count(*) FROM draft WHERE key >= ? AND key < ?", prefix, end);
  if (drafts.next()) held.drafts = drafts.number(0);
  return held;
}

Result<> require_empty(const ConfigCount& held, const Phrase& place) {
  if (held.configs == 0 && held.drafts == 0) return {};
  return fail(errors::NotEmpty{.place = place, .configs = held.configs, .drafts = held.drafts},
              json_text({{"configs", held.configs}, {"drafts", held.drafts}}));
}

Result<> require_no_change_requests(ApplyContext& context, const std::string& environment) {
  Rows rows = context.db.query(
      "SELECT count(*) FROM change_request WHERE environment = ? AND status IN ('open', 'sent_back')", environment);
  const std::uint64_t open = rows.next() ? rows.number(0) : 0;
  if (open == 0) return {};
  return fail(errors::EnvironmentHasChangeRequests{.environment = environment, .count = open},
              json_text({{"change_requests", open}}));
}

std::vector<std::string> environments(Database& db) {
  std::vector<std::string> names;
  Rows rows = db.query("SELECT name FROM environment ORDER BY name");
  while (rows.next())
    names.push_back(rows.text(0));
  return names;
}

std::optional<StoredEnvironment> find_environment(Database& db, const std::string& name) {
  Rows rows = db.query(
      "SELECT description, color, ordinal, production, refuse_warnings, approvals, freezes FROM environment WHERE "
      "name = ?",
      name);
  if (!rows.next()) return std::nullopt;
  return StoredEnvironment{.description = rows.text(0),
                           .color = rows.text(1),
                           .order = rows.number(2),
                           .production = rows.flag(3),
                           .refuse_warnings = rows.text(4),
                           .approvals = rows.number(5),
                           .freezes = rows.text(6)};
}

// Removes past freeze times when the others are changed.
Result<std::string> changed_freezes(const ApplyContext& context, const log::PutEnvironment& what,
                                    const std::string& before) {
  log::Freezes freezes;
  if (what.has_freezes()) {
    freezes = what.freezes();
  } else {
    freezes.ParseFromString(before);
  }
  for (const log::Freeze& each : what.add_freezes())
    *freezes.add_all() = each;
  log::Freezes kept;
  for (const log::Freeze& each : freezes.all()) {
    if (each.has_weekly() || each.until_ms() > context.command.time_ms()) *kept.add_all() = each;
  }
  constexpr int kMostFreezes = 100;
  if (kept.all_size() > kMostFreezes) return fail(errors::TooManyFreezeTimes{.limit = kMostFreezes});
  return kept.SerializeAsString();
}

std::optional<std::string> cluster_description(Database& db, const std::string& environment,
                                               const std::string& application, const std::string& name) {
  Rows rows = db.query("SELECT description FROM cluster WHERE environment = ? AND application = ? AND name = ?",
                       environment, application, name);
  if (!rows.next()) return std::nullopt;
  return rows.text(0);
}

std::optional<StoredApplication> find_application(Database& db, const std::string& name) {
  Rows rows = db.query("SELECT department, owner, description, readers FROM application WHERE name = ?", name);
  if (!rows.next()) return std::nullopt;
  return StoredApplication{
      .department = rows.text(0), .owner = rows.text(1), .description = rows.text(2), .readers = rows.text(3)};
}

// For the audit record: the grants and keys that were removed with an environment or application; "" if there were
// none. They are removed because otherwise they would apply to a new one with the same name.
std::string describe_withdrawn(int grants, int keys) {
  boost::json::object withdrawn;
  if (grants != 0) withdrawn["removed_grants"] = grants;
  if (keys != 0) withdrawn["revoked_keys"] = keys;
  return withdrawn.empty() ? "" : json_text(withdrawn);
}

// A Spring client with several labels reads the first one that is a cluster, even an empty one. So if the application
// has other clusters than this one and the default, its creation or deletion can change what instances read.
Result<> check_cluster_change_allowed(ApplyContext& context, const std::string& environment,
                                      const std::string& application, const std::string& name) {
  const bool has_alternative =
      name != "default" &&
      context.db
          .query("SELECT 1 FROM cluster WHERE environment = ? AND application = ? AND name NOT IN ('default', ?)",
                 environment, application, name)
          .next();
  if (!has_alternative) return {};
  Result<> allowed = check_change_allowed(context, environment);
  if (!allowed && lacks_approvals(allowed.error()))
    return fail(errors::EmptyClusterNeedsApprovals{.environment = environment}, allowed.error().details);
  return allowed;
}

}  // namespace

Result<> require_environment(ApplyContext& context, const std::string& name) {
  if (context.db.query("SELECT 1 FROM environment WHERE name = ?", name).next()) return {};
  const auto there_are = environments(context.db);
  return fail(errors::EnvironmentNotFound{
      .name = name, .names = there_are.empty() ? ErrorValue(errors::NoEnvironmentsYet{}) : there_are});
}

void ensure_application(ApplyContext& context, const std::string& name) {
  const int made = context.db.run("INSERT OR IGNORE INTO application VALUES (?, '', '', '', ?, ?, '')", name,
                                  context.revision(), context.command.time_ms());
  if (made != 0) context.audit_change("application.create", name, "", "{}");
}

void ensure_application_and_cluster(ApplyContext& context, const std::string& environment,
                                    const std::string& application, const std::string& cluster) {
  if (context.db
          .query("SELECT 1 FROM cluster WHERE environment = ? AND application = ? AND name = ?", environment,
                 application, cluster)
          .next())
    return;
  ensure_application(context, application);
  context.db.run("INSERT INTO cluster VALUES (?, ?, ?, '', ?, ?)", environment, application, cluster,
                 context.revision(), context.command.time_ms());
  context.audit_change("cluster.create", fmt::format("{}/{}/{}", environment, application, cluster), "", "{}");
}

Result<> apply(ApplyContext& context, const log::PutEnvironment& what) {
  const auto before = find_environment(context.db, what.name());
  context.set_action(before && !what.create_only() ? "environment.update" : "environment.create", what.name());
  if (before && what.create_only()) return fail(errors::EnvironmentExists{.name = what.name()});
  context.outcome.set_created(!before);
  StoredEnvironment after = before.value_or(StoredEnvironment{});
  if (what.has_description()) after.description = what.description();
  if (what.has_order()) after.order = what.order();
  if (what.has_color()) after.color = what.color();
  if (what.has_production()) after.production = what.production();
  if (what.has_refuse_warnings()) after.refuse_warnings = what.refuse_warnings();
  if (what.has_approvals()) after.approvals = what.approvals();
  if (what.has_freezes() || !what.add_freezes().empty()) {
    TRY(after.freezes, changed_freezes(context, what, after.freezes));
  }
  if (before == after) {
    context.audit_unchanged();
    return {};
  }
  context.db.run(
      "INSERT INTO environment VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT (name) DO UPDATE SET description = "
      "excluded.description, revision = excluded.revision, ordinal = excluded.ordinal, color = excluded.color, "
      "production = excluded.production, refuse_warnings = excluded.refuse_warnings, approvals = excluded.approvals, "
      "freezes = excluded.freezes",
      what.name(), after.description, context.revision(), context.command.time_ms(), after.order, after.color,
      after.production, after.refuse_warnings, after.approvals, Blob{after.freezes});
  context.cursor.change_rules = read_change_rules(context.db);
  if (before.value_or(StoredEnvironment{}).refuse_warnings != after.refuse_warnings)
    context.cursor.changes.identity = true;
  context.audit_change(before ? describe(*before) : "", describe(after));
  return {};
}

Result<> apply(ApplyContext& context, const log::DeleteEnvironment& what) {
  context.set_action("environment.delete", what.name());
  const auto before = find_environment(context.db, what.name());
  if (!before) return require_environment(context, what.name());
  TRYV(require_empty(count_below(context.db, what.name() + "/"), errors::DeletedEnvironment{.name = what.name()}));
  TRYV(require_no_change_requests(context, what.name()));
  context.db.run("DELETE FROM environment WHERE name = ?", what.name());
  context.cursor.change_rules = read_change_rules(context.db);
  context.db.run("DELETE FROM cluster WHERE environment = ?", what.name());
  context.db.run("DELETE FROM imported WHERE instr(key, ?) = 1", what.name() + "/");
  context.db.run("UPDATE user SET revision = ? WHERE name IN (SELECT user FROM role_grant WHERE environment = ?)",
                 context.revision(), what.name());
  const int grants = context.db.run("DELETE FROM role_grant WHERE environment = ?", what.name());
  const int keys =
      context.db.run("UPDATE access_key SET revoked = 1, revision = ? WHERE environment = ? AND revoked = 0",
                     context.revision(), what.name());
  context.cursor.changes.identity =
      context.cursor.changes.identity || grants + keys != 0 || !before->refuse_warnings.empty();
  context.audit_change(describe(*before), describe_withdrawn(grants, keys));
  end_subscriptions(context, what.name(), "");
  return {};
}

Result<> apply(ApplyContext& context, const log::PutApplication& what) {
  const auto before = find_application(context.db, what.name());
  context.set_action(before && !what.create_only() ? "application.update" : "application.create", what.name());
  if (before && what.create_only()) return fail(errors::ApplicationExists{.name = what.name()});
  context.outcome.set_created(!before);
  StoredApplication after = before.value_or(StoredApplication{});
  if (what.has_department()) after.department = what.department();
  if (what.has_owner()) after.owner = what.owner();
  if (what.has_description()) after.description = what.description();
  if (what.has_readers()) after.readers = what.readers();
  if (before == after) {
    context.audit_unchanged();
    return {};
  }
  context.db.run(
      "INSERT INTO application VALUES (?, ?, ?, ?, ?, ?, ?) ON CONFLICT (name) DO UPDATE SET department = "
      "excluded.department, owner = excluded.owner, description = excluded.description, revision = excluded.revision, "
      "readers = excluded.readers",
      what.name(), after.department, after.owner, after.description, context.revision(), context.command.time_ms(),
      after.readers);
  context.cursor.changes.identity = true;                  // permissions can depend on its department
  if (before && before->department != after.department) {  // can pause or resume them
    context.db.run("UPDATE subscription SET revision = ? WHERE application = ?", context.revision(), what.name());
  }
  context.audit_change(before ? describe(*before) : "", describe(after));
  return {};
}

Result<> apply(ApplyContext& context, const log::DeleteApplication& what) {
  context.set_action("application.delete", what.name());
  const auto before = find_application(context.db, what.name());
  if (!before) return fail(errors::NoApplicationToDelete{.name = what.name()});
  ConfigCount held;
  for (const std::string& environment : environments(context.db)) {
    const ConfigCount here = count_below(context.db, fmt::format("{}/{}/", environment, what.name()));
    held.configs += here.configs;
    held.drafts += here.drafts;
  }
  TRYV(require_empty(held, errors::DeletedApplication{.name = what.name()}));
  context.db.run("DELETE FROM application WHERE name = ?", what.name());
  context.db.run("DELETE FROM cluster WHERE application = ?", what.name());
  context.db.run("DELETE FROM imported WHERE instr(key, ?) = instr(key, '/')", "/" + what.name() + "/");
  context.db.run("DELETE FROM environment_keys WHERE application = ?", what.name());
  context.db.run("UPDATE user SET revision = ? WHERE name IN (SELECT user FROM role_grant WHERE application = ?)",
                 context.revision(), what.name());
  const int grants = context.db.run("DELETE FROM role_grant WHERE application = ?", what.name());
  const int keys =
      context.db.run("UPDATE access_key SET revoked = 1, revision = ? WHERE applications = ? AND revoked = 0",
                     context.revision(), what.name());
  // A key for several applications keeps the others. Its list cannot become empty: such a key was just revoked.
  context.db.run(
      "UPDATE access_key SET revision = ?1, applications = trim(replace(char(10) || applications || char(10), char(10) "
      "|| ?2 || char(10), char(10)), char(10)) WHERE revoked = 0 AND instr(char(10) || applications || char(10), "
      "char(10) || ?2 || char(10)) > 0",
      context.revision(), what.name());
  context.cursor.changes.identity = true;
  context.audit_change(describe(*before), describe_withdrawn(grants, keys));
  end_subscriptions(context, "", what.name());
  return {};
}

Result<> apply(ApplyContext& context, const log::PutCluster& what) {
  const auto before = cluster_description(context.db, what.environment(), what.application(), what.name());
  context.set_action(before && !what.create_only() ? "cluster.update" : "cluster.create",
                     fmt::format("{}/{}/{}", what.environment(), what.application(), what.name()));
  if (before && what.create_only()) return fail(errors::ClusterExists{.name = context.target()});
  TRYV(require_environment(context, what.environment()));
  context.outcome.set_created(!before);
  const std::string description = what.has_description() ? what.description() : before.value_or("");
  if (before == description) {
    context.audit_unchanged();
    return {};
  }
  if (!before) TRYV(check_cluster_change_allowed(context, what.environment(), what.application(), what.name()));
  ensure_application(context, what.application());
  context.db.run(
      "INSERT INTO cluster VALUES (?, ?, ?, ?, ?, ?) ON CONFLICT (environment, application, name) DO UPDATE SET "
      "description = excluded.description, revision = excluded.revision",
      what.environment(), what.application(), what.name(), description, context.revision(), context.command.time_ms());
  context.audit_change(before ? describe(*before) : "", describe(description));
  return {};
}

Result<> apply(ApplyContext& context, const log::DeleteCluster& what) {
  const std::string place = fmt::format("{}/{}/{}", what.environment(), what.application(), what.name());
  context.set_action("cluster.delete", place);
  const auto before = cluster_description(context.db, what.environment(), what.application(), what.name());
  if (!before) return fail(errors::NoClusterToDelete{.name = place});
  TRYV(require_empty(count_below(context.db, place + "/"), errors::DeletedCluster{.name = place}));
  TRYV(check_cluster_change_allowed(context, what.environment(), what.application(), what.name()));
  context.db.run("DELETE FROM cluster WHERE environment = ? AND application = ? AND name = ?", what.environment(),
                 what.application(), what.name());
  context.audit_change(describe(*before), "");
  return {};
}

}  // namespace cc::state
