#include "operations/deploy/topology/topology_node_settings.h"

#include <initializer_list>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "documents/settings/errors.h"
#include "operations/deploy/topology/errors.h"

namespace cc::deploy {
namespace {

using SettingsMap = std::map<std::string, std::string>;

constexpr std::string_view kBackupCredentialsSetting = "backup.storage.credentials";

// The nodes read a mapping of credentials as a JSON object.
void join_credentials(SettingsMap& settings) {
  const std::string prefix = fmt::format("{}.", kBackupCredentialsSetting);
  boost::json::object members;
  for (const auto& [name, value] : settings)
    if (name.starts_with(prefix)) members[name.substr(prefix.size())] = value;
  if (members.empty()) return;
  std::erase_if(settings, [&](const auto& entry) { return entry.first.starts_with(prefix); });
  settings[std::string(kBackupCredentialsSetting)] = boost::json::serialize(members);
}

// Reads the keys as the settings SECTION.KEY.
void read_as_settings(YamlFieldReader& fields, std::string_view section, std::initializer_list<std::string_view> keys,
                      SettingsMap& out) {
  for (const std::string_view key : keys) {
    const std::string name = fmt::format("{}.{}", section, key);
    SettingsMap found;
    fields.read_flattened(key, name, found);
    join_credentials(found);
    for (const auto& entry : found) {
      if (entry.first != name) {
        fields.add_error(key, errors::FieldNotSingle{});
        break;
      }
      if (!out.insert(entry).second) fields.add_error(key, errors::TopologySettingTwice{});
    }
  }
}

void read_external_database(YamlFieldReader& fields, SettingsMap& settings) {
  fields.require("host", "postgres.example.org");
  fields.require("database", "config_center");
  fields.require("username", "config_center");
  read_as_settings(fields, "database",
                   {"host", "port", "database", "username", "password_file", "sslmode", "root_certificate"}, settings);
  const std::string& mode = settings.try_emplace("database.sslmode", "verify-full").first->second;
  if (mode.starts_with("verify-")) settings.try_emplace("database.root_certificate", kSystemCaFile);
}

void read_external_cache(YamlFieldReader& fields, SettingsMap& settings) {
  if (fields.has("sentinels")) {
    fields.require("sentinel_primary", "mymaster");
  } else {
    fields.require("host", "redis.example.org");
  }
  read_as_settings(fields, "cache",
                   {"host", "port", "username", "password_file", "key_prefix", "sentinels", "sentinel_primary",
                    "sentinel_password_file"},
                   settings);
  if (fields.has("host") && fields.has("sentinels")) fields.add_error("host", errors::TopologyHostWithSentinels{});
  fields.read_section("tls", [&](YamlFieldReader& nested) {
    read_as_settings(nested, "cache.tls", {"enabled", "ca_file", "certificate_file", "key_file"}, settings);
  });
  settings.try_emplace("cache.tls.enabled", "true");
}

}  // namespace

void read_node_settings(YamlFieldReader& fields, std::string_view name, std::map<std::string, std::string>& out) {
  fields.read_flattened(name, "", out);
  if (out.erase("") > 0) fields.add_error(name, errors::FieldNotMapping{});
  join_credentials(out);
}

void read_backup_section(YamlFieldReader& fields, AppSpec& app) {
  read_as_settings(fields, "backup", {"archive", "priority", "restore_from"}, app.settings);
  const auto archive = app.settings.find("backup.archive");
  if (archive != app.settings.end() && archive->second != "referenced" && archive->second != "included")
    fields.add_error("archive", errors::TopologyNotArchiveMode{});
  const auto read_section = [&](std::string_view section, std::initializer_list<std::string_view> keys) {
    fields.read_section(section, [&](YamlFieldReader& nested) {
      read_as_settings(nested, fmt::format("backup.{}", section), keys, app.settings);
    });
  };
  read_section("schedule", {"cron", "enabled"});
  read_section("retention", {"max_backups", "max_age"});
  read_section("verify", {"restored_every"});
  read_section("storage", {"type", "path", "endpoint", "region", "addressing", "credentials", "credentials_file",
                           "ca_file", "timeout"});
}

void read_external_servers_section(YamlFieldReader& fields, Topology& topology) {
  SettingsMap& settings = topology.app.settings;
  if (fields.read_section("database", [&](YamlFieldReader& nested) { read_external_database(nested, settings); }) &&
      topology.database)
    fields.add_error("database", errors::TopologyTwoDatabases{});
  if (fields.read_section("cache", [&](YamlFieldReader& nested) { read_external_cache(nested, settings); }) &&
      topology.cache)
    fields.add_error("cache", errors::TopologyTwoCaches{});
}

}  // namespace cc::deploy
