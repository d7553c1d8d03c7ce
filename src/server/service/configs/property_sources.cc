#include "server/service/configs/property_sources.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/service/authorization.h"
#include "server/service/configs/config_lookup.h"
#include "server/service/configs/errors.h"
#include "server/service/response_work.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

constexpr std::size_t kMostNames = 100;         // maximum number of applications, profiles and configs in one request
constexpr std::size_t kMostCombinations = 250;  // of these names; each is looked up in all formats

// With the shared application, if the caller may read it.
SourceQuery source_query_of(const Context& context, const Call& call, const SourcesRequest& request) {
  const std::array<std::string_view, 1> cluster_asked{request.cluster};
  const std::vector<std::string> clusters = clusters_to_search(cluster_asked);
  const auto folders_of = [&](const std::string& application) {
    ConfigFolders folders;
    for (const std::string& cluster : clusters)
      folders.push_back(fmt::format("{}/{}/{}/", request.environment, application, cluster));
    return folders;
  };
  SourceQuery query{.profiles = request.profiles, .configs = request.configs};
  const std::string& shared = context.directory->policy().shared_application;
  if (!shared.empty() && call.caller->may(Permission::read, request.environment, shared))
    query.shared = folders_of(shared);
  for (const std::string& application : request.applications) {
    if (application != shared) query.applications.push_back(folders_of(application));
  }
  return query;
}

// The release that the calling instance gets; null if there is none, or if it has no keys.
ReleasePtr find_source_release(const Context& context, const Call& call, std::string_view key) {
  const KeyParts parts = parts_of(key);
  ReleasePtr release =
      find_config(context.view, parts.environment, parts.application, parts.cluster, parts.name, call.instance);
  return release && has_flat_keys(release->format) ? release : nullptr;
}

using LoadedConfigs = std::map<std::string, FlatConfigPtr, std::less<>>;

SourcesAndConfigs sources_of_selection(const Context& context, SourceSelection selection, const LoadedConfigs& loaded) {
  SourcesAndConfigs found;
  for (SelectedDocument& one : selection.documents) {
    found.sources.push_back({.config = loaded.at(one.config), .document = one.document, .name = source_name(one)});
  }
  std::erase_if(selection.configs,
                [&](const ConfigPlace& place) { return context.view.look_up(place.key) == nullptr; });
  found.configs = std::move(selection.configs);
  return found;
}

}  // namespace

std::vector<std::string> source_names_in(std::string_view list) {
  std::set<std::string_view> known;
  std::vector<std::string> names;
  for (const std::string_view each : split(list, ',')) {
    const std::string_view name = trim(each);
    if (!name.empty() && known.insert(name).second) names.emplace_back(name);
  }
  return names;
}

Result<> authorise_sources(Context& context, const Call& call, const SourcesRequest& request) {
  if (request.applications.empty() || request.profiles.empty() || request.configs.empty() ||
      request.applications.size() + request.profiles.size() + request.configs.size() > kMostNames) {
    return fail(errors::MergeNamesOutOfRange{.limit = kMostNames});
  }
  const std::size_t combinations = request.applications.size() * request.profiles.size() * request.configs.size();
  if (combinations > kMostCombinations) {
    return fail(errors::MergeTooManyCombinations{.count = combinations, .limit = kMostCombinations});
  }
  TRYV(check_name(request.environment, "environment", context.limits.name));
  for (const std::string& application : request.applications) {
    TRYV(check_name(application, "application", context.limits.name));
    TRYV(authorise(context, call, Permission::read, "config.read", request.environment + "/" + application,
                   request.environment, application));
  }
  return {};
}

// A config can name further ones, and parsing may need a worker. So the selection is repeated until it asks for no
// config that is not loaded.
Task<Result<SourcesAndConfigs>> find_sources_and_configs(Context& context, const Call& call,
                                                         const SourcesRequest& request) {
  const SourceQuery query = source_query_of(context, call, request);
  LoadedConfigs loaded;
  const FlatDocuments not_loaded;
  for (;;) {
    std::map<std::string, ReleasePtr> missing;
    auto selection = select_sources(query, [&](const std::string& key) -> const FlatDocuments* {
      if (const auto known = loaded.find(key); known != loaded.end()) return &known->second->documents;
      ReleasePtr release = find_source_release(context, call, key);
      if (!release) return nullptr;
      missing.emplace(key, std::move(release));
      return &not_loaded;
    });
    if (missing.empty()) {
      if (!selection) co_return fail(std::move(selection).error());
      if (!selection->documents.empty()) context.reads->add(request.environment);
      co_return sources_of_selection(context, *std::move(selection), loaded);
    }
    for (auto& [key, found] : missing) {
      CO_TRY(const ReleasePtr release, reveal(context, call, std::move(found)));
      context.gray_reads.note(context.log, context.clock, *release);
      CO_TRY(FlatConfigPtr config, co_await context.flat.get(context, call, release));
      loaded.emplace(key, std::move(config));
    }
  }
}

Task<Result<PropertySources>> find_sources(Context& context, const Call& call, const SourcesRequest& request) {
  CO_TRY(SourcesAndConfigs found, co_await find_sources_and_configs(context, call, request));
  co_return std::move(found.sources);
}

std::uint64_t bytes_to_merge(const PropertySources& sources, bool resolves) {
  std::uint64_t bytes = 0;
  const FlatConfig* counted = nullptr;  // the documents of a config follow each other
  for (const PropertySource& source : sources) {
    if (source.config.get() != counted) bytes += source.config->bytes;
    counted = source.config.get();
  }
  if (!resolves || bytes >= kLargeResponse) return bytes;
  // A few placeholders that refer to each other can expand to megabytes.
  for (const PropertySource& source : sources) {
    for (const FlatKey& one : source.document->keys) {
      if (one.value.contains("${")) return kLargeResponse;
    }
  }
  return bytes;
}

FlatKeys merged_keys(std::span<const PropertySource> sources) {
  std::vector<const FlatDocument*> documents;
  documents.reserve(sources.size());
  for (const PropertySource& source : sources)
    documents.push_back(source.document);
  return merge_documents(documents);
}

Revision revision_of(const PropertySources& sources) {
  Revision newest = 0;
  for (const PropertySource& source : sources)
    newest = std::max(newest, source.config->release->revision);
  return newest;
}

}  // namespace cc::service
