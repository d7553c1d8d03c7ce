#include "documents/merge/upgrade_check.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "documents/formats/format.h"
#include "documents/keys/compatibility.h"
#include "documents/merge/source_selection.h"

namespace cc {
namespace {

using FindingKind = UpgradeFinding::Kind;

// In 1.1.0, `application` won, and otherwise the name that sorts last, with its extension.
auto rank_in_1_1(std::string_view name) {
  const std::string_view stem = name.substr(0, name.rfind('.'));
  return std::tuple(stem.ends_with("-default"), stem == "application" || stem == "application-default",
                    is_spring_application_config(name));
}

class ApplicationCheck {
 public:
  explicit ApplicationCheck(std::span<const StoredConfig> configs) : configs_(configs) {}

  void add_findings(std::vector<UpgradeFinding>& out) {
    std::set<std::string_view> clusters;
    for (const StoredConfig& config : configs_) {
      clusters.insert(split_config_address(config.address).cluster);
      check_content(config);
    }
    for (const std::string_view cluster : clusters)
      check_merge(cluster);
    for (auto& [key, finding] : findings_) {
      std::ranges::sort(finding.keys);
      finding.keys.erase(std::ranges::unique(finding.keys).begin(), finding.keys.end());
      out.push_back(std::move(finding));
    }
  }

 private:
  UpgradeFinding& add(std::string_view address, FindingKind kind) {
    const std::string text(address);
    return findings_.try_emplace({text, kind}, UpgradeFinding{.address = text, .kind = kind}).first->second;
  }

  void check_content(const StoredConfig& config) {
    if (config.format == ConfigFormat::text) {
      if (format_from_extension(config.address) == ConfigFormat::env) add(config.address, FindingKind::stored_as_text);
      return;
    }
    if (can_flatten(config.format)) documents_.try_emplace(std::string(config.address));
    if (!config.content) {
      add(config.address, FindingKind::not_checked);
    } else if (auto valid = validate_syntax(config.format, *config.content); !valid) {
      add(config.address, FindingKind::rejected).error = std::move(valid).error();
    } else if (can_flatten(config.format)) {
      if (auto keys = keys_read_differently_since_1_1(config.format, *config.content); !keys.empty())
        add(config.address, FindingKind::values).keys = std::move(keys);
      if (configs_.size() > 1)
        documents_[std::string(config.address)] =
            flatten_config(config.format, *config.content).value_or(FlatDocuments());
    }
  }

  void check_merge(std::string_view cluster) {
    const ConfigAddressParts scope = split_config_address(configs_.front().address);
    const std::string application = std::string(scope.environment) + '/' + std::string(scope.application) + '/';
    const ConfigAddressPrefixes prefixes{application + std::string(cluster) + '/', application + "default/"};
    NamedConfigs named{.names = {}, .environment = std::string(scope.environment)};
    std::map<std::string_view, std::string_view> addresses;  // by name
    for (const std::string& prefix : prefixes) {
      for (auto at = documents_.lower_bound(prefix); at != documents_.end() && at->first.starts_with(prefix); ++at) {
        const std::string_view name = std::string_view(at->first).substr(prefix.size());
        if (addresses.emplace(name, at->first).second) named.names.emplace_back(name);
      }
    }
    auto selection = select_property_sources(
        {.application_prefixes = {prefixes}, .named_configs = named},
        [&](const std::string& address) { return documents_.contains(address) ? &documents_.at(address) : nullptr; });
    if (!selection) return;
    for (const LeftOutConfig& config : selection->left_out)
      if (config.reason != LeftOutConfig::Reason::spring_profile) add(addresses.at(config.name), FindingKind::left_out);
    // 1.1.0 took only the part after a dash for a profile.
    const std::vector<std::string> some_profile{"/"};
    for (const LeftOutConfig& config :
         order_configs({.names = named.names, .environment = named.environment, .profiles = some_profile}).left_out) {
      if (config.reason == LeftOutConfig::Reason::other_profile && !config.name.contains('-' + config.profile))
        add(addresses.at(config.name), FindingKind::needs_profile);
    }
    compare_orders(selection->documents);
  }

  void compare_orders(const std::vector<SelectedDocument>& now) {
    std::vector<SelectedDocument> before = now;
    std::ranges::stable_sort(before, [](const SelectedDocument& a, const SelectedDocument& b) {
      const std::string_view first = split_config_address(a.address).name,
                             second = split_config_address(b.address).name;
      if (rank_in_1_1(first) != rank_in_1_1(second)) return rank_in_1_1(first) > rank_in_1_1(second);
      return !is_spring_application_config(first) && first > second;
    });
    if (std::ranges::equal(before, now, {}, &SelectedDocument::document, &SelectedDocument::document)) return;
    const auto merge = [](const std::vector<SelectedDocument>& order) {
      std::vector<const FlatDocument*> documents;
      documents.reserve(order.size());
      for (const SelectedDocument& selected : order)
        documents.push_back(selected.document);
      std::map<std::string, std::string> values;
      for (FlatKeyValue& entry : merge_documents(documents))
        values.emplace(std::move(entry.key), std::move(entry.value));
      return values;
    };
    const auto old_values = merge(before), new_values = merge(now);
    std::vector<std::pair<std::string, std::string>> differences;
    std::ranges::set_symmetric_difference(old_values, new_values, std::back_inserter(differences));
    std::set<std::string_view> changed;
    for (const auto& [key, value] : differences)
      changed.insert(merged_unit(key));
    for (const SelectedDocument& selected : now) {
      for (const FlatKeyValue& entry : selected.document->keys) {
        if (changed.erase(merged_unit(entry.key)) != 0)
          add(selected.address, FindingKind::overrides).keys.emplace_back(merged_unit(entry.key));
      }
    }
  }

  const std::span<const StoredConfig> configs_;
  std::map<std::string, FlatDocuments> documents_;  // of all configs with keys; empty if they are unknown or not needed
  std::map<std::pair<std::string, FindingKind>, UpgradeFinding> findings_;
};

}  // namespace

std::string_view to_string(UpgradeFinding::Kind kind) {
  switch (kind) {
    case FindingKind::rejected:
      return "rejected";
    case FindingKind::values:
      return "values";
    case FindingKind::stored_as_text:
      return "stored_as_text";
    case FindingKind::left_out:
      return "left_out";
    case FindingKind::needs_profile:
      return "needs_profile";
    case FindingKind::overrides:
      return "overrides";
    case FindingKind::not_checked:
      break;
  }
  return "not_checked";
}

std::vector<UpgradeFinding> find_configs_read_differently(std::span<const StoredConfig> configs) {
  std::vector<UpgradeFinding> findings;
  while (!configs.empty()) {
    const ConfigAddressParts first = split_config_address(configs.front().address);
    const auto end = std::ranges::find_if(configs, [&](const StoredConfig& config) {
      const ConfigAddressParts parts = split_config_address(config.address);
      return parts.environment != first.environment || parts.application != first.application;
    });
    ApplicationCheck({configs.begin(), end}).add_findings(findings);
    configs = {end, configs.end()};
  }
  return findings;
}

}  // namespace cc
