#include "server/service/configs/property_sources.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/compile.h>
#include <fmt/format.h>

#include "base/text/text.h"
#include "server/service/authorization.h"
#include "server/service/configs/config_lookup.h"
#include "server/service/configs/errors.h"
#include "server/service/response_work.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

constexpr std::size_t kMaxNames = 100;         // maximum number of applications, profiles and configs in one request
constexpr std::size_t kMaxCombinations = 250;  // of these names; each is looked up in all formats
constexpr std::size_t kMaxQuickCombinations = 32;  // more than applications use; less than a millisecond

std::size_t combinations_of(const SourcesRequest& request) {
  return request.applications.size() * request.profiles.size() * request.configs.size();
}

// "" if there is none, or if the caller may not read it.
std::string_view readable_shared_application(const Context& context, const Call& call, std::string_view environment) {
  const std::string& shared = context.directory->policy().shared_application;
  return !shared.empty() && call.caller->may(Permission::read, environment, shared) ? std::string_view(shared) : "";
}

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
  if (!readable_shared_application(context, call, request.environment).empty()) query.shared = folders_of(shared);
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

bool has_placeholders(const PropertySource& source) {
  return std::ranges::any_of(source.document->keys, [](const FlatKey& one) { return one.value.contains("${"); });
}

SelectedSources sources_of_selection(const Context& context, SourceSelection selection, const LoadedConfigs& loaded) {
  SelectedSources found;
  for (SelectedDocument& one : selection.documents) {
    const FlatConfigPtr& config = loaded.at(one.config);
    const bool is_next_document = !found.sources.empty() && found.sources.back().config == config;
    found.key.add_source(is_next_document ? nullptr : config->release.get()).add(std::to_string(one.number));
    found.sources.push_back({.config = config, .document = one.document, .name = source_name(one)});
  }
  std::erase_if(selection.configs,
                [&](const ConfigPlace& place) { return context.view.look_up(place.key) == nullptr; });
  found.configs = std::move(selection.configs);
  for (const ConfigPlace& place : found.configs)
    found.key.add(place.key).add_version(place.end);
  for (const auto& [key, config] : loaded)
    found.bytes += config->bytes;
  found.has_placeholders = found.bytes < kLargeResponse && std::ranges::any_of(found.sources, has_placeholders);
  return found;
}

Task<Result<FlatConfigPtr>> load_for_client(Context& context, const Call& call, ReleasePtr found) {
  CO_TRY(ReleasePtr release, reveal(context, call, std::move(found)));
  co_return co_await context.flat.get(context, call, std::move(release));
}

using LoadConfig = Task<Result<FlatConfigPtr>> (*)(Context&, const Call&, ReleasePtr);

// A config can name further ones, and parsing may need a worker. So the selection is repeated until it asks for no
// config that is not loaded.
Task<Result<SelectedSources>> select_and_load(Context& context, const Call& call, const SourcesRequest& request,
                                              LoadConfig load) {
  const SourceQuery query = source_query_of(context, call, request);
  LoadedConfigs loaded;
  std::map<std::string, ReleasePtr> by_caller;
  const FlatDocuments not_loaded;
  for (;;) {
    std::map<std::string, ReleasePtr> missing;
    const FindDocuments find = [&](const std::string& key) -> const FlatDocuments* {
      if (const auto known = loaded.find(key); known != loaded.end()) return &known->second->documents;
      const view::PackedRelease* const published = context.view.look_up(key);
      if (published == nullptr) return nullptr;
      ReleasePtr release = find_source_release(context, call, key);
      if (published->gray() != nullptr || published->secret() || published->has_values())
        by_caller[key] = with_values_for(*call.caller, release);
      if (!release) return nullptr;
      missing.emplace(key, std::move(release));
      return &not_loaded;
    };
    std::optional<Result<SelectedSources>> selected;  // nothing while configs are missing
    CO_TRYV(co_await run_short_work(context, call, [&] {
      auto selection = select_sources(query, find);
      if (!missing.empty()) return;
      if (selection) {
        selected.emplace(sources_of_selection(context, *std::move(selection), loaded));
      } else {
        selected.emplace(fail(std::move(selection).error()));
      }
    }));
    if (selected) {
      if (*selected) (*selected)->by_caller.assign(by_caller.begin(), by_caller.end());
      co_return *std::move(selected);
    }
    for (auto& [key, found] : missing) {
      CO_TRY(FlatConfigPtr config, co_await load(context, call, std::move(found)));
      loaded.emplace(key, std::move(config));
    }
  }
}

AnswerKey name_of_selection(const SourcesRequest& request, std::string_view shared) {
  AnswerKey name(request.environment);
  name.add(request.cluster).add(shared);
  for (const auto* names : {&request.applications, &request.profiles, &request.configs}) {
    name.add(std::to_string(names->size()));
    for (const std::string& each : *names)
      name.add(each);
  }
  return name;
}

std::uint64_t changes_of_sources(const view::View& view, const SourcesRequest& request, std::string_view shared) {
  const auto changes_of = [&](std::string_view application) {
    return view.changes_below(fmt::format(FMT_COMPILE("{}/{}/"), request.environment, application));
  };
  std::uint64_t changes = shared.empty() ? 0 : changes_of(shared);
  for (const std::string& application : request.applications)
    changes += changes_of(application);
  return changes;
}

ReleasePtr source_for_caller(const Context& context, const Call& call, std::string_view key) {
  return with_values_for(*call.caller, find_source_release(context, call, key));
}

bool fits_caller(const Context& context, const Call& call, const SelectedSources& selected) {
  return std::ranges::all_of(selected.by_caller, [&](const auto& used) {
    return view::same(source_for_caller(context, call, used.first), used.second);
  });
}

std::size_t bytes_kept_by(const SelectedSources& selected) {
  // The names in `sources` and `configs` are also in the key.
  return selected.bytes + 2 * selected.key.bytes() +
         selected.sources.size() * (sizeof(PropertySource) + Limits{}.key()) +
         (selected.configs.size() + selected.by_caller.size()) * kResponseBytesPerItem;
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

bool is_slow_to_select(Context& context, const Call& call, const SourcesRequest& request) {
  if (combinations_of(request) > kMaxQuickCombinations) return true;
  if (!context.thread_time.is_used_up(context.clock, call.owner())) return false;
  const std::string_view shared = readable_shared_application(context, call, request.environment);
  return !context.selected_sources.find(name_of_selection(request, shared).name(),
                                        changes_of_sources(context.view, request, shared));
}

Result<> authorize_sources(Context& context, const Call& call, const SourcesRequest& request) {
  if (request.applications.empty() || request.profiles.empty() || request.configs.empty() ||
      request.applications.size() + request.profiles.size() + request.configs.size() > kMaxNames) {
    return fail(errors::MergeNamesOutOfRange{.limit = kMaxNames});
  }
  const std::size_t combinations = combinations_of(request);
  if (combinations > kMaxCombinations) {
    return fail(errors::MergeTooManyCombinations{.count = combinations, .limit = kMaxCombinations});
  }
  TRYV(check_name(request.environment, "environment", context.limits.name));
  for (const std::string& application : request.applications) {
    TRYV(check_name(application, "application", context.limits.name));
    if (call.caller->may(Permission::read, request.environment, application)) continue;
    TRYV(authorize(context, call, Permission::read, AuditAction::config_read, request.environment + "/" + application,
                   request.environment, application));
  }
  return {};
}

Task<Result<SelectedSourcesPtr>> find_sources(Context& context, const Call& call, const SourcesRequest& request) {
  const std::string_view shared = readable_shared_application(context, call, request.environment);
  const std::uint64_t changes = changes_of_sources(context.view, request, shared);
  AnswerKey name = name_of_selection(request, shared);
  SelectedSourcesPtr selected = context.selected_sources.find(name.name(), changes);
  // Callers who get other releases than the first one have a selection of their own, which may have other imports.
  while (selected && !fits_caller(context, call, *selected)) {
    for (const auto& [key, used] : selected->by_caller)
      name.add_source(source_for_caller(context, call, key).get());
    selected = context.selected_sources.find(name.name(), changes);
  }
  if (selected) {
    for (const auto& [key, used] : selected->by_caller)
      CO_TRYV(reveal(context, call, find_source_release(context, call, key)));
  } else {
    CO_TRY(SelectedSources made, co_await select_and_load(context, call, request, load_for_client));
    selected = std::make_shared<const SelectedSources>(std::move(made));
    context.selected_sources.put(name.name(), changes, selected, bytes_kept_by(*selected));
  }
  if (!selected->sources.empty()) context.reads->add(request.environment);
  co_return selected;
}

Task<Result<FlatConfigPtr>> inspect_config(Context& context, const Call& call, ReleasePtr release) {
  ReleasePtr shown = as_secret_as_now(context, release);
  if (shown->secret) {
    CO_TRY(shown, show(context, call, std::move(shown)));
  }
  if (!is_masked(*shown)) co_return co_await context.flat.get(context, call, std::move(release), Work::parse);
  co_return std::make_shared<const FlatConfig>(FlatConfig{.release = std::move(shown), .documents = FlatDocuments(1)});
}

Task<Result<PropertySources>> inspect_sources(Context& context, const Call& call, const SourcesRequest& request) {
  CO_TRY(SelectedSources selected, co_await select_and_load(context, call, request, inspect_config));
  co_return std::move(selected.sources);
}

std::uint64_t bytes_to_merge(const SelectedSources& selected, bool resolves) {
  // A few placeholders that refer to each other can expand to megabytes.
  return resolves && selected.has_placeholders ? kLargeResponse : selected.bytes;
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
