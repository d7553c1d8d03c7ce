#include "client/importers/move/plan.h"

#include <algorithm>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "client/importers/move/errors.h"
#include "documents/keys/nested_keys.h"
#include "documents/settings/yaml_fields.h"
#include "model/name_check.h"

namespace cc::importers {
namespace {

// Names come from the old server, so none may end a value or a comment.
class PlanWriter {
 public:
  explicit PlanWriter(const std::function<std::string(const ErrorValue&)>& say) : say_(say) {}

  std::string write(const MovePlan& plan) && {
    comment("", errors::PlanAbout{});
    value("", "from", plan.product());
    value("", "server", plan.server);
    value("", "user", plan.user);
    value("", "shared_application", plan.shared_application);
    section("environments", errors::PlanAboutEnvironments{}, plan.environments);
    if (plan.kind == Kind::nacos) section("mappings", errors::PlanAboutMappings{}, plan.mappings);
    section("applications", errors::PlanAboutApplications{}, plan.applications);
    section("teams", errors::PlanAboutTeams{}, plan.teams);
    section("users", errors::PlanAboutUsers{}, plan.users);
    out_ += '\n';
    comment("", errors::PlanAboutExclude{.example = plan.kind == Kind::apollo ? "archive+*" : "OLD_GROUP/*"});
    out_ += fmt::format("exclude: {}\n\n", list_of(plan.exclude));
    comment("", errors::PlanAboutLeftBehind{});
    for (const ErrorValue& each : plan.left_behind)
      out_ += fmt::format("# - {}\n", printable(say_(each)));
    return std::move(out_);
  }

 private:
  static constexpr std::string_view kInEntry = "    ";

  static std::string in_flow(const std::string& text) {
    return text.find_first_of(",[]{}:?") == std::string::npos ? yaml_string(text)
                                                              : boost::json::serialize(boost::json::value(text));
  }
  static std::string list_of(const auto& texts) {
    std::vector<std::string> items(texts.size());
    std::ranges::transform(texts, items.begin(), in_flow);
    return fmt::format("[{}]", fmt::join(items, ", "));
  }

  void comment(std::string_view indent, const ErrorValue& remark) {
    out_ += fmt::format("{}# {}\n", indent, printable(say_(remark)));
  }
  void value(std::string_view indent, std::string_view key, const std::string& text) {
    if (!text.empty()) out_ += fmt::format("{}{}: {}\n", indent, key, yaml_string(text));
  }
  void flag(std::string_view key, bool is_set) {
    if (is_set) out_ += fmt::format("{}{}: true\n", kInEntry, key);
  }
  void list(std::string_view key, const std::set<std::string>& texts) {
    if (!texts.empty()) out_ += fmt::format("{}{}: {}\n", kInEntry, key, list_of(texts));
  }

  template <class Entry>
  void section(std::string_view key, const ErrorValue& about, const std::map<std::string, Entry>& entries) {
    out_ += '\n';
    comment("", about);
    out_ += fmt::format("{}:\n", key);
    for (const auto& [name, entry] : entries) {
      for (const ErrorValue& each : entry.remarks)
        comment("  ", each);
      out_ += fmt::format("  {}:", yaml_string(name));
      write_entry(entry);
    }
  }

  void write_entry(const PlannedMapping& mapping) { out_ += fmt::format(" {}\n", yaml_string(mapping.application)); }
  void write_entry(const PlannedEnvironment& environment) {
    out_ += fmt::format("\n{}to: {}\n", kInEntry, yaml_string(environment.to));
    value(kInEntry, "description", environment.description);
    value(kInEntry, "namespace", environment.nacos_namespace);
    value(kInEntry, "config_service", environment.config_service);
    value(kInEntry, "admin_service", environment.admin_service);
  }
  void write_entry(const PlannedApplication& application) {
    out_ += '\n';
    value(kInEntry, "team", application.team);
    value(kInEntry, "description", application.description);
    flag("anonymous_read", application.anonymous_read);
  }
  void write_entry(const PlannedUser& user) {
    out_ += '\n';
    value(kInEntry, "name", user.display_name);
    flag("existing", user.existing);
  }
  void write_entry(const PlannedTeam& team) {
    out_ += '\n';
    value(kInEntry, "description", team.description);
    flag("existing", team.existing);
    list("admins", team.admins);
    list("members", team.members);
    list("shared_configs", team.shared_configs);
    if (!team.roles.empty()) out_ += fmt::format("{}roles:\n", kInEntry);
    for (const auto& [role, scope] : team.roles) {
      out_ += fmt::format("{}  - {{role: {}, environment: {}", kInEntry, to_string(role), in_flow(scope.environment));
      if (!scope.application.empty()) out_ += ", application: " + in_flow(scope.application);
      if (!scope.team.empty()) out_ += ", team: " + in_flow(scope.team);
      out_ += "}\n";
    }
  }

  const std::function<std::string(const ErrorValue&)>& say_;
  std::string out_;
};

class PlanReader {
 public:
  explicit PlanReader(MovePlan& plan) : plan_(plan) {}

  void read(YamlFields& top) {
    std::string product;
    top.read_required("from", product, "nacos");
    plan_.kind = product == "nacos" ? Kind::nacos : Kind::apollo;
    if (!product.empty() && product != plan_.product()) top.wrong("from", errors::PlanProductUnknown{});
    top.read("shared_application", plan_.shared_application);
    top.read("exclude", plan_.exclude);
    top.each("environments", [&](const std::string& name, YamlFields& fields) { read_environment(name, fields); });
    if (targets_.empty()) top.wrong("environments", errors::PlanMovesNothing{});
    top.each("users", [&](const std::string& name, YamlFields& fields) {
      fields.read("name", plan_.users[name].display_name);
      fields.read("existing", plan_.users[name].existing);
    });
    // Applications and teams refer to each other.
    top.section("teams", [&](YamlFields& teams) {
      for (const YamlFields::Key& each : teams.keys()) {
        teams.has(each.name);
        plan_.teams.try_emplace(each.name);
      }
    });
    top.each("applications", [&](const std::string& name, YamlFields& fields) { read_application(name, fields); });
    if (plan_.kind == Kind::nacos) {
      top.read_required("server", plan_.server, "http://nacos:8848");
      must_be_url(plan_.server, top, "server");
      top.read("user", plan_.user);
      top.section("mappings", [&](YamlFields& fields) { read_mappings(fields); });
    }
    top.each("teams", [&](const std::string& name, YamlFields& fields) { read_team(plan_.teams[name], fields); });
  }

 private:
  static void must_be_in(const auto& entries, const char* section, const std::string& name, YamlFields& fields,
                         const char* key) {
    if (!name.empty() && !entries.contains(name))
      fields.wrong(key, errors::PlanNameUnknown{.name = name, .section = section});
  }
  static void must_be_url(const std::string& text, YamlFields& fields, const char* key) {
    if (!text.empty() && !text.starts_with("http://") && !text.starts_with("https://"))
      fields.wrong(key, errors::PlanNotAUrl{});
  }
  static std::set<std::string> read_names(YamlFields& fields, const char* key) {
    std::vector<std::string> names;
    fields.read(key, names);
    return {names.begin(), names.end()};
  }

  void read_environment(const std::string& name, YamlFields& fields) {
    PlannedEnvironment& environment = plan_.environments[name];
    fields.read("to", environment.to);
    fields.read("description", environment.description);
    if (plan_.kind == Kind::nacos) {
      fields.read_required("namespace", environment.nacos_namespace, "public");
      if (const auto [other, is_new] = namespaces_.emplace(environment.nacos_namespace, name); !is_new)
        fields.wrong("namespace", errors::PlanValueTwice{.other = other->second});
    } else {
      if (!environment.to.empty()) fields.require("config_service", "http://apollo-config:8080");
      fields.read("config_service", environment.config_service);
      fields.read("admin_service", environment.admin_service);
    }
    if (environment.to.empty()) return;
    must_be_url(environment.config_service, fields, "config_service");
    must_be_url(environment.admin_service, fields, "admin_service");
    if (const auto valid = check_new_name(environment.to, "environment"); !valid) fields.wrong("to", valid.error());
    if (const auto [other, is_new] = targets_.emplace(environment.to, name); !is_new)
      fields.wrong("to", errors::PlanValueTwice{.other = other->second});
  }

  void read_application(const std::string& name, YamlFields& fields) {
    PlannedApplication& application = plan_.applications[name];
    fields.read("team", application.team);
    fields.read("description", application.description);
    fields.read("anonymous_read", application.anonymous_read);
    must_be_in(plan_.teams, "teams", application.team, fields, "team");
  }

  // A target needs no entry of its own, so that one more line divides a group further.
  void read_mappings(YamlFields& fields) {
    const bool are_all_open =
        !plan_.applications.empty() &&
        std::ranges::all_of(plan_.applications, [](const auto& each) { return each.second.anonymous_read; });
    for (const YamlFields::Key& each : fields.keys()) {
      std::string& target = plan_.mappings[each.name].application;
      fields.read(each.name, target);
      if (const auto valid = check(Mapping{MappingKind::nacos_group, each.name, target}); !valid)
        fields.wrong(each.name, valid.error());
      plan_.applications.emplace(target, PlannedApplication{.anonymous_read = are_all_open});
    }
  }

  void read_team(PlannedTeam& team, YamlFields& fields) {
    fields.read("description", team.description);
    fields.read("existing", team.existing);
    team.admins = read_names(fields, "admins");
    team.members = read_names(fields, "members");
    team.shared_configs = read_names(fields, "shared_configs");
    for (const std::string& user : team.admins)
      must_be_in(plan_.users, "users", user, fields, "admins");
    for (const std::string& user : team.members)
      must_be_in(plan_.users, "users", user, fields, "members");
    fields.list("roles", [&](YamlFields& role) {
      Grant grant;
      role.require("role", "viewer");
      role.parse<Role>("role", grant.role, parse_role);
      role.read_required("environment", grant.scope.environment, "dev");
      role.read("application", grant.scope.application);
      role.read("team", grant.scope.team);
      must_be_in(plan_.environments, "environments", grant.scope.environment, role, "environment");
      must_be_in(plan_.applications, "applications", grant.scope.application, role, "application");
      must_be_in(plan_.teams, "teams", grant.scope.team, role, "team");
      team.roles.insert(std::move(grant));
    });
  }

  MovePlan& plan_;
  std::map<std::string, std::string> targets_, namespaces_;  // the environment of the plan that has each
};

}  // namespace

std::vector<Mapping> mappings_of(const MovePlan& plan) {
  std::vector<Mapping> all;
  for (const auto& [name, each] : plan.environments) {
    if (plan.kind == Kind::nacos && !each.to.empty())
      all.push_back({MappingKind::nacos_namespace, each.nacos_namespace, each.to});
  }
  for (const auto& [name, each] : plan.mappings)
    all.push_back({MappingKind::nacos_group, name, each.application});
  return all;
}

NameMappings mappings_after(const MovePlan& plan, const NameMappings& here) {
  std::vector<Mapping> all = mappings_of(plan);
  std::set<std::pair<MappingKind, std::string>> planned;
  for (const Mapping& each : all)
    planned.emplace(each.kind, each.name);
  for (const Mapping& each : here.all()) {
    if (!planned.contains({each.kind, each.name})) all.push_back(each);
  }
  return NameMappings(all);
}

std::string write_plan(const MovePlan& plan, const std::function<std::string(const ErrorValue&)>& say) {
  return PlanWriter(say).write(plan);
}

Result<MovePlan> read_plan(std::string_view text, std::string_view file) {
  MovePlan plan;
  YamlErrors mistakes(file);
  TRYV(YamlFields::read_file(text, mistakes, {}, [&](YamlFields& top) { PlanReader(plan).read(top); }));
  if (mistakes.has_error_at("from") && plan.environments.empty()) return fail(errors::NotAPlan{.file = file});
  TRYV(mistakes.verdict());
  return plan;
}

std::string free_name(const std::string& wanted, const std::function<bool(const std::string&)>& is_free) {
  std::string name = wanted;
  for (int number = 2; !is_free(name); ++number)
    name = fmt::format("{}-{}", wanted, number);
  return name;
}

}  // namespace cc::importers
