#include "server/service/configs/property_sources.h"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/compile.h>
#include <fmt/format.h>

#include "base/check.h"
#include "base/text/text.h"
#include "documents/keys/env_keys.h"
#include "documents/keys/nested_keys.h"
#include "server/service/authorization.h"
#include "server/service/configs/config_lookup.h"
#include "server/service/configs/errors.h"
#include "server/service/errors.h"
#include "server/service/on_worker.h"
#include "server/service/response_work.h"
#include "server/service/secrets/open_secrets.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {

// What is the same for all instances of an application in one cluster.
struct ApplicationConfigs {
  OwnConfigs without_gray;
  std::vector<std::string> with_gray;  // keys: what an instance gets of these depends on the instance
};

namespace {

constexpr std::size_t kMaxNames = 100;         // maximum number of applications, profiles and configs in one request
constexpr std::size_t kMaxCombinations = 250;  // of these names; each is looked up in all formats
constexpr std::size_t kMaxQuickCombinations = 32;  // more than applications use; less than a millisecond
constexpr std::size_t kMaxQuickSteps = 100'000;    // of one selection on this thread: about 0.5 ms

constexpr std::size_t kNamesLikeStem = 5;  // a whole name is looked up in one format

std::size_t combinations_of(const SourcesRequest& request) {
  return request.applications.size() * request.profiles.size() *
         (request.configs.size() + request.names.size() / kNamesLikeStem);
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
  SourceQuery query{.profiles = request.profiles, .configs = request.configs, .names = request.names};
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

SelectedSources sources_of_selection(SourceSelection selection, const LoadedConfigs& loaded,
                                     const std::function<bool(const std::string&)>& exists) {
  SelectedSources found;
  for (SelectedDocument& one : selection.documents) {
    const FlatConfigPtr& config = loaded.at(one.config);
    const bool is_next_document = !found.sources.empty() && found.sources.back().config == config;
    found.key.add_source(is_next_document ? nullptr : config->release.get()).add(std::to_string(one.number));
    found.sources.push_back({.config = config, .document = one.document, .name = source_name(one)});
  }
  std::erase_if(selection.configs, [&](const ConfigPlace& place) { return !exists(place.key); });
  found.configs = std::move(selection.configs);
  for (const ConfigPlace& place : found.configs) {
    found.key.add(place.key).add_version(place.end);
    if (const auto config = loaded.find(place.key); config != loaded.end())
      found.releases.push_back(config->second->release);
  }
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

// One search for the sources of a request. A config can name further ones, and parsing may need a worker. So the
// selection is repeated until it asks for no config that is not loaded.
//
// A worker may not use the view. There the selection takes an unknown config as absent and notes its key; it is also
// repeated if one of these exists.
class SourceSearch {
 public:
  SourceSearch(Context& context, const Call& call, const SourcesRequest& request, LoadConfig load)
      : context_(context), call_(call), query_(source_query_of(context, call, request)), load_(load) {}

  // Null if that needs more than kMaxQuickSteps.
  Task<Result<SelectedSourcesPtr>> run_here() {
    const MayGoOn is_quick = [](std::size_t steps) { return steps <= kMaxQuickSteps; };
    const auto in_view = [this](const std::string& key) { return look_up(key); };
    const auto exists = [this](const std::string& key) { return context_.view.look_up(key) != nullptr; };
    for (;;) {
      CO_TRYV(co_await run_short_work(context_, call_, [&] { select(is_quick, in_view, exists); }));
      if (!selected_) co_return SelectedSourcesPtr();
      if (missing_.empty()) co_return *std::move(selected_);
      CO_TRYV(co_await load_missing());
    }
  }

  // In `turn` for an application; null for a person.
  Task<Result<SelectedSourcesPtr>> run_on_workers(ResponseTurn* turn) {
    const auto noted = [this](const std::string& key) {
      const auto [at, is_new] = noted_.try_emplace(key);
      if (is_new) unknown_.push_back(&*at);
      return at->second;
    };
    const auto exists = [&](const std::string& key) { return loaded_.contains(key) || noted(key).exists; };
    const auto job = [&](const Deadline& end) { select([&](std::size_t) { return !end.passed(); }, noted, exists); };
    const Deadline until(context_.clock, call_.deadline);
    for (;;) {
      auto running =
          turn != nullptr ? turn->run([&] { job(until); }) : run_on_worker(context_, call_, Work::parse, job);
      CO_TRYV(co_await std::move(running));
      if (!selected_) co_return fail(errors::SourceSelectionTimeout{});
      CO_TRY(const bool has_found_more, co_await look_up_unknown());
      if (has_found_more) continue;
      if (missing_.empty()) co_return *std::move(selected_);
      CO_TRYV(co_await load_missing());
    }
  }

 private:
  struct InView {
    bool exists = false, differs_by_caller = false;
    ReleasePtr release{};  // see find_source_release()
  };

  InView look_up(const std::string& key) const {
    const view::PackedRelease* const published = context_.view.look_up(key);
    if (published == nullptr) return {};
    return {.exists = true,
            .differs_by_caller = published->gray() != nullptr || published->secret() || published->has_values(),
            .release = find_source_release(context_, call_, key)};
  }

  // Sets missing_ and selected_.
  void select(const MayGoOn& may_go_on, const std::function<InView(const std::string&)>& in_view,
              const std::function<bool(const std::string&)>& exists) {
    const FlatDocuments not_loaded;
    std::map<std::string, ReleasePtr> by_caller;
    missing_.clear();
    selected_.reset();
    const FindDocuments find = [&](const std::string& key) -> const FlatDocuments* {
      if (const auto known = loaded_.find(key); known != loaded_.end()) return &known->second->documents;
      InView found = in_view(key);
      if (!found.release) {
        if (found.differs_by_caller) by_caller.emplace(key, nullptr);
        return nullptr;
      }
      missing_.emplace(key, std::move(found));
      return &not_loaded;
    };
    auto selection = select_sources_while(may_go_on, query_, find);
    if (!selection) return;
    if (!missing_.empty()) {
      selected_.emplace();
    } else if (!*selection) {
      selected_.emplace(fail(selection->error()));
    } else {
      SelectedSources sources = sources_of_selection(**std::move(selection), loaded_, exists);
      by_caller.insert(loaded_by_caller_.begin(), loaded_by_caller_.end());
      sources.by_caller.assign(by_caller.begin(), by_caller.end());
      selected_.emplace(std::make_shared<const SelectedSources>(std::move(sources)));
    }
  }

  // Returns whether one of them exists.
  Task<Result<bool>> look_up_unknown() {
    constexpr int kKeysInOneTurn = 256;
    bool exists = false;
    const auto look_up_some = [&] {
      for (int i = 0; i < kKeysInOneTurn && !unknown_.empty(); ++i, unknown_.pop_back()) {
        auto& [key, found] = *unknown_.back();
        found = look_up(key);
        exists = exists || found.exists;
      }
    };
    while (!unknown_.empty())
      CO_TRYV(co_await run_short_work(context_, call_, look_up_some));
    co_return exists;
  }

  Task<Result<>> load_missing() {
    for (const auto& [key, found] : missing_) {
      if (found.differs_by_caller) loaded_by_caller_[key] = with_values_for(*call_.caller, found.release);
      CO_TRY(FlatConfigPtr config, co_await load_(context_, call_, found.release));
      loaded_.emplace(key, std::move(config));
    }
    co_return Result<>{};
  }

  Context& context_;
  const Call& call_;
  const SourceQuery query_;
  const LoadConfig load_;
  LoadedConfigs loaded_;
  std::map<std::string, ReleasePtr> loaded_by_caller_;
  std::map<std::string, InView> missing_;                       // those that the last selection has lacked
  std::optional<Result<SelectedSourcesPtr>> selected_;          // nothing if it gave up; null while configs are missing
  std::map<std::string, InView> noted_;                         // all that workers have asked for
  std::vector<std::pair<const std::string, InView>*> unknown_;  // those of noted_ that were not looked up yet
};

AnswerKey name_of_selection(const SourcesRequest& request, std::string_view shared) {
  AnswerKey name(request.environment);
  name.add(request.cluster).add(shared);
  for (const auto* names : {&request.applications, &request.profiles, &request.configs, &request.names}) {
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

void add_own_config(OwnConfigs& own, const view::PackedRelease& config, const InstanceIdentity& instance,
                    bool has_keys) {
  constexpr std::size_t kMaxOwnNames = 4 * kMaxNames;  // with the variants of profiles and clusters
  own.changed = std::max(own.changed, view::revision_for(config, instance));
  if (!has_keys) return;
  own.is_complete = own.is_complete && own.names.size() < kMaxOwnNames;
  if (own.names.size() < kMaxOwnNames) own.names.emplace_back(parts_of(config.key()).name);
}

// Lists the folders once after each change, since all instances of an application ask. `prefix`: "prod/shop/".
std::shared_ptr<const ApplicationConfigs> find_application_configs(Context& context, const Call& call,
                                                                   const std::string& prefix,
                                                                   std::string_view cluster) {
  constexpr std::size_t kMaxInFolder = 2000;  // with deleted configs: about 0.1 ms
  AnswerKey name(prefix);
  name.add(cluster);
  const std::uint64_t changes = context.view.changes_below(prefix);
  if (auto known = context.application_configs.find(name.name(), changes)) return known;

  auto found = std::make_shared<ApplicationConfigs>();
  std::size_t bytes = 0;
  for (const std::string& each : clusters_to_search(std::array{cluster})) {
    const auto listed = context.view.list(prefix + each + '/', "", kMaxInFolder, view::Tombstones::include);
    if (listed.size() == kMaxInFolder) found->without_gray.is_complete = false;
    for (const view::PackedPtr& config : listed) {
      const bool has_keys = !config->deleted() && has_flat_keys(config->format());
      if (config->gray() != nullptr) {
        found->with_gray.emplace_back(config->key());
      } else {
        add_own_config(found->without_gray, *config, call.instance, has_keys);
      }
      if (has_keys || config->gray() != nullptr) bytes += sizeof(std::string) + config->key().size();
    }
  }
  context.application_configs.put(name.name(), changes, found, bytes, call.owner());
  return found;
}

}  // namespace

std::string_view readable_shared_application(const Context& context, const Call& call, std::string_view environment) {
  const std::string& shared = context.directory->policy().shared_application;
  return !shared.empty() && call.caller->may(Permission::read, environment, shared) ? std::string_view(shared) : "";
}

std::uint64_t changes_of_sources(const Context& context, const Call& call, const SourcesRequest& request) {
  return changes_of_sources(context.view, request, readable_shared_application(context, call, request.environment));
}

OwnConfigs own_configs(Context& context, const Call& call, const SourcesRequest& request) {
  const std::string& application = request.applications.back();
  if (request.profiles.size() > kMaxNames || !call.caller->may(Permission::read, request.environment, application))
    return {};
  const auto configs = find_application_configs(
      context, call, fmt::format(FMT_COMPILE("{}/{}/"), request.environment, application), request.cluster);
  OwnConfigs own = configs->without_gray;
  for (const std::string& key : configs->with_gray) {
    const view::PackedRelease* const config = context.view.look_up(key);
    CHECK(config != nullptr);
    add_own_config(own, *config, call.instance, find_source_release(context, call, key) != nullptr);
  }
  return own;
}

std::vector<std::string> names_of_all(const OwnConfigs& own, const SourcesRequest& request) {
  return names_to_merge(own.names, request.profiles == kNoProfile ? std::vector<std::string>() : request.profiles);
}

std::vector<std::string> choose_configs(Context& context, const Call& call, const std::optional<std::string>& list,
                                        SourcesRequest& request) {
  const OwnConfigs own = own_configs(context, call, request);
  if (list) {
    request.configs = source_names_in(*list);
    const auto exists = [&](const std::string& name) { return std::ranges::count(own.names, name) != 0; };
    if (request.configs.size() <= kMaxNames && std::ranges::all_of(request.configs, exists))
      request.names = std::exchange(request.configs, {});
    return {};
  }
  // Callers without a login do not learn the names of secret configs.
  if (call.caller->kind == identity::Caller::Kind::anonymous) return {};
  std::vector<std::string> others = names_of_all(own, request);
  if (own.is_complete && others.size() <= kMaxNames && std::ranges::none_of(own.names, is_main_config)) {
    request.names = std::move(others);
    return {};
  }
  others.resize(std::min(others.size(), kMaxNames));
  return others;
}

std::vector<std::string> without_sources(std::vector<std::string> names, const PropertySources& sources) {
  for (const PropertySource& source : sources)
    std::erase(names, source.config->release->key.name);
  return names;
}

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
  if (request.applications.empty() || request.profiles.empty() || (request.configs.empty() && request.names.empty()) ||
      request.names.size() > kMaxNames ||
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
  SelectedSourcesPtr selected;
  // For a slow search. All instances of an application may ask at once: those that have waited find it in the cache.
  std::optional<ResponseTurn> turn;
  while (!selected) {
    const std::string_view shared = readable_shared_application(context, call, request.environment);
    const std::uint64_t changes = changes_of_sources(context.view, request, shared);
    AnswerKey name = name_of_selection(request, shared);
    selected = context.selected_sources.find(name.name(), changes);
    // Callers who get other releases than the first one have a selection of their own, which may have other imports.
    while (selected && !fits_caller(context, call, *selected)) {
      for (const auto& [key, used] : selected->by_caller)
        name.add_source(source_for_caller(context, call, key).get());
      selected = context.selected_sources.find(name.name(), changes);
    }
    if (selected) {
      for (const auto& [key, used] : selected->by_caller)
        CO_TRYV(reveal(context, call, find_source_release(context, call, key)));
      break;
    }
    SourceSearch search(context, call, request, load_for_client);
    auto searching = turn ? search.run_on_workers(&*turn) : search.run_here();
    CO_TRY(selected, co_await std::move(searching));
    if (selected) {
      context.selected_sources.put(name.name(), changes, selected, bytes_kept_by(*selected), call.owner());
    } else {
      CO_TRYV(co_await turn.emplace(context, call.owner(), context.selection_queues).wait(call.deadline));
    }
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
  SourceSearch search(context, call, request, inspect_config);
  CO_TRY(SelectedSourcesPtr selected, co_await search.run_here());
  if (!selected) {
    CO_TRY(selected, co_await search.run_on_workers(nullptr));
  }
  co_return selected->sources;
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

Result<FlatKeys> resolved_keys(const PropertySources& sources, const FlatKeys& keys) {
  std::vector<DocumentOfFormat> documents;
  for (const PropertySource& source : sources)
    documents.push_back({source.config->release->format, source.document});
  return resolve_placeholders(with_escaped_placeholders(keys, keys_from_env(documents)));
}

std::vector<DocumentText> document_texts(const Call& call, const PropertySources& sources) {
  std::vector<DocumentText> texts;
  for (const PropertySource& source : sources) {
    texts.push_back({.format = source.config->release->format,
                     .content = open_content(call, *source.config->release),
                     .number = static_cast<std::size_t>(source.document - source.config->documents.data())});
  }
  return texts;
}

bool has_secrets(const PropertySources& sources) {
  return std::ranges::any_of(sources, [](const PropertySource& source) {
    return source.config->release->secret || source.config->release->shows_values;
  });
}

Revision revision_of(const PropertySources& sources) {
  Revision newest = 0;
  for (const PropertySource& source : sources)
    newest = std::max(newest, source.config->release->revision);
  return newest;
}

}  // namespace cc::service
