#include "documents/merge/upgrade_check.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "documents/formats/format.h"
#include "documents/keys/compatibility.h"
#include "documents/merge/ambiguity.h"
#include "documents/merge/merged_document.h"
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
  ApplicationCheck(std::span<const StoredConfig> configs, bool is_from_1_1)
      : configs_(configs), is_from_1_1_(is_from_1_1) {}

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
      if (is_stored_as_text(config.address, config.format)) add(config.address, FindingKind::stored_as_text);
      return;
    }
    if (can_flatten(config.format)) documents_.try_emplace(std::string(config.address));
    stored_.emplace(config.address, &config);
    if (!config.content) {
      add(config.address, FindingKind::not_checked);
    } else if (auto valid = validate_syntax(config.format, *config.content); !valid) {
      add(config.address, FindingKind::rejected).error = std::move(valid).error();
    } else if (can_flatten(config.format)) {
      if (auto keys = is_from_1_1_ ? keys_read_differently_since_1_1(config.format, *config.content)
                                   : std::vector<std::string>();
          !keys.empty())
        add(config.address, FindingKind::values).keys = std::move(keys);
      if (configs_.size() > 1 || config.format == ConfigFormat::env)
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
      if (!is_spring_application_config(config.name)) add(addresses.at(config.name), FindingKind::left_out);
    if (!selection->declaration && addresses.contains(MergeDeclaration::kConfigName))
      add(addresses.at(MergeDeclaration::kConfigName), FindingKind::left_out);
    for (const SelectedDocument& selected : selection->documents) {
      const std::string_view name = split_config_address(selected.address).name;
      const bool is_for_profile = (is_spring_application_config(name) && name.contains('-')) ||
                                  !matches_profiles(*selected.document, PropertySourceQuery().profiles);
      if (is_for_profile && !name.starts_with("application-default.")) add(selected.address, FindingKind::newly_merged);
    }
    for (const MergeAmbiguity& found : find_merge_ambiguities(selection->documents)) {
      UpgradeFinding& finding = add(found.address, FindingKind::ambiguous);
      if (!found.key.empty()) finding.keys.push_back(found.key);
    }
    compare_values(selection->documents);
    if (is_from_1_1_) compare_orders(selection->documents);
  }

  // Earlier releases told all spellings of a key apart, replaced an undefined reference by nothing, and let an empty
  // heading erase its section.
  void compare_values(const std::vector<SelectedDocument>& selected) {
    std::vector<MergeInput> inputs;
    inputs.reserve(selected.size());
    for (const SelectedDocument& each : selected)
      inputs.push_back(
          {stored_.at(each.address)->format, *stored_.at(each.address)->content, each.document_index, each.peer_group});
    const MergedKeys now = merge_keys(inputs).value_or(MergedKeys());
    const MergedKeys with_all_defined = merge_keys(inputs, [](const std::string& name) {
                                          return name.contains('.') ? std::nullopt : std::optional<std::string>("");
                                        }).value_or(now);
    std::map<std::string_view, std::size_t> headings;  // With the first document that leaves each one empty.
    for (std::size_t input = 0; input < selected.size(); ++input) {
      for (const FlatKeyValue& entry : selected[input].document->keys)
        if (entry.type == FlatValueType::null) headings.emplace(entry.key, input);
    }
    for (std::size_t i = 0; i < now.keys.size(); ++i) {
      const auto& [key, value, type] = now.keys[i];
      for (std::size_t dot = key.find('.'); dot != std::string::npos; dot = key.find('.', dot + 1)) {
        const auto heading = headings.find(std::string_view(key).substr(0, dot));
        if (heading != headings.end() && heading->second < now.origins[i].input)
          add(selected[heading->second].address, FindingKind::values).keys.emplace_back(heading->first);
      }
      if (now.origins[i].key != key || (value.contains("${") && value != with_all_defined.keys.at(i).value))
        add(selected[now.origins[i].input].address, FindingKind::values).keys.push_back(now.origins[i].key);
    }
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
      for (FlatKeyValue& entry : merge_documents(documents, Spelling::written))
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
  const bool is_from_1_1_;
  std::map<std::string_view, const StoredConfig*> stored_;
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
    case FindingKind::newly_merged:
      return "newly_merged";
    case FindingKind::ambiguous:
      return "ambiguous";
    case FindingKind::overrides:
      return "overrides";
    case FindingKind::not_checked:
      break;
  }
  return "not_checked";
}

std::vector<UpgradeFinding> find_configs_read_differently(std::span<const StoredConfig> configs, bool is_from_1_1) {
  std::vector<UpgradeFinding> findings;
  while (!configs.empty()) {
    const ConfigAddressParts first = split_config_address(configs.front().address);
    const auto end = std::ranges::find_if(configs, [&](const StoredConfig& config) {
      const ConfigAddressParts parts = split_config_address(config.address);
      return parts.environment != first.environment || parts.application != first.application;
    });
    ApplicationCheck({configs.begin(), end}, is_from_1_1).add_findings(findings);
    configs = {end, configs.end()};
  }
  return findings;
}

}  // namespace cc
