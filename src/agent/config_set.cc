#include "agent/config_set.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "agent/errors.h"
#include "agent/logger.h"
#include "agent/value_pairing.h"
#include "base/error_json.h"
#include "base/text/text.h"
#include "contract/identity/login.h"

namespace cc::agent {
namespace {

constexpr int kMaxRounds = 100;  // maximum rounds if configs change while they are read

api_client::RequestSender make_sender(ServerPool& servers) {
  return [&servers](http::ClientRequest request) { return servers.send(std::move(request)); };
}

// Replaces each application selector with its prefixes, the lowest precedence first.
std::vector<std::string> expand_selectors(std::span<const std::string> selectors, std::string_view shared_application) {
  std::vector<std::string> expanded;
  for (const std::string& selector : selectors) {
    if (!is_application_selector(selector)) {
      expanded.push_back(selector);
      continue;
    }
    for (const std::string_view application : {shared_application, split_config_address(selector).application}) {
      const std::vector<std::string> prefixes = list_cluster_prefixes(selector, application);
      expanded.insert(expanded.end(), prefixes.rbegin(), prefixes.rend());
    }
  }
  return expanded;
}

// The response is not decoded by its table, which would bring all of contract/identity into config-center-agent.
Result<std::string> fetch_shared_application(ServerPool& servers) {
  constexpr std::string_view kPath = contract::kGetSession.path;
  http::ClientRequest request;
  request.target = kPath;
  TRY(const http::ClientResponse response, servers.send(std::move(request)));
  const boost::json::object session = parse_json_object_or_empty(response.body);
  const boost::json::value* const name = session.if_contains("shared_application");
  return name != nullptr && name->is_string() ? std::string(name->get_string()) : std::string();
}

std::vector<contract::WatchItem> watch_items(std::span<const std::string> selectors,
                                             std::string_view shared_application) {
  std::vector<contract::WatchItem> items;
  for (const std::string& selector : expand_selectors(selectors, shared_application)) {
    contract::WatchItem& item = items.emplace_back();
    (is_prefix_selector(selector) ? item.prefix : item.address) = selector;
  }
  return items;
}

std::uint64_t numeric_header(const http::ClientResponse& response, std::string_view header) {
  return parse_uint(response.header(header), header).value_or(0);
}

api_client::DeltaBase delta_base(const ConfigSet& known_configs, const std::string& address) {
  const auto it = known_configs.by_address.find(address);
  if (it == known_configs.by_address.end() || it->second.has_secrets()) return {};
  return {.release_number = it->second.release_number, .content = it->second.content};
}

// Reads a config at `revision` or later. `is_secret` is set if the response has any secret.
Result<FetchedConfig> read_config_as(ServerPool& servers, const std::string& address, Revision revision,
                                     const char* value_mode, api_client::DeltaBase base = {}) {
  const auto request = api_client::with_consistency(
      api_client::make_request(
          contract::kReadConfig,
          {.address = ConfigAddress::from_parts(split_config_address(address)), .value_mode = value_mode}),
      {.consistency = {}, .min_revision = std::to_string(revision)});
  TRY(http::ClientResponse response, api_client::read_with_delta(make_sender(servers), request, base));
  return FetchedConfig{.address = address,
                       .format = parse_format(response.header("X-Config-Format")).value_or(ConfigFormat::text),
                       .revision = numeric_header(response, "X-Config-Revision"),
                       .release_number = numeric_header(response, "X-Config-Release"),
                       .is_secret = response.header("X-Config-Secret") == "true",
                       .content = std::move(response.body)};
}

// Reads what a caller may see who was denied the secrets of a config.
Result<FetchedConfig> read_without_secrets(ServerPool& servers, const std::string& address, Revision revision,
                                           Error denial) {
  auto config = read_config_as(servers, address, revision, contract::kValueModeEncrypted);
  if (!config) return fail(is_retryable(config.error()) ? std::move(config).error() : std::move(denial));
  if (!config->is_secret) config->encrypted_content = std::move(config->content);
  config->content.clear();
  config->missing_secrets = MissingSecrets{std::move(denial)};
  return config;
}

// Reads a config at `revision` or later. One with secrets is read a second time, to learn where they are.
Result<FetchedConfig> read_config(ServerPool& servers, const std::string& address, Revision revision,
                                  const ConfigSet& known_configs) {
  auto config =
      read_config_as(servers, address, revision, contract::kValueModeDecrypted, delta_base(known_configs, address));
  if (!config && config.error().code == Code::permission_denied)
    return read_without_secrets(servers, address, revision, std::move(config).error());
  if (!config || !config->is_secret) return config;
  TRY(FetchedConfig stored, read_config_as(servers, address, config->revision, contract::kValueModeEncrypted));
  if (stored.revision != config->revision) return fail(errors::AgentConfigChangedMeanwhile{.address = address});
  if (stored.content == config->content) return config;
  auto values = pair_decrypted_values(config->format, stored.content, config->content);
  if (!values) return fail(errors::AgentConfigChangedMeanwhile{.address = address});
  config->is_secret = stored.is_secret;
  config->encrypted_content = std::move(stored.content);
  config->decrypted_values = *std::move(values);
  return config;
}

// Fetches the changed configs and any published in the meantime, so that configs published together are updated
// together. The server sends deltas against `known_configs` where it can.
Result<ConfigSet> apply_changes(ServerPool& servers, std::span<const std::string> selectors,
                                api_client::ChangeBatch batch, const ConfigSet& known_configs) {
  ConfigSet configs = known_configs;
  for (int round = 0;; ++round) {
    if (batch.is_snapshot) configs.by_address.clear();
    if (batch.position.timeline != configs.position.timeline) configs.is_timeline_confirmed = false;
    configs.is_timeline_confirmed |= !batch.is_from_stale_node;
    configs.position = batch.position;
    // Fetched content can be newer than its event. A node that is behind it would report older content next round.
    Revision latest = batch.position.revision;
    for (const contract::WatchEvent& change : batch.changes) {
      auto config = change.deleted ? Result<FetchedConfig>(fail(Code::not_found, ""))
                                   : read_config(servers, change.address, change.revision, known_configs);
      if (config) {
        latest = std::max(latest, config->revision);
        configs.by_address.insert_or_assign(change.address, *std::move(config));
      } else if (config.error().code == Code::not_found) {
        configs.by_address.erase(change.address);
      } else {
        return fail(std::move(config).error());
      }
    }
    if (batch.changes.empty() || round == kMaxRounds) break;
    TRY(batch, api_client::wait_for_changes(make_sender(servers), watch_items(selectors, configs.shared_application),
                                            configs.position, {}, latest));
  }
  if (api_client::has_timeline_changed(known_configs.position, configs.position)) {
    log.warn("the cluster was restored or replaced; all configs were read again",
             {{"revision", configs.position.revision}, {"before", known_configs.position.revision}});
  }
  return configs;
}

}  // namespace

Result<> check_secrets_are_present(const ConfigSet& configs) {
  for (const auto& [address, config] : configs.by_address)
    if (config.missing_secrets) return fail(Error(config.missing_secrets->error));
  return {};
}

DecryptedValues collect_decrypted_values(const ConfigSet& configs) {
  DecryptedValues values;
  for (const auto& [address, config] : configs.by_address)
    values.insert(config.decrypted_values.begin(), config.decrypted_values.end());
  return values;
}

ConfigSet fill_in_secrets(ConfigSet copy, const ConfigSet& current) {
  for (auto& [address, config] : copy.by_address) {
    const auto found = current.by_address.find(address);
    if (!config.missing_secrets || found == current.by_address.end()) continue;
    if (found->second.revision == config.revision && current.position.timeline == copy.position.timeline) {
      config = found->second;
    } else {
      config.decrypted_values = found->second.decrypted_values;
    }
  }
  return copy;
}

bool is_prefix_selector(std::string_view selector) {
  return selector.ends_with('/');
}

bool is_application_selector(std::string_view selector) {
  return !is_prefix_selector(selector) && std::ranges::count(selector, '/') == 2;
}

std::vector<std::string> list_cluster_prefixes(std::string_view selector, std::string_view application) {
  if (application.empty()) return {};
  const std::string own_prefix = std::string(selector) + '/';
  const ConfigAddressParts parts = split_config_address(own_prefix);
  std::vector<std::string> prefixes{fmt::format("{}/{}/{}/", parts.environment, application, parts.cluster)};
  if (parts.cluster != "default") prefixes.push_back(fmt::format("{}/{}/default/", parts.environment, application));
  return prefixes;
}

Result<> validate_selector(std::string_view selector) {
  if (!is_prefix_selector(selector)) {
    if (auto address = ConfigAddress::parse(selector); !address) return fail(std::move(address).error());
    return {};
  }
  for (const std::string_view part : split(selector.substr(0, selector.size() - 1), '/'))
    TRYV(validate_name(part, "a prefix of config addresses"));
  return {};
}

std::vector<const FetchedConfig*> select_configs(const ConfigSet& configs, std::span<const std::string> selectors) {
  std::vector<const FetchedConfig*> found;
  for (const std::string& selector : expand_selectors(selectors, configs.shared_application)) {
    for (auto it = configs.by_address.lower_bound(selector); it != configs.by_address.end(); ++it) {
      if (is_prefix_selector(selector) ? !it->first.starts_with(selector) : it->first != selector) break;
      std::erase(found, &it->second);
      found.push_back(&it->second);
    }
  }
  return found;
}

Result<ConfigSet> fetch_configs(ServerPool& servers, std::span<const std::string> selectors,
                                const ConfigSet& known_configs) {
  ConfigSet base = known_configs;
  if (std::ranges::any_of(selectors, is_application_selector)) {
    TRY(base.shared_application, fetch_shared_application(servers));
  }
  const auto fetch_snapshot = [&] {
    return api_client::fetch_watch_snapshot(make_sender(servers), watch_items(selectors, base.shared_application),
                                            base.position);
  };
  auto snapshot = fetch_snapshot();
  // The server merges the shared application only for those who may read it.
  if (!snapshot && !base.shared_application.empty() &&
      (snapshot.error().code == Code::permission_denied || snapshot.error().code == Code::unauthenticated)) {
    base.shared_application.clear();
    snapshot = fetch_snapshot();
  }
  if (!snapshot) return fail(std::move(snapshot).error());
  return apply_changes(servers, selectors, *std::move(snapshot), base);
}

Result<ConfigSet> wait_for_change(ServerPool& servers, std::span<const std::string> selectors,
                                  const ConfigSet& known_configs) {
  TRY(api_client::ChangeBatch batch,
      api_client::wait_for_changes(make_sender(servers), watch_items(selectors, known_configs.shared_application),
                                   known_configs.position, api_client::kLongPollTimeout));
  return apply_changes(servers, selectors, std::move(batch), known_configs);
}

}  // namespace cc::agent
