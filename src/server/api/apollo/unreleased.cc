#include "server/api/apollo/unreleased.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "model/quote.h"
#include "server/api/apollo/namespace.h"
#include "server/service/authorization.h"
#include "server/service/cluster/read_consistency.h"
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

bool is_about_changed_draft(const Error& error) {
  return error.is<errors::DraftChanged>() || error.is<errors::ExpectedDraftMissing>();
}

Task<Result<>> try_to_save_item(service::Context& context, const service::Call& call, const NamespaceAddress& address,
                                const ItemChange& change) {
  CO_TRY(const Unreleased before, co_await read_unreleased(context, call, address));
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

ReleasePtr published_namespace(const service::Context& context, const NamespaceAddress& address) {
  const Place place{
      .environment = address.environment, .application = address.application, .clusters = {address.cluster}};
  return service::with_sealed_values(find_namespace(context, place, address.name, /*with_shared=*/false).own);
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

Task<Result<Version>> release_namespace(service::Context& context, const service::Call& call, const ConfigKey& key,
                                        std::string comment) {
  auto change =
      co_await service::publish_draft(context, call, {.key = key, .comment = comment, .by_other_protocol = true});
  if (change ? change->published.at(0).unchanged : change.error().code == Code::not_found) {
    const ReleasePtr published = context.view.find(key.to_string());
    if (!published || published->deleted)
      co_return fail(Code::not_found, fmt::format("there is no config {}: create an item first", key.to_string()));
    change = co_await service::publish(context, call,
                                       {.key = key,
                                        .content = service::open_for_check(call, *published),
                                        .format = published->format,
                                        .comment = std::move(comment),
                                        .expected = service::Expected(published->revision),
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

Task<Result<std::vector<Namespace>>> namespaces_in(service::Context& context, const service::Call& call,
                                                   const NamespaceAddress& cluster) {
  constexpr std::size_t kMaxConfigs = 1000;
  CO_TRYV(check_name(cluster.cluster, "cluster", context.limits.name));
  const state::ConfigFilter filter{
      .environment = cluster.environment, .application = cluster.application, .cluster = cluster.cluster};
  CO_TRY(const auto configs, co_await service::list_configs(context, call, filter, {.limit = kMaxConfigs}));
  CO_TRY(const auto drafts, co_await service::list_drafts(context, call, filter, {.limit = kMaxConfigs}));
  if (!configs.next.empty() || !drafts.next.empty()) {
    co_return fail(Code::invalid_argument,
                   fmt::format("the cluster has more than {} configs: list them with GET /v1/configs", kMaxConfigs));
  }
  std::map<std::string, Namespace> by_name;
  const auto add = [&](const std::string& key) {
    if (const auto one = namespace_of_config(parts_of(key).name)) by_name.emplace(one->name, *one);
  };
  for (const state::FoundConfig& config : configs.items)
    add(config.key_text);
  for (const Draft& draft : drafts.items)
    add(draft.key);
  std::vector<Namespace> all;
  all.reserve(by_name.size());
  for (auto& [name, one] : by_name)
    all.push_back(std::move(one));
  co_return all;
}

}  // namespace cc::api::apollo
