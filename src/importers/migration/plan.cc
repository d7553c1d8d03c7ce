#include "importers/migration/plan.h"

#include <algorithm>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "documents/keys/nested_keys.h"
#include "documents/settings/yaml_field_reader.h"
#include "importers/migration/errors.h"
#include "model/name_validation.h"

namespace cc::importers {
namespace {

// Names come from the source server, so they are escaped to keep them from breaking out of a value or comment.
class PlanWriter {
 public:
  explicit PlanWriter(const std::function<std::string(const MessageArg&)>& localize) : localize_(localize) {}

  std::string write(const MigrationPlan& plan) && {
    write_comment("", errors::PlanAbout{});
    write_value("", "from", plan.product_name());
    write_value("", "server", plan.server_url);
    write_value("", "user", plan.user);
    write_value("", "shared_application", plan.shared_application);
    write_section("environments", errors::PlanAboutEnvironments{}, plan.environments);
    if (plan.kind == SourceKind::nacos) write_section("mappings", errors::PlanAboutMappings{}, plan.mappings);
    write_section("applications", errors::PlanAboutApplications{}, plan.applications);
    write_section("teams", errors::PlanAboutTeams{}, plan.teams);
    write_section("users", errors::PlanAboutUsers{}, plan.users);
    out_ += '\n';
    write_comment("",
                  errors::PlanAboutExclude{.example = plan.kind == SourceKind::apollo ? "archive+*" : "OLD_GROUP/*"});
    out_ += fmt::format("exclude: {}\n\n", flow_list(plan.exclude));
    write_comment("", errors::PlanAboutLeftBehind{});
    for (const MessageArg& item : plan.not_migrated)
      out_ += fmt::format("# - {}\n", escape_unprintable(localize_(item)));
    return std::move(out_);
  }

 private:
  static constexpr std::string_view kEntryIndent = "    ";

  static std::string flow_scalar(const std::string& text) {
    return text.find_first_of(",[]{}:?") == std::string::npos ? format_yaml_string(text)
                                                              : boost::json::serialize(boost::json::value(text));
  }
  static std::string flow_list(const auto& texts) {
    std::vector<std::string> items(texts.size());
    std::ranges::transform(texts, items.begin(), flow_scalar);
    return fmt::format("[{}]", fmt::join(items, ", "));
  }

  void write_comment(std::string_view indent, const MessageArg& message) {
    out_ += fmt::format("{}# {}\n", indent, escape_unprintable(localize_(message)));
  }
  void write_value(std::string_view indent, std::string_view key, const std::string& text) {
    if (!text.empty()) out_ += fmt::format("{}{}: {}\n", indent, key, format_yaml_string(text));
  }
  void write_flag(std::string_view key, bool is_set) {
    if (is_set) out_ += fmt::format("{}{}: true\n", kEntryIndent, key);
  }
  void write_list(std::string_view key, const std::set<std::string>& texts) {
    if (!texts.empty()) out_ += fmt::format("{}{}: {}\n", kEntryIndent, key, flow_list(texts));
  }

  template <class Entry>
  void write_section(std::string_view key, const MessageArg& description, const std::map<std::string, Entry>& entries) {
    out_ += '\n';
    write_comment("", description);
    out_ += fmt::format("{}:\n", key);
    for (const auto& [name, entry] : entries) {
      for (const MessageArg& item : entry.comments)
        write_comment("  ", item);
      out_ += fmt::format("  {}:", format_yaml_string(name));
      write_entry(entry);
    }
  }

  void write_entry(const PlannedMapping& mapping) {
    out_ += fmt::format(" {}\n", format_yaml_string(mapping.application));
  }
  void write_entry(const PlannedEnvironment& environment) {
    out_ += fmt::format("\n{}to: {}\n", kEntryIndent, format_yaml_string(environment.target));
    write_value(kEntryIndent, "description", environment.description);
    write_value(kEntryIndent, "namespace", environment.nacos_namespace);
    write_value(kEntryIndent, "config_service", environment.config_service_url);
    write_value(kEntryIndent, "admin_service", environment.admin_service_url);
  }
  void write_entry(const PlannedApplication& application) {
    out_ += '\n';
    write_value(kEntryIndent, "team", application.team);
    write_value(kEntryIndent, "description", application.description);
    write_flag("anonymous_read", application.anonymous_read);
  }
  void write_entry(const PlannedUser& user) {
    out_ += '\n';
    write_value(kEntryIndent, "name", user.display_name);
    write_flag("existing", user.use_existing);
  }
  void write_entry(const PlannedTeam& team) {
    out_ += '\n';
    write_value(kEntryIndent, "description", team.description);
    write_flag("existing", team.use_existing);
    write_list("admins", team.admins);
    write_list("members", team.members);
    write_list("shared_configs", team.shared_configs);
    if (!team.roles.empty()) out_ += fmt::format("{}roles:\n", kEntryIndent);
    for (const auto& [role, scope] : team.roles) {
      out_ += fmt::format("{}  - {{role: {}, environment: {}", kEntryIndent, to_string(role),
                          flow_scalar(scope.environment));
      if (!scope.application.empty()) out_ += ", application: " + flow_scalar(scope.application);
      if (!scope.team.empty()) out_ += ", team: " + flow_scalar(scope.team);
      out_ += "}\n";
    }
  }

  const std::function<std::string(const MessageArg&)>& localize_;
  std::string out_;
};

class PlanReader {
 public:
  explicit PlanReader(MigrationPlan& plan) : plan_(plan) {}

  void read(YamlFieldReader& root) {
    std::string product;
    root.read_required("from", product, "nacos");
    plan_.kind = product == "nacos" ? SourceKind::nacos : SourceKind::apollo;
    if (!product.empty() && product != plan_.product_name()) root.add_error("from", errors::PlanProductUnknown{});
    root.read("shared_application", plan_.shared_application);
    root.read("exclude", plan_.exclude);
    root.read_map("environments",
                  [&](const std::string& name, YamlFieldReader& fields) { read_environment(name, fields); });
    if (targets_.empty()) root.add_error("environments", errors::PlanMigratesNothing{});
    root.read_map("users", [&](const std::string& name, YamlFieldReader& fields) {
      fields.read("name", plan_.users[name].display_name);
      fields.read("existing", plan_.users[name].use_existing);
    });
    // Applications and teams refer to each other.
    root.read_section("teams", [&](YamlFieldReader& teams) {
      for (const YamlFieldReader::Key& item : teams.keys()) {
        teams.has(item.name);
        plan_.teams.try_emplace(item.name);
      }
    });
    root.read_map("applications",
                  [&](const std::string& name, YamlFieldReader& fields) { read_application(name, fields); });
    if (plan_.kind == SourceKind::nacos) {
      root.read_required("server", plan_.server_url, "http://nacos:8848");
      validate_url(plan_.server_url, root, "server");
      root.read("user", plan_.user);
      root.read_section("mappings", [&](YamlFieldReader& fields) { read_mappings(fields); });
    }
    root.read_map("teams",
                  [&](const std::string& name, YamlFieldReader& fields) { read_team(plan_.teams[name], fields); });
  }

 private:
  static void validate_reference(const auto& entries, const char* section, const std::string& name,
                                 YamlFieldReader& fields, const char* key) {
    if (!name.empty() && !entries.contains(name))
      fields.add_error(key, errors::PlanNameUnknown{.name = name, .section = section});
  }
  static void validate_url(const std::string& text, YamlFieldReader& fields, const char* key) {
    if (!text.empty() && !text.starts_with("http://") && !text.starts_with("https://"))
      fields.add_error(key, errors::PlanNotAUrl{});
  }
  static std::set<std::string> read_names(YamlFieldReader& fields, const char* key) {
    std::vector<std::string> names;
    fields.read(key, names);
    return {names.begin(), names.end()};
  }

  void read_environment(const std::string& name, YamlFieldReader& fields) {
    PlannedEnvironment& environment = plan_.environments[name];
    fields.read("to", environment.target);
    fields.read("description", environment.description);
    if (plan_.kind == SourceKind::nacos) {
      fields.read_required("namespace", environment.nacos_namespace, "public");
      if (const auto [other, is_new] = namespaces_.emplace(environment.nacos_namespace, name); !is_new)
        fields.add_error("namespace", errors::PlanValueTwice{.other = other->second});
    } else {
      if (!environment.target.empty()) fields.require("config_service", "http://apollo-config:8080");
      fields.read("config_service", environment.config_service_url);
      fields.read("admin_service", environment.admin_service_url);
    }
    if (environment.target.empty()) return;
    validate_url(environment.config_service_url, fields, "config_service");
    validate_url(environment.admin_service_url, fields, "admin_service");
    if (const auto valid = validate_new_name(environment.target, "environment"); !valid)
      fields.add_error("to", valid.error());
    if (const auto [other, is_new] = targets_.emplace(environment.target, name); !is_new)
      fields.add_error("to", errors::PlanValueTwice{.other = other->second});
  }

  void read_application(const std::string& name, YamlFieldReader& fields) {
    PlannedApplication& application = plan_.applications[name];
    fields.read("team", application.team);
    fields.read("description", application.description);
    fields.read("anonymous_read", application.anonymous_read);
    validate_reference(plan_.teams, "teams", application.team, fields, "team");
  }

  // A target needs no entry under `applications`, so adding one line is enough to split a group further.
  void read_mappings(YamlFieldReader& fields) {
    const bool are_all_open =
        !plan_.applications.empty() &&
        std::ranges::all_of(plan_.applications, [](const auto& item) { return item.second.anonymous_read; });
    for (const YamlFieldReader::Key& item : fields.keys()) {
      std::string& target = plan_.mappings[item.name].application;
      fields.read(item.name, target);
      if (const auto valid = validate(NameMappingEntry{NameMappingKind::nacos_group, item.name, target}); !valid)
        fields.add_error(item.name, valid.error());
      plan_.applications.emplace(target, PlannedApplication{.anonymous_read = are_all_open});
    }
  }

  void read_team(PlannedTeam& team, YamlFieldReader& fields) {
    fields.read("description", team.description);
    fields.read("existing", team.use_existing);
    team.admins = read_names(fields, "admins");
    team.members = read_names(fields, "members");
    team.shared_configs = read_names(fields, "shared_configs");
    for (const std::string& user : team.admins)
      validate_reference(plan_.users, "users", user, fields, "admins");
    for (const std::string& user : team.members)
      validate_reference(plan_.users, "users", user, fields, "members");
    fields.read_list("roles", [&](YamlFieldReader& role) {
      Grant grant;
      role.require("role", "viewer");
      role.read_with_parser<Role>("role", grant.role, parse_role);
      role.read_required("environment", grant.scope.environment, "dev");
      role.read("application", grant.scope.application);
      role.read("team", grant.scope.team);
      validate_reference(plan_.environments, "environments", grant.scope.environment, role, "environment");
      validate_reference(plan_.applications, "applications", grant.scope.application, role, "application");
      validate_reference(plan_.teams, "teams", grant.scope.team, role, "team");
      team.roles.insert(std::move(grant));
    });
  }

  MigrationPlan& plan_;
  std::map<std::string, std::string> targets_, namespaces_;  // Each maps to the plan environment that uses it.
};

}  // namespace

std::vector<NameMappingEntry> planned_mappings(const MigrationPlan& plan) {
  std::vector<NameMappingEntry> mappings;
  for (const auto& [name, item] : plan.environments) {
    if (plan.kind == SourceKind::nacos && !item.target.empty())
      mappings.push_back({NameMappingKind::nacos_namespace, item.nacos_namespace, item.target});
  }
  for (const auto& [name, item] : plan.mappings)
    mappings.push_back({NameMappingKind::nacos_group, name, item.application});
  return mappings;
}

NameMappings merge_planned_mappings(const MigrationPlan& plan, const NameMappings& existing) {
  std::vector<NameMappingEntry> mappings = planned_mappings(plan);
  std::set<std::pair<NameMappingKind, std::string>> planned;
  for (const NameMappingEntry& item : mappings)
    planned.emplace(item.kind, item.name);
  for (const NameMappingEntry& item : existing.list()) {
    if (!planned.contains({item.kind, item.name})) mappings.push_back(item);
  }
  return NameMappings(mappings);
}

std::string serialize_plan(const MigrationPlan& plan, const std::function<std::string(const MessageArg&)>& localize) {
  return PlanWriter(localize).write(plan);
}

Result<MigrationPlan> parse_plan(std::string_view text, std::string_view file_name) {
  MigrationPlan plan;
  YamlErrorCollector yaml_errors(file_name);
  TRYV(YamlFieldReader::read_document(text, yaml_errors, {},
                                      [&](YamlFieldReader& root) { PlanReader(plan).read(root); }));
  if (yaml_errors.has_error_at("from") && plan.environments.empty()) return fail(errors::NotAPlan{.file = file_name});
  TRYV(yaml_errors.to_result());
  return plan;
}

std::string make_unique_name(const std::string& base, const std::function<bool(const std::string&)>& is_available) {
  std::string name = base;
  for (int number = 2; !is_available(name); ++number)
    name = fmt::format("{}-{}", base, number);
  return name;
}

}  // namespace cc::importers
