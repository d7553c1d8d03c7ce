#include "server/api/apollo/unreleased.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "model/quote.h"
#include "server/api/apollo/authentication.h"
#include "server/api/apollo/namespace.h"
#include "server/service/authorization.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/config_lookup.h"
#include "server/service/configs/configs.h"
#include "server/service/configs/drafts.h"
#include "server/service/configs/history.h"
#include "server/service/configs/revisions.h"
#include "server/service/on_worker.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/state/apply/errors.h"

namespace cc::api::apollo {
namespace {

// In order of preference.
std::vector<std::string> environments_meant_by(const std::string& name) {
  std::string small = name;
  std::ranges::transform(small, small.begin(), lower);
  std::vector<std::string> names{name, small};
  if (small == "pro") names.emplace_back("prod");
  return names;
}

ConfigKey key_in_cluster(const NamespaceAddress& address, std::string name) {
  return {.environment = address.environment,
          .application = address.application,
          .cluster = address.cluster,
          .name = std::move(name)};
}

// Absent for a config that clients of Apollo cannot name.
std::optional<Namespace> namespace_of_config(std::string_view config) {
  for (const std::string_view name : {config, config.substr(0, config.rfind('.'))}) {
    Namespace one = Namespace::parse(name);
    if (std::ranges::find(one.configs, config) != one.configs.end()) return one;
  }
  return std::nullopt;
}

// `default`, and the other clusters in which the application has had a config.
std::vector<std::string> clusters_with_configs(const view::View& view, const NamespaceAddress& address) {
  const std::string prefix = fmt::format("{}/{}/", address.environment, address.application);
  std::vector<std::string> clusters{std::string(service::kDefaultCluster)};
  for (std::string_view key = view.first_key_from(prefix); key.starts_with(prefix);) {
    const std::string_view cluster = parts_of(key).cluster;
    if (cluster != service::kDefaultCluster) clusters.emplace_back(cluster);
    key = view.first_key_from(fmt::format("{}{}0", prefix, cluster));  // '0' follows '/'
  }
  return clusters;
}

bool is_public_namespace(const service::Context& context, const service::Call& call, const NamespaceAddress& address) {
  if (address.application == context.directory->policy().shared_application) return true;
  const Place place = place_of(address.environment, kNoApplication, address.cluster, {});
  const bool with_shared = reads_shared(context, *call.caller, address.environment);
  return std::ranges::any_of(all_locations_of(context, place, address.name, with_shared), &Location::published);
}

// The pipeline of its owner would otherwise make an override, and reach no other application.
Result<> check_is_linked(const service::Context& context, const NamespaceAddress& address) {
  const std::string& shared = context.directory->policy().shared_application;
  if (!address.is_public || address.is_in_application || address.application == shared) return {};
  return fail(Code::invalid_argument,
              fmt::format("{0} is a public namespace, and {1} does not override it. To change it for all applications, "
                          "use the appId {2}; to begin an override, publish {3} with config-center publish",
                          address.name.name, address.application, shared,
                          key_in_cluster(address, address.name.configs.front()).to_string()));
}

bool is_about_changed_draft(const Error& error) {
  return error.is<errors::DraftChanged>() || error.is<errors::ExpectedDraftMissing>();
}

Task<Result<>> try_to_save_item(service::Context& context, const service::Call& call, const NamespaceAddress& address,
                                const ItemChange& change) {
  CO_TRY(const Unreleased before, co_await read_unreleased(context, call, address));
  if (!before.content.text) CO_TRYV(check_is_linked(context, address));
  CO_TRY(std::string text, co_await service::on_worker(context, call, service::Work::parse, [&](const Deadline&) {
           return change_item(before.content, change);
         }));
  CO_TRYV(co_await service::save_draft(context, call,
                                       {.key = before.key,
                                        .content = std::move(text),
                                        .format = before.content.format,
                                        .expected = service::Expected(before.draft),
                                        .base = before.base,
                                        .may_be_empty = change.kind == ItemChange::Kind::remove}));
  co_return Result<>{};
}

}  // namespace

Task<Result<std::string>> permitted_environment(service::Context& context, const service::Call& call,
                                                Permission permission, AuditAction action, std::string name,
                                                std::string application) {
  CO_TRYV(check_name(name, "environment", context.limits.name));
  if (!application.empty()) CO_TRYV(check_name(application, "application", context.limits.name));
  std::vector<std::string> names = environments_meant_by(name);
  const std::string last = names.back();
  std::erase_if(names, [&](const auto& one) { return !call.caller->may_somewhere(permission, one, application); });
  if (names.empty()) {
    CO_TRYV(service::authorize(context, call, permission, action, fmt::format("{}/{}", last, application), last,
                               application));
  }
  CO_TRY(const auto existing,
         co_await service::query_state(context, call, service::Work::query,
                                       [](const state::Queries& queries) { return queries.environments(); }));
  for (std::string& one : names) {
    if (std::ranges::find(existing, one, &Environment::name) != existing.end()) co_return std::move(one);
  }
  co_return fail(Code::invalid_argument,
                 fmt::format("there is no environment {}; see config-center env list", quote(name)));
}

std::string permitted_application(const service::Context& context, const service::Call& call, Permission permission,
                                  const std::string& environment, const std::string& app_id) {
  for (const std::string& each : environments_meant_by(environment)) {
    const std::string prefix = fmt::format("{}/{}/", each, app_id);
    if (context.view.first_key_from(prefix).starts_with(prefix)) return app_id;
  }
  for (const std::string& each : environments_meant_by(environment)) {
    std::string respelled = respelled_application(context, each, app_id);
    if (!respelled.empty() && call.caller->may_somewhere(permission, each, respelled)) return respelled;
  }
  return app_id;
}

Task<Result<NamespaceAddress>> find_address(service::Context& context, const service::Call& call,
                                            NamespaceAddress sent) {
  NamespaceAddress address = std::move(sent);
  CO_TRYV(check_name(address.cluster, "cluster", context.limits.name));
  const auto clusters = co_await service::query_state(
      context, call, service::Work::query,
      [&](const state::Queries& queries) { return queries.clusters(address.environment, address.application); });
  if (!clusters && clusters.error().code != Code::not_found) co_return fail(clusters.error());
  if (clusters) {
    auto at = std::ranges::find(*clusters, address.cluster, &Cluster::name);
    if (at == clusters->end())
      at = std::ranges::find_if(*clusters,
                                [&](const Cluster& one) { return equal_ignoring_case(one.name, address.cluster); });
    address.has_cluster = at != clusters->end();
    if (address.has_cluster) address.cluster = at->name;
  }
  if (address.name.configs.empty()) co_return address;

  Place everywhere{.environment = address.environment,
                   .application = address.application,
                   .clusters = clusters_with_configs(context.view, address)};
  everywhere.clusters.insert(everywhere.clusters.begin(), address.cluster);
  const std::vector<Location> all = locations_of(context.view, everywhere, address.application, address.name);
  const auto first = std::ranges::find_if(all, &Location::published);
  if (first != all.end()) address.name.respell(parts_of(first->stem).name);
  if (all.front().is_from_apollo) address.name.configs.resize(1);
  address.is_in_application = first != all.end() || address.name.name == "application";
  address.is_public = is_public_namespace(context, call, address);
  co_return address;
}

ReleasePtr published_namespace(const service::Context& context, const NamespaceAddress& address) {
  const Place place{
      .environment = address.environment, .application = address.application, .clusters = {address.cluster}};
  const ReleasePtr found = find_namespace(context, place, address.name, /*with_shared=*/false).own;
  return found && found->key.cluster == address.cluster ? service::with_sealed_values(found) : nullptr;
}

Task<Result<ConfigKey>> config_of_namespace(service::Context& context, const service::Call& call,
                                            const NamespaceAddress& address) {
  const ConfigKey first = key_in_cluster(address, address.name.configs.front());
  CO_TRYV(check(first));
  if (const ReleasePtr published = published_namespace(context, address)) co_return published->key;
  co_return co_await service::query_state(context, call, service::Work::query,
                                          [&](const state::Queries& queries) -> Result<ConfigKey> {
                                            for (const std::string& name : address.name.configs) {
                                              ConfigKey key = key_in_cluster(address, name);
                                              const auto draft = queries.draft(key);
                                              if (draft) return key;
                                              if (draft.error().code != Code::not_found) return fail(draft.error());
                                            }
                                            return first;
                                          });
}

Task<Result<Unreleased>> read_unreleased(service::Context& context, const service::Call& call,
                                         const NamespaceAddress& address) {
  CO_TRY(const ConfigKey key, co_await config_of_namespace(context, call, address));
  Unreleased found{.key = key, .content = {.is_text = address.name.is_text, .format = format_of_name(key.name)}};
  auto draft = co_await service::read_draft(context, call, key);
  if (draft) {
    // Saving a change would make the caller the author of the draft, who can see it.
    if (service::hides_draft(context, call, key, *draft))
      CO_TRYV(service::authorize(context, call, Permission::reveal, AuditAction::config_reveal, key));
    found.content.format = draft->format;
    found.content.text = std::move(draft->content);
    found.draft = draft->revision;
    found.base = draft->base_version;
    found.author = std::move(draft->author);
    found.time = draft->time;
    co_return found;
  }
  if (draft.error().code != Code::not_found) co_return fail(std::move(draft).error());
  CO_TRY(const ReleasePtr published,
         service::reveal(context, call, service::with_sealed_values(context.view.find(key.to_string()))));
  if (!published || published->deleted) co_return found;
  found.content.format = published->format;
  found.content.text = service::open_content(call, *published);
  found.base = published->version;
  found.author = published->author;
  found.time = published->time;
  co_return found;
}

Task<Result<>> save_item(service::Context& context, const service::Call& call, const NamespaceAddress& address,
                         const ItemChange& change) {
  // In each round, one of the concurrent requests succeeds.
  constexpr int kMaxAttempts = 100;
  for (int attempt = 1;; ++attempt) {
    const auto saved = co_await try_to_save_item(context, call, address, change);
    if (saved || !is_about_changed_draft(saved.error()) || attempt == kMaxAttempts) co_return saved;
    CO_TRYV(co_await service::await_consistency(context, call.session, call.deadline, {.strong = true}));
  }
}

Task<Result<Version>> release_namespace(service::Context& context, const service::Call& call,
                                        const NamespaceAddress& address, const ConfigKey& key, std::string comment) {
  auto change =
      co_await service::publish_draft(context, call, {.key = key, .comment = comment, .by_other_protocol = true});
  if (change ? change->published.at(0).unchanged : change.error().code == Code::not_found) {
    const ReleasePtr published = context.view.find(key.to_string());
    const bool exists = published && !published->deleted;
    if (!exists && (!address.exists_without_items() || address.name.is_text))
      co_return fail(Code::not_found, fmt::format("there is no config {}: create an item first", key.to_string()));
    change = co_await service::publish(context, call,
                                       {.key = key,
                                        .content = exists ? service::open_for_check(call, *published) : std::string(),
                                        .format = exists ? published->format : Format::properties,
                                        .comment = std::move(comment),
                                        .expected = service::Expected(exists ? published->revision : 0),
                                        .force = true,
                                        .by_other_protocol = true});
  }
  CO_TRYV(change);
  service::end_check(call);
  co_return change->published.at(0).version;
}

Task<Result<>> roll_back_release(service::Context& context, const service::Call& call, std::string environment,
                                 Revision revision) {
  CO_TRY(const auto changes, co_await service::read_revision(context, call, revision));
  const state::ConfigChange& change = changes.front();
  const ConfigKey key = ConfigKey::of(parts_of(change.after.key_text));
  const auto refuse = [&](std::string_view why) {
    return fail(Code::invalid_argument,
                fmt::format("release {} {}: choose a config and a release with config-center rollback", revision, why));
  };
  if (changes.size() > 1) co_return refuse("was published together with other configs");
  if (key.environment != environment || change.after.deleted) co_return refuse("is no release of this environment");
  if (change.before == 0) co_return refuse("is the first of its namespace");
  // Apollo would go further back. The release before this one is the one that was rolled back.
  if (change.after.rolled_back_from) co_return refuse("is a rollback itself");
  CO_TRYV(co_await service::roll_back(context, call, key, change.before, "", service::Expected(revision)));
  co_return Result<>{};
}

Task<Result<std::vector<NamespaceAddress>>> namespaces_in(service::Context& context, const service::Call& call,
                                                          const NamespaceAddress& cluster) {
  constexpr std::size_t kMaxConfigs = 1000;
  const state::ConfigFilter filter{
      .environment = cluster.environment, .application = cluster.application, .cluster = cluster.cluster};
  CO_TRY(const auto configs, co_await service::list_configs(context, call, filter, {.limit = kMaxConfigs}));
  CO_TRY(const auto drafts, co_await service::list_drafts(context, call, filter, {.limit = kMaxConfigs}));
  if (!configs.next.empty() || !drafts.next.empty()) {
    co_return fail(Code::invalid_argument,
                   fmt::format("the cluster has more than {} configs: list them with GET /v1/configs", kMaxConfigs));
  }
  std::map<std::string, Namespace> by_name;
  const auto add = [&](std::string_view key) {
    if (const auto one = namespace_of_config(parts_of(key).name)) by_name.emplace(one->name, *one);
  };
  for (const state::FoundConfig& config : configs.items)
    add(config.key_text);
  for (const Draft& draft : drafts.items)
    add(draft.key);
  if (cluster.has_cluster) {
    constexpr std::size_t kMaxInApplication = 10 * kMaxConfigs;
    const std::string prefix = fmt::format("{}/{}/", cluster.environment, cluster.application);
    for (const view::PackedPtr& release : context.view.list(prefix, {}, kMaxInApplication)) {
      if (by_name.size() < kMaxConfigs) add(release->key());
      if (release->is_from_apollo()) by_name.try_emplace("application", Namespace::parse("application"));
    }
  }
  std::vector<NamespaceAddress> all;
  all.reserve(by_name.size());
  for (auto& [name, one] : by_name) {
    NamespaceAddress& address = all.emplace_back(cluster);
    address.name = std::move(one);
    // The others are listed under their own names.
    if (!address.name.is_text)
      std::erase_if(address.name.configs, [](const std::string& config) {
        return !config.ends_with(".properties") && !config.ends_with(".toml");
      });
    address.is_in_application = true;
    address.is_public = is_public_namespace(context, call, address);
  }
  co_return all;
}

}  // namespace cc::api::apollo
