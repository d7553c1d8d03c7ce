#include "client/agent/merged_configs.h"

#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "client/agent/errors.h"
#include "documents/keys/source_selection.h"

namespace cc::agent {
namespace {

constexpr std::string_view kMainStem = "application";

using SelectedDocuments = std::vector<SelectedDocument>;  // the first wins

// "dev/shop/default/" for the prefixes "dev/shop/" and "dev/shop/default/"; a longer prefix is the folder itself.
std::string folder_of(std::string_view key, std::string_view prefix) {
  const std::size_t of_cluster = key.size() - parts_of(key).name.size();
  return std::string(key.substr(0, std::max(of_cluster, prefix.size())));
}

class ConfigSelector {
 public:
  ConfigSelector(const Configs& configs, std::span<const std::string> profiles)
      : configs_(configs), has_profiles_(!profiles.empty()) {
    if (has_profiles_) profiles_.assign(profiles.begin(), profiles.end());
  }

  Result<SelectedDocuments> of_key(const std::string& key) {
    const auto config = configs_.by_key.find(key);
    if (config == configs_.by_key.end()) return SelectedDocuments();
    if (!has_flat_keys(config->second.format)) {
      return fail(errors::AgentFormatWithoutKeys{.key = key, .format = to_string(config->second.format)});
    }
    // select_sources() searches only for names with a known extension.
    const std::optional<std::string_view> stem = source_stem(key);
    const std::string searched = stem ? key : key + ".yml";
    TRY(SelectedDocuments documents,
        run({.applications = {{""}}, .configs = {stem ? std::string(*stem) : key}},
            [&](const std::string& name) { return name == searched ? documents_of(key) : nullptr; }));
    for (SelectedDocument& one : documents)
      one.config = key;
    return documents;
  }

  Result<SelectedDocuments> of_prefixes(std::span<const std::string> prefixes) {
    std::vector<std::string> folders;
    for (const std::string& prefix : prefixes) {
      for (const Config* config : select(configs_, std::span(&prefix, 1))) {
        std::string folder = folder_of(config->key, prefix);
        std::erase(folders, folder);
        folders.push_back(std::move(folder));
      }
    }
    if (folders.empty()) return SelectedDocuments();
    // The first of several is like the shared application: the others can import its configs.
    SourceQuery query{.shared = {folders.front()}};
    for (const std::string& folder : folders | std::views::drop(1))
      query.applications.push_back({folder});
    taken_.clear();
    TRY(SelectedDocuments documents, take(std::move(query)));
    for (std::size_t i = folders.size(); i-- > 0;) {
      const auto wins = [&](const SelectedDocument& one) {
        return std::ranges::any_of(folders | std::views::drop(i),
                                   [&](const std::string& folder) { return one.config.starts_with(folder); });
      };
      TRY(const SelectedDocuments others, others_of(folders[i]));
      documents.insert(std::find_if(documents.rbegin(), documents.rend(), wins).base(), others.begin(), others.end());
    }
    return documents;
  }

  std::vector<std::string> warnings;

 private:
  const FlatDocuments* documents_of(const std::string& key) {
    if (const auto known = flat_.find(key); known != flat_.end()) return &known->second;
    const auto config = configs_.by_key.find(key);
    if (config == configs_.by_key.end() || !has_flat_keys(config->second.format)) return nullptr;
    auto documents = flatten(config->second.format, config->second.content);
    if (documents) return &flat_.emplace(key, *std::move(documents)).first->second;
    error_ = std::move(documents).error().with_context(key);
    return nullptr;
  }

  // Profiles that the configs add stay active for later calls.
  Result<SelectedDocuments> run(SourceQuery query, const FindDocuments& find) {
    query.profiles = profiles_;
    TRY(SourceSelection selection, select_sources(query, find));
    if (error_) return fail(*error_);
    profiles_ = std::move(selection.profiles);
    return std::move(selection.documents);
  }

  // Leaves out the configs that were taken before.
  Result<SelectedDocuments> take(SourceQuery query) {
    return run(std::move(query),
               [this](const std::string& key) { return taken_.insert(key).second ? documents_of(key) : nullptr; });
  }

  // "db" for "db-prod" if prod is active; otherwise the stem itself.
  std::string_view without_profile(std::string_view stem) const {
    if (!has_profiles_) return stem;
    for (const std::string& profile : profiles_)
      if (stem.ends_with("-" + profile)) return stem.substr(0, stem.size() - profile.size() - 1);
    return stem;
  }

  // The configs of a folder that are not yet taken. The last name in the alphabet wins.
  Result<SelectedDocuments> others_of(const std::string& folder) {
    std::vector<std::pair<std::string, std::optional<std::string_view>>> left;  // keys, and stems without profiles
    std::set<std::string_view> stems;
    for (const Config* config : select(configs_, std::span(&folder, 1))) {
      if (config->format == Format::text && format_of_name(config->key) == Format::env) {
        warnings.push_back(
            fmt::format("{} is left out, because its format is text; publish it with --format env", config->key));
      }
      if (!has_flat_keys(config->format)) continue;
      auto stem = source_stem(std::string_view(config->key).substr(folder.size()));
      if (stem && stem->starts_with(std::string(kMainStem) + "-")) {
        if (!has_profiles_ && !taken_.contains(config->key))
          warnings.push_back(fmt::format("{} is left out, because no profile is given", config->key));
        continue;
      }
      if (stem) stem = *stems.insert(without_profile(*stem)).first;
      left.emplace_back(config->key, stem);
    }
    SelectedDocuments documents;
    for (const auto& [key, stem] : std::views::reverse(left)) {
      if (taken_.contains(key)) continue;
      const auto base = std::ranges::find_if(stems, [&](std::string_view other) {
        return has_profiles_ && stem && stem->starts_with(std::string(other) + "-");
      });
      if (base != stems.end()) {
        warnings.push_back(fmt::format(
            "{} is left out, because it looks like \"{}\" for another profile; to use it, give its full address", key,
            *base));
        continue;
      }
      TRY(const SelectedDocuments found,
          stem ? take({.applications = {{folder}}, .configs = {std::string(*stem)}}) : of_key(key));
      taken_.insert(key);
      documents.insert(documents.end(), found.begin(), found.end());
    }
    return documents;
  }

  const Configs& configs_;
  const bool has_profiles_;
  std::vector<std::string> profiles_ = SourceQuery().profiles;
  std::map<std::string, FlatDocuments> flat_;
  std::set<std::string> taken_;
  std::optional<Error> error_;
};

}  // namespace

Result<MergedConfigs> merge_configs(const Configs& configs, std::span<const std::string> names,
                                    std::span<const std::string> profiles) {
  ConfigSelector selector(configs, profiles);
  SelectedDocuments selected;
  while (!names.empty()) {
    const auto prefixes = static_cast<std::size_t>(std::ranges::find_if_not(names, is_prefix) - names.begin());
    TRY(const SelectedDocuments found,
        prefixes == 0 ? selector.of_key(names.front()) : selector.of_prefixes(names.first(prefixes)));
    selected.insert(selected.begin(), found.begin(), found.end());
    names = names.subspan(std::max<std::size_t>(prefixes, 1));
  }
  MergedConfigs merged{.keys = {}, .documents = {}, .warnings = std::move(selector.warnings)};
  std::vector<const FlatDocument*> documents;
  std::vector<DocumentOfFormat> with_formats;
  for (const SelectedDocument& one : selected) {
    const Config& config = configs.by_key.at(one.config);
    merged.documents.push_back({.format = config.format, .content = config.content, .number = one.number});
    documents.push_back(one.document);
    with_formats.push_back({config.format, one.document});
  }
  merged.keys = merge_documents(documents);
  merged.variables = keys_from_env(with_formats);
  return merged;
}

Result<FlatKeys> resolved_keys(const MergedConfigs& merged, const ResolveKeys& resolve) {
  return resolve(with_escaped_placeholders(merged.keys, merged.variables));
}

}  // namespace cc::agent
