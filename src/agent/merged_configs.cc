#include "agent/merged_configs.h"

#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "agent/errors.h"
#include "documents/merge/source_selection.h"

namespace cc::agent {
namespace {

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
    return run_query({.application_prefixes = {{""}}, .named_configs = {{.names = {address}, .is_explicit = true}}},
                     [&](const std::string& name) { return name == address ? find_documents(address) : nullptr; });
  }

  Result<SelectedDocuments> select_by_prefixes(std::span<const std::string> prefixes) {
    std::vector<std::string> directories;
    NamedConfigs named;
    for (const std::string& prefix : prefixes) {
      for (const FetchedConfig* config : select_configs(configs_, std::span(&prefix, 1))) {
        std::string directory = config_directory(config->address, prefix);
        if (is_of_other_cluster(config->address, prefix)) {
          const std::string warning = fmt::format("{} is left out; to use that cluster, give its prefix", directory);
          if (std::ranges::count(warnings, warning) == 0) warnings.push_back(warning);
          continue;
        }
        add_name(*config, directory, named.names);
        named.environment = split_config_address(config->address).environment;
        std::erase(directories, directory);
        directories.push_back(std::move(directory));
      }
    }
    if (directories.empty()) return SelectedDocuments();
    // The first of several is like the shared application: the others can import its configs.
    PropertySourceQuery query{.shared_prefixes = {directories.front()}, .named_configs = std::move(named)};
    for (const std::string& directory : directories | std::views::drop(1))
      query.application_prefixes.push_back({directory});
    return run_query(std::move(query), [this](const std::string& address) { return find_documents(address); });
  }

  // Makes the query that the server makes for /v1/merged: only the application's own names are listed.
  Result<SelectedDocuments> select_by_application(const std::string& selector) {
    const ConfigAddressParts parts = split_config_address(selector);
    const ConfigAddressPrefixes own = list_cluster_prefixes(selector, parts.application);
    PropertySourceQuery query{.shared_prefixes = list_cluster_prefixes(selector, configs_.shared_application)};
    if (parts.application != configs_.shared_application) query.application_prefixes.push_back(own);
    NamedConfigs named;
    named.environment = parts.environment;
    for (const std::string& prefix : own) {
      for (const FetchedConfig* config : select_configs(configs_, std::span(&prefix, 1)))
        add_name(*config, prefix, named.names);
    }
    for (const FetchedConfig* config : select_configs(configs_, std::span(&selector, 1))) {
      if (can_flatten(config->format)) named.optional_names.emplace_back(split_config_address(config->address).name);
    }
    if (own.size() > 1 && select_configs(configs_, std::span(own).first(1)).empty())
      warnings.push_back(fmt::format("there is no config under {}; using the cluster default", own.front()));
    query.named_configs = std::move(named);
    return run_query(std::move(query), [this](const std::string& address) { return find_documents(address); });
  }

  std::vector<std::string> warnings;

 private:
  void add_name(const FetchedConfig& config, std::string_view directory, std::vector<std::string>& names) {
    if (can_flatten(config.format)) names.push_back(config.address.substr(directory.size()));
    if (is_stored_as_text(config.address, config.format)) {
      warnings.push_back(fmt::format("{} is left out, because its format is text; publish it with --format {}",
                                     config.address, to_string(format_from_extension(config.address))));
    }
  }

  // A prefix without a cluster stands for `default`, as the request of a library does, if the application has that.
  bool is_of_other_cluster(std::string_view address, std::string_view prefix) const {
    const auto parts = split_config_address(address);
    const std::string application = fmt::format("{}/{}/", parts.environment, parts.application);
    if (parts.cluster == "default" || prefix.size() > application.size()) return false;
    const std::string directory = application + "default/";
    const auto first = configs_.by_address.lower_bound(directory);
    return first != configs_.by_address.end() && first->first.starts_with(directory);
  }

  const FlatDocuments* find_documents(const std::string& address) {
    if (const auto known = flattened_.find(address); known != flattened_.end()) return &known->second;
    const auto config = configs_.by_address.find(address);
    if (config == configs_.by_address.end() || !can_flatten(config->second.format)) return nullptr;
    if (config->second.is_secret && config->second.missing_secrets) {
      error_ = config->second.missing_secrets->error;
      return nullptr;
    }
    auto documents = flatten_config(config->second.format, config->second.content_with_markers());
    if (documents) return &flattened_.emplace(address, *std::move(documents)).first->second;
    error_ = std::move(documents).error().with_context(address);
    return nullptr;
  }

  // Profiles that the configs add stay active for later calls.
  Result<SelectedDocuments> run_query(PropertySourceQuery query, const DocumentLookup& find) {
    query.profiles = profiles_;
    auto selected = select_property_sources(query, find);
    if (error_) return fail(*error_);
    TRY(PropertySourceSelection selection, std::move(selected));
    profiles_ = std::move(selection.profiles);
    for (const LeftOutConfig& config : selection.left_out) {
      if (config.reason != LeftOutConfig::Reason::other_profile || selection.declaration ||
          (is_spring_application_config(config.name) && has_profiles_))
        continue;
      warnings.push_back(fmt::format(
          "{} is left out, because it is for another profile; to use it, give that profile or its full address",
          config.name));
    }
    // The documents of an earlier call are no peers of these.
    const std::size_t first_group = last_peer_group_;
    for (SelectedDocument& entry : selection.documents) {
      if (entry.peer_group != 0) entry.peer_group += first_group;
      last_peer_group_ = std::max(last_peer_group_, entry.peer_group);
    }
    return std::move(selection.documents);
  }

  const ConfigSet& configs_;
  const bool has_profiles_;
  std::vector<std::string> profiles_ = PropertySourceQuery().profiles;
  std::map<std::string, FlatDocuments> flattened_;
  std::optional<Error> error_;
  std::size_t last_peer_group_ = 0;
};

}  // namespace

Result<MergedConfigs> merge_configs(const ConfigSet& configs, std::span<const std::string> selectors,
                                    std::span<const std::string> profiles, EnvExpander::Lookup environment) {
  DocumentSelector selector(configs, profiles);
  SelectedDocuments selected;
  while (!selectors.empty()) {
    const auto prefixes =
        static_cast<std::size_t>(std::ranges::find_if_not(selectors, is_prefix_selector) - selectors.begin());
    const std::string& next = selectors.front();
    TRY(const SelectedDocuments found, prefixes != 0 ? selector.select_by_prefixes(selectors.first(prefixes))
                                       : is_application_selector(next) ? selector.select_by_application(next)
                                                                       : selector.select_by_address(next));
    selected.insert(selected.begin(), found.begin(), found.end());
    selectors = selectors.subspan(std::max<std::size_t>(prefixes, 1));
  }
  std::vector<MergeInput> documents;
  bool has_secret_config = false;
  for (const SelectedDocument& entry : selected) {
    const FetchedConfig& config = configs.by_address.at(entry.address);
    documents.push_back({config.format, config.content_with_markers(), entry.document_index, entry.peer_group});
    has_secret_config |= config.is_secret;
  }
  TRY(MergedKeys keys, merge_keys(documents, std::move(environment)));
  return MergedConfigs{std::move(keys), std::move(documents), std::move(selector.warnings), has_secret_config};
}

Result<FlatKeyValues> resolve_merged_placeholders(const MergedConfigs& merged, const PlaceholderResolver& resolve) {
  return resolve(merged.with_literals_escaped());
}

}  // namespace cc::agent
