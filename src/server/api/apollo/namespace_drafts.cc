#include "server/api/apollo/namespace_drafts.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/text/lower_case.h"
#include "base/text/text.h"
#include "model/quote.h"
#include "server/api/apollo/authentication.h"
#include "server/api/apollo/namespace.h"
#include "server/service/authorization.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/configs.h"
#include "server/service/configs/drafts.h"
#include "server/service/configs/errors.h"
#include "server/service/history/history.h"
#include "server/service/history/revisions.h"
#include "server/service/history/rollback.h"
#include "server/service/reads/config_lookup.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/state/apply/errors.h"

namespace cc::api::apollo {
namespace {

// In order of preference.
std::vector<std::string> environment_candidates(const std::string& name) {
  const std::string lowercase = to_ascii_lower(name);
  std::vector<std::string> names{name, lowercase};
  if (lowercase == "pro") names.emplace_back("prod");
  return names;
}

ConfigAddress make_config_address(const NamespaceAddress& address, std::string name) {
  return {.environment = address.environment,
          .application = address.application,
          .cluster = address.cluster,
          .name = std::move(name)};
}

// Absent for a config that clients of Apollo cannot name.
std::optional<NamespaceName> config_to_namespace(std::string_view config) {
  for (const std::string_view name : {config, config.substr(0, config.rfind('.'))}) {
    NamespaceName candidate = NamespaceName::parse(name);
    if (std::ranges::find(candidate.candidate_config_names, config) != candidate.candidate_config_names.end())
      return candidate;
  }
  return std::nullopt;
}

// `default`, and the other clusters in which the application has had a config.
std::vector<std::string> clusters_with_configs(const view::ConfigView& view, const NamespaceAddress& address) {
  const std::string prefix = fmt::format("{}/{}/", address.environment, address.application);
  std::vector<std::string> clusters{std::string(service::kDefaultCluster)};
  for (std::string_view config_address = view.lower_bound_address(prefix); config_address.starts_with(prefix);) {
    const std::string_view cluster = split_config_address(config_address).cluster;
    if (cluster != service::kDefaultCluster) clusters.emplace_back(cluster);
    config_address = view.lower_bound_address(fmt::format("{}{}0", prefix, cluster));  // '0' follows '/'
  }
  return clusters;
}

bool is_public_namespace(const service::ServiceContext& services, const service::RequestContext& ctx,
                         const NamespaceAddress& address) {
  if (address.application == services.user_directory->auth_policy().shared_application) return true;
  const NamespaceSearchScope scope = make_search_scope(address.environment, kNoAppIdPlaceholder, address.cluster, {});
  const bool include_shared = can_read_shared_application(services, *ctx.caller, address.environment);
  return std::ranges::any_of(
      find_all_namespace_locations(services, scope, address.name, include_shared, view::kBaselineInstance),
      &NamespaceLocation::is_published);
}

// The pipeline of its owner would otherwise make an override, and reach no other application.
Result<> check_is_linked(const service::ServiceContext& services, const NamespaceAddress& address) {
  const std::string& shared = services.user_directory->auth_policy().shared_application;
  if (!address.is_public || address.exists_in_application || address.application == shared) return {};
  return fail(Code::invalid_argument,
              fmt::format("{0} is a public namespace, and {1} does not override it. To change it for all applications, "
                          "use the appId {2}; to begin an override, publish {3} with config-center publish",
                          address.name.name, address.application, shared,
                          make_config_address(address, address.name.candidate_config_names.front()).to_string()));
}

bool is_draft_conflict(const Error& error) {
  return error.is<errors::DraftChanged>() || error.is<errors::ExpectedDraftMissing>();
}

// Returns false if a concurrent request has changed the items first.
Task<Result<bool>> try_save_item(service::ServiceContext& services, const service::RequestContext& ctx,
                                 const NamespaceAddress& address, const ItemChange& change) {
  CO_TRY(const NamespaceDraft before, co_await read_namespace_draft(services, ctx, address));
  if (!before.content.text) CO_TRYV(check_is_linked(services, address));
  CO_TRY(std::string text,
         co_await service::run_on_worker(services, ctx, service::WorkKind::parse,
                                         [&](const Deadline&) { return apply_item_change(before.content, change); }));
  const bool allow_empty = change.kind == ItemChange::Kind::remove;
  if (before.pending) {
    PendingItems items = *before.pending;
    items.text = std::move(text);
    co_return co_await save_pending_items(services, ctx, before.config_address, std::move(items), allow_empty);
  }
  const auto saved =
      co_await service::save_draft(services, ctx,
                                   {.address = before.config_address,
                                    .source = service::NewContent{std::move(text), before.content.format, allow_empty},
                                    .base_release = before.base_release},
                                   {.expected_draft = before.draft_revision});
  if (!saved && !is_draft_conflict(saved.error())) co_return fail(saved.error());
  co_return saved.has_value();
}

// Returns the draft in its stored form, whoever wrote it, or nullopt.
Task<Result<std::optional<Draft>>> find_stored_draft(service::ServiceContext& services,
                                                     const service::RequestContext& ctx, const ConfigAddress& address) {
  auto draft =
      co_await service::query_state(services, ctx, service::WorkKind::sql_query, &state::Queries::get_draft, address);
  if (draft) co_return *std::move(draft);
  if (draft.error().code == Code::not_found) co_return std::nullopt;
  co_return fail(std::move(draft).error());
}

// Returns the number of the new release, or 0 if the items change nothing.
Task<Result<ReleaseNumber>> publish_own_items(service::ServiceContext& services, const service::RequestContext& ctx,
                                              const ConfigAddress& address, const std::string& comment) {
  CO_TRY(const std::optional<PendingItems> items, co_await read_pending_items(services, ctx, address));
  Result<service::PublishResult> change;
  if (items) {
    // The base is a read condition, because an expected revision would pass for the client's compare-and-set.
    service::Transaction transaction{.comment = comment, .via_compat_protocol = true};
    transaction.writes.push_back({.address = address, .source = service::NewContent{items->text, items->format, true}});
    transaction.read_set.push_back({.address = address.to_string(), .after_revision = items->base_revision});
    change = co_await service::commit_transaction(services, ctx, std::move(transaction));
    if (change) co_await close_pending_items(services, ctx, *items);
  } else {
    CO_TRY(const std::optional<Draft> draft, co_await find_stored_draft(services, ctx, address));
    if (!draft) co_return 0;
    if (!ctx.caller->matches_actor(draft->author))
      co_return fail(errors::ApolloItemsOfAnotherAuthor{.key = draft->address, .author = draft->author});
    change = co_await service::publish_config(services, ctx,
                                              {.address = address, .source = service::FromDraft{draft->revision}},
                                              {.comment = comment, .via_compat_protocol = true});
    if (!change && change.error().code == Code::not_found) co_return 0;  // A concurrent release has taken it.
  }
  CO_TRYV(change);
  co_return change->published.at(0).unchanged ? 0 : change->published.at(0).release_number;
}

}  // namespace

Task<Result<std::string>> resolve_and_authorize_environment(service::ServiceContext& services,
                                                            const service::RequestContext& ctx, Permission permission,
                                                            AuditAction action, std::string environment_name,
                                                            std::string application) {
  CO_TRYV(validate_name(environment_name, "environment", services.limits.max_name_bytes));
  if (!application.empty()) CO_TRYV(validate_name(application, "application", services.limits.max_name_bytes));
  std::vector<std::string> names = environment_candidates(environment_name);
  const std::string last = names.back();
  std::erase_if(names, [&](const auto& candidate) {
    return !ctx.caller->has_permission_anywhere(permission, candidate, application);
  });
  if (names.empty()) {
    CO_TRYV(service::authorize(services, ctx, permission, action, fmt::format("{}/{}", last, application), last,
                               application));
  }
  CO_TRY(const auto existing,
         co_await service::query_state(services, ctx, service::WorkKind::sql_query,
                                       [](const state::Queries& queries) { return queries.list_environments(); }));
  for (std::string& candidate : names) {
    if (std::ranges::find(existing, candidate, &Environment::name) != existing.end()) co_return std::move(candidate);
  }
  co_return fail(Code::invalid_argument, fmt::format("there is no environment {}; see config-center env list",
                                                     quote_for_message(environment_name)));
}

std::string resolve_application(const service::ServiceContext& services, const service::RequestContext& ctx,
                                Permission permission, const std::string& environment, const std::string& app_id) {
  for (const std::string& candidate : environment_candidates(environment)) {
    const std::string prefix = fmt::format("{}/{}/", candidate, app_id);
    if (services.view.lower_bound_address(prefix).starts_with(prefix)) return app_id;
  }
  for (const std::string& candidate : environment_candidates(environment)) {
    std::string respelled = find_application_ignoring_case(services, candidate, app_id);
    if (!respelled.empty() && ctx.caller->has_permission_anywhere(permission, candidate, respelled)) return respelled;
  }
  return app_id;
}

Task<Result<NamespaceAddress>> resolve_namespace_address(service::ServiceContext& services,
                                                         const service::RequestContext& ctx,
                                                         NamespaceAddress requested) {
  NamespaceAddress address = std::move(requested);
  CO_TRYV(validate_name(address.cluster, "cluster", services.limits.max_name_bytes));
  const auto clusters = co_await service::query_state(
      services, ctx, service::WorkKind::sql_query,
      [&](const state::Queries& queries) { return queries.list_clusters(address.environment, address.application); });
  if (!clusters && clusters.error().code != Code::not_found) co_return fail(clusters.error());
  if (clusters) {
    auto it = std::ranges::find(*clusters, address.cluster, &ConfigCluster::name);
    if (it == clusters->end())
      it = std::ranges::find_if(*clusters, [&](const ConfigCluster& candidate) {
        return equals_ignore_case(candidate.name, address.cluster);
      });
    address.cluster_exists = it != clusters->end();
    if (address.cluster_exists) address.cluster = it->name;
  }
  if (address.name.candidate_config_names.empty()) co_return address;

  NamespaceSearchScope all_clusters{.environment = address.environment,
                                    .application = address.application,
                                    .clusters = clusters_with_configs(services.view, address)};
  all_clusters.clusters.insert(all_clusters.clusters.begin(), address.cluster);
  const std::vector<NamespaceLocation> locations =
      find_namespace_locations(services.view, all_clusters, address.application, address.name, view::kBaselineInstance);
  const auto first = std::ranges::find_if(locations, &NamespaceLocation::is_published);
  if (first != locations.end()) address.name.use_case_variant(split_config_address(first->address_prefix).name);
  if (locations.front().is_imported_from_apollo) address.name.candidate_config_names.resize(1);
  address.exists_in_application = first != locations.end() || address.name.name == "application";
  address.is_public = is_public_namespace(services, ctx, address);
  co_return address;
}

ReleasePtr find_published_release(const service::ServiceContext& services, const NamespaceAddress& address) {
  const NamespaceSearchScope scope{
      .environment = address.environment, .application = address.application, .clusters = {address.cluster}};
  const ReleasePtr found =
      find_namespace_releases(services, scope, address.name, /*include_shared=*/false, view::kBaselineInstance)
          .application_release;
  return found && found->address.cluster == address.cluster ? found : nullptr;
}

Result<ReleasePtr> reveal_for_editing(service::ServiceContext& services, const service::RequestContext& ctx,
                                      ReleasePtr release) {
  TRY(release, service::reveal_release(services, ctx, std::move(release), service::Recipient::editor));
  if (release && service::is_content_masked(*release))
    TRYV(service::authorize(services, ctx, Permission::reveal, AuditAction::config_reveal, release->address));
  return release;
}

Task<Result<ConfigAddress>> resolve_config_address(service::ServiceContext& services,
                                                   const service::RequestContext& ctx,
                                                   const NamespaceAddress& address) {
  const ConfigAddress first = make_config_address(address, address.name.candidate_config_names.front());
  CO_TRYV(validate(first));
  if (const ReleasePtr published = find_published_release(services, address)) co_return published->address;
  co_return co_await service::query_state(services, ctx, service::WorkKind::sql_query,
                                          [&](const state::Queries& queries) -> Result<ConfigAddress> {
                                            for (const std::string& name : address.name.candidate_config_names) {
                                              ConfigAddress config_address = make_config_address(address, name);
                                              const auto draft = queries.get_draft(config_address);
                                              if (draft) return config_address;
                                              if (draft.error().code != Code::not_found) return fail(draft.error());
                                            }
                                            return first;
                                          });
}

Task<Result<NamespaceDraft>> read_namespace_draft(service::ServiceContext& services, const service::RequestContext& ctx,
                                                  const NamespaceAddress& address) {
  CO_TRY(const ConfigAddress config_address, co_await resolve_config_address(services, ctx, address));
  NamespaceDraft found{
      .config_address = config_address,
      .content = {.is_text = address.name.is_text, .format = format_from_extension(config_address.name)}};
  CO_TRYV(service::authorize(services, ctx, Permission::read_draft, AuditAction::draft_read, config_address));
  CO_TRY(found.pending, co_await read_pending_items(services, ctx, config_address));
  if (found.pending) {
    found.content.format = found.pending->format;
    found.content.text = found.pending->text;
    found.author = ctx.caller->name;
    found.modified_at = found.pending->modified_at;
    co_return found;
  }
  CO_TRY(std::optional<Draft> draft, co_await find_stored_draft(services, ctx, config_address));
  if (draft && ctx.caller->matches_actor(draft->author)) {
    CO_TRY(draft, service::reveal_draft(services.keyring.get(), ctx, *std::move(draft),
                                        service::is_secret(services, config_address)));
    found.content.format = draft->format;
    found.content.text = std::move(draft->content);
    found.draft_revision = draft->revision;
    found.base_release = draft->base_release;
    found.author = std::move(draft->author);
    found.modified_at = draft->saved_at;
    co_return found;
  }
  CO_TRY(const ReleasePtr published, reveal_for_editing(services, ctx, services.view.find(config_address.to_string())));
  const bool exists = published && !published->deleted;
  if (exists) found.content.format = published->format;
  if (draft) {
    found.pending = PendingItems{.base_revision = published ? published->revision : 0,
                                 .is_base_published = exists,
                                 .format = found.content.format};
  }
  if (!exists) co_return found;
  found.content.text = service::reveal_content(ctx, *published);
  found.base_release = published->number;
  found.author = published->author;
  found.modified_at = published->published_at;
  co_return found;
}

Task<Result<>> save_item(service::ServiceContext& services, const service::RequestContext& ctx,
                         const NamespaceAddress& address, const ItemChange& change) {
  // As in Apollo: no client would ever read the items of a mistyped cluster.
  if (!address.cluster_exists && address.cluster != service::kDefaultCluster) {
    co_return fail(Code::invalid_argument,
                   fmt::format("there is no cluster {2} in {0}/{1}: correct its name, or create it with config-center "
                               "app cluster add {0} {1} {2}",
                               address.environment, address.application, address.cluster));
  }
  // In each round, one of the concurrent requests succeeds.
  constexpr int kMaxAttempts = 100;
  for (int attempt = 0; attempt < kMaxAttempts; ++attempt) {
    CO_TRY(const bool is_saved, co_await try_save_item(services, ctx, address, change));
    if (is_saved) co_return Result<>{};
    CO_TRYV(co_await service::await_consistency(services, ctx.session, ctx.deadline, {.linearizable = true}));
  }
  co_return fail(Code::conflict, fmt::format("other requests changed the items {} times: try again", kMaxAttempts));
}

Task<Result<ReleaseNumber>> publish_namespace(service::ServiceContext& services, const service::RequestContext& ctx,
                                              const NamespaceAddress& address, const ConfigAddress& config_address,
                                              std::string comment) {
  CO_TRY(ReleaseNumber number, co_await publish_own_items(services, ctx, config_address, comment));
  if (number == 0) {
    const ReleasePtr published = services.view.find(config_address.to_string());
    const bool exists = published && !published->deleted;
    if (!exists && (!address.exists_implicitly() || address.name.is_text))
      co_return fail(Code::not_found,
                     fmt::format("there is no config {}: create an item first", config_address.to_string()));
    const auto change = co_await service::publish_config(
        services, ctx,
        {.address = config_address,
         .source = exists
                       ? service::NewContent{service::read_content_for_validation(ctx, *published), published->format}
                       : service::NewContent{"", ConfigFormat::properties},
         .expected_revision = exists ? published->revision : 0},
        {.comment = std::move(comment), .via_compat_protocol = true, .force = true});
    CO_TRYV(change);
    number = change->published.at(0).release_number;
  }
  service::end_secret_validation(ctx);
  co_return number;
}

Task<Result<>> roll_back_release(service::ServiceContext& services, const service::RequestContext& ctx,
                                 std::string environment, Revision revision) {
  CO_TRY(const auto changes, co_await service::list_revision_changes(services, ctx, revision));
  const state::ConfigChange& change = changes.front();
  const ConfigAddress config_address = ConfigAddress::from_parts(split_config_address(change.release.address_text));
  const auto reject = [&](std::string_view reason) {
    return fail(
        Code::invalid_argument,
        fmt::format("release {} {}: choose a config and a release with config-center rollback", revision, reason));
  };
  if (changes.size() > 1) co_return reject("was published together with other configs");
  if (config_address.environment != environment || change.release.deleted)
    co_return reject("is no release of this environment");
  if (change.previous_release_number == 0) co_return reject("is the first of its namespace");
  // Apollo would go further back. The release before this one is the one that was rolled back.
  if (change.release.rolled_back_from) co_return reject("is a rollback itself");
  CO_TRYV(co_await service::roll_back_config(services, ctx, config_address, change.previous_release_number, "",
                                             service::ExpectedRevision(revision)));
  co_return Result<>{};
}

Task<Result<std::vector<NamespaceAddress>>> list_cluster_namespaces(service::ServiceContext& services,
                                                                    const service::RequestContext& ctx,
                                                                    const NamespaceAddress& cluster_address) {
  constexpr std::size_t kMaxConfigs = 1000;
  const state::ConfigFilter filter{.environment = cluster_address.environment,
                                   .application = cluster_address.application,
                                   .cluster = cluster_address.cluster};
  CO_TRY(const auto configs, co_await service::list_configs(services, ctx, filter, {.limit = kMaxConfigs}));
  CO_TRY(const auto drafts, co_await service::list_drafts(services, ctx, filter, {.limit = kMaxConfigs}));
  if (!configs.next_cursor.empty() || !drafts.next_cursor.empty()) {
    co_return fail(Code::invalid_argument,
                   fmt::format("the cluster has more than {} configs: list them with GET /v1/configs", kMaxConfigs));
  }
  std::map<std::string, NamespaceName> by_name;
  const auto add = [&](std::string_view config_address) {
    if (const auto candidate = config_to_namespace(split_config_address(config_address).name))
      by_name.emplace(candidate->name, *candidate);
  };
  for (const state::ConfigSearchResult& config : configs.items)
    add(config.address_text);
  for (const Draft& draft : drafts.items)
    add(draft.address);
  if (cluster_address.cluster_exists) {
    constexpr std::size_t kMaxInApplication = 10 * kMaxConfigs;
    const std::string prefix = fmt::format("{}/{}/", cluster_address.environment, cluster_address.application);
    for (const view::PackedReleasePtr& release : services.view.list_by_prefix(prefix, {}, kMaxInApplication)) {
      if (by_name.size() < kMaxConfigs) add(release->address());
      if (release->is_from_apollo()) by_name.try_emplace("application", NamespaceName::parse("application"));
    }
  }
  std::vector<NamespaceAddress> addresses;
  addresses.reserve(by_name.size());
  for (auto& [name, candidate] : by_name) {
    NamespaceAddress& address = addresses.emplace_back(cluster_address);
    address.name = std::move(candidate);
    // The others are listed under their own names.
    if (!address.name.is_text)
      std::erase_if(address.name.candidate_config_names, [](const std::string& config) {
        return !config.ends_with(".properties") && !config.ends_with(".toml");
      });
    address.exists_in_application = true;
    address.is_public = is_public_namespace(services, ctx, address);
  }
  co_return addresses;
}

}  // namespace cc::api::apollo
