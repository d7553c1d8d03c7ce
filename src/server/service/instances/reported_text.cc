#include "server/service/instances/reported_text.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/text/text.h"
#include "contract/cluster/instances.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/context.h"
#include "server/service/instances/instance_queries.h"
#include "server/service/reads/readable_configs.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/secret_access.h"
#include "store/encryption/keyring.h"
#include "store/state/queries/application_contents.h"

namespace cc::service {
namespace {

using ReporterScopes = std::vector<ReportedText::Scope>;

ReporterScopes find_reporter_scopes(identity::Caller reporter) {
  // Each record of an instance can hold such a list, so a longer one is replaced by one scope for everything.
  constexpr std::size_t kMaxBytes = 2048;
  // What anyone may read needs no protection.
  reporter.allow_anonymous_read = false;
  reporter.public_applications = nullptr;
  const ScopeSet revealed = readable_scopes(reporter, Permission::reveal);
  ScopeSet readable = readable_scopes(reporter);
  readable.insert(revealed.begin(), revealed.end());
  ReporterScopes scopes;
  std::size_t bytes = 0;
  for (const auto& [environment, application] : readable) {
    bytes += sizeof(ReportedText::Scope) + environment.size() + application.size();
    if (bytes > kMaxBytes) return {ReportedText::Scope{}};
    // Two grants that only overlap can give the permission in a part of the scope.
    scopes.push_back(
        {environment, application, reporter.has_permission_anywhere(Permission::reveal, environment, application)});
  }
  return scopes;
}

// What one caller may see of the texts of one reporter.
struct TextVisibility {
  bool is_visible = true;
  bool is_visible_at_shared_config = true;                         // a further condition for a refusal of such a config
  const state::ApplicationContents* secret_application = nullptr;  // one whose secrets the texts can quote, if any
};

// `applications` must cover `reporter_scopes`, and outlive the result.
TextVisibility find_text_visibility(const identity::Caller& caller, const ReporterScopes& reporter_scopes,
                                    bool can_quote_secrets, std::span<const state::ApplicationContents> applications) {
  ScopeSet readable, revealed;
  for (const ReportedText::Scope& scope : reporter_scopes) {
    readable.emplace(scope.environment, scope.application);
    if (scope.can_reveal && can_quote_secrets) revealed.emplace(scope.environment, scope.application);
  }
  TextVisibility visibility;
  for (const state::ApplicationContents& contents : applications) {
    if (!is_in_scopes(readable, contents.environment, contents.application)) continue;
    const auto may = [&](Permission permission) {
      return caller.has_permission(permission, contents.environment, contents.application);
    };
    if (contents.has_secrets && is_in_scopes(revealed, contents.environment, contents.application)) {
      if (!may(Permission::reveal)) return {.is_visible = false};
      visibility.secret_application = &contents;
    }
    if (may(Permission::read) && (!contents.has_unpublished_contents || may(Permission::read_draft))) continue;
    if (contents.application != caller.shared_application) return {.is_visible = false};
    visibility.is_visible_at_shared_config = false;
  }
  return visibility;
}

// Whether the caller sees a redacted text because of its config, whatever else the reporter could read.
bool can_read_refused_change(const identity::Caller& caller, const TextToReveal& item,
                             std::span<const state::ApplicationContents> applications) {
  const ConfigAddress address = ConfigAddress::from_parts(split_config_address(item.address));
  if (caller.has_permission(Permission::read_draft, address)) return true;
  // The other applications that read this config must not learn about the reporter's own configs.
  if (address.application == caller.shared_application ||
      (!item.reporter_application.empty() && item.reporter_application != address.application))
    return false;
  if (item.is_part_of_change) return true;
  return caller.has_permission(Permission::read, address) &&
         std::ranges::none_of(applications, [&](const state::ApplicationContents& contents) {
           return contents.has_unpublished_contents && contents.environment == address.environment &&
                  contents.application == address.application;
         });
}

// Blocks. Unless the state `is_current`, every application is assumed to have secrets and unpublished edits.
Result<> remove_hidden_texts(const state::Queries& queries, const RequestContext& ctx, bool is_current,
                             std::span<const TextToReveal> texts) {
  ScopeSet scopes;
  for (const TextToReveal& item : texts) {
    for (const ReportedText::Scope& scope : (*item.text)->reporter_scopes)
      scopes.emplace(scope.environment, scope.application);
  }
  TRY(std::vector<state::ApplicationContents> applications, queries.list_application_contents(scopes));
  if (!is_current) {
    for (state::ApplicationContents& contents : applications)
      contents.has_secrets = contents.has_unpublished_contents = true;
  }
  std::map<std::pair<ReporterScopes, bool>, TextVisibility> by_reporter;
  for (const TextToReveal& item : texts) {
    const ReportedText& text = **item.text;
    const bool can_quote_secrets = !text.is_redacted || ctx.caller->kind == identity::Caller::Kind::anonymous;
    if (!can_quote_secrets && can_read_refused_change(*ctx.caller, item, applications)) continue;
    const auto [entry, is_new] = by_reporter.try_emplace({text.reporter_scopes, can_quote_secrets});
    if (is_new)
      entry->second = find_text_visibility(*ctx.caller, text.reporter_scopes, can_quote_secrets, applications);
    const auto& [is_visible, is_visible_at_shared_config, secret] = entry->second;
    const auto may_reveal = [&](const ReportedText::Scope& scope) {
      return ctx.caller->has_permission(Permission::reveal, scope.environment, scope.application);
    };
    const auto reveal = [&](const auto& scope) {
      return authorize_quote_reveal(ctx, scope.environment, scope.application, item.address, item.release_number);
    };
    const bool is_shared = split_config_address(item.address).application == ctx.caller->shared_application;
    if (!is_visible || (is_shared && !is_visible_at_shared_config) ||
        !std::ranges::all_of(text.secret_applications, may_reveal) ||
        !(secret != nullptr ? reveal(*secret)
                            : text.secret_applications.empty() || reveal(text.secret_applications.back())))
      *item.text = nullptr;
  }
  return {};
}

}  // namespace

ReportedTextPtr make_reported_text(const identity::Caller& reporter, std::string_view text, bool is_redacted) {
  constexpr std::size_t kMax = contract::InstanceReport::kMaxReasonBytes;
  std::string line(trim(text).substr(0, 2 * kMax));
  if (line.empty()) return nullptr;
  std::ranges::replace_if(line, [](char c) { return c == '\n' || c == '\r' || c == '\t'; }, ' ');
  return std::make_shared<const ReportedText>(ReportedText{.text = escape_unprintable(line, kMax),
                                                           .reporter_scopes = find_reporter_scopes(reporter),
                                                           .is_redacted = is_redacted});
}

bool can_send_to_peer(const ReportedText& text, std::span<const std::string> peer_environments) {
  if (text.is_redacted) return true;
  return std::ranges::all_of(text.reporter_scopes, [&](const ReportedText::Scope& scope) {
    return !scope.can_reveal || std::ranges::any_of(peer_environments, [&](std::string_view environment) {
      return environment == encryption::kAllEnvironments || environment == scope.environment;
    });
  });
}

Task<void> reveal_reported_texts(ServiceContext& services, const RequestContext& ctx, std::vector<TextToReveal> texts) {
  if (texts.empty()) co_return;
  // A program may have read a secret that this node does not have yet. The list is needed most when nodes are in
  // trouble, so it neither waits long to rule that out, nor fails.
  const Result<> barrier = co_await await_read_barrier(services, with_short_fan_out_deadline(services, ctx).deadline);
  const Result<> decided = co_await query_state(services, ctx, WorkKind::sql_query, [&](const state::Queries& queries) {
    return remove_hidden_texts(queries, ctx, barrier.has_value(), texts);
  });
  if (decided) co_return;
  for (const TextToReveal& item : texts)
    *item.text = nullptr;
}

Task<void> reveal_refusal_reasons(ServiceContext& services, const RequestContext& ctx,
                                  std::span<MergedInstance* const> instances) {
  std::vector<TextToReveal> texts;
  for (MergedInstance* const instance : instances) {
    if (auto& refusal = instance->refusal; refusal && refusal->reason) {
      texts.push_back({.text = &refusal->reason,
                       .address = instance->config_address,
                       .release_number = refusal->content.release_number,
                       .reporter_application = instance->identity.application});
    }
  }
  return reveal_reported_texts(services, ctx, std::move(texts));
}

}  // namespace cc::service
