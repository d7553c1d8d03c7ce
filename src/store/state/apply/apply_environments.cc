// Environments, applications and clusters: their columns, and the commands that change them.
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "model/errors.h"
#include "model/gray.h"
#include "model/weakened_rules.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/change_rules.h"
#include "store/state/apply/conflicts.h"
#include "store/state/apply/dependents.h"
#include "store/state/apply/draft_rows.h"
#include "store/state/apply/environment_change.h"
#include "store/state/apply/environment_rows.h"
#include "store/state/apply/errors.h"
#include "store/state/apply/freezes.h"
#include "store/state/apply/json_text.h"
#include "store/state/apply/rule_columns.h"
#include "store/state/change_requests/change_request_rows.h"
#include "store/state/errors.h"
#include "store/state/refusal.h"
#include "store/state/sqlite/columns.h"

namespace cc::state {
namespace {

// For names, which can contain commas.
struct NameLinesCodec {
  static std::vector<std::string> parse(std::string_view text) {
    std::vector<std::string> names;
    for (const std::string_view line : split(text, '\n')) {
      if (!line.empty()) names.emplace_back(line);
    }
    return names;
  }
  static void read(const Rows& rows, int at, std::vector<std::string>& value) { value = parse(rows.view(at)); }
  static std::string write(const std::vector<std::string>& value) { return fmt::format("{}", fmt::join(value, "\n")); }
};

constexpr auto kEnvironmentTable = table_of<Environment>(
    "environment", column("name", &Environment::name), column("description", &Environment::description),
    column("revision", &Environment::revision), column("created", &Environment::created),
    column("ordinal", &Environment::order), column("color", &Environment::color),
    column("production", &Environment::production),
    column<CommasCodec>("refuse_warnings", &Environment::refuse_warnings), column("approvals", &Environment::approvals),
    column<FreezesCodec>("freezes", &Environment::freezes), column<RequiredStepsCodec>("steps", &Environment::steps),
    column<NameLinesCodec>("exempt", &Environment::exempt));

struct ConfigTeamsCodec {
  static void read(const Rows& rows, int at, ConfigTeams& value) {
    value.clear();
    for (const std::string& line : LinesCodec::parse(rows.view(at))) {
      const std::size_t slash = line.find('/');
      value.emplace(line.substr(slash + 1), line.substr(0, slash));
    }
  }
  static std::string write(const ConfigTeams& value) {
    std::vector<std::string> lines;
    lines.reserve(value.size());
    for (const auto& [config, team] : value)
      lines.push_back(fmt::format("{}/{}", team, config));
    return LinesCodec::write(lines);
  }
};

constexpr auto kApplicationTable = table_of<Application, 1>(
    "application", column("name", &Application::name), column("team", &Application::team),
    column("description", &Application::description), column("revision", &Application::revision),
    column("created", &Application::created), column<CommasCodec>("readers", &Application::readers),
    column<ConfigTeamsCodec>("config_teams", &Application::config_teams),
    column<NameLinesCodec>("anonymous_read", &Application::anonymous_read));

constexpr auto kClusterTable = table_of<Cluster>(
    "cluster", column("environment", &Cluster::environment), column("application", &Cluster::application),
    column("name", &Cluster::name), column("description", &Cluster::description),
    column("revision", &Cluster::revision), column("created", &Cluster::created));

// A record that the command creates.
template <class Record>
Record new_record(const ApplyContext& context, const std::string& name) {
  Record record;
  record.name = name;
  record.created = context.now();
  return record;
}

Cluster new_cluster(const ApplyContext& context, const std::string& environment, const std::string& application,
                    const std::string& name) {
  auto cluster = new_record<Cluster>(context, name);
  cluster.environment = environment;
  cluster.application = application;
  return cluster;
}

template <const auto& Table>
void save_record(ApplyContext& context, auto record) {
  record.revision = context.revision();
  put_row<Table>(context.db, record);
}

std::string describe(const Cluster& cluster) {
  return json_text({{"description", cluster.description}});
}

boost::json::array describe_freezes(const std::vector<Freeze>& freezes) {
  boost::json::array all;
  for (const Freeze& freeze : freezes) {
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
std::string describe(const Environment& environment, const std::vector<std::string>& weakened = {}) {
  const auto& [name, description, revision, created, order, color, production, refuse_warnings, approvals, freezes,
               steps, exempt] = environment;
  boost::json::object object{{"description", description}};
  if (order != 0) object["order"] = order;
  if (!color.empty()) object["color"] = color;
  if (production) object["production"] = true;
  if (!refuse_warnings.empty()) object["refuse_warnings"] = CommasCodec::write(refuse_warnings);
  if (approvals != 0) object["approvals"] = approvals;
  if (!freezes.empty()) object["freezes"] = describe_freezes(freezes);
  if (steps) object["steps"] = to_string(*steps);
  if (!exempt.empty()) object["exempt"] = boost::json::array(exempt.begin(), exempt.end());
  if (!weakened.empty()) object["weakened"] = boost::json::array(weakened.begin(), weakened.end());
  return json_text(object);
}

std::vector<std::string> rules_weakened_by_new_teams(const ApplyContext& context, const Application& before,
                                                     const Application& after) {
  std::set<std::string> names;
  const auto compare = [&](const std::string& from, const std::string& to) {
    if (from == to) return;
    const std::vector<std::string> found = rules_weakened_by_move(context, from, to);
    names.insert(found.begin(), found.end());
  };
  compare(before.team, after.team);
  for (const auto& [config, team] : before.config_teams) {
    const auto now = after.config_teams.find(config);
    compare(team, now == after.config_teams.end() ? std::string() : now->second);
  }
  return std::vector<std::string>(names.begin(), names.end());
}

std::string describe(const Application& application, const std::vector<std::string>& weakened = {}) {
  boost::json::object object{{"description", application.description}};
  if (!application.team.empty()) object["team"] = application.team;
  if (!application.readers.empty()) object["readers"] = CommasCodec::write(application.readers);
  for (const auto& [config, team] : application.config_teams)
    object["team of " + config] = team;
  if (const auto& open = application.anonymous_read; !open.empty())
    object["anonymous_read"] = boost::json::array(open.begin(), open.end());
  if (!weakened.empty()) object["weakened"] = boost::json::array(weakened.begin(), weakened.end());
  return json_text(object);
}

std::string describe(const TeamRules& rules, const std::vector<std::string>& weakened = {}) {
  boost::json::object object{{"environment", rules.environment}};
  if (rules.approvals != 0) object["approvals"] = rules.approvals;
  if (!rules.freezes.empty()) object["freezes"] = describe_freezes(rules.freezes);
  if (rules.steps) object["steps"] = to_string(*rules.steps);
  if (!weakened.empty()) object["weakened"] = boost::json::array(weakened.begin(), weakened.end());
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

std::optional<Environment> find_environment(Database& db, const std::string& name) {
  return find_row<kEnvironmentTable, "WHERE name = ?">(db, name);
}

// Removes past freeze times when the others are changed.
Result<std::vector<Freeze>> changed_freezes(const ApplyContext& context, const log::PutEnvironment& what,
                                            std::vector<Freeze> freezes) {
  if (what.has_freezes()) freezes.clear();
  for (const log::Freeze& each : what.freezes().all())
    freezes.push_back(freeze_of(each));
  for (const log::Freeze& each : what.add_freezes())
    freezes.push_back(freeze_of(each));
  std::erase_if(freezes, [&](const Freeze& each) { return !each.weekly && each.until <= context.now(); });
  constexpr std::size_t kMaxFreezes = 100;
  if (freezes.size() > kMaxFreezes) return fail(errors::TooManyFreezeTimes{.limit = kMaxFreezes});
  return freezes;
}

std::optional<Cluster> find_cluster(Database& db, const std::string& environment, const std::string& application,
                                    const std::string& name) {
  return find_row<kClusterTable, "WHERE environment = ? AND application = ? AND name = ?">(db, environment, application,
                                                                                           name);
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
  Result<> allowed = check_change_allowed(context, ConfigKey{environment, application, name, {}});
  if (!allowed && lacks_approvals(allowed.error()))
    return fail(errors::EmptyClusterNeedsApprovals{.environment = place_of_rules(rules_for(
                                                       context, ConfigKey{environment, application, {}, {}}))},
                allowed.error().details);
  return allowed;
}

// Applies the part of a command that changes configs. Call it after all other checks, and before all other writes.
Result<> apply_configs_of_command(ApplyContext& context, const log::PublishConfigs& configs) {
  if (configs.configs().empty()) {
    for (const log::PublishConfigs::Read& read : configs.reads())
      TRYV(check_read(context, read));
    return {};
  }
  const AuditAction action = context.action();
  const std::string target = context.target();
  const bool created = context.outcome.created();
  Result<> done = apply(context, configs);
  context.set_action(action, target);
  context.outcome.set_created(created);
  return done;
}

// Checks that the command deletes all that the application has, and only what its caller has seen.
Result<> check_application_deletion(ApplyContext& context, const log::DeleteApplication& what) {
  ConfigCount held;
  for (const std::string& environment : environments(context.db)) {
    const ConfigCount here = count_below(context.db, fmt::format("{}/{}/", environment, what.name()));
    held.configs += here.configs;
    held.drafts += here.drafts;
  }
  if (!what.has_configs()) {
    if (auto empty = require_empty(held, errors::NamedApplication{.name = what.name()}); !empty)
      return fail(std::move(empty).error().with_advice(errors::DeleteWithConfigsAdvice{}));
  }
  for (const StoredChangeRequest& request : find_open_requests(context.db)) {
    for (const log::ChangeItem& item : request.body.items()) {
      if (item.key().application() == what.name())
        return fail(errors::ApplicationHasChangeRequest{.number = request.number, .name = what.name()});
    }
  }
  const Revision newest = list_dependents_of_application(context, what.name());
  std::set<std::string> removed;
  for (const log::PublishConfigs::One& one : what.configs().configs())
    removed.insert(key_of(one.key()).to_string());
  if (what.has_previewed() && newest > what.previewed())
    return fail(errors::ApplicationChangedSincePreview{.name = what.name()});
  for (const log::Dependent& each : context.outcome.dependents()) {
    if (each.kind() == "config" && !removed.contains(each.name()))
      return context.refuse_outdated(errors::ApplicationHasNewConfig{.key = each.name()});
  }
  return {};
}

}  // namespace

std::vector<Environment> all_environments(Database& db) {
  return all_rows<kEnvironmentTable, "ORDER BY name">(db);
}

std::vector<Application> all_applications(Database& db) {
  return all_rows<kApplicationTable, "ORDER BY name">(db);
}

std::optional<Application> find_application(Database& db, const std::string& name) {
  return find_row<kApplicationTable, "WHERE name = ?">(db, name);
}

void walk_applications(Database& db, const std::string& after, const std::function<bool(Application)>& each) {
  for (Rows rows = select_rows<kApplicationTable, "WHERE name > ? ORDER BY name">(db, after); rows.next();) {
    if (!each(kApplicationTable.read(rows))) return;
  }
}

std::vector<Cluster> find_clusters(Database& db, const std::string& environment, const std::string& application) {
  std::vector<Cluster> found;
  // One range of the primary key for each environment: there are few.
  for (const std::string& each : environment.empty() ? environments(db) : std::vector{environment}) {
    Rows rows = application.empty()
                    ? select_rows<kClusterTable, "WHERE environment = ? ORDER BY application, name">(db, each)
                    : select_rows<kClusterTable, "WHERE environment = ? AND application = ? ORDER BY name">(
                          db, each, application);
    while (rows.next())
      found.push_back(kClusterTable.read(rows));
  }
  return found;
}

Result<> require_environment(ApplyContext& context, const std::string& name) {
  if (context.db.query("SELECT 1 FROM environment WHERE name = ?", name).next()) return {};
  const auto there_are = environments(context.db);
  return fail(errors::EnvironmentNotFound{
      .name = name, .names = there_are.empty() ? ErrorValue(errors::NoEnvironmentsYet{}) : there_are});
}

void ensure_application(ApplyContext& context, const std::string& name) {
  if (context.db.query("SELECT 1 FROM application WHERE name = ?", name).next()) return;
  save_record<kApplicationTable>(context, new_record<Application>(context, name));
  context.audit_change(AuditAction::application_create, name, "", "{}");
}

void ensure_application_and_cluster(ApplyContext& context, const std::string& environment,
                                    const std::string& application, const std::string& cluster) {
  if (context.db
          .query("SELECT 1 FROM cluster WHERE environment = ? AND application = ? AND name = ?", environment,
                 application, cluster)
          .next())
    return;
  ensure_application(context, application);
  save_record<kClusterTable>(context, new_cluster(context, environment, application, cluster));
  context.audit_change(AuditAction::cluster_create, fmt::format("{}/{}/{}", environment, application, cluster), "",
                       "{}");
}

void put(const EnvironmentChange& change, log::PutEnvironment& into) {
  // A new member does not compile until it is named here.
  const auto& [name, description, order, color, production, refuse_warnings, approvals, freezes, more_freezes, steps,
               exempt] = change;
  into.set_name(name);
  if (description) into.set_description(*description);
  if (order) into.set_order(static_cast<std::uint32_t>(*order));
  if (color) into.set_color(*color);
  if (production) into.set_production(*production);
  if (refuse_warnings) into.set_refuse_warnings(CommasCodec::write(*refuse_warnings));
  if (approvals) into.set_approvals(static_cast<std::uint32_t>(*approvals));
  if (freezes) {
    log::Freezes& all = *into.mutable_freezes();  // also if there are none
    for (const Freeze& freeze : *freezes)
      put(freeze, *all.add_all());
  }
  for (const Freeze& freeze : more_freezes)
    put(freeze, *into.add_add_freezes());
  if (steps) into.set_steps(RequiredStepsCodec::write(steps->to));
  if (exempt) into.set_exempt(NameLinesCodec::write(*exempt));
}

Environment changed_by(const log::PutEnvironment& what, Environment after) {
  if (what.has_description()) after.description = what.description();
  if (what.has_order()) after.order = what.order();
  if (what.has_color()) after.color = what.color();
  if (what.has_production()) after.production = what.production();
  if (what.has_refuse_warnings()) after.refuse_warnings = CommasCodec::parse(what.refuse_warnings());
  if (what.has_approvals()) after.approvals = what.approvals();
  if (what.has_steps()) after.steps = RequiredStepsCodec::parse(what.steps());
  if (what.has_exempt()) after.exempt = NameLinesCodec::parse(what.exempt());
  return after;
}

Result<> apply(ApplyContext& context, const log::PutEnvironment& what) {
  const auto before = find_environment(context.db, what.name());
  context.set_action(before && !what.create_only() ? AuditAction::environment_update : AuditAction::environment_create,
                     what.name());
  if (before && what.create_only()) return fail(errors::EnvironmentExists{.name = what.name()});
  context.outcome.set_created(!before);
  Environment after = changed_by(what, before.value_or(new_record<Environment>(context, what.name())));
  if (what.has_freezes() || !what.add_freezes().empty()) {
    TRY(after.freezes, changed_freezes(context, what, after.freezes));
  }
  if (before == after) {
    context.audit_unchanged();
    return {};
  }
  TRYV(apply_configs_of_command(context, what.configs()));
  save_record<kEnvironmentTable>(context, after);
  const Environment earlier = before.value_or(Environment{});
  if (earlier.refuse_warnings != after.refuse_warnings || earlier.steps != after.steps)
    context.cursor.changes.identity = true;
  context.audit_change(before ? describe(*before) : "", describe(after, weakened_rules(earlier, after, context.now())));
  return {};
}

Result<> apply(ApplyContext& context, const log::PutTeamRules& what) {
  const log::PutEnvironment& change = what.rules();
  context.set_action(AuditAction::team_rules, what.team());
  TRYV(require_team(context, what.team()));
  TRYV(require_environment(context, change.name()));
  const TeamRules none{.environment = change.name()};
  const TeamRules before =
      find_row<kTeamRulesTable, "WHERE team = ? AND environment = ?">(context.db, what.team(), change.name())
          .value_or(none);
  const Environment earlier{.approvals = before.approvals, .freezes = before.freezes, .steps = before.steps};
  Environment later = changed_by(change, earlier);
  TRY(later.freezes, changed_freezes(context, change, later.freezes));
  const TeamRules after{
      .environment = change.name(), .approvals = later.approvals, .freezes = later.freezes, .steps = later.steps};
  if (before == after) {
    context.audit_unchanged();
    return {};
  }
  if (after == none) {
    context.db.run("DELETE FROM team_rule WHERE team = ? AND environment = ?", what.team(), change.name());
  } else {
    put_row<kTeamRulesTable, "team">(context.db, after, what.team());
  }
  touch_team(context, what.team());
  context.audit_change(describe(before), describe(after, weakened_rules(earlier, later, context.now())));
  return {};
}

Result<> apply(ApplyContext& context, const log::DeleteEnvironment& what) {
  context.set_action(AuditAction::environment_delete, what.name());
  const auto before = find_environment(context.db, what.name());
  if (!before) return require_environment(context, what.name());
  TRYV(require_empty(count_below(context.db, what.name() + "/"), errors::NamedEnvironment{.name = what.name()}));
  TRYV(require_no_change_requests(context, what.name()));
  context.db.run("DELETE FROM environment WHERE name = ?", what.name());
  context.cursor.changes.deleted_environments.push_back(what.name());
  const int teams = context.db.run(
      "UPDATE team SET revision = ?1 WHERE name IN (SELECT holder FROM team_grant WHERE environment = ?2 UNION SELECT "
      "team FROM team_rule WHERE environment = ?2)",
      context.revision(), what.name());
  context.db.run("DELETE FROM team_rule WHERE environment = ?", what.name());
  context.db.run("DELETE FROM cluster WHERE environment = ?", what.name());
  context.db.run("DELETE FROM imported WHERE instr(key, ?) = 1", what.name() + "/");
  for (Application& each : all_applications(context.db)) {
    if (std::erase(each.anonymous_read, what.name()) == 0) continue;
    save_record<kApplicationTable>(context, each);
    context.cursor.changes.identity = true;
  }
  context.db.run("UPDATE user SET revision = ? WHERE name IN (SELECT user FROM role_grant WHERE environment = ?)",
                 context.revision(), what.name());
  int grants = context.db.run("DELETE FROM role_grant WHERE environment = ?", what.name());
  grants += context.db.run("DELETE FROM team_grant WHERE environment = ?", what.name());
  const int keys =
      context.db.run("UPDATE access_key SET revoked = 1, revision = ? WHERE environment = ? AND revoked = 0",
                     context.revision(), what.name());
  context.cursor.changes.identity = context.cursor.changes.identity || teams + grants + keys != 0 ||
                                    !before->refuse_warnings.empty() || before->steps;
  context.audit_change(describe(*before), describe_withdrawn(grants, keys));
  end_subscriptions(context, what.name(), "");
  return {};
}

Result<> apply(ApplyContext& context, const log::PutApplication& what) {
  const auto before = find_application(context.db, what.name());
  context.set_action(before && !what.create_only() ? AuditAction::application_update : AuditAction::application_create,
                     what.name());
  if (before && what.create_only()) return fail(errors::ApplicationExists{.name = what.name()});
  if (!what.team().empty()) TRYV(require_team(context, what.team()));
  for (const log::PutApplication::ConfigTeam& each : what.config_teams()) {
    if (!each.team().empty()) TRYV(require_team(context, each.team()));
  }
  for (const std::string& environment : what.open_in())
    TRYV(require_environment(context, environment));
  context.outcome.set_created(!before);
  Application after = before.value_or(new_record<Application>(context, what.name()));
  if (what.has_team()) after.team = what.team();
  if (what.has_description()) after.description = what.description();
  if (what.has_readers()) after.readers = CommasCodec::parse(what.readers());
  for (const log::PutApplication::ConfigTeam& each : what.config_teams()) {
    after.config_teams.erase(each.config());
    if (!each.team().empty()) after.config_teams.emplace(each.config(), each.team());
  }
  std::set<std::string> open(after.anonymous_read.begin(), after.anonymous_read.end());
  open.insert(what.open_in().begin(), what.open_in().end());
  for (const std::string& environment : what.close_in())
    open.erase(environment);
  after.anonymous_read.assign(open.begin(), open.end());
  if (before == after) {
    context.audit_unchanged();
    return {};
  }
  const std::vector<std::string> weakened =
      before ? rules_weakened_by_new_teams(context, *before, after) : std::vector<std::string>();
  save_record<kApplicationTable>(context, after);
  context.cursor.changes.identity = true;      // permissions can depend on its team
  if (before && before->team != after.team) {  // can pause or resume them
    context.db.run("UPDATE subscription SET revision = ? WHERE application = ?", context.revision(), what.name());
  }
  context.audit_change(before ? describe(*before) : "", describe(after, weakened));
  return {};
}

Result<> apply(ApplyContext& context, const log::DeleteApplication& what) {
  context.set_action(AuditAction::application_delete, what.name());
  const auto before = find_application(context.db, what.name());
  if (!before) return fail(errors::NoApplicationToDelete{.name = what.name()});
  TRYV(check_application_deletion(context, what));
  TRYV(apply_configs_of_command(context, what.configs()));
  for (const log::Dependent& each : context.outcome.dependents()) {
    if (each.kind() != "draft") continue;
    if (const auto draft = find_draft(context.db, each.name())) discard(context, *draft);
  }
  context.db.run("DELETE FROM application WHERE name = ?", what.name());
  context.db.run("DELETE FROM cluster WHERE application = ?", what.name());
  context.db.run("DELETE FROM imported WHERE instr(key, ?) = instr(key, '/')", "/" + what.name() + "/");
  context.db.run("DELETE FROM environment_keys WHERE application = ?", what.name());
  context.db.run("UPDATE user SET revision = ? WHERE name IN (SELECT user FROM role_grant WHERE application = ?)",
                 context.revision(), what.name());
  context.db.run("UPDATE team SET revision = ? WHERE name IN (SELECT holder FROM team_grant WHERE application = ?)",
                 context.revision(), what.name());
  int grants = context.db.run("DELETE FROM role_grant WHERE application = ?", what.name());
  grants += context.db.run("DELETE FROM team_grant WHERE application = ?", what.name());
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
  const auto before = find_cluster(context.db, what.environment(), what.application(), what.name());
  context.set_action(before && !what.create_only() ? AuditAction::cluster_update : AuditAction::cluster_create,
                     fmt::format("{}/{}/{}", what.environment(), what.application(), what.name()));
  if (before && what.create_only()) return fail(errors::ClusterExists{.name = context.target()});
  TRYV(require_environment(context, what.environment()));
  context.outcome.set_created(!before);
  Cluster after = before.value_or(new_cluster(context, what.environment(), what.application(), what.name()));
  if (what.has_description()) after.description = what.description();
  if (before == after) {
    context.audit_unchanged();
    return {};
  }
  if (!before) TRYV(check_cluster_change_allowed(context, what.environment(), what.application(), what.name()));
  ensure_application(context, what.application());
  save_record<kClusterTable>(context, after);
  context.audit_change(before ? describe(*before) : "", describe(after));
  return {};
}

Result<> apply(ApplyContext& context, const log::DeleteCluster& what) {
  const std::string place = fmt::format("{}/{}/{}", what.environment(), what.application(), what.name());
  context.set_action(AuditAction::cluster_delete, place);
  const auto before = find_cluster(context.db, what.environment(), what.application(), what.name());
  if (!before) return fail(errors::NoClusterToDelete{.name = place});
  TRYV(require_empty(count_below(context.db, place + "/"), errors::NamedCluster{.name = place}));
  TRYV(check_cluster_change_allowed(context, what.environment(), what.application(), what.name()));
  context.db.run("DELETE FROM cluster WHERE environment = ? AND application = ? AND name = ?", what.environment(),
                 what.application(), what.name());
  context.audit_change(describe(*before), "");
  return {};
}

}  // namespace cc::state
