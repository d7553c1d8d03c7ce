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
#include "documents/keys/key_summary.h"
#include "server/service/authorization.h"
#include "server/service/change_requests/errors.h"
#include "server/service/change_requests/review_comments.h"
#include "server/service/checks/content_check.h"
#include "server/service/cluster/audit_writer.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/history_source.h"
#include "server/service/errors.h"
#include "server/service/on_worker.h"
#include "server/service/propose.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/state/change_requests/errors.h"
#include "store/state/errors.h"

namespace cc::service {
namespace {

constexpr std::size_t kLongestTitle = 200;  // bytes
constexpr std::size_t kMaxProposed = 1000;
constexpr std::size_t kMaxReviewers = 20, kLongestReviewerName = 256, kMaxPossibleApprovers = 200;
constexpr std::size_t kMaxSummarizedKeys = 50;

Result<> check_title(const std::string& title) {
  if (trim(title).empty()) return fail(errors::ChangeRequestTitleMissing{});
  if (title.size() > kLongestTitle) {
    return fail(errors::ChangeRequestTitleTooLong{.size = title.size(), .limit = kLongestTitle});
  }
  return check_label(title, "title");
}

bool no_content(const ConfigKey&) {
  return false;
}

Result<> authorize_all(Context& context, const Call& call, Permission permission, AuditAction action,
                       const ChangeRequest& request) {
  TRYV(require_all_visible(context, call, action, request));
  for (const ProposedConfig& config : request.configs)
    TRYV(authorize(context, call, permission, action, config.key));
  return {};
}

// requires: the request has a config
Result<> authorize_any(Context& context, const Call& call, Permission permission, AuditAction action,
                       const ChangeRequest& request) {
  const state::Visible allowed = visible_to(call, permission);
  const auto first =
      std::ranges::find_if(request.configs, [&](const ProposedConfig& each) { return allowed(each.key); });
  return authorize(context, call, permission, action,
                   (first != request.configs.end() ? *first : request.configs.front()).key);
}

// Any administrator can give the reviewer a role for another part, between the look at the request and its approval.
void put_seen_configs(const ChangeRequest& request, const contract::Review& review,
                      log::ReviewChangeRequest::Seen& into) {
  const std::set<std::string> named(review.configs.begin(), review.configs.end());
  for (const ProposedConfig& config : request.configs) {
    const std::string key = config.key.to_string();
    if (named.empty() || named.contains(key)) into.add_keys(key);
  }
}

// Reads only the contents that `with_content` selects.
Task<Result<ChangeRequest>> find_request(Context& context, const Call& call, std::uint64_t number,
                                         state::Visible with_content = no_content) {
  CO_TRYV(authorize_somewhere(context, call, Permission::read_draft, AuditAction::change_request_read));
  CO_TRY(ChangeRequest request, co_await query_state(context, call, Work::query, [&](const state::Queries& queries) {
           return queries.change_request(number, with_content);
         }));
  CO_TRYV(require_visible(context, call, AuditAction::change_request_read, request));
  co_return request;
}

// Reads and decrypts the draft. `hidden`: errors must not show its content, because the caller may not see it.
Task<Result<>> take_draft(Context& context, const Call& call, WantedConfig& wanted, bool& hidden, std::string& author) {
  CO_TRY(Draft draft, co_await query_state(context, call, Work::query,
                                           [&](const state::Queries& queries) { return queries.draft(wanted.key); }));
  if (draft.revision != *wanted.draft) {
    co_return fail(errors::DraftSavedAgain{.author = draft.author, .key = draft.key, .revision = draft.revision});
  }
  // A secret draft becomes a secret config, also with a change request.
  if (draft.secret && !wanted.secret.value_or(true))
    CO_TRYV(authorize(context, call, Permission::reveal, AuditAction::change_request_open, wanted.key));
  if (draft.secret && !wanted.secret) wanted.secret = true;
  hidden = hides_draft(context, call, wanted.key, draft);
  author = draft.author;
  CO_TRY(draft, open_draft_for_check(context.keyring.get(), call, std::move(draft), is_secret(context, wanted.key)));
  wanted.content = std::move(draft.content);
  wanted.format = draft.format;
  co_return Result<>{};
}

// Checks the content with the rules for publishing, and encrypts it like a draft.
Task<Result<log::ChangeItem>> item_of(Context& context, const Call& call, WantedConfig wanted) {
  const ConfigKey& key = wanted.key;
  const std::string name = key.to_string();
  log::ChangeItem item;
  put(key, *item.mutable_key());
  if (wanted.expected) put(Expected(*wanted.expected), *item.mutable_expected());
  item.set_rolled_back_from(wanted.rolled_back_from);
  item.mutable_abandons()->Add(wanted.abandons.begin(), wanted.abandons.end());
  if (wanted.remove || wanted.keep) {
    item.set_remove(wanted.remove);
    item.set_keep(wanted.keep);
    co_return item;
  }
  bool hidden = false;
  std::string author;
  if (wanted.draft) {
    CO_TRYV(co_await take_draft(context, call, wanted, hidden, author));
    item.set_draft(*wanted.draft);
  }
  std::string content = std::move(wanted.content).value_or("");
  const bool secret = wanted.secret.value_or(is_secret(context, key));
  if (secret && !context.keyring) co_return fail(errors::SecretsNotEncryptedYet{});
  CO_TRYV(check_size(context.limits, content, key.name));
  CO_TRYV(check_new_key(context, key));
  if (!wanted.may_be_empty && !wanted.draft) CO_TRYV(check_not_emptied(context, key, content));
  if (secret) CO_TRYV(check_not_masked(content, key.name));
  const Format format = wanted.format ? *wanted.format : format_of(context, key, content);
  const auto checked = co_await check_and_seal(context, call, content_policy(context, key, secret), name, format,
                                               content, in_clear(wanted.rolled_back_from != 0));
  end_check(call);
  if (!checked && hidden) {
    co_return fail(checked.error().code, errors::HiddenDraftInvalid{.name = name, .author = author});
  }
  CO_TRYV(checked);
  item.set_format(std::string(to_string(format)));
  if (wanted.secret) item.set_secret(*wanted.secret);
  if (context.keyring) content = context.keyring->seal(name, content);
  item.set_md5(md5_hex(content));
  item.set_content(std::move(content));
  co_return item;
}

Result<> check_wanted(Context& context, const Call& call, const ChangeRequestChange& change, AuditAction action) {
  if (change.configs.size() > kMaxProposed) {
    return fail(errors::ChangeRequestTooManyConfigs{.limit = kMaxProposed});
  }
  for (const WantedConfig& wanted : change.configs) {
    TRYV(authorize(context, call, Permission::edit_draft, action, wanted.key));
    TRYV(authorize_secrecy(context, call, wanted.key, wanted.secret));
  }
  return {};
}

// The state decides who can be a reviewer.
Result<> check_reviewer_names(const std::vector<std::string>& names) {
  if (names.size() > kMaxReviewers) return fail(errors::TooManyReviewers{.limit = kMaxReviewers});
  for (const std::string& name : names) {
    if (name.size() > kLongestReviewerName)
      return fail(errors::ReviewerCannotApprove{.user = printable(name, kLongestReviewerName)});
  }
  return {};
}

// Bytes of the contents that stay in the change request.
std::uint64_t kept_size(const std::vector<WantedConfig>& configs, const ChangeRequest& there) {
  std::set<ConfigKey> kept;
  for (const WantedConfig& wanted : configs)
    if (wanted.keep) kept.insert(wanted.key);
  std::uint64_t size = 0;
  for (const ProposedConfig& config : there.configs)
    if (kept.contains(config.key)) size += config.size;
  return size;
}

// `total`: bytes of the contents that the change request keeps.
Task<Result<>> put_items(Context& context, const Call& call, const std::vector<WantedConfig>& configs,
                         std::uint64_t total, log::PutChangeRequest& into) {
  for (const WantedConfig& wanted : configs) {
    CO_TRY(log::ChangeItem item, co_await item_of(context, call, wanted));
    total += item.content().size();
    if (total > context.limits.transfer) {
      co_return fail(errors::ChangeRequestTooLarge{.limit = format_size(context.limits.transfer)},
                     boost::json::serialize(boost::json::object{{"limit_bytes", context.limits.transfer}}));
    }
    *into.add_items() = std::move(item);
  }
  co_return Result<>{};
}

ConfigKey key_of_item(const log::ChangeItem& item) {
  const log::Key& key = item.key();
  return {key.environment(), key.application(), key.cluster(), key.name()};
}

// Whether `test` holds for each item and the request's config with its key, and the request has no other configs.
bool all_pairs(const log::PutChangeRequest& what, const ChangeRequest& request,
               const std::function<bool(const log::ChangeItem&, const ProposedConfig&)>& test) {
  if (request.configs.size() != static_cast<std::size_t>(what.items_size())) return false;
  std::map<ConfigKey, const ProposedConfig*> configs;
  for (const ProposedConfig& config : request.configs)
    configs.emplace(config.key, &config);
  return std::ranges::all_of(what.items(), [&](const log::ChangeItem& item) {
    const auto config = configs.extract(key_of_item(item));
    return !config.empty() && test(item, *config.mapped());
  });
}

// The request that put_change_request() updates in place of opening `what`, with its contents; its number is 0 if there
// is none. `secret`: the configs that are secret now. Blocks.
Result<ChangeRequest> find_equal_request(const state::Queries& queries, const sealing::Keyring* keyring,
                                         const Call& call, const log::PutChangeRequest& what,
                                         const std::set<ConfigKey>& secret) {
  const identity::Caller& caller = *call.caller;
  const auto is_comparable = [&](const log::ChangeItem& item, const ProposedConfig& old) {
    // The result must not confirm a guess of a secret content.
    const bool is_known = (!old.hidden && !secret.contains(old.key)) || may_reveal(caller, old.key) ||
                          (caller.is(old.author) && item.draft() == 0);
    return is_known && item.remove() == old.remove && item.rolled_back_from() == 0 && old.rolled_back_from == 0 &&
           (item.has_secret() ? std::optional(item.secret()) : std::nullopt) == old.secret &&
           (old.remove || item.format() == to_string(old.format));
  };
  const auto is_equal = [&](const log::ChangeItem& item, const ProposedConfig& old) {
    if (!is_comparable(item, old)) return false;
    const std::string name = old.key.to_string();
    const StoredText stored{.config = name,
                            .content = old.content,
                            .is_secret = old.hidden || secret.contains(old.key),
                            .author = old.author};
    return old.remove || open_text(keyring, call, stored) == decrypt_unguarded(keyring, name, item.content());
  };
  const state::Visible editable = visible_to(call, Permission::edit_draft);
  const ChangeRequestFilter filter{
      .environment = what.items(0).key().environment(), .application = {}, .author = {}, .status = {}};
  TRY(const auto open, queries.change_requests(filter, {.limit = PageRequest::kMaxItems, .cursor = {}}, editable));
  for (const ChangeRequest& each : open.items) {
    const bool is_of_pipeline = caller.kind == identity::Caller::Kind::access_key && caller.is(each.author);
    if ((each.status != "sent_back" && !is_of_pipeline) || each.other_configs != 0) continue;
    if (!all_pairs(what, each, is_comparable)) continue;
    TRY(ChangeRequest request, queries.change_request(each.number, editable));
    if (all_pairs(what, request, is_equal)) return request;
  }
  return ChangeRequest{};
}

// After a rotation of the encryption key, an equal content has other bytes. It keeps the stored ones, because the state
// compares these. `there`: with its contents. Blocks.
void keep_equal_contents(const sealing::Keyring* keyring, const ChangeRequest& there, log::PutChangeRequest& what) {
  for (log::ChangeItem& item : *what.mutable_items()) {
    const auto old = std::ranges::find(there.configs, key_of_item(item), &ProposedConfig::key);
    if (old == there.configs.end() || old->content.empty() || old->content == item.content()) continue;
    const std::string name = old->key.to_string();
    if (item.content().empty() ||
        decrypt_unguarded(keyring, name, old->content) != decrypt_unguarded(keyring, name, item.content()))
      continue;
    item.set_content(old->content);
    item.set_md5(md5_hex(old->content));
  }
}

// The state compares the new contents with those of `there`, and the answer tells whether they were equal.
void open_replaced_contents(const Context& context, const Call& call, const ChangeRequest& there,
                            const log::PutChangeRequest& what) {
  std::set<ConfigKey> replaced;
  for (const log::ChangeItem& item : what.items()) {
    if (!item.keep()) replaced.insert(key_of_item(item));
  }
  for (const ProposedConfig& old : there.configs) {
    if (replaced.contains(old.key) && !call.caller->is(old.author) && (old.hidden || is_secret(context, old.key)))
      try_open(call, old.key.to_string(), 0);
  }
}

// Makes the command that would open a request an update of `there`. That of another author keeps its texts.
void put_as_update(const Call& call, const ChangeRequest& there, log::PutChangeRequest& what) {
  what.set_number(there.number);
  what.mutable_expected()->set_revision(there.revision);
  if (call.caller->is(there.author)) return;
  what.clear_title();
  what.clear_description();
}

ChangeRequestDone done_of(const log::Outcome& outcome) {
  return {.number = parse_uint(outcome.id(), "number").value_or(0),
          .repeated = outcome.repeated_request(),
          .created = outcome.created()};
}

// --- responses ---

// The change request in the form for a response: without contents.
ChangeRequest as_shown(const Context& context, const Call& call, ChangeRequest request) {
  for (ProposedConfig& config : request.configs) {
    config.content.clear();
    config.hidden = !request.is_closed() && !config.remove && hides(context, call, config);
    if (!request.is_closed()) config.version = 0;
    if (request.is_closed()) config.draft = 0;
  }
  return request;
}

contract::ShownConfig show_config(const Call& call, const sealing::Keyring* keyring, const ProposedConfig& config,
                                  const ReleasePtr& published, bool secret, bool masked, bool closed) {
  const std::string name = config.key.to_string();
  const bool is_there = published && !published->deleted;
  contract::ShownConfig shown{contract::listed_config(config), is_there ? published->version : 0};
  shown.masked = masked && !closed;
  if (closed) {
    shown.draft = 0;
    return shown;
  }
  shown.version = 0;
  shown.outdated = (is_there ? published->revision : 0) != config.base_revision;
  if (is_there) shown.published_format = published->format;
  shown.published_secret = published && published->secret;
  if (masked) {
    shown.content = config.remove ? "" : std::string(kMask);
    shown.published_content = is_there ? std::string(kMask) : "";
    shown.diff = "";
    return shown;
  }
  std::string content =
      open_text(keyring, call,
                {.config = name, .content = config.content, .is_secret = secret, .author = config.author})
          .value_or("");
  std::string before = is_there ? open_content(call, *masked_for(*call.caller, published)) : "";
  shown.diff = unified_diff(before, content,
                            is_there ? fmt::format("{} (release {})", name, published->version) : "(nothing published)",
                            config.remove ? "(deleted)" : name);
  shown.content = std::move(content);
  shown.published_content = std::move(before);
  return shown;
}

// What a publish of the change request would change. Secret configs are left out for all callers. Blocks.
KeySummary summary_of_open(const std::vector<contract::ShownConfig>& configs, const std::vector<bool>& secret) {
  KeySummarizer summarizer;
  for (std::size_t i = 0; i < configs.size(); ++i) {
    const contract::ShownConfig& config = configs[i];
    if (secret[i]) {
      summarizer.add_other();
    } else {
      summarizer.add(config.key.to_string(), config.published_format.value_or(Format::text), *config.published_content,
                     config.format.value_or(Format::text), *config.content);
    }
  }
  return summarizer.result(kMaxSummarizedKeys);
}

// The releases before and after a published change; an empty one where there was none.
Result<std::pair<ReleasePtr, ReleasePtr>> releases_around(const HistorySource& source,
                                                          const contract::ShownConfig& config) {
  const auto release = [&](Version version) -> Result<ReleasePtr> {
    if (version == 0) return std::make_shared<const Release>();
    TRY(auto found, source.release(config.key, version));
    return std::move(found.value);
  };
  TRY(ReleasePtr before, release(config.base_version));
  TRY(ReleasePtr after, release(config.remove ? 0 : config.version));
  return std::pair(std::move(before), std::move(after));
}

// Adds what a withdrawn change request has proposed, and the releases on which it was based, as far as both are kept.
// The other arguments are those of put_published_changes(). Blocks.
void put_withdrawn_changes(const Call& call, const HistorySource& source, const sealing::Keyring* keyring,
                           const ChangeRequest& request, const std::vector<bool>& secret, std::uint64_t room,
                           contract::ChangeRequestWithContent& shown) {
  for (std::size_t i = 0; i < shown.configs.size(); ++i) {
    const ProposedConfig& proposed = request.configs[i];
    const std::string name = proposed.key.to_string();
    if (room == 0 || (!proposed.remove && proposed.content.empty())) continue;
    ReleasePtr base = std::make_shared<const Release>();
    if (proposed.base_version != 0) {
      auto found = source.release(proposed.key, proposed.base_version);
      if (!found && found.error().code != Code::not_found) room = 0;  // the archive is down: do not wait for it again
      if (!found) continue;
      base = std::move(found->value);
    }
    contract::ShownConfig& config = shown.configs[i];
    const StoredText stored{.config = name, .content = proposed.content, .is_secret = secret[i] || base->secret};
    config.masked = stored.is_secret && !may_reveal(*call.caller, proposed.key);
    if (config.masked) continue;
    std::string content = open_text(keyring, call, stored).value_or("");
    room -= std::min<std::uint64_t>(room, base->content.size() + content.size());
    config.diff =
        unified_diff(open_content(call, *base), content,
                     base->version != 0 ? fmt::format("{} (release {})", name, base->version) : "(nothing published)",
                     proposed.remove ? "(deleted)" : name);
    config.content = std::move(content);
    config.published_content = open_content(call, *base);
  }
}

// Adds the differences and the summary of a published change request, as far as the history has them, and up to `room`
// bytes of contents. Blocks.
void put_published_changes(const Call& call, const HistorySource& source, const std::vector<bool>& secret,
                           std::uint64_t room, contract::ChangeRequestWithContent& shown) {
  KeySummarizer summarizer;
  for (std::size_t i = 0; i < shown.configs.size(); ++i) {
    contract::ShownConfig& config = shown.configs[i];
    const bool reveals = may_reveal(*call.caller, config.key);
    config.masked = secret[i] && !reveals;
    if (config.masked || room == 0) {
      summarizer.add_other();
      continue;
    }
    const auto releases = releases_around(source, config);
    if (!releases) {
      if (releases.error().code != Code::not_found) room = 0;  // the archive is down: do not wait for it again
      summarizer.add_other();
      continue;
    }
    const auto& [before, after] = *releases;
    const std::string name = config.key.to_string();
    room -= std::min<std::uint64_t>(room, before->content.size() + after->content.size());
    if (secret[i] || before->secret || after->secret) {
      summarizer.add_other();
      config.masked = !reveals;
      if (config.masked) continue;
    } else {
      summarizer.add(name, before->format, public_content(*before), after->format, public_content(*after));
    }
    config.diff = unified_diff(
        open_content(call, *before), open_content(call, *after),
        config.base_version == 0 ? "(nothing published)" : fmt::format("{} (release {})", name, config.base_version),
        config.remove ? "(deleted)" : fmt::format("{} (release {})", name, config.version));
  }
  shown.summary = summarizer.result(kMaxSummarizedKeys);
}

// Marks the configs that too few users can approve, and returns the first users who can approve one. Blocks.
Result<std::vector<std::string>> put_possible_approvers(const state::Queries& queries, const state::Visible& visible,
                                                        std::size_t limit, ChangeRequest& request) {
  TRY(state::PossibleApprovers found, queries.possible_approvers(request.number, visible, limit));
  for (ProposedConfig& config : request.configs)
    config.lacks_approvers = found.too_few_for.contains(config.key);
  return std::move(found.users);
}

// The configs whose change requests the caller sees, with or without their contents.
state::Visible visible_or_inspected(const Call& call) {
  return [drafts = visible_to(call, Permission::read_draft), inspected = visible_to(call, Permission::inspect)](
             const ConfigKey& key) { return drafts(key) || inspected(key); };
}

// What an auditor gets: no content, and no comment on one. Nothing if the caller is no auditor of a config of the
// request, or may read the content of one.
Task<Result<std::optional<contract::ChangeRequestWithContent>>> inspect_request(Context& context, const Call& call,
                                                                                std::uint64_t number) {
  using Shown = std::optional<contract::ChangeRequestWithContent>;
  const auto only_inspects = [](const Grant& grant) {
    return allows(grant.role, Permission::inspect) && !allows(grant.role, Permission::read_draft);
  };
  if (std::ranges::none_of(call.caller->grants, only_inspects)) co_return Shown();
  CO_TRY(ChangeRequest request, co_await query_state(context, call, Work::query, [&](const state::Queries& queries) {
           return queries.change_request(number, no_content);
         }));
  const state::Visible drafts = visible_to(call, Permission::read_draft), listed = visible_or_inspected(call);
  if (std::ranges::none_of(request.configs, listed, &ProposedConfig::key))
    CO_TRYV(require_visible(context, call, AuditAction::change_request_read, request));  // as if it did not exist
  if (std::ranges::any_of(request.configs, drafts, &ProposedConfig::key)) co_return Shown();
  keep_visible_part(request, listed);
  contract::ChangeRequestWithContent shown;
  CO_TRY(shown.possible_approvers, co_await query_state(context, call, Work::parse, [&](const state::Queries& queries) {
           return put_possible_approvers(queries, listed, kMaxPossibleApprovers, request);
         }));
  for (ProposedConfig& config : request.configs) {
    config.size = 0;
    const ReleasePtr published = context.view.find(config.key.to_string());
    shown.configs.push_back(show_config(call, nullptr, config, published, false, true, request.is_closed()));
    shown.configs.back().masked = true;
  }
  for (ReviewEvent& event : request.events) {
    if (event.what == "fail" || event.what.starts_with("gray_")) event.text.clear();  // errors can quote a content
    if (event.key.empty() && !event.hidden) continue;
    event.hidden = true;
    event.text = kMask;
    event.quote.clear();
    event.current_line = 0;
    event.outdated = false;
  }
  shown.events = std::exchange(request.events, {});
  shown.request = as_shown(context, call, std::move(request));
  co_return Shown(std::move(shown));
}

}  // namespace

Result<> require_visible(Context& context, const Call& call, AuditAction action, ChangeRequest& request) {
  TRYV(hide_refusal(authorize_any(context, call, Permission::read_draft, action, request),
                    errors::ChangeRequestNotFound{.number = request.number}));
  keep_visible_part(request, visible_to(call, Permission::read_draft));
  return {};
}

Result<> require_all_visible(Context& context, const Call& call, AuditAction action, const ChangeRequest& request) {
  if (request.other_configs == 0) return {};
  const Error refusal = errors::ChangeRequestHasOtherConfigs{.number = request.number, .author = request.author};
  record_audit(context, call, call.caller->name, action, request.target(), &refusal);
  return fail(refusal);
}

Task<Result<ChangeRequestDone>> put_change_request(Context& context, const Call& call, ChangeRequestChange change) {
  const bool is_new = change.number == 0;
  const AuditAction action = is_new ? AuditAction::change_request_open : AuditAction::change_request_update;
  if (is_new && change.configs.empty()) co_return fail(errors::ChangeRequestWithoutConfigs{});
  if (is_new || change.title) CO_TRYV(check_title(change.title.value_or("")));
  if (change.description) CO_TRYV(check_text(context.limits, *change.description, "description"));
  CO_TRYV(check_wanted(context, call, change, action));
  if (is_new && std::ranges::any_of(change.configs, &WantedConfig::keep))
    co_return fail(errors::ChangeRequestNothingToKeep{});
  if (change.reviewers) CO_TRYV(check_reviewer_names(*change.reviewers));
  ChangeRequest there;
  const bool was_rotated = context.keyring && context.keyring->size() > 1;
  if (!is_new) {
    const state::Visible with_content = was_rotated ? visible_to(call, Permission::edit_draft) : no_content;
    CO_TRY(there, co_await find_request(context, call, change.number, with_content));
    CO_TRYV(authorize_all(context, call, Permission::edit_draft, action, there));
  }
  const std::uint64_t kept = kept_size(change.configs, there);
  Result<log::Outcome> outcome;
  ProposalRetry retry;
  do {
    log::Command command;
    log::PutChangeRequest& what = *command.mutable_put_change_request();
    what.set_number(change.number);
    if (change.title) what.set_title(*change.title);
    if (change.description) what.set_description(*change.description);
    if (change.expected) put(*change.expected, *what.mutable_expected());
    CO_TRYV(co_await put_items(context, call, change.configs, kept, what));
    if (is_new) {
      std::set<ConfigKey> secret;
      for (const WantedConfig& each : change.configs)
        if (is_secret(context, each.key)) secret.insert(each.key);
      CO_TRY(there, co_await query_state(context, call, Work::parse,
                                         [&, keyring = context.keyring](const state::Queries& queries) {
                                           return find_equal_request(queries, keyring.get(), call, what, secret);
                                         }));
      if (there.number != 0) put_as_update(call, there, what);
    }
    open_replaced_contents(context, call, there, what);
    if (was_rotated && there.number != 0) {
      CO_TRYV(
          co_await on_worker(context, call, Work::parse, [&, keyring = context.keyring](const Deadline&) -> Result<> {
            keep_equal_contents(keyring.get(), there, what);
            return {};
          }));
    }
    if (change.reviewers)
      what.mutable_reviewers()->mutable_names()->Assign(change.reviewers->begin(), change.reviewers->end());
    CO_TRYV(co_await put_moved_comments(context, call, there, what));
    outcome = co_await propose(context, call, std::move(command));
  } while (co_await retry.must_retry(context, call, outcome));
  CO_TRYV(outcome);
  co_return done_of(*outcome);
}

Task<Result<ChangeRequestDone>> review_change_request(Context& context, const Call& call, contract::Review review,
                                                      std::optional<Revision> seen) {
  const std::uint64_t number = review.request.number;
  const auto has_comment = [&](const ConfigKey& key) { return review.line && key.to_string() == review.key; };
  CO_TRY(const ChangeRequest request, co_await find_request(context, call, number, has_comment));
  const auto action = find_review_action(review.verdict);
  if (!action) co_return fail(errors::UnknownReviewVerdict{.verdict = review.verdict});
  const bool own = call.caller->is(request.author);
  if (review.verdict == "approve" || review.verdict == "send_back") {
    CO_TRYV(authorize_any(context, call, Permission::publish, *action, request));
  } else if (review.verdict == "withdraw" && !own) {
    CO_TRYV(authorize_all(context, call, Permission::publish, *action, request));
  } else {
    // The actor of a workload must be a key that sees the request. Each role that reads drafts may also edit them.
    for (const ProposedConfig& config : request.configs)
      identity::narrow_to_keys_that_allow(call.caller, Permission::edit_draft, config.key.environment,
                                          config.key.application);
  }
  CO_TRYV(check_text(context.limits, review.text, "comment"));
  if (trim(review.text).empty() && (review.verdict == "comment" || review.verdict == "send_back"))
    co_return fail(errors::ReviewTextMissing{});
  if (review.verdict == "approve" && !seen) {
    co_return fail(errors::ReviewRevisionMissing{});
  }
  log::Command command;
  log::ReviewChangeRequest& what = *command.mutable_review_change_request();
  what.set_number(number);
  what.set_verdict(review.verdict);
  if (seen) what.set_revision(*seen);
  if (review.verdict == "approve") put_seen_configs(request, review, *what.mutable_seen());
  CO_TRYV(put_comment(context, call, request, review, seen, what));
  CO_TRY(const log::Outcome outcome, co_await propose(context, call, std::move(command)));
  co_return done_of(outcome);
}

Task<Result<Page<contract::ShownChangeRequest>>> list_change_requests(Context& context, const Call& call,
                                                                      contract::ChangeRequestQuery query) {
  query.filter.caller = call.caller->name;
  const ChangeRequestFilter& filter = query.filter;
  if (!call.caller->may_somewhere(Permission::inspect, filter.environment, filter.application)) {
    CO_TRYV(authorize_somewhere(context, call, Permission::read_draft, AuditAction::change_request_list,
                                filter.environment, filter.application));
  }
  CO_TRY(Page<ChangeRequest> found,
         co_await query_state(context, call, Work::query, [&](const state::Queries& queries) {
           return queries.change_requests(filter, query.page, visible_or_inspected(call));
         }));
  Page<contract::ShownChangeRequest> shown{.items = {}, .next = std::move(found.next)};
  for (ChangeRequest& request : found.items)
    shown.items.push_back({as_shown(context, call, std::move(request))});
  co_return shown;
}

Task<Result<contract::ShownChangeRequest>> read_change_request(Context& context, const Call& call,
                                                               std::uint64_t number) {
  CO_TRY(ChangeRequest request, co_await find_request(context, call, number));
  if (request.approvals_missing != 0) {
    CO_TRYV(co_await query_state(context, call, Work::parse, [&](const state::Queries& queries) {
      return put_possible_approvers(queries, visible_to(call, Permission::read_draft), 0, request);
    }));
  }
  co_return contract::ShownChangeRequest{as_shown(context, call, std::move(request))};
}

Task<Result<contract::ChangeRequestWithContent>> read_change_request_with_content(Context& context, const Call& call,
                                                                                  std::uint64_t number) {
  CO_TRY(auto inspected, co_await inspect_request(context, call, number));
  if (inspected) co_return *std::move(inspected);
  CO_TRY(ChangeRequest request, co_await find_request(context, call, number, visible_to(call, Permission::read_draft)));
  std::vector<ReleasePtr> published;
  std::vector<bool> masked, secret;
  for (const ProposedConfig& config : request.configs) {
    published.push_back(with_sealed_values(context.view.find(config.key.to_string())));
    masked.push_back(hides(context, call, config));
    secret.push_back(is_secret_now(context, config));
  }
  mask_comments(context, call, request);
  contract::ChangeRequestWithContent shown;
  CO_TRYV(co_await query_state(
      context, call, Work::parse, [&, keyring = context.keyring](const state::Queries& queries) -> Result<> {
        TRY(shown.possible_approvers,
            put_possible_approvers(queries, visible_to(call, Permission::read_draft), kMaxPossibleApprovers, request));
        for (std::size_t i = 0; i < request.configs.size(); ++i) {
          shown.configs.push_back(show_config(call, keyring.get(), request.configs[i], published[i], secret[i],
                                              masked[i], request.is_closed()));
        }
        if (!request.is_closed()) shown.summary = summary_of_open(shown.configs, secret);
        open_comments(keyring.get(), call, request.events);
        return {};
      }));
  if (request.is_closed()) {
    const auto put_changes = [&, keyring = context.keyring,
                              room = context.limits.transfer](const HistorySource& source) -> Result<> {
      if (request.status == "published") {
        put_published_changes(call, source, secret, room, shown);
      } else {
        put_withdrawn_changes(call, source, keyring.get(), request, secret, room, shown);
      }
      return {};
    };
    CO_TRYV(co_await query_history(context, call, Work::parse, put_changes));
  }
  shown.events = std::exchange(request.events, {});
  shown.request = as_shown(context, call, std::move(request));
  co_return shown;
}

}  // namespace cc::service
