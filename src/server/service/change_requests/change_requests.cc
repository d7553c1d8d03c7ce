#include "server/service/change_requests/change_requests.h"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "documents/diff/diff.h"
#include "documents/diff/key_summary.h"
#include "server/service/audit/audit_writer.h"
#include "server/service/authorization.h"
#include "server/service/change_requests/errors.h"
#include "server/service/change_requests/review_comments.h"
#include "server/service/checks/content_check.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/errors.h"
#include "server/service/history/history_source.h"
#include "server/service/propose.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/state/change_requests/errors.h"
#include "store/state/errors.h"

namespace cc::service {
namespace {

// Returns the published release. One that cannot be loaded counts as empty, so that its repair can be reviewed.
ReleasePtr find_diff_base(const ServiceContext& services, const ConfigAddress& address) {
  ReleasePtr release = services.view.find(address.to_string());
  if (!release || !release->load_error) return release;
  auto empty = std::make_shared<Release>(*release);
  empty->load_error = nullptr;
  return empty;
}

constexpr std::size_t kMaxTitle = 200;  // bytes
constexpr std::size_t kMaxProposed = 1000;
constexpr std::size_t kMaxReviewers = 20, kMaxReviewerName = 256, kMaxPossibleApprovers = 200;
constexpr std::size_t kMaxSummarizedKeys = 50;

Result<> check_title(const std::string& title) {
  if (trim(title).empty()) return fail(errors::ChangeRequestTitleMissing{});
  if (title.size() > kMaxTitle) {
    return fail(errors::ChangeRequestTitleTooLong{.size = title.size(), .limit = kMaxTitle});
  }
  return validate_display_text(title, "title");
}

bool no_content(const ConfigAddress&) {
  return false;
}

Result<> authorize_all(ServiceContext& services, const RequestContext& ctx, Permission permission, AuditAction action,
                       const ChangeRequest& request) {
  TRYV(require_all_visible(services, ctx, action, request));
  for (const ProposedConfig& config : request.configs)
    TRYV(authorize(services, ctx, permission, action, config.address));
  return {};
}

// requires: the request has a config
Result<> authorize_any(ServiceContext& services, const RequestContext& ctx, Permission permission, AuditAction action,
                       const ChangeRequest& request) {
  const state::VisibilityFilter allowed = make_visibility_filter(ctx, permission);
  const auto first = std::ranges::find_if(request.configs,
                                          [&](const ProposedConfig& candidate) { return allowed(candidate.address); });
  return authorize(services, ctx, permission, action,
                   (first != request.configs.end() ? *first : request.configs.front()).address);
}

// Any administrator can give the reviewer a role for another part, between the look at the request and its approval.
void put_seen_configs(const ChangeRequest& request, const contract::ReviewRequest& review,
                      log::ReviewChangeRequest::ReviewedConfigs& out) {
  const std::set<std::string> named(review.configs.begin(), review.configs.end());
  for (const ProposedConfig& config : request.configs) {
    const std::string key = config.address.to_string();
    if (named.empty() || named.contains(key)) out.add_addresses(key);
  }
}

// Reads only the contents that `with_content` selects.
Task<Result<ChangeRequest>> find_request(ServiceContext& services, const RequestContext& ctx, std::uint64_t number,
                                         state::VisibilityFilter with_content = no_content) {
  CO_TRYV(authorize_in_any_scope(services, ctx, Permission::read_draft, AuditAction::change_request_read));
  CO_TRY(ChangeRequest request,
         co_await query_state(services, ctx, WorkKind::sql_query, [&](const state::Queries& queries) {
           return queries.get_change_request(number, with_content);
         }));
  CO_TRYV(require_visible(services, ctx, AuditAction::change_request_read, request));
  co_return request;
}

// Reads and decrypts the draft. `hidden`: errors must not show its content, because the caller may not see it.
Task<Result<>> load_draft_content(ServiceContext& services, const RequestContext& ctx, ChangeRequestItem& input,
                                  bool& hidden, std::string& author) {
  CO_TRY(Draft draft, co_await query_state(services, ctx, WorkKind::sql_query, [&](const state::Queries& queries) {
           return queries.get_draft(input.address);
         }));
  if (draft.revision != *input.draft_revision) {
    co_return fail(errors::DraftSavedAgain{.author = draft.author, .key = draft.address, .revision = draft.revision});
  }
  // A secret draft becomes a secret config, also with a change request.
  if (draft.secret && !input.secret.value_or(true))
    CO_TRYV(authorize(services, ctx, Permission::reveal, AuditAction::change_request_open, input.address));
  if (draft.secret && !input.secret) input.secret = true;
  hidden = is_draft_hidden(services, ctx, input.address, draft);
  author = draft.author;
  CO_TRY(draft, decrypt_draft_for_validation(services.keyring.get(), ctx, std::move(draft),
                                             is_secret(services, input.address)));
  input.content = std::move(draft.content);
  input.format = draft.format;
  co_return Result<>{};
}

// Checks the content with the rules for publishing, and encrypts it like a draft.
Task<Result<log::ChangeItem>> make_change_item(ServiceContext& services, const RequestContext& ctx,
                                               ChangeRequestItem input) {
  const ConfigAddress& address = input.address;
  const std::string name = address.to_string();
  log::ChangeItem item;
  to_proto(address, *item.mutable_address());
  if (input.expected_revision) to_proto(ExpectedRevision(*input.expected_revision), *item.mutable_expected());
  item.set_rolled_back_from(input.rolled_back_from);
  item.mutable_abandoned_gray_names()->Add(input.gray_releases_to_abandon.begin(),
                                           input.gray_releases_to_abandon.end());
  if (input.remove || input.keep) {
    item.set_remove(input.remove);
    item.set_keep(input.keep);
    co_return item;
  }
  bool hidden = false;
  std::string author;
  if (input.draft_revision) {
    CO_TRYV(co_await load_draft_content(services, ctx, input, hidden, author));
    item.set_draft_revision(*input.draft_revision);
  }
  std::string content = std::move(input.content).value_or("");
  const bool secret = input.secret.value_or(is_secret(services, address));
  if (secret && !services.keyring) co_return fail(errors::SecretsNotEncryptedYet{});
  CO_TRYV(validate_content_size(services.limits, content, address.name));
  CO_TRYV(validate_new_address(services, address));
  if (!input.allow_empty && !input.draft_revision) CO_TRYV(check_content_not_cleared(services, address, content));
  if (secret) CO_TRYV(check_not_masked(content, address.name));
  const ConfigFormat format = input.format ? *input.format : default_config_format(services, address, content);
  const auto checked =
      co_await check_and_encrypt_content(services, ctx, make_content_policy(services, address, secret), name, format,
                                         content, to_plaintext_policy(input.rolled_back_from != 0));
  end_secret_validation(ctx);
  if (!checked && hidden) {
    co_return fail(checked.error().code, errors::HiddenDraftInvalid{.name = name, .author = author});
  }
  CO_TRYV(checked);
  item.set_format(std::string(to_string(format)));
  if (input.secret) item.set_secret(*input.secret);
  if (services.keyring) content = services.keyring->encrypt(name, content);
  item.set_md5(md5_hex(content));
  item.set_content(std::move(content));
  co_return item;
}

Result<> authorize_inputs(ServiceContext& services, const RequestContext& ctx, const ChangeRequestUpdate& change,
                          AuditAction action) {
  if (change.configs.size() > kMaxProposed) {
    return fail(errors::ChangeRequestTooManyConfigs{.limit = kMaxProposed});
  }
  for (const ChangeRequestItem& input : change.configs) {
    TRYV(authorize(services, ctx, Permission::edit_draft, action, input.address));
    TRYV(authorize_secret_flag_change(services, ctx, input.address, input.secret));
  }
  return {};
}

// The state decides who can be a reviewer.
Result<> check_reviewer_names(const std::vector<std::string>& names) {
  if (names.size() > kMaxReviewers) return fail(errors::TooManyReviewers{.limit = kMaxReviewers});
  for (const std::string& name : names) {
    if (name.size() > kMaxReviewerName)
      return fail(errors::ReviewerCannotApprove{.user = escape_unprintable(name, kMaxReviewerName)});
  }
  return {};
}

// Bytes of the contents that stay in the change request.
std::uint64_t retained_content_bytes(const std::vector<ChangeRequestItem>& configs, const ChangeRequest& existing) {
  std::set<ConfigAddress> retained;
  for (const ChangeRequestItem& input : configs)
    if (input.keep) retained.insert(input.address);
  std::uint64_t size = 0;
  for (const ProposedConfig& config : existing.configs)
    if (retained.contains(config.address)) size += config.size;
  return size;
}

// `total`: bytes of the contents that the change request keeps.
Task<Result<>> put_items(ServiceContext& services, const RequestContext& ctx,
                         const std::vector<ChangeRequestItem>& configs, std::uint64_t total,
                         log::PutChangeRequest& out) {
  for (const ChangeRequestItem& input : configs) {
    CO_TRY(log::ChangeItem item, co_await make_change_item(services, ctx, input));
    total += item.content().size();
    if (total > services.limits.max_transfer_bytes) {
      co_return fail(errors::ChangeRequestTooLarge{.limit = format_byte_size(services.limits.max_transfer_bytes)},
                     boost::json::serialize(boost::json::object{{"limit_bytes", services.limits.max_transfer_bytes}}));
    }
    *out.add_items() = std::move(item);
  }
  co_return Result<>{};
}

ConfigAddress item_address(const log::ChangeItem& item) {
  const log::ConfigAddress& key = item.address();
  return {key.environment(), key.application(), key.cluster(), key.name()};
}

// Whether `test` holds for each item and the request's config with its key, and the request has no other configs.
bool all_items_match(const log::PutChangeRequest& payload, const ChangeRequest& request,
                     const std::function<bool(const log::ChangeItem&, const ProposedConfig&)>& test) {
  if (request.configs.size() != static_cast<std::size_t>(payload.items_size())) return false;
  std::map<ConfigAddress, const ProposedConfig*> configs;
  for (const ProposedConfig& config : request.configs)
    configs.emplace(config.address, &config);
  return std::ranges::all_of(payload.items(), [&](const log::ChangeItem& item) {
    const auto config = configs.extract(item_address(item));
    return !config.empty() && test(item, *config.mapped());
  });
}

// The request that put_change_request() updates in place of opening `payload`, with its contents; its number is 0 if
// there is none. `secret`: the configs that are secret now. Blocks.
Result<ChangeRequest> find_equal_request(const state::Queries& queries, const encryption::Keyring* keyring,
                                         const RequestContext& ctx, const log::PutChangeRequest& payload,
                                         const std::set<ConfigAddress>& secret) {
  const identity::Caller& caller = *ctx.caller;
  const auto is_comparable = [&](const log::ChangeItem& item, const ProposedConfig& old) {
    // The result must not confirm a guess of a secret content.
    const bool is_known = (!old.masked && !secret.contains(old.address)) || can_reveal_secret(caller, old.address) ||
                          (caller.matches_actor(old.author) && item.draft_revision() == 0);
    return is_known && item.remove() == old.remove && item.rolled_back_from() == 0 && old.rolled_back_from == 0 &&
           (item.has_secret() ? std::optional(item.secret()) : std::nullopt) == old.secret &&
           (old.remove || item.format() == to_string(old.format));
  };
  const auto is_equal = [&](const log::ChangeItem& item, const ProposedConfig& old) {
    if (!is_comparable(item, old)) return false;
    const std::string name = old.address.to_string();
    const MaybeEncryptedText stored{.address = name,
                                    .content = old.content,
                                    .is_secret = old.masked || secret.contains(old.address),
                                    .author = old.author};
    return old.remove ||
           reveal_text(keyring, ctx, stored) == decrypt_without_access_check(keyring, name, item.content());
  };
  const state::VisibilityFilter editable = make_visibility_filter(ctx, Permission::edit_draft);
  const ChangeRequestFilter filter{
      .environment = payload.items(0).address().environment(), .application = {}, .author = {}, .status = {}};
  TRY(const auto open, queries.list_change_requests(filter, {.limit = PageRequest::kMaxLimit, .cursor = {}}, editable));
  for (const ChangeRequest& candidate : open.items) {
    const bool is_from_pipeline =
        caller.kind == identity::Caller::Kind::access_key && caller.matches_actor(candidate.author);
    if ((candidate.status != "sent_back" && !is_from_pipeline) || candidate.hidden_config_count != 0) continue;
    if (!all_items_match(payload, candidate, is_comparable)) continue;
    TRY(ChangeRequest request, queries.get_change_request(candidate.number, editable));
    if (all_items_match(payload, request, is_equal)) return request;
  }
  return ChangeRequest{};
}

// After a rotation of the encryption key, an equal content has other bytes. It keeps the stored ones, because the state
// compares these. `existing`: with its contents. Blocks.
void keep_equal_contents(const encryption::Keyring* keyring, const ChangeRequest& existing,
                         log::PutChangeRequest& payload) {
  for (log::ChangeItem& item : *payload.mutable_items()) {
    const auto old = std::ranges::find(existing.configs, item_address(item), &ProposedConfig::address);
    if (old == existing.configs.end() || old->content.empty() || old->content == item.content()) continue;
    const std::string name = old->address.to_string();
    if (item.content().empty() || decrypt_without_access_check(keyring, name, old->content) !=
                                      decrypt_without_access_check(keyring, name, item.content()))
      continue;
    item.set_content(old->content);
    item.set_md5(md5_hex(old->content));
  }
}

// The state compares the new contents with those of `existing`, and the answer tells whether they were equal.
void record_replaced_secret_access(const ServiceContext& services, const RequestContext& ctx,
                                   const ChangeRequest& existing, const log::PutChangeRequest& payload) {
  std::set<ConfigAddress> replaced;
  for (const log::ChangeItem& item : payload.items()) {
    if (!item.keep()) replaced.insert(item_address(item));
  }
  for (const ProposedConfig& old : existing.configs) {
    if (replaced.contains(old.address) && !ctx.caller->matches_actor(old.author) &&
        (old.masked || is_secret(services, old.address)))
      authorize_secret_reveal(ctx, old.address.to_string(), 0);
  }
}

// Makes the command that would open a request an update of `existing`. That of another author keeps its texts.
void put_as_update(const RequestContext& ctx, const ChangeRequest& existing, log::PutChangeRequest& payload) {
  payload.set_number(existing.number);
  payload.mutable_expected()->set_revision(existing.revision);
  if (ctx.caller->matches_actor(existing.author)) return;
  payload.clear_title();
  payload.clear_description();
}

ChangeRequestResult to_change_request_result(const log::Outcome& outcome) {
  return {.number = parse_uint(outcome.id(), "number").value_or(0),
          .replayed = outcome.is_duplicate(),
          .created = outcome.created()};
}

// --- responses ---

// The change request in the form for a response: without contents.
ChangeRequest strip_contents(const ServiceContext& services, const RequestContext& ctx, ChangeRequest request) {
  for (ProposedConfig& config : request.configs) {
    config.content.clear();
    config.masked = !request.is_closed() && !config.remove && is_hidden_from_caller(services, ctx, config);
    if (!request.is_closed()) config.release_number = 0;
    if (request.is_closed()) config.draft_revision = 0;
  }
  return request;
}

contract::ProposedConfigDetails describe_proposed_config(const RequestContext& ctx, const encryption::Keyring* keyring,
                                                         const ProposedConfig& config, const ReleasePtr& published,
                                                         bool secret, bool masked, bool closed) {
  const std::string name = config.address.to_string();
  const bool exists = published && !published->deleted;
  contract::ProposedConfigDetails response{contract::to_proposed_config_summary(config),
                                           exists ? published->number : 0};
  response.masked = masked && !closed;
  if (closed) {
    response.draft_revision = 0;
    return response;
  }
  response.release_number = 0;
  response.outdated = (exists ? published->revision : 0) != config.base_revision;
  if (exists) response.published_format = published->format;
  response.published_secret = published && published->is_secret;
  if (masked) {
    response.content = config.remove ? "" : std::string(kSecretMask);
    response.published_content = exists ? std::string(kSecretMask) : "";
    response.diff = "";
    return response;
  }
  std::string content =
      reveal_text(keyring, ctx,
                  {.address = name, .content = config.content, .is_secret = secret, .author = config.author})
          .value_or("");
  std::string before = exists ? reveal_content(ctx, *mask_secrets_unless_permitted(*ctx.caller, published)) : "";
  response.diff = format_unified_diff(
      before, content, exists ? fmt::format("{} (release {})", name, published->number) : "(nothing published)",
      config.remove ? "(deleted)" : name);
  response.content = std::move(content);
  response.published_content = std::move(before);
  return response;
}

// What a publish of the change request would change. Secret configs are left out for all callers. Blocks.
KeyDiffSummary summarize_open_request(const std::vector<contract::ProposedConfigDetails>& configs,
                                      const std::vector<bool>& secret) {
  KeyDiffSummarizer summarizer;
  for (std::size_t i = 0; i < configs.size(); ++i) {
    const contract::ProposedConfigDetails& config = configs[i];
    if (secret[i]) {
      summarizer.add_omitted_config();
    } else {
      summarizer.add_config(config.address.to_string(), config.published_format.value_or(ConfigFormat::text),
                            *config.published_content, config.format.value_or(ConfigFormat::text), *config.content);
    }
  }
  return summarizer.summarize(kMaxSummarizedKeys);
}

// The releases before and after a published change; an empty one where there was none.
Result<std::pair<ReleasePtr, ReleasePtr>> releases_around(const HistorySource& source,
                                                          const contract::ProposedConfigDetails& config) {
  const auto release = [&](ReleaseNumber release_number) -> Result<ReleasePtr> {
    if (release_number == 0) return std::make_shared<const Release>();
    TRY(auto found, source.load_release(config.address, release_number));
    return std::move(found.value);
  };
  TRY(ReleasePtr before, release(config.base_release));
  TRY(ReleasePtr after, release(config.remove ? 0 : config.release_number));
  return std::pair(std::move(before), std::move(after));
}

// Adds what a withdrawn change request has proposed, and the releases on which it was based, as far as both are kept.
// The other arguments are those of put_published_changes(). Blocks.
void put_withdrawn_changes(const RequestContext& ctx, const HistorySource& source, const encryption::Keyring* keyring,
                           const ChangeRequest& request, const std::vector<bool>& secret, std::uint64_t remaining_bytes,
                           contract::ChangeRequestWithContent& response) {
  for (std::size_t i = 0; i < response.configs.size(); ++i) {
    const ProposedConfig& proposed = request.configs[i];
    const std::string name = proposed.address.to_string();
    if (remaining_bytes == 0 || (!proposed.remove && proposed.content.empty())) continue;
    ReleasePtr base = std::make_shared<const Release>();
    if (proposed.base_release != 0) {
      auto found = source.load_release(proposed.address, proposed.base_release);
      if (!found && found.error().code != Code::not_found)
        remaining_bytes = 0;  // the archive is down: do not wait for it again
      if (!found) continue;
      base = std::move(found->value);
    }
    contract::ProposedConfigDetails& config = response.configs[i];
    const MaybeEncryptedText stored{
        .address = name, .content = proposed.content, .is_secret = secret[i] || base->is_secret};
    config.masked = stored.is_secret && !can_reveal_secret(*ctx.caller, proposed.address);
    if (config.masked) continue;
    std::string content = reveal_text(keyring, ctx, stored).value_or("");
    remaining_bytes -= std::min<std::uint64_t>(remaining_bytes, base->content.size() + content.size());
    config.diff = format_unified_diff(
        reveal_content(ctx, *base), content,
        base->number != 0 ? fmt::format("{} (release {})", name, base->number) : "(nothing published)",
        proposed.remove ? "(deleted)" : name);
    config.content = std::move(content);
    config.published_content = reveal_content(ctx, *base);
  }
}

// Adds the differences and the summary of a published change request, as far as the history has them, and up to
// `remaining_bytes` bytes of contents. Blocks.
void put_published_changes(const RequestContext& ctx, const HistorySource& source, const std::vector<bool>& secret,
                           std::uint64_t remaining_bytes, contract::ChangeRequestWithContent& response) {
  KeyDiffSummarizer summarizer;
  for (std::size_t i = 0; i < response.configs.size(); ++i) {
    contract::ProposedConfigDetails& config = response.configs[i];
    const bool reveals = can_reveal_secret(*ctx.caller, config.address);
    config.masked = secret[i] && !reveals;
    if (config.masked || remaining_bytes == 0) {
      summarizer.add_omitted_config();
      continue;
    }
    const auto releases = releases_around(source, config);
    if (!releases) {
      if (releases.error().code != Code::not_found)
        remaining_bytes = 0;  // the archive is down: do not wait for it again
      summarizer.add_omitted_config();
      continue;
    }
    const auto& [before, after] = *releases;
    const std::string name = config.address.to_string();
    remaining_bytes -= std::min<std::uint64_t>(remaining_bytes, before->content.size() + after->content.size());
    if (secret[i] || before->is_secret || after->is_secret) {
      summarizer.add_omitted_config();
      config.masked = !reveals;
      if (config.masked) continue;
    } else {
      summarizer.add_config(name, before->format, content_unless_secret(*before), after->format,
                            content_unless_secret(*after));
    }
    config.diff = format_unified_diff(
        reveal_content(ctx, *before), reveal_content(ctx, *after),
        config.base_release == 0 ? "(nothing published)" : fmt::format("{} (release {})", name, config.base_release),
        config.remove ? "(deleted)" : fmt::format("{} (release {})", name, config.release_number));
  }
  response.summary = summarizer.summarize(kMaxSummarizedKeys);
}

// Marks the configs that too few users can approve, and returns the first users who can approve one. Blocks.
Result<std::vector<std::string>> put_possible_approvers(const state::Queries& queries,
                                                        const state::VisibilityFilter& visible, std::size_t limit,
                                                        ChangeRequest& request) {
  TRY(state::EligibleApprovers found, queries.find_eligible_approvers(request.number, visible, limit));
  for (ProposedConfig& config : request.configs)
    config.insufficient_approvers = found.unapprovable_configs.contains(config.address);
  return std::move(found.users);
}

// The configs whose change requests the caller sees, with or without their contents.
state::VisibilityFilter visible_or_inspected(const RequestContext& ctx) {
  return [drafts = make_visibility_filter(ctx, Permission::read_draft),
          inspected = make_visibility_filter(ctx, Permission::inspect)](const ConfigAddress& address) {
    return drafts(address) || inspected(address);
  };
}

// What an auditor gets: no content, and no comment on one. Nothing if the caller is no auditor of a config of the
// request, or may read the content of one.
Task<Result<std::optional<contract::ChangeRequestWithContent>>> inspect_request(ServiceContext& services,
                                                                                const RequestContext& ctx,
                                                                                std::uint64_t number) {
  using Response = std::optional<contract::ChangeRequestWithContent>;
  const auto only_inspects = [](const Grant& grant) {
    return role_allows(grant.role, Permission::inspect) && !role_allows(grant.role, Permission::read_draft);
  };
  if (std::ranges::none_of(ctx.caller->grants, only_inspects)) co_return Response();
  CO_TRY(ChangeRequest request,
         co_await query_state(services, ctx, WorkKind::sql_query, [&](const state::Queries& queries) {
           return queries.get_change_request(number, no_content);
         }));
  const state::VisibilityFilter drafts = make_visibility_filter(ctx, Permission::read_draft),
                                listed = visible_or_inspected(ctx);
  if (std::ranges::none_of(request.configs, listed, &ProposedConfig::address))
    CO_TRYV(require_visible(services, ctx, AuditAction::change_request_read, request));  // as if it did not exist
  if (std::ranges::any_of(request.configs, drafts, &ProposedConfig::address)) co_return Response();
  remove_hidden_configs(request, listed);
  contract::ChangeRequestWithContent response;
  CO_TRY(response.possible_approvers,
         co_await query_state(services, ctx, WorkKind::parse, [&](const state::Queries& queries) {
           return put_possible_approvers(queries, listed, kMaxPossibleApprovers, request);
         }));
  for (ProposedConfig& config : request.configs) {
    config.size = 0;
    const ReleasePtr published = find_diff_base(services, config.address);
    response.configs.push_back(
        describe_proposed_config(ctx, nullptr, config, published, false, true, request.is_closed()));
    response.configs.back().masked = true;
  }
  for (ReviewEvent& event : request.events) {
    if (event.action == "fail" || event.action.starts_with("gray_")) event.text.clear();  // errors can quote a content
    if (event.address.empty() && !event.masked) continue;
    event.masked = true;
    event.text = kSecretMask;
    event.quote.clear();
    event.current_line = 0;
    event.outdated = false;
  }
  response.events = std::exchange(request.events, {});
  response.request = strip_contents(services, ctx, std::move(request));
  co_return Response(std::move(response));
}

}  // namespace

Result<> require_visible(ServiceContext& services, const RequestContext& ctx, AuditAction action,
                         ChangeRequest& request) {
  TRYV(mask_denial_as_not_found(authorize_any(services, ctx, Permission::read_draft, action, request),
                                errors::ChangeRequestNotFound{.number = request.number}));
  remove_hidden_configs(request, make_visibility_filter(ctx, Permission::read_draft));
  return {};
}

Result<> require_all_visible(ServiceContext& services, const RequestContext& ctx, AuditAction action,
                             const ChangeRequest& request) {
  if (request.hidden_config_count == 0) return {};
  const Error rejection = errors::ChangeRequestHasOtherConfigs{.number = request.number, .author = request.author};
  record_audit(services, ctx, ctx.caller->name, action, request.audit_target(), &rejection);
  return fail(rejection);
}

Task<Result<ChangeRequestResult>> put_change_request(ServiceContext& services, const RequestContext& ctx,
                                                     ChangeRequestUpdate change) {
  const bool is_new = change.number == 0;
  const AuditAction action = is_new ? AuditAction::change_request_open : AuditAction::change_request_update;
  if (is_new && change.configs.empty()) co_return fail(errors::ChangeRequestWithoutConfigs{});
  if (is_new || change.title) CO_TRYV(check_title(change.title.value_or("")));
  if (change.description) CO_TRYV(validate_text_field(services.limits, *change.description, "description"));
  CO_TRYV(authorize_inputs(services, ctx, change, action));
  if (is_new && std::ranges::any_of(change.configs, &ChangeRequestItem::keep))
    co_return fail(errors::ChangeRequestNothingToKeep{});
  if (change.reviewers) CO_TRYV(check_reviewer_names(*change.reviewers));
  ChangeRequest existing;
  const bool was_rotated = services.keyring && services.keyring->key_count() > 1;
  if (!is_new) {
    const state::VisibilityFilter with_content =
        was_rotated ? make_visibility_filter(ctx, Permission::edit_draft) : no_content;
    CO_TRY(existing, co_await find_request(services, ctx, change.number, with_content));
    CO_TRYV(authorize_all(services, ctx, Permission::edit_draft, action, existing));
  }
  const std::uint64_t retained = retained_content_bytes(change.configs, existing);
  Result<log::Outcome> outcome;
  ProposalRetryPolicy retry;
  do {
    log::Command command;
    log::PutChangeRequest& payload = *command.mutable_put_change_request();
    payload.set_number(change.number);
    if (change.title) payload.set_title(*change.title);
    if (change.description) payload.set_description(*change.description);
    if (change.expected) to_proto(*change.expected, *payload.mutable_expected());
    CO_TRYV(co_await put_items(services, ctx, change.configs, retained, payload));
    if (is_new) {
      std::set<ConfigAddress> secret;
      for (const ChangeRequestItem& candidate : change.configs)
        if (is_secret(services, candidate.address)) secret.insert(candidate.address);
      CO_TRY(existing, co_await query_state(services, ctx, WorkKind::parse,
                                            [&, keyring = services.keyring](const state::Queries& queries) {
                                              return find_equal_request(queries, keyring.get(), ctx, payload, secret);
                                            }));
      if (existing.number != 0) put_as_update(ctx, existing, payload);
    }
    record_replaced_secret_access(services, ctx, existing, payload);
    if (was_rotated && existing.number != 0) {
      CO_TRYV(co_await run_on_worker(services, ctx, WorkKind::parse,
                                     [&, keyring = services.keyring](const Deadline&) -> Result<> {
                                       keep_equal_contents(keyring.get(), existing, payload);
                                       return {};
                                     }));
    }
    if (change.reviewers)
      payload.mutable_reviewers()->mutable_names()->Assign(change.reviewers->begin(), change.reviewers->end());
    CO_TRYV(co_await relocate_comments(services, ctx, existing, payload));
    outcome = co_await propose(services, ctx, std::move(command));
  } while (co_await retry.should_retry(services, ctx, outcome));
  CO_TRYV(outcome);
  co_return to_change_request_result(*outcome);
}

Task<Result<ChangeRequestResult>> review_change_request(ServiceContext& services, const RequestContext& ctx,
                                                        contract::ReviewRequest review,
                                                        std::optional<Revision> seen_revision) {
  const std::uint64_t number = review.request.number;
  const auto has_comment = [&](const ConfigAddress& address) {
    return review.line && address.to_string() == review.address;
  };
  CO_TRY(const ChangeRequest request, co_await find_request(services, ctx, number, has_comment));
  const auto action = verdict_to_audit_action(review.verdict);
  if (!action) co_return fail(errors::UnknownReviewVerdict{.verdict = review.verdict});
  const bool is_author = ctx.caller->matches_actor(request.author);
  if (review.verdict == "approve" || review.verdict == "send_back") {
    CO_TRYV(authorize_any(services, ctx, Permission::publish, *action, request));
  } else if (review.verdict == "withdraw" && !is_author) {
    CO_TRYV(authorize_all(services, ctx, Permission::publish, *action, request));
  } else {
    // The actor of a workload must be a key that sees the request. Each role that reads drafts may also edit them.
    for (const ProposedConfig& config : request.configs)
      identity::narrow_to_authorized_access_keys(ctx.caller, Permission::edit_draft, config.address.environment,
                                                 config.address.application);
  }
  CO_TRYV(validate_text_field(services.limits, review.text, "comment"));
  if (trim(review.text).empty() && (review.verdict == "comment" || review.verdict == "send_back"))
    co_return fail(errors::ReviewTextMissing{});
  if (review.verdict == "approve" && !seen_revision) {
    co_return fail(errors::ReviewRevisionMissing{});
  }
  log::Command command;
  log::ReviewChangeRequest& payload = *command.mutable_review_change_request();
  payload.set_number(number);
  payload.set_verdict(review.verdict);
  if (seen_revision) payload.set_revision(*seen_revision);
  if (review.verdict == "approve") put_seen_configs(request, review, *payload.mutable_reviewed_configs());
  CO_TRYV(add_review_comment(services, ctx, request, review, seen_revision, payload));
  CO_TRY(const log::Outcome outcome, co_await propose(services, ctx, std::move(command)));
  co_return to_change_request_result(outcome);
}

Task<Result<Page<contract::ChangeRequestResponse>>> list_change_requests(ServiceContext& services,
                                                                         const RequestContext& ctx,
                                                                         contract::ChangeRequestQuery query) {
  query.filter.caller = ctx.caller->name;
  const ChangeRequestFilter& filter = query.filter;
  if (!ctx.caller->has_permission_anywhere(Permission::inspect, filter.environment, filter.application)) {
    CO_TRYV(authorize_in_any_scope(services, ctx, Permission::read_draft, AuditAction::change_request_list,
                                   filter.environment, filter.application));
  }
  CO_TRY(Page<ChangeRequest> found,
         co_await query_state(services, ctx, WorkKind::sql_query, [&](const state::Queries& queries) {
           return queries.list_change_requests(filter, query.page, visible_or_inspected(ctx));
         }));
  Page<contract::ChangeRequestResponse> response{.items = {}, .next_cursor = std::move(found.next_cursor)};
  for (ChangeRequest& request : found.items)
    response.items.push_back({strip_contents(services, ctx, std::move(request))});
  co_return response;
}

Task<Result<contract::ChangeRequestResponse>> read_change_request(ServiceContext& services, const RequestContext& ctx,
                                                                  std::uint64_t number) {
  CO_TRY(ChangeRequest request, co_await find_request(services, ctx, number));
  if (request.approvals_missing != 0) {
    CO_TRYV(co_await query_state(services, ctx, WorkKind::parse, [&](const state::Queries& queries) {
      return put_possible_approvers(queries, make_visibility_filter(ctx, Permission::read_draft), 0, request);
    }));
  }
  co_return contract::ChangeRequestResponse{strip_contents(services, ctx, std::move(request))};
}

Task<Result<contract::ChangeRequestWithContent>> read_change_request_with_content(ServiceContext& services,
                                                                                  const RequestContext& ctx,
                                                                                  std::uint64_t number) {
  CO_TRY(auto inspected, co_await inspect_request(services, ctx, number));
  if (inspected) co_return *std::move(inspected);
  CO_TRY(ChangeRequest request,
         co_await find_request(services, ctx, number, make_visibility_filter(ctx, Permission::read_draft)));
  std::vector<ReleasePtr> published;
  std::vector<bool> masked, secret;
  for (const ProposedConfig& config : request.configs) {
    published.push_back(find_diff_base(services, config.address));
    masked.push_back(is_hidden_from_caller(services, ctx, config));
    secret.push_back(is_secret_proposal(services, config));
  }
  mask_comments(services, ctx, request);
  contract::ChangeRequestWithContent response;
  CO_TRYV(co_await query_state(
      services, ctx, WorkKind::parse, [&, keyring = services.keyring](const state::Queries& queries) -> Result<> {
        TRY(response.possible_approvers,
            put_possible_approvers(queries, make_visibility_filter(ctx, Permission::read_draft), kMaxPossibleApprovers,
                                   request));
        for (std::size_t i = 0; i < request.configs.size(); ++i) {
          response.configs.push_back(describe_proposed_config(ctx, keyring.get(), request.configs[i], published[i],
                                                              secret[i], masked[i], request.is_closed()));
        }
        if (!request.is_closed()) response.summary = summarize_open_request(response.configs, secret);
        decrypt_comments(keyring.get(), ctx, request.events);
        return {};
      }));
  if (request.is_closed()) {
    const auto put_changes = [&, keyring = services.keyring, remaining_bytes = services.limits.max_transfer_bytes](
                                 const HistorySource& source) -> Result<> {
      if (request.status == "published") {
        put_published_changes(ctx, source, secret, remaining_bytes, response);
      } else {
        put_withdrawn_changes(ctx, source, keyring.get(), request, secret, remaining_bytes, response);
      }
      return {};
    };
    CO_TRYV(co_await query_history(services, ctx, WorkKind::parse, put_changes));
  }
  response.events = std::exchange(request.events, {});
  response.request = strip_contents(services, ctx, std::move(request));
  co_return response;
}

}  // namespace cc::service
