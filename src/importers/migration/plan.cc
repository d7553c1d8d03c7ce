#include "importers/migration/plan.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "documents/keys/nested_keys.h"
#include "documents/settings/yaml_field_reader.h"
#include "importers/migration/errors.h"
#include "model/name_validation.h"

namespace cc::importers {
namespace {

constexpr std::size_t kMaxMigrationName = 64;

bool is_migration_name_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '-' || c == '_';
}

// Returns the name here of each entry.
template <class Entry>
std::map<std::string, std::string> rename_entries(std::map<std::string, Entry>& entries) {
  std::map<std::string, std::string> names;
  for (auto& [name, entry] : std::exchange(entries, {})) {
    names[name] = entry.new_name.empty() ? name : entry.new_name;
    entries.emplace(names[name], std::move(entry));
  }
  return names;
}

// Names come from the source server, so they are escaped to keep them from breaking out of a value or comment.
class PlanWriter {
 public:
  explicit PlanWriter(const std::function<std::string(const MessageArg&)>& localize) : localize_(localize) {}

  std::string write(const MigrationPlan& plan) && {
    write_comment("", errors::PlanAbout{});
    write_value("", "from", std::string(product_name(plan.kind)));
    write_comment("", errors::PlanAboutName{});
    write_value("", "name", plan.name);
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
      const std::size_t start = out_.size();
      out_ += fmt::format("  {}:", format_yaml_string(name));
      write_entry(entry);
      if constexpr (requires { entry.is_optional; }) {
        if (entry.is_optional) comment_out(start);
      }
    }
  }
  void comment_out(std::size_t start) {
    for (std::size_t line = start; line < out_.size(); line = out_.find('\n', line) + 1)
      out_.insert(line, "#");
  }

  void write_entry(const PlannedMapping& mapping) {
    out_ += fmt::format(" {}\n", format_yaml_string(mapping.application));
  }
  void write_entry(const PlannedEnvironment& environment) {
    out_ += fmt::format("\n{}to: {}\n", kEntryIndent, format_yaml_string(environment.target));
    write_flag("existing", environment.use_existing);
    write_flag("anonymous_read", environment.anonymous_read);
    write_value(kEntryIndent, "description", environment.description);
    write_value(kEntryIndent, "namespace", environment.nacos_namespace);
    write_value(kEntryIndent, "new_namespace", environment.new_nacos_namespace);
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
    write_value(kEntryIndent, "to", user.new_name);
    write_value(kEntryIndent, "name", user.display_name);
    write_value(kEntryIndent, "permissions", user.permissions);
    write_flag("existing", user.use_existing);
  }
  void write_entry(const PlannedTeam& team) {
    out_ += '\n';
    write_value(kEntryIndent, "to", team.new_name);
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
    if (!product.empty() && product != product_name(plan_.kind)) root.add_error("from", errors::PlanProductUnknown{});
    plan_.name = product_name(plan_.kind);
    root.read("name", plan_.name);
    if (const auto valid = validate_migration_name(plan_.name); !valid) root.add_error("name", valid.error());
    if (plan_.kind == SourceKind::nacos) root.require("server", "http://nacos:8848");
    root.read("server", plan_.server_url);
    validate_url(plan_.server_url, root, "server");
    root.read("user", plan_.user);
    root.read("shared_application", plan_.shared_application);
    root.read("exclude", plan_.exclude);
    root.read_map("environments",
                  [&](const std::string& name, YamlFieldReader& fields) { read_environment(name, fields); });
    if (targets_.empty()) root.add_error("environments", errors::PlanMigratesNothing{});
    root.read_map("users", [&](const std::string& name, YamlFieldReader& fields) {
      PlannedUser& user = plan_.users[name];
      read_new_name(name, fields, user.new_name, user_names_);
      fields.read("name", user.display_name);
      fields.read("permissions", user.permissions);
      fields.read("existing", user.use_existing);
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
    if (plan_.kind == SourceKind::nacos)
      root.read_section("mappings", [&](YamlFieldReader& fields) { read_mappings(fields); });
    root.read_map("teams", [&](const std::string& name, YamlFieldReader& fields) {
      read_new_name(name, fields, plan_.teams[name].new_name, team_names_);
      read_team(plan_.teams[name], fields);
    });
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

  // `taken` maps each name here to the entry that has it.
  static void read_new_name(const std::string& name, YamlFieldReader& fields, std::string& new_name,
                            std::map<std::string, std::string>& taken) {
    fields.read("to", new_name);
    if (const auto [other, is_new] = taken.emplace(new_name.empty() ? name : new_name, name); !is_new)
      fields.add_error("to", errors::PlanNameTwice{.other = other->second});
  }

  void read_environment(const std::string& name, YamlFieldReader& fields) {
    PlannedEnvironment& environment = plan_.environments[name];
    fields.read("to", environment.target);
    fields.read("existing", environment.use_existing);
    fields.read("anonymous_read", environment.anonymous_read);
    fields.read("description", environment.description);
    if (plan_.kind == SourceKind::nacos) {
      fields.read_required("namespace", environment.nacos_namespace, "public");
      fields.read("new_namespace", environment.new_nacos_namespace);
      if (const auto [other, is_new] = namespaces_.emplace(environment.client_namespace(), name); !is_new)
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
    for (const YamlFieldReader::Key& item : fields.keys()) {
      std::string& target = plan_.mappings[item.name].application;
      fields.read(item.name, target);
      if (const auto valid = validate(NameMappingEntry{NameMappingKind::nacos_group, item.name, target}); !valid)
        fields.add_error(item.name, valid.error());
      plan_.applications.try_emplace(target);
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
  std::map<std::string, std::string> user_names_, team_names_;
};

}  // namespace

std::string default_migration_name(SourceKind kind, std::string_view url) {
  std::string name(product_name(kind));
  if (url.empty()) return name;
  url.remove_prefix(url.find("://") + 3);
  while (url.ends_with('/'))
    url.remove_suffix(1);
  if (url.ends_with("/nacos")) url.remove_suffix(std::string_view("/nacos").size());
  name += '-';
  for (const char c : url)
    name += is_migration_name_character(c) ? to_ascii_lower(c) : '-';
  constexpr std::size_t kDigestSize = 8;
  if (name.size() <= kMaxMigrationName) return name;
  return name.substr(0, kMaxMigrationName - kDigestSize) + sha256_hex(name).substr(0, kDigestSize);
}

Result<> validate_migration_name(std::string_view name) {
  if (!name.empty() && name.size() <= kMaxMigrationName && std::ranges::all_of(name, is_migration_name_character))
    return {};
  return fail(errors::MigrationNameInvalid{.name = name, .max = kMaxMigrationName});
}

MigrationPlan apply_new_names(MigrationPlan plan) {
  for (auto& [name, user] : plan.users)
    user.source_name = name;
  auto users = rename_entries(plan.users), teams = rename_entries(plan.teams);
  for (auto& [name, application] : plan.applications)
    application.team = teams[application.team];
  for (auto& [name, team] : plan.teams) {
    for (std::set<std::string>* const members : {&team.admins, &team.members}) {
      for (const std::string& user : std::exchange(*members, {}))
        members->insert(users[user]);
    }
    for (Grant grant : std::exchange(team.roles, {})) {
      grant.scope.team = teams[grant.scope.team];
      team.roles.insert(std::move(grant));
    }
  }
  return plan;
}

bool is_excluded(const MigrationPlan& plan, const SourceConfig& config) {
  return matches_any_pattern(config.source_name, plan.exclude) || matches_any_pattern(config.name, plan.exclude);
}

std::vector<NameMappingEntry> planned_mappings(const MigrationPlan& plan) {
  std::vector<NameMappingEntry> mappings;
  for (const auto& [name, item] : plan.environments) {
    if (plan.kind == SourceKind::nacos && !item.target.empty())
      mappings.push_back({NameMappingKind::nacos_namespace, item.client_namespace(), item.target});
  }
  for (const auto& [name, item] : plan.mappings)
    mappings.push_back({NameMappingKind::nacos_group, name, item.application});
  return mappings;
}

NameMappings merge_planned_mappings(const MigrationPlan& plan, const NameMappings& existing) {
  std::vector<NameMappingEntry> mappings = existing.list();
  std::ranges::move(planned_mappings(plan), std::back_inserter(mappings));  // the last entry for a name wins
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
