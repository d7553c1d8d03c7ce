// The keys and values come from Consul's own list. Only their new names come from the import.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "importers/errors.h"
#include "importers/verification/probes.h"

namespace cc::verification {
namespace {

namespace json = boost::json;

// The suffix of `source_name` for a config that combines a directory's keys as properties.
constexpr std::string_view kMergedKeysSuffix = "…";

class ConsulProbePlanner {
 public:
  explicit ConsulProbePlanner(const VerificationScope& scope) : scope_(scope) {}

  Result<> read_keys() {
    if (scope_.source_options.url.empty()) {
      for (const ZipEntry& file : scope_.export_files)
        add_entries(parse_json_or_null(file.content), "key", "value", "flags");
      plan_.coverage_gaps.try_emplace(CoverageGap::export_only);
      return {};
    }
    TRY(SourceClient server, SourceClient::create(scope_.source_options.url, scope_.source_options.ca_file));
    if (!scope_.source_options.token.empty())
      plan_.source_auth_headers = {{"X-Consul-Token", scope_.source_options.token}};
    const std::string path =
        fmt::format("/v1/kv/{}?recurse&consistent", percent_encode(scope_.source_options.strip_prefix, true));
    TRY(const http::ClientResponse response, server.send("GET", path, {}, plan_.source_auth_headers));
    if (response.status != 200 && response.status != 404)
      return fail(server.response_error(path, response, errors::ConsulAccessAdvice{}));
    add_entries(parse_json_or_null(response.body), "Key", "Value", "Flags");
    if (response.header("X-Consul-Results-Filtered-By-ACLs") == "true")
      plan_.findings.push_back(
          {.subject = scope_.source_options.strip_prefix + "*", .kind = Finding::Kind::incomplete_list});
    TRY(const http::ClientResponse without_token, server.send("GET", path));
    const json::value readable = parse_json_or_null(without_token.body);
    for (const json::value& entry : array_or_empty(readable))
      anonymous_keys_.insert(string_field(entry, "Key"));
    plan_.source_client = std::move(server);
    return {};
  }

  ProbePlan build(const importers::ImportedConfigs& source, bool has_exclusions) && {
    std::set<ConfigAddress> listed;
    for (const importers::SourceConfig& config : source.configs) {
      const ConfigAddress address{.environment = scope_.source_options.target.environment,
                                  .application = config.application,
                                  .cluster = config.cluster,
                                  .name = config.name};
      if (add_probe(config.source_name, address)) listed.insert(address);
      add_gray_release_finding(scope_, address, plan_);
    }
    const bool is_selection = has_exclusions || !scope_.source_options.applications.empty() ||
                              !scope_.source_options.target.application.empty();
    for (const auto& entry : values_) {
      if (probed_keys_.contains(entry.first)) continue;
      if (is_selection) {
        plan_.coverage_gaps[CoverageGap::excluded].insert(entry.first);
      } else {
        plan_.findings.push_back({.subject = entry.first, .kind = Finding::Kind::missing});
      }
    }
    if (plan_.source_client) add_anonymous_probes(scope_, plan_, [](const Probe& entry) { return !entry.credential; });
    add_extra_config_findings(scope_, listed, plan_);
    plan_.coverage_gaps.try_emplace(CoverageGap::consul_keys_renamed);
    return std::move(plan_);
  }

 private:
  void add_entries(const json::value& entries, std::string_view key, std::string_view value, std::string_view flags) {
    for (const json::value& entry : array_or_empty(entries)) {
      const std::string name = string_field(entry, key), number = string_field(entry, flags);
      if (name.ends_with('/') || !name.starts_with(scope_.source_options.strip_prefix)) continue;
      values_[name] = {.exists = true,
                       .values_by_key = {{"Flags", json::value(number.empty() ? "0" : number)}},
                       .text = from_base64(string_field(entry, value)).value_or("")};
    }
  }

  // Returns the Consul keys from which the import claims to have built a config.
  std::vector<std::string> source_keys(const std::string& source) const {
    // A file of Spring is named without its directory.
    for (const std::string& key : {source, scope_.source_options.strip_prefix + source, "config/" + source}) {
      if (values_.contains(key)) return {key};
    }
    std::vector<std::string> keys;
    if (!source.ends_with(kMergedKeysSuffix)) return keys;
    const std::string directory = source.substr(0, source.size() - kMergedKeysSuffix.size());
    for (auto it = values_.lower_bound(directory); it != values_.end() && it->first.starts_with(directory); ++it) {
      if (it->first != directory + "data") keys.push_back(it->first);
    }
    return keys;
  }

  // Returns whether Consul has the source.
  bool add_probe(const std::string& source, const ConfigAddress& address) {
    const std::vector<std::string> keys = source_keys(source);
    if (keys.empty()) return false;
    probed_keys_.insert(keys.begin(), keys.end());
    const auto protected_key =
        std::ranges::find_if(keys, [&](const std::string& entry) { return !anonymous_keys_.contains(entry); });
    Probe probe{
        .name = source,
        .application = address.application,
        .format = ResponseFormat::consul_entry,
        .source_path = "/v1/kv/" + percent_encode(protected_key == keys.end() ? keys.front() : *protected_key, true),
        .target_path = "/v1/kv/" + percent_encode(address.to_string(), true),
        .credential = protected_key == keys.end() ? anonymous_credential() : nullptr,
        .expected_content = [content = values_.at(keys.front())] { return content; },
        .is_secret_in_target = scope_.target_config(address).is_secret};
    if (!keys.front().ends_with(source)) {
      json::object properties;
      for (const std::string& entry : keys) {
        std::string name = entry.substr(source.size() - kMergedKeysSuffix.size());
        std::ranges::replace(name, '/', '.');
        properties[name] = values_.at(entry).text;
      }
      probe.format = ResponseFormat::properties;
      probe.target_path += "?raw";
      probe.expected_content = [properties = std::move(properties)] { return content_from_properties(properties); };
    }
    plan_.probes.push_back(std::move(probe));
    return true;
  }

  const VerificationScope& scope_;
  std::map<std::string, ObservedContent> values_;  // by key
  StringSet anonymous_keys_;                       // the keys that need no token
  StringSet probed_keys_;
  ProbePlan plan_;
};

}  // namespace

Result<ProbePlan> plan_consul_probes(const VerificationScope& scope, const importers::ImportedConfigs& source_configs,
                                     bool has_exclusions) {
  ConsulProbePlanner planner(scope);
  TRYV(planner.read_keys());
  return std::move(planner).build(source_configs, has_exclusions);
}

}  // namespace cc::verification
