#include "agent/merged_configs.h"

#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "agent/errors.h"
#include "documents/merge/source_selection.h"

namespace cc::agent {
namespace {

constexpr std::string_view kMainStem = "application";

using SelectedDocuments = std::vector<SelectedDocument>;  // the first wins

// "dev/shop/default/" for the prefixes "dev/shop/" and "dev/shop/default/"; a longer prefix is the directory itself.
std::string config_directory(std::string_view address, std::string_view prefix) {
  const std::size_t cluster_prefix_size = address.size() - split_config_address(address).name.size();
  return std::string(address.substr(0, std::max(cluster_prefix_size, prefix.size())));
}

class DocumentSelector {
 public:
  DocumentSelector(const ConfigSet& configs, std::span<const std::string> profiles)
      : configs_(configs), has_profiles_(!profiles.empty()) {
    if (has_profiles_) profiles_.assign(profiles.begin(), profiles.end());
  }

  Result<SelectedDocuments> select_by_address(const std::string& address) {
    const auto config = configs_.by_address.find(address);
    if (config == configs_.by_address.end()) return SelectedDocuments();
    if (!can_flatten(config->second.format)) {
      return fail(errors::AgentFormatWithoutKeys{.key = address, .format = to_string(config->second.format)});
    }
    // select_property_sources() searches only for names with a known extension.
    const std::optional<std::string_view> stem = config_name_stem(address);
    const std::string searched = stem ? address : address + ".yml";
    TRY(SelectedDocuments documents,
        run_query({.application_prefixes = {{""}}, .config_base_names = {stem ? std::string(*stem) : address}},
                  [&](const std::string& name) { return name == searched ? find_documents(address) : nullptr; }));
    for (SelectedDocument& entry : documents)
      entry.address = address;
    return documents;
  }

  Result<SelectedDocuments> select_by_prefixes(std::span<const std::string> prefixes) {
    std::vector<std::string> directories;
    for (const std::string& prefix : prefixes) {
      for (const FetchedConfig* config : select_configs(configs_, std::span(&prefix, 1))) {
        std::string directory = config_directory(config->address, prefix);
        std::erase(directories, directory);
        directories.push_back(std::move(directory));
      }
    }
    if (directories.empty()) return SelectedDocuments();
    // The first of several is like the shared application: the others can import its configs.
    PropertySourceQuery query{.shared_prefixes = {directories.front()}};
    for (const std::string& directory : directories | std::views::drop(1))
      query.application_prefixes.push_back({directory});
    visited_.clear();
    TRY(SelectedDocuments documents, select_unvisited(std::move(query)));
    for (std::size_t i = directories.size(); i-- > 0;) {
      const auto wins = [&](const SelectedDocument& entry) {
        return std::ranges::any_of(directories | std::views::drop(i),
                                   [&](const std::string& directory) { return entry.address.starts_with(directory); });
      };
      TRY(const SelectedDocuments others, select_remaining(directories[i]));
      documents.insert(std::find_if(documents.rbegin(), documents.rend(), wins).base(), others.begin(), others.end());
    }
    return documents;
  }

  std::vector<std::string> warnings;

 private:
  const FlatDocuments* find_documents(const std::string& address) {
    if (const auto known = flattened_.find(address); known != flattened_.end()) return &known->second;
    const auto config = configs_.by_address.find(address);
    if (config == configs_.by_address.end() || !can_flatten(config->second.format)) return nullptr;
    auto documents = flatten_config(config->second.format, config->second.content);
    if (documents) return &flattened_.emplace(address, *std::move(documents)).first->second;
    error_ = std::move(documents).error().with_context(address);
    return nullptr;
  }

  // Profiles that the configs add stay active for later calls.
  Result<SelectedDocuments> run_query(PropertySourceQuery query, const DocumentLookup& find) {
    query.profiles = profiles_;
    TRY(PropertySourceSelection selection, select_property_sources(query, find));
    if (error_) return fail(*error_);
    profiles_ = std::move(selection.profiles);
    return std::move(selection.documents);
  }

  // Skips configs that were already selected.
  Result<SelectedDocuments> select_unvisited(PropertySourceQuery query) {
    return run_query(std::move(query), [this](const std::string& address) {
      return visited_.insert(address).second ? find_documents(address) : nullptr;
    });
  }

  // "db" for "db-prod" if prod is active; otherwise the stem itself.
  std::string_view strip_profile(std::string_view stem) const {
    if (!has_profiles_) return stem;
    for (const std::string& profile : profiles_)
      if (stem.ends_with("-" + profile)) return stem.substr(0, stem.size() - profile.size() - 1);
    return stem;
  }

  // The configs of a directory that are not yet taken. The last name in the alphabet wins.
  Result<SelectedDocuments> select_remaining(const std::string& directory) {
    // Pairs of address and stem without the profile.
    std::vector<std::pair<std::string, std::optional<std::string_view>>> remaining;
    std::set<std::string_view> stems;
    for (const FetchedConfig* config : select_configs(configs_, std::span(&directory, 1))) {
      if (config->format == ConfigFormat::text && format_from_extension(config->address) == ConfigFormat::env) {
        warnings.push_back(
            fmt::format("{} is left out, because its format is text; publish it with --format env", config->address));
      }
      if (!can_flatten(config->format)) continue;
      auto stem = config_name_stem(std::string_view(config->address).substr(directory.size()));
      if (stem && stem->starts_with(std::string(kMainStem) + "-")) {
        if (!has_profiles_ && !visited_.contains(config->address))
          warnings.push_back(fmt::format("{} is left out, because no profile is given", config->address));
        continue;
      }
      if (stem) stem = *stems.insert(strip_profile(*stem)).first;
      remaining.emplace_back(config->address, stem);
    }
    SelectedDocuments documents;
    for (const auto& [address, stem] : std::views::reverse(remaining)) {
      if (visited_.contains(address)) continue;
      const auto base = std::ranges::find_if(stems, [&](std::string_view other) {
        return has_profiles_ && stem && stem->starts_with(std::string(other) + "-");
      });
      if (base != stems.end()) {
        warnings.push_back(fmt::format(
            "{} is left out, because it looks like \"{}\" for another profile; to use it, give its full address",
            address, *base));
        continue;
      }
      TRY(const SelectedDocuments found,
          stem ? select_unvisited({.application_prefixes = {{directory}}, .config_base_names = {std::string(*stem)}})
               : select_by_address(address));
      visited_.insert(address);
      documents.insert(documents.end(), found.begin(), found.end());
    }
    return documents;
  }

  const ConfigSet& configs_;
  const bool has_profiles_;
  std::vector<std::string> profiles_ = PropertySourceQuery().profiles;
  std::map<std::string, FlatDocuments> flattened_;
  std::set<std::string> visited_;
  std::optional<Error> error_;
};

}  // namespace

Result<MergedConfigs> merge_configs(const ConfigSet& configs, std::span<const std::string> selectors,
                                    std::span<const std::string> profiles) {
  DocumentSelector selector(configs, profiles);
  SelectedDocuments selected;
  while (!selectors.empty()) {
    const auto prefixes =
        static_cast<std::size_t>(std::ranges::find_if_not(selectors, is_prefix_selector) - selectors.begin());
    TRY(const SelectedDocuments found, prefixes == 0 ? selector.select_by_address(selectors.front())
                                                     : selector.select_by_prefixes(selectors.first(prefixes)));
    selected.insert(selected.begin(), found.begin(), found.end());
    selectors = selectors.subspan(std::max<std::size_t>(prefixes, 1));
  }
  MergedConfigs merged{.key_values = {}, .documents = {}, .warnings = std::move(selector.warnings)};
  std::vector<const FlatDocument*> documents;
  std::vector<FlatDocumentRef> with_formats;
  for (const SelectedDocument& entry : selected) {
    const FetchedConfig& config = configs.by_address.at(entry.address);
    merged.documents.push_back(
        {.format = config.format, .content = config.content, .document_index = entry.document_index});
    documents.push_back(entry.document);
    with_formats.push_back({config.format, entry.document});
  }
  merged.key_values = merge_documents(documents);
  merged.env_format_keys = collect_env_file_keys(with_formats);
  return merged;
}

Result<FlatKeyValues> resolve_merged_placeholders(const MergedConfigs& merged, const PlaceholderResolver& resolve) {
  return resolve(escape_placeholders(merged.key_values, merged.env_format_keys));
}

}  // namespace cc::agent
