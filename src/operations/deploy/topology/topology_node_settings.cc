#include "operations/deploy/topology/topology_node_settings.h"

#include <initializer_list>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "documents/settings/errors.h"
#include "operations/deploy/topology/errors.h"

namespace cc::deploy {
namespace {

using GivenSettings = std::map<std::string, std::string>;

constexpr std::string_view kCredentials = "backup.storage.credentials";

// The nodes read a mapping of credentials as a JSON object.
void join_credentials(GivenSettings& settings) {
  const std::string prefix = fmt::format("{}.", kCredentials);
  boost::json::object members;
  for (const auto& [name, value] : settings)
    if (name.starts_with(prefix)) members[name.substr(prefix.size())] = value;
  if (members.empty()) return;
  std::erase_if(settings, [&](const auto& each) { return each.first.starts_with(prefix); });
  settings[std::string(kCredentials)] = boost::json::serialize(members);
}

// Reads the keys as the settings SECTION.KEY.
void read_as_settings(YamlFields& fields, std::string_view section, std::initializer_list<std::string_view> keys,
                      GivenSettings& into) {
  for (const std::string_view key : keys) {
    const std::string name = fmt::format("{}.{}", section, key);
    GivenSettings found;
    fields.read_settings(key, name, found);
    join_credentials(found);
    for (const auto& each : found) {
      if (each.first != name) {
        fields.wrong(key, errors::FieldNotSingle{});
        break;
      }
      if (!into.insert(each).second) fields.wrong(key, errors::TopologySettingTwice{});
    }
  }
}

void read_external_database(YamlFields& fields, GivenSettings& settings) {
  fields.require("host", "postgres.example.org");
  fields.require("database", "config_center");
  fields.require("username", "config_center");
  read_as_settings(fields, "database",
                   {"host", "port", "database", "username", "password_file", "sslmode", "root_certificate"}, settings);
  const std::string& mode = settings.try_emplace("database.sslmode", "verify-full").first->second;
  if (mode.starts_with("verify-")) settings.try_emplace("database.root_certificate", kSystemCaFile);
}

void read_external_cache(YamlFields& fields, GivenSettings& settings) {
  if (fields.has("sentinels")) {
    fields.require("sentinel_primary", "mymaster");
  } else {
    fields.require("host", "redis.example.org");
  }
  read_as_settings(fields, "cache",
                   {"host", "port", "username", "password_file", "key_prefix", "sentinels", "sentinel_primary",
                    "sentinel_password_file"},
                   settings);
  if (fields.has("host") && fields.has("sentinels")) fields.wrong("host", errors::TopologyHostWithSentinels{});
  fields.section("tls", [&](YamlFields& at) {
    read_as_settings(at, "cache.tls", {"enabled", "ca_file", "certificate_file", "key_file"}, settings);
  });
  settings.try_emplace("cache.tls.enabled", "true");
}

}  // namespace

void read_node_settings(YamlFields& fields, std::string_view name, std::map<std::string, std::string>& into) {
  fields.read_settings(name, "", into);
  if (into.erase("") > 0) fields.wrong(name, errors::FieldNotMapping{});
  join_credentials(into);
}

void read_backup(YamlFields& fields, NodeService& app) {
  read_as_settings(fields, "backup", {"archive", "priority"}, app.settings);
  const auto archive = app.settings.find("backup.archive");
  if (archive != app.settings.end() && archive->second != "referenced" && archive->second != "included")
    fields.wrong("archive", errors::TopologyNotArchiveMode{});
  const auto read_section = [&](std::string_view section, std::initializer_list<std::string_view> keys) {
    fields.section(
        section, [&](YamlFields& at) { read_as_settings(at, fmt::format("backup.{}", section), keys, app.settings); });
  };
  read_section("schedule", {"cron", "enabled"});
  read_section("retention", {"max_backups", "max_age"});
  read_section("verify", {"restored_every"});
  read_section("storage", {"type", "path", "endpoint", "region", "addressing", "credentials", "credentials_file",
                           "ca_file", "timeout"});
}

void read_external(YamlFields& fields, Topology& topology) {
  GivenSettings& settings = topology.app.settings;
  if (fields.section("database", [&](YamlFields& at) { read_external_database(at, settings); }) && topology.database)
    fields.wrong("database", errors::TopologyTwoDatabases{});
  if (fields.section("cache", [&](YamlFields& at) { read_external_cache(at, settings); }) && topology.cache)
    fields.wrong("cache", errors::TopologyTwoCaches{});
}

}  // namespace cc::deploy
