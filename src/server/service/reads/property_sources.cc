#include "server/service/reads/property_sources.h"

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
#include "base/text/lower_case.h"
#include "base/text/text.h"
#include "server/service/authorization.h"
#include "server/service/configs/errors.h"
#include "server/service/errors.h"
#include "server/service/reads/config_lookup.h"
#include "server/service/response_queue.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/secret_access.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/encryption/inline_values.h"

namespace cc::service {

// What is the same for all instances of an application in one cluster.
struct ApplicationConfigs {
  ConfigNameList without_overlay;
  std::vector<std::string> with_overlay;  // addresses whose content depends on the instance
};

namespace {

constexpr std::size_t kMaxNames = 100;         // maximum number of applications, profiles and configs in one request
constexpr std::size_t kMaxCombinations = 250;  // of these names; each is looked up in all formats
constexpr std::size_t kMaxQuickCombinations = 32;  // more than applications use; less than a millisecond
constexpr std::size_t kMaxQuickSteps = 100'000;    // of one selection on this thread: about 0.5 ms

constexpr std::size_t kNamesPerStem = 5;  // a whole name is looked up in one format

std::size_t count_combinations(const PropertySourcesRequest& request) {
  if (request.named_configs) return request.profiles.size() + request.named_configs->names.size() / kNamesPerStem;
  return request.applications.size() * request.profiles.size() * request.config_base_names.size();
}

// With the shared application, if the caller may read it.
PropertySourceQuery make_source_query(const ServiceContext& services, const RequestContext& ctx,
                                      const PropertySourcesRequest& request) {
  const std::array<std::string_view, 1> requested_cluster{request.cluster};
  const std::vector<std::string> clusters = cluster_search_order(requested_cluster);
  const auto list_directories = [&](const std::string& application) {
    ConfigAddressPrefixes directories;
    for (const std::string& cluster : clusters)
      directories.push_back(fmt::format("{}/{}/{}/", request.environment, application, cluster));
    return directories;
  };
  PropertySourceQuery query{.profiles = request.profiles,
                            .config_base_names = request.config_base_names,
                            .named_configs = request.named_configs};
  if (query.named_configs) query.named_configs->environment = request.environment;
  const std::string& shared = services.user_directory->auth_policy().shared_application;
  if (!readable_shared_application(services, ctx, request.environment).empty())
    query.shared_prefixes = list_directories(shared);
  for (const std::string& application : request.applications) {
    if (application != shared) query.application_prefixes.push_back(list_directories(application));
  }
  return query;
}

// Returns `release` if it has keys, and otherwise null.
ReleasePtr keep_if_source(ReleasePtr release) {
  return release && !release->deleted && can_flatten(release->format) ? std::move(release) : nullptr;
}

// The releases and tombstones that a query can select, as of one revision. They are immutable, so any thread can search
// them for as long as parsing takes, while the view moves on.
class PinnedReleases {
 public:
  PinnedReleases(const view::ConfigView& view, const PropertySourceQuery& query) {
    const auto pin = [&](const ConfigAddressPrefixes& prefixes) {
      for (const std::string& prefix : prefixes) {
        const auto [entry, is_new] = by_directory_.try_emplace(std::string(directory_of(prefix)));
        if (is_new) entry->second = view.list_by_prefix(entry->first, "", SIZE_MAX, view::TombstonePolicy::include);
      }
    };
    pin(query.shared_prefixes);
    std::ranges::for_each(query.application_prefixes, pin);
  }

  // Returns null if there is no such config.
  const view::PackedRelease* find(std::string_view address) const {
    const auto directory = by_directory_.find(directory_of(address));
    if (directory == by_directory_.end()) return nullptr;
    const auto found = std::ranges::lower_bound(directory->second, address, {}, &view::PackedRelease::address);
    return found != directory->second.end() && (*found)->address() == address ? found->get() : nullptr;
  }

  // Like ConfigView::find().
  ReleasePtr find(std::string_view address, const InstanceIdentity& instance) const {
    const view::PackedRelease* const packed = find(address);
    return packed == nullptr ? nullptr : view::select_release(packed->unpack(), instance);
  }

  // Returns the releases and tombstones in `prefixes`.
  std::vector<const view::PackedRelease*> list(const ConfigAddressPrefixes& prefixes) const {
    std::vector<const view::PackedRelease*> releases;
    for (const std::string& prefix : prefixes) {
      for (const view::PackedReleasePtr& release : by_directory_.find(directory_of(prefix))->second)
        releases.push_back(release.get());
    }
    return releases;
  }

 private:
  // Returns the part up to the third slash, such as "prod/shop/default/".
  static std::string_view directory_of(std::string_view address) {
    return address.substr(0, address.size() - split_config_address(address).name.size());
  }

  std::map<std::string, std::vector<view::PackedReleasePtr>, std::less<>> by_directory_;  // each sorted by address
};

// Lists the names that may be overlays. They are the same for all instances, whatever changes are in progress.
void add_optional_names(const PinnedReleases& pinned, PropertySourceQuery& query) {
  const auto add = [&](const ConfigAddressPrefixes& prefixes) {
    for (const view::PackedRelease* const release : pinned.list(prefixes)) {
      if (release->overlay() != nullptr || release->is_deleted() || can_flatten(release->format()))
        query.named_configs->optional_names.emplace_back(split_config_address(release->address()).name);
    }
  };
  add(query.shared_prefixes);
  std::ranges::for_each(query.application_prefixes, add);
}

// Spring's configs are searched for by their names, in which only the extension can have another case.
void add_names_in_capitals(const PinnedReleases& pinned, PropertySourceQuery& query) {
  const auto add = [&](const ConfigAddressPrefixes& prefixes) {
    for (const view::PackedRelease* const release : pinned.list(prefixes)) {
      const std::string_view extension = release->address().substr(release->address().rfind('.') + 1);
      if (std::ranges::any_of(extension, [](char c) { return c != to_ascii_lower(c); }))
        query.other_names.emplace_back(split_config_address(release->address()).name);
    }
  };
  add(query.shared_prefixes);
  std::ranges::for_each(query.application_prefixes, add);
}

std::vector<std::string> list_left_out_names(const PropertySourceSelection& selection, const PinnedReleases& pinned,
                                             const PropertySourceQuery& query) {
  if (!query.named_configs || query.named_configs->is_explicit) return {};
  std::set<std::string_view> names;
  // Spring's users expect that other stages are left out.
  for (const LeftOutConfig& config : selection.left_out) {
    if (!config.is_for_other_stage() || !is_spring_application_config(config.name)) names.insert(config.name);
  }
  if (!selection.declaration && std::ranges::count(query.named_configs->names, MergeDeclaration::kConfigName) != 0)
    names.insert(MergeDeclaration::kConfigName);
  for (const view::PackedRelease* const release :
       pinned.list(query.application_prefixes.empty() ? query.shared_prefixes : query.application_prefixes.back())) {
    const std::string_view name = split_config_address(release->address()).name;
    if (!release->is_deleted() && is_stored_as_text(name, release->format())) names.insert(name);
  }
  std::vector<std::string> listed(names.begin(), names.end());
  listed.resize(std::min(listed.size(), kMaxNames));
  return listed;
}

using LoadedConfigs = std::map<std::string, FlatConfigPtr, std::less<>>;

bool has_placeholders(const PropertySource& source) {
  return std::ranges::any_of(source.document->keys,
                             [](const FlatKeyValue& entry) { return entry.value.contains("${"); });
}

ResolvedPropertySources to_selected_sources(const PropertySourceQuery& query, PropertySourceSelection selection,
                                            const LoadedConfigs& loaded, const PinnedReleases& pinned,
                                            const InstanceIdentity& instance) {
  ResolvedPropertySources found;
  for (SelectedDocument& entry : selection.documents) {
    const FlatConfigPtr& config = loaded.at(entry.address);
    const bool is_next_document = !found.sources.empty() && found.sources.back().config == config;
    found.cache_key.add_release(is_next_document ? nullptr : config->release.get())
        .add_parameter(fmt::format(FMT_COMPILE("{} {}"), entry.document_index, entry.peer_group));
    found.sources.push_back({.config = config,
                             .document = entry.document,
                             .name = format_property_source_name(entry),
                             .peer_group = entry.peer_group});
  }
  found.selection = make_merge_selection(query, selection);
  found.declaration = std::move(selection.declaration);
  found.directories = query.shared_prefixes;
  for (const ConfigAddressPrefixes& prefixes : query.application_prefixes)
    found.directories.insert(found.directories.end(), prefixes.begin(), prefixes.end());
  std::erase_if(selection.searched_configs, [&](const SearchedConfig& position) {
    const view::PackedRelease* const release = pinned.find(position.address);
    return release == nullptr || view::effective_revision(*release, instance) == 0;
  });
  found.config_precedences = std::move(selection.searched_configs);
  for (const SearchedConfig& position : found.config_precedences) {
    found.cache_key.add_parameter(position.address).add_version(position.cumulative_document_count);
    found.searched_releases.emplace_back(pinned.find(position.address));
    if (const auto config = loaded.find(position.address); config != loaded.end())
      found.releases.push_back(config->second->release);
  }
  for (const auto& [address, config] : loaded)
    found.parsed_bytes += config->memory_bytes;
  found.has_placeholders =
      found.parsed_bytes < kLargeResponseThresholdBytes && std::ranges::any_of(found.sources, has_placeholders);
  return found;
}

Task<Result<FlatConfigPtr>> load_for_client(ServiceContext& services, const RequestContext& ctx, ReleasePtr found) {
  CO_TRY(ReleasePtr release, reveal_release(services, ctx, std::move(found), Recipient::program));
  co_return co_await services.flat_config_cache.get_or_parse(services, ctx, std::move(release));
}

Task<Result<FlatConfigPtr>> load_unless_masked(ServiceContext& services, const RequestContext& ctx, ReleasePtr found) {
  CO_TRY(ReleasePtr release, reveal_release(services, ctx, std::move(found), Recipient::person));
  if (!is_content_masked(*release))
    co_return co_await services.flat_config_cache.get_or_parse(services, ctx, std::move(release), WorkKind::parse);
  co_return std::make_shared<const FlatConfig>(
      FlatConfig{.release = std::move(release), .documents = FlatDocuments(1)});
}

using LoadConfig = Task<Result<FlatConfigPtr>> (*)(ServiceContext&, const RequestContext&, ReleasePtr);

// One search for the sources of a request, among the releases that the view has when it is constructed. A config can
// import others, and parsing may need a worker, so the selection is repeated until every config that it needs is
// loaded.
class SourceSearch {
 public:
  SourceSearch(ServiceContext& services, const RequestContext& ctx, const PropertySourcesRequest& request,
               LoadConfig load)
      : services_(services), ctx_(ctx), query_(make_source_query(services, ctx, request)), load_(load) {
    services.cpu_budget.run_and_charge(services.clock, ctx.quota_owner(), [&] {
      pinned_.emplace(services.view, query_);
      (query_.named_configs ? add_optional_names : add_names_in_capitals)(*pinned_, query_);
    });
  }

  ReleasePtr find_release(std::string_view address) const { return pinned_->find(address, ctx_.instance); }

  // Null if that needs more than kMaxQuickSteps.
  Task<Result<ResolvedPropertySourcesPtr>> run_inline() {
    const ContinuePredicate is_quick = [](std::size_t steps) { return steps <= kMaxQuickSteps; };
    for (;;) {
      CO_TRYV(co_await run_with_cpu_budget(services_, ctx_, [&] { select(is_quick); }));
      if (!selected_) co_return ResolvedPropertySourcesPtr();
      if (missing_.empty()) co_return *std::move(selected_);
      CO_TRYV(co_await load_missing());
    }
  }

  // `ticket` is set for an application's request, and null for a user's.
  Task<Result<ResolvedPropertySourcesPtr>> run_on_workers(ResponseQueueTicket* ticket) {
    const auto job = [&](const Deadline& end) { select([&](std::size_t) { return !end.is_expired(); }); };
    const Deadline deadline(services_.clock, ctx_.deadline);
    for (;;) {
      auto running = ticket != nullptr ? ticket->await_turn_and_run([&] { job(deadline); })
                                       : run_worker_job(services_, ctx_, WorkKind::parse, job);
      CO_TRYV(co_await std::move(running));
      if (!selected_) co_return fail(errors::SourceSelectionTimeout{});
      if (missing_.empty()) co_return *std::move(selected_);
      CO_TRYV(co_await load_missing());
    }
  }

 private:
  // Sets missing_ and selected_.
  void select(const ContinuePredicate& should_continue) {
    const FlatDocuments not_loaded;
    missing_.clear();
    selected_.reset();
    bool awaits_declaration = false;
    const DocumentLookup find = [&](const std::string& address) -> const FlatDocuments* {
      if (const auto cached = loaded_.find(address); cached != loaded_.end()) return &cached->second->documents;
      // A config that it leaves out must not be loaded, because that fails if it is a secret.
      if (awaits_declaration) return nullptr;
      const view::PackedRelease* const published = pinned_->find(address);
      if (published == nullptr) return nullptr;
      const bool is_caller_specific = published->overlay() != nullptr || published->is_restricted();
      if (published->overlay() == nullptr && !can_flatten(published->format())) return nullptr;
      ReleasePtr release = find_release(address);
      if (is_caller_specific) caller_specific_.emplace(address, release);
      release = keep_if_source(std::move(release));
      if (!release) return nullptr;
      awaits_declaration = release->address.name == MergeDeclaration::kConfigName;
      missing_.emplace(address, std::move(release));
      return &not_loaded;
    };
    auto selection = select_property_sources_interruptible(should_continue, query_, find);
    if (!selection) return;
    if (!missing_.empty()) {
      selected_.emplace();
    } else if (!*selection) {
      selected_.emplace(fail(selection->error()));
    } else {
      std::vector<std::string> left_out = list_left_out_names(**selection, *pinned_, query_);
      ResolvedPropertySources sources =
          to_selected_sources(query_, **std::move(selection), loaded_, *pinned_, ctx_.instance);
      for (PropertySource& source : sources.sources) {
        if (const auto found = encrypted_.find(source.config.get()); found != encrypted_.end())
          source.encrypted = found->second;
      }
      for (const auto& [config, encrypted] : encrypted_)
        sources.parsed_bytes += encrypted->release->content.size();
      sources.left_out_names = std::move(left_out);
      sources.caller_specific_releases.assign(caller_specific_.begin(), caller_specific_.end());
      selected_.emplace(std::make_shared<const ResolvedPropertySources>(std::move(sources)));
    }
  }

  Task<Result<>> load_missing() {
    for (const auto& [address, release] : missing_) {
      CO_TRY(FlatConfigPtr config, co_await load_(services_, ctx_, release));
      if (config->release->is_revealed) encrypted_[config.get()] = make_encrypted_source(*keyring_, ctx_, release);
      loaded_.emplace(address, std::move(config));
    }
    co_return Result<>{};
  }

  ServiceContext& services_;
  const RequestContext& ctx_;
  PropertySourceQuery query_;
  const LoadConfig load_;
  const encryption::KeyringPtr keyring_ = services_.keyring;  // that of the pinned releases
  std::optional<PinnedReleases> pinned_;                      // always set
  LoadedConfigs loaded_;
  std::map<const FlatConfig*, EncryptedSourcePtr> encrypted_;
  std::map<std::string, ReleasePtr> caller_specific_;           // see ResolvedPropertySources
  std::map<std::string, ReleasePtr> missing_;                   // those that the last selection has lacked
  std::optional<Result<ResolvedPropertySourcesPtr>> selected_;  // nothing if it gave up; null while configs are missing
};

Task<Result<ResolvedPropertySourcesPtr>> search_without_cache(ServiceContext& services, const RequestContext& ctx,
                                                              const PropertySourcesRequest& request, LoadConfig load) {
  SourceSearch search(services, ctx, request, load);
  CO_TRY(ResolvedPropertySourcesPtr selected, co_await search.run_inline());
  if (!selected) {
    CO_TRY(selected, co_await search.run_on_workers(nullptr));
  }
  co_return selected;
}

ResponseCacheKey selection_cache_key(const PropertySourcesRequest& request, std::string_view shared) {
  ResponseCacheKey name(request.environment);
  name.add_parameter(request.cluster).add_parameter(shared);
  const auto& named = request.named_configs;
  name.add_parameter(!named ? "spring" : named->is_explicit ? "listed" : "all");
  for (const auto* names :
       {&request.applications, &request.profiles, named ? &named->names : &request.config_base_names}) {
    name.add_parameter(std::to_string(names->size()));
    for (const std::string& item : *names)
      name.add_parameter(item);
  }
  return name;
}

std::uint64_t property_sources_generation(const view::ConfigView& view, const PropertySourcesRequest& request,
                                          std::string_view shared) {
  const auto application_generation = [&](std::string_view application) {
    return view.prefix_generation(fmt::format(FMT_COMPILE("{}/{}/"), request.environment, application));
  };
  std::uint64_t generation = shared.empty() ? 0 : application_generation(shared);
  for (const std::string& application : request.applications)
    generation += application_generation(application);
  return generation;
}

std::size_t retained_bytes(const ResolvedPropertySources& selected) {
  std::size_t content_bytes = 0;
  for (const view::PackedReleasePtr& release : selected.searched_releases)
    content_bytes += release->content_size();
  // The names in `sources` and `config_precedences` are also in the key.
  return content_bytes + selected.parsed_bytes + 2 * selected.cache_key.size_bytes() +
         (selected.selection ? selected.selection->size_bytes() : 0) +
         selected.sources.size() * (sizeof(PropertySource) + SizeLimits{}.max_address_bytes()) +
         (selected.config_precedences.size() + selected.directories.size() + selected.caller_specific_releases.size() +
          selected.left_out_names.size()) *
             kEstimatedResponseBytesPerItem;
}

void add_to_inventory(ConfigNameList& available_configs, const view::PackedRelease& config,
                      const InstanceIdentity& instance, bool has_keys) {
  available_configs.latest_revision =
      std::max(available_configs.latest_revision, view::effective_revision(config, instance));
  if (has_keys && available_configs.is_complete)
    available_configs.names.emplace_back(split_config_address(config.address()).name);
}

// Lists the directories once after each change, since all instances of an application ask. `prefix`: "prod/shop/".
std::shared_ptr<const ApplicationConfigs> find_application_configs(ServiceContext& services, const RequestContext& ctx,
                                                                   const std::string& prefix,
                                                                   std::string_view cluster) {
  ResponseCacheKey name(prefix);
  name.add_parameter(cluster);
  const std::uint64_t generation = services.view.prefix_generation(prefix);
  if (auto cached = services.application_configs_cache.find(name.request_key(), generation)) return cached;

  auto found = std::make_shared<ApplicationConfigs>();
  std::size_t bytes = 0;
  for (const std::string& item : cluster_search_order(std::array{cluster})) {
    std::size_t count = 0;
    for (const view::PackedReleasePtr& config :
         services.view.list_by_prefix(prefix + item + '/', "", SIZE_MAX, view::TombstonePolicy::include)) {
      const bool has_keys = !config->is_deleted() && can_flatten(config->format());
      if (has_keys && ++count > kMaxMergedConfigs) {
        found->without_overlay.is_complete = false;
        break;
      }
      if (config->overlay() != nullptr) {
        found->with_overlay.emplace_back(config->address());
      } else {
        add_to_inventory(found->without_overlay, *config, ctx.instance, has_keys);
      }
      if (has_keys || config->overlay() != nullptr) bytes += sizeof(std::string) + config->address().size();
    }
  }
  services.application_configs_cache.put(name.request_key(), generation, found, bytes, ctx.quota_owner());
  return found;
}

}  // namespace

EncryptedSourcePtr make_encrypted_source(const encryption::Keyring& keyring, const RequestContext& ctx,
                                         const ReleasePtr& release) {
  return std::make_shared<const EncryptedSource>(
      release, encryption::collect_decrypted_values(keyring, release->address, reveal_content(ctx, *release)));
}

std::string_view readable_shared_application(const ServiceContext& services, const RequestContext& ctx,
                                             std::string_view environment) {
  const std::string& shared = services.user_directory->auth_policy().shared_application;
  return !shared.empty() && ctx.caller->has_permission(Permission::read, environment, shared) ? std::string_view(shared)
                                                                                              : "";
}

bool withdraws_keys(const view::PackedRelease& published, const ReleasePtr& served) {
  if (!served || !served->is_candidate) return false;
  return served->deleted ||
         (!published.is_deleted() && can_flatten(published.format()) && !can_flatten(served->format));
}

ConfigNameList list_available_config_names(ServiceContext& services, const RequestContext& ctx,
                                           const PropertySourcesRequest& request) {
  const std::string& application = request.applications.back();
  if (request.profiles.size() > kMaxNames ||
      !ctx.caller->has_permission(Permission::read, request.environment, application))
    return {};
  const auto configs = find_application_configs(
      services, ctx, fmt::format(FMT_COMPILE("{}/{}/"), request.environment, application), request.cluster);
  ConfigNameList available_configs = configs->without_overlay;
  for (const std::string& address : configs->with_overlay) {
    const view::PackedRelease* const config = services.view.find_packed(address);
    CHECK(config != nullptr);
    const ReleasePtr release = services.view.find(address, ctx.instance);
    add_to_inventory(available_configs, *config, ctx.instance, keep_if_source(release) != nullptr);
    if (withdraws_keys(*config, release) && can_flatten(config->format()))
      available_configs.deletions.push_back(release);
  }
  return available_configs;
}

Result<> select_all_configs(const ConfigNameList& available_configs, PropertySourcesRequest& request) {
  if (!available_configs.is_complete) return fail(errors::SnapshotTooManyConfigs{.limit = kMaxMergedConfigs});
  request.named_configs = {.names = available_configs.names};
  return {};
}

Result<> apply_config_selection(ServiceContext& services, const RequestContext& ctx,
                                const std::optional<std::string>& config_list, PropertySourcesRequest& request) {
  const ConfigNameList available_configs = list_available_config_names(services, ctx, request);
  if (!config_list) return select_all_configs(available_configs, request);
  request.config_base_names = parse_name_list(*config_list);
  const auto exists = [&](const std::string& name) { return std::ranges::count(available_configs.names, name) != 0; };
  if (request.config_base_names.size() <= kMaxMergedConfigs && std::ranges::all_of(request.config_base_names, exists))
    request.named_configs = {.names = std::exchange(request.config_base_names, {}), .is_explicit = true};
  return {};
}

std::vector<std::string> visible_left_out_names(const RequestContext& ctx, const ResolvedPropertySources& resolved) {
  return can_list_secret_configs(*ctx.caller) ? resolved.left_out_names : std::vector<std::string>();
}

std::vector<std::string> parse_name_list(std::string_view list) {
  std::set<std::string_view> seen;
  std::vector<std::string> names;
  for (const std::string_view item : split(list, ',')) {
    const std::string_view name = trim(item);
    if (!name.empty() && seen.insert(name).second) names.emplace_back(name);
  }
  return names;
}

bool is_property_source_lookup_expensive(ServiceContext& services, const RequestContext& ctx,
                                         const PropertySourcesRequest& request) {
  if (count_combinations(request) > kMaxQuickCombinations) return true;
  if (!services.cpu_budget.is_exhausted(services.clock, ctx.quota_owner())) return false;
  const std::string_view shared = readable_shared_application(services, ctx, request.environment);
  return !services.sources_cache.find(selection_cache_key(request, shared).request_key(),
                                      property_sources_generation(services.view, request, shared));
}

Result<> authorize_property_sources(ServiceContext& services, const RequestContext& ctx,
                                    const PropertySourcesRequest& request) {
  const auto& named = request.named_configs;
  const bool has_bad_list =
      named ? named->is_explicit && (named->names.empty() || named->names.size() > kMaxMergedConfigs)
            : request.config_base_names.empty();
  if (request.applications.empty() || request.profiles.empty() || has_bad_list ||
      request.applications.size() + request.profiles.size() + request.config_base_names.size() > kMaxNames) {
    return fail(errors::MergeNamesOutOfRange{.limit = kMaxNames});
  }
  const std::size_t combinations = count_combinations(request);
  if (!named && combinations > kMaxCombinations) {
    return fail(errors::MergeTooManyCombinations{.count = combinations, .limit = kMaxCombinations});
  }
  TRYV(validate_name(request.environment, "environment"));
  for (const std::string& application : request.applications) {
    TRYV(validate_name(application, "application"));
    if (ctx.caller->has_permission(Permission::read, request.environment, application)) continue;
    TRYV(authorize(services, ctx, Permission::read, AuditAction::config_read, request.environment + "/" + application,
                   request.environment, application));
  }
  return {};
}

Task<Result<ResolvedPropertySourcesPtr>> resolve_property_sources(ServiceContext& services, const RequestContext& ctx,
                                                                  const PropertySourcesRequest& request) {
  const std::string shared(readable_shared_application(services, ctx, request.environment));
  const std::uint64_t generation = property_sources_generation(services.view, request, shared);
  std::optional<SourceSearch> search;  // constructed before the first suspension, so it sees the view of `generation`
  const auto find_release = [&](std::string_view address) {
    return search ? search->find_release(address) : services.view.find(address, ctx.instance);
  };
  const auto is_callers_release = [&](const auto& used) {
    return view::is_same_release(find_release(used.first), used.second);
  };
  ResolvedPropertySourcesPtr selected;
  // For a slow search. All instances of an application may ask at once: those that have waited find it in the cache.
  std::optional<ResponseQueueTicket> ticket;
  while (!selected) {
    ResponseCacheKey name = selection_cache_key(request, shared);
    selected = services.sources_cache.find(name.request_key(), generation);
    // Callers who get other releases than the first one have a selection of their own, which may have other imports.
    while (selected && !std::ranges::all_of(selected->caller_specific_releases, is_callers_release)) {
      for (const auto& [address, used] : selected->caller_specific_releases)
        name.add_release(find_release(address).get());
      selected = services.sources_cache.find(name.request_key(), generation);
    }
    if (selected) {
      for (const auto& [address, used] : selected->caller_specific_releases)
        CO_TRYV(reveal_release(services, ctx, keep_if_source(used), Recipient::program));
      break;
    }
    if (!search) search.emplace(services, ctx, request, load_for_client);
    auto searching = ticket ? search->run_on_workers(&*ticket) : search->run_inline();
    CO_TRY(selected, co_await std::move(searching));
    if (selected) {
      services.sources_cache.put(name.request_key(), generation, selected, retained_bytes(*selected),
                                 ctx.quota_owner());
    } else {
      CO_TRYV(co_await ticket.emplace(services, ctx.quota_owner(), services.property_source_queues)
                  .await_turn(ctx.deadline));
    }
  }
  if (!selected->sources.empty()) services.read_counts->add(request.environment);
  co_return selected;
}

bool can_reveal_property_sources(const ServiceContext& services, const RequestContext& ctx,
                                 const PropertySourcesRequest& request) {
  const auto can_reveal = [&](std::string_view application) {
    return ctx.caller->has_permission(Permission::reveal, request.environment, application);
  };
  const std::string_view shared = readable_shared_application(services, ctx, request.environment);
  return std::ranges::all_of(request.applications, can_reveal) && (shared.empty() || can_reveal(shared));
}

Task<Result<ResolvedPropertySourcesPtr>> resolve_property_sources_for_person(ServiceContext& services,
                                                                             const RequestContext& ctx,
                                                                             const PropertySourcesRequest& request) {
  CO_TRY(ResolvedPropertySourcesPtr selected,
         co_await search_without_cache(services, ctx, request, load_unless_masked));
  if (!selected->sources.empty()) services.read_counts->add(request.environment);
  co_return selected;
}

Task<Result<FlatConfigPtr>> load_config_for_display(ServiceContext& services, const RequestContext& ctx,
                                                    ReleasePtr release) {
  ReleasePtr visible = inherit_secret_flag(services, release);
  if (visible->is_secret) {
    CO_TRY(visible, reveal_release(services, ctx, std::move(visible), Recipient::editor));
  }
  if (!is_content_masked(*visible))
    co_return co_await services.flat_config_cache.get_or_parse(services, ctx, std::move(release), WorkKind::parse);
  co_return std::make_shared<const FlatConfig>(
      FlatConfig{.release = std::move(visible), .documents = FlatDocuments(1)});
}

Task<Result<ResolvedPropertySourcesPtr>> load_property_sources_for_display(ServiceContext& services,
                                                                           const RequestContext& ctx,
                                                                           const PropertySourcesRequest& request) {
  return search_without_cache(services, ctx, request, load_config_for_display);
}

std::uint64_t estimate_merge_bytes(const ResolvedPropertySources& resolved, bool expand_placeholders) {
  // A few placeholders that refer to each other can expand to megabytes.
  return expand_placeholders && resolved.has_placeholders ? kLargeResponseThresholdBytes : resolved.parsed_bytes;
}

FlatKeyValues merge_spring_sources(std::span<const PropertySource> sources, Spelling spelling) {
  std::vector<const FlatDocument*> documents;
  documents.reserve(sources.size());
  for (const PropertySource& source : sources)
    documents.push_back(source.document);
  return merge_documents(documents, spelling);
}

Result<FlatKeyValues> merge_encrypted_spring_sources(const RequestContext& ctx, const PropertySources& sources) {
  std::map<const EncryptedSource*, FlatDocuments> parsed;
  std::vector<const FlatDocument*> documents;
  for (const PropertySource& source : sources) {
    if (!source.encrypted) {
      documents.push_back(source.document);
      continue;
    }
    const auto [config, is_new] = parsed.try_emplace(source.encrypted.get());
    if (is_new) {
      const Release& release = *source.encrypted->release;
      TRY(config->second, flatten_config(release.format, reveal_content(ctx, release)));
    }
    documents.push_back(&config->second.at(source.document - source.config->documents.data()));
  }
  return merge_documents(documents, Spelling::spring);
}

Result<MergedKeys> merge_property_sources(const RequestContext& ctx, const PropertySources& sources) {
  return merge_keys(to_merge_inputs(ctx, sources));
}

std::vector<MergeInput> to_merge_inputs(const RequestContext& ctx, const PropertySources& sources) {
  std::vector<MergeInput> texts;
  for (const PropertySource& source : sources) {
    const Release& release = source.encrypted ? *source.encrypted->release : *source.config->release;
    const auto index = static_cast<std::size_t>(source.document - source.config->documents.data());
    texts.push_back(is_content_masked(release) ? MergeInput{ConfigFormat::json, "{}", 0, source.peer_group}
                                               : MergeInput{release.format, reveal_content(ctx, release), index,
                                                            source.peer_group, source.config->release->is_secret});
  }
  return texts;
}

DecryptedValues reveal_encrypted_values(const RequestContext& ctx, const PropertySources& sources) {
  DecryptedValues values;
  for (const PropertySource& source : sources) {
    // reveal_content() has the access audited, or fails the request.
    if (source.encrypted && reveal_content(ctx, *source.config->release) != kSecretMask)
      values.insert(source.encrypted->values.begin(), source.encrypted->values.end());
  }
  return values;
}

bool has_secrets(const PropertySources& sources) {
  return std::ranges::any_of(sources, [](const PropertySource& source) {
    return source.config->release->is_secret || source.config->release->is_revealed;
  });
}

Revision max_source_revision(const PropertySources& sources) {
  Revision latest = 0;
  for (const PropertySource& source : sources)
    latest = std::max(latest, source.config->release->revision);
  return latest;
}

}  // namespace cc::service
