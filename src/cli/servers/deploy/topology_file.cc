#include "cli/servers/deploy/topology_file.h"

#include <algorithm>
#include <array>
#include <map>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "operations/deploy/topology/sites.h"
#include "server/node/settings/settings.h"

namespace cc::cli {
namespace {

// Returns an error for unknown settings of nodes, and for those that are computed from the topology.
Result<> check_settings(const std::string& file, const std::map<std::string, std::string>& settings) {
  constexpr std::array<std::string_view, 6> kDerivedSettings{
      "raft.node_id", "raft.address", "raft.peers", "server.port", "monitoring.prometheus_port", "data_dir"};
  std::vector<std::string> names;
  for (const node::SettingDescriptor& setting : node::all_settings()) {
    names.emplace_back(setting.name);
    if (setting.is_secret) names.push_back(std::string(setting.name) + "_file");
  }
  const std::vector<std::string_view> known(names.begin(), names.end());
  for (const auto& [name, value] : settings) {
    if (std::ranges::find(kDerivedSettings, name) != kDerivedSettings.end()) {
      return usage_error(tr("{}: {} is computed from components.app and its hosts: omit it", file, name));
    }
    const auto& definitions = node::all_settings();
    if (const auto setting = std::ranges::find(definitions, name, &node::SettingDescriptor::name);
        setting != definitions.end()) {
      node::Settings unused{};
      if (auto valid = setting->set(unused, value); !valid)
        return usage_error(std::move(valid).error().with_context(fmt::format("{}: {}", file, name)));
    }
    if (std::ranges::find(known, name) != known.end()) continue;
    const std::string_view suggestion = find_closest_match(name, known);
    return usage_error(
        suggestion.empty()
            ? tr("{}: unknown node setting \"{}\"; to list all: config-center node settings reference", file, name)
            : tr("{}: unknown node setting \"{}\"; did you mean \"{}\"?", file, name, suggestion));
  }
  return {};
}

}  // namespace

void add_topology_option(CLI::App& command, std::string& file) {
  command.add_option("-t,--topology", file, "Topology file")->capture_default_str()->type_name("FILE");
}

Result<deploy::Topology> read_topology_file(const std::string& file) {
  auto text = read_file(file);
  if (!text && text.error().code == Code::not_found) {
    return usage_error(
        tr("{} not found: create one with config-center deploy topology init, or specify yours with -t", file));
  }
  if (!text) return usage_error(std::move(text).error());
  TRY(deploy::Topology topology, or_usage_error(deploy::parse_topology(*text, file)));
  TRYV(check_settings(file, topology.app.settings));
  for (const auto& [host, settings] : topology.app.host_settings)
    TRYV(check_settings(file, settings));
  for (const deploy::Site& site : topology.sites) {
    TRYV(check_settings(file, site.settings));
    TRYV(check_settings(file, {{"raft.site", site.name}}));
  }
  return topology;
}

Result<deploy::LocalFileContents> load_local_files(const Path& directory, const deploy::Topology& topology) {
  deploy::LocalFileContents merged;
  for (const deploy::Topology& site : deploy::split_topology_by_site(topology)) {
    TRY(auto files, or_usage_error(deploy::read_local_files(site.app, directory)));
    merged.merge(files);
  }
  return merged;
}

Result<> require_managed_component(const deploy::Topology& topology, std::string_view component) {
  const bool database = component == "database" && deploy::has_external_database(topology);
  const bool cache = (component == "cache" || component == "sentinel") && deploy::has_external_cache(topology);
  if (!database && !cache) return {};
  return usage_error(
      tr("{} is external, so config-center does not manage it: use its own tools. The nodes reconnect "
         "automatically",
         database ? "PostgreSQL" : "Redis"));
}

Result<deploy::Secrets> load_or_create_secrets(const Path& directory, const deploy::Topology& topology) {
  const Path secrets_dir = directory / topology.security.secrets_dir;
  TRY(deploy::Secrets secrets, deploy::load_or_create_secrets(secrets_dir));
  TRY(secrets.certificates,
      deploy::ensure_certificates(secrets_dir / "tls", topology, directory, SystemClock().wall_time()));
  TRY(secrets.local_files, load_local_files(directory, topology));
  return secrets;
}

}  // namespace cc::cli
