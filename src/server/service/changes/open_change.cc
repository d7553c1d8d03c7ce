// Opens and updates changes.
#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include <boost/json.hpp>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "documents/formats/format.h"
#include "server/service/authorization.h"
#include "server/service/changes/change_access.h"
#include "server/service/changes/change_queries.h"
#include "server/service/changes/changes.h"
#include "server/service/changes/errors.h"
#include "server/service/changes/reviews.h"
#include "server/service/changes/targeting.h"
#include "server/service/checks/content_check.h"
#include "server/service/errors.h"
#include "server/service/propose.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/state/changes/errors.h"
#include "store/state/command_version.h"

namespace cc::service {
namespace {

using contract::EditRequest;

Result<> check_title(const std::string& title) {
  constexpr std::size_t kMaxBytes = 200;
  if (trim(title).empty()) return fail(errors::ChangeTitleMissing{});
  if (title.size() > kMaxBytes) return fail(errors::ChangeTitleTooLong{.size = title.size(), .limit = kMaxBytes});
  return validate_display_text(title, "title");
}

// The state decides who can be a reviewer.
Result<> check_reviewer_names(const std::vector<std::string>& names) {
  constexpr std::size_t kMaxReviewers = 20, kMaxNameBytes = 256;
  if (names.size() > kMaxReviewers) return fail(errors::TooManyReviewers{.limit = kMaxReviewers});
  for (const std::string& name : names) {
    if (name.size() > kMaxNameBytes)
      return fail(errors::ReviewerCannotApprove{.user = escape_unprintable(name, kMaxNameBytes)});
  }
  return {};
}

// `starts` means that instances get the edits at once.
Result<> authorize_edits(ServiceContext& services, const RequestContext& ctx, const std::vector<EditRequest>& edits,
                         AuditAction action, bool starts) {
  if (edits.size() > kMaxEditsInProgress) return fail(errors::ChangeHasTooManyConfigs{.limit = kMaxEditsInProgress});
  for (const EditRequest& edit : edits) {
    TRYV(authorize(services, ctx, starts ? publish_permission(edit) : Permission::edit_draft, action, edit.address));
    TRYV(authorize_secret_flag_change(services, ctx, edit.address, edit.secret));
  }
  if (action != AuditAction::change_update && std::ranges::any_of(edits, &EditRequest::keep))
    return fail(errors::ChangeHasNothingToKeep{});
  return {};
}

Result<> check_total_size(const SizeLimits& limits, std::uint64_t bytes) {
  if (bytes <= limits.max_transfer_bytes) return {};
  return fail(errors::ChangeTooLarge{.limit = format_byte_size(limits.max_transfer_bytes)},
              boost::json::serialize(boost::json::object{{"limit_bytes", limits.max_transfer_bytes}}));
}

// Moves the content of the draft into the edit. Returns its author if the caller may not see it, and "" otherwise.
Task<Result<std::string>> load_draft_content(ServiceContext& services, const RequestContext& ctx, EditRequest& edit) {
  CO_TRY(Draft draft,
         co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::get_draft, edit.address));
  if (draft.revision != *edit.draft_revision) {
    co_return fail(errors::DraftSavedAgain{.author = draft.author, .key = draft.address, .revision = draft.revision});
  }
  // A secret draft becomes a secret config, also through a change.
  if (draft.secret && !edit.secret.value_or(true))
    CO_TRYV(authorize(services, ctx, Permission::reveal, AuditAction::change_open, edit.address));
  if (draft.secret && !edit.secret) edit.secret = true;
  const bool hidden = is_draft_hidden(services, ctx, edit.address, draft);
  CO_TRY(draft, decrypt_draft_for_validation(services.keyring.get(), ctx, std::move(draft),
                                             is_secret(services, edit.address)));
  edit.content = std::move(draft.content);
  edit.format = draft.format;
  co_return hidden ? draft.author : "";
}

// Encrypts the values again that the author has seen decrypted, in the gray release that the content replaces or in the
// published release, and refuses others in clear. The values of the published release are encrypted first, so that the
// second step detects secrets that were added in clear to the gray release.
Task<Result<>> reencrypt_gray_values(ServiceContext& services, const RequestContext& ctx, ReleasePtr replaced,
                                     bool force, EditRequest& edit) {
  if (!services.keyring || !replaced || !replaced->revealed_copy) co_return Result<>{};
  const auto encrypt = [&, keyring = services.keyring, published = services.view.find(edit.address.to_string())](
                           const Deadline& deadline) -> Result<> {
    std::string& content = *edit.content;
    if (!validate_syntax(*edit.format, content)) return {};  // Invalid content is refused later.
    if (published && !published->deleted) {
      TRY(content, reencrypt_previously_encrypted_values(*keyring, ctx, *published, *edit.format, content,
                                                         to_plaintext_policy(true), deadline));
    }
    TRY(content, reencrypt_previously_encrypted_values(*keyring, ctx, *replaced, *edit.format, content,
                                                       to_plaintext_policy(force), deadline));
    return {};
  };
  co_return co_await run_on_worker(services, ctx, WorkKind::parse, encrypt);
}

// Checks the edit with the rules for publishing, and sets its content and format. `replaced` may be null.
Task<Result<ContentCheckResult>> check_edit(ServiceContext& services, const RequestContext& ctx, EditRequest& edit,
                                            ReleasePtr replaced, bool force, WarningCollector& warnings) {
  const ConfigAddress& address = edit.address;
  const std::string name = address.to_string();
  std::string hidden_author;
  if (edit.draft_revision) {
    CO_TRY(hidden_author, co_await load_draft_content(services, ctx, edit));
  }
  if (!edit.content) edit.content.emplace();
  std::string& content = *edit.content;
  const bool secret = edit.secret.value_or(is_secret(services, address));
  if (secret && !services.keyring) co_return fail(errors::SecretsNotEncryptedYet{});
  CO_TRYV(validate_content_size(services.limits, content, address.name));
  CO_TRYV(validate_new_address(services, address));
  if (!edit.allow_empty && !edit.draft_revision) CO_TRYV(check_content_not_cleared(services, address, content));
  if (secret) CO_TRYV(check_not_masked(content, address.name));
  if (!edit.format) edit.format = default_config_format(services, address);
  CO_TRYV(co_await reencrypt_gray_values(services, ctx, std::move(replaced), force, edit));
  auto checked = co_await check_and_encrypt_content(services, ctx, make_content_policy(services, address, secret), name,
                                                    *edit.format, content, to_plaintext_policy(force));
  end_secret_validation(ctx);
  if (!checked && !hidden_author.empty())
    co_return fail(checked.error().code, errors::HiddenDraftInvalid{.name = name, .author = hidden_author});
  if (checked && hidden_author.empty())
    warnings.add_content(address, {*edit.format, content, secret, checked->warnings});
  co_return checked;
}

// Encrypts the content like that of a draft.
Task<Result<>> add_edit(ServiceContext& services, const RequestContext& ctx, EditRequest edit,
                        log::PutChange::Edit& out, WarningCollector& warnings) {
  to_proto(edit.address, *out.mutable_address());
  if (edit.expected_revision) to_proto(ExpectedRevision(*edit.expected_revision), *out.mutable_expected());
  out.set_rolled_back_from(edit.rolled_back_from);
  out.set_remove(edit.remove);
  out.set_keep(edit.keep);
  if (edit.remove) warnings.add_deletion(edit.address);
  if (edit.remove || edit.keep) co_return Result<>{};
  CO_TRYV(co_await check_edit(services, ctx, edit, nullptr, edit.rolled_back_from != 0, warnings));
  out.set_draft_revision(edit.draft_revision.value_or(0));
  out.set_format(std::string(to_string(*edit.format)));
  if (edit.secret) out.set_secret(*edit.secret);
  out.set_content(services.keyring ? services.keyring->encrypt(edit.address.to_string(), *edit.content)
                                   : *std::move(edit.content));
  out.set_md5(md5_hex(out.content()));
  co_return Result<>{};
}

// Returns true if `test` holds for each new edit and the one that the change has for its config, and the change has no
// others.
bool all_edits_match(const log::PutChange& payload, const Change& change,
                     const std::function<bool(const log::PutChange::Edit&, const Edit&)>& test) {
  std::set<const Edit*> matched;
  return change.edits.size() == static_cast<std::size_t>(payload.edits_size()) &&
         std::ranges::all_of(payload.edits(), [&](const log::PutChange::Edit& edit) {
           const Edit* const old = change.find_edit(from_proto(edit.address()));
           return old != nullptr && matched.insert(old).second && test(edit, *old);
         });
}

// Returns the change that put_change() updates in place of opening `payload`, with its contents. Its number is 0 if
// there is none. `secret` has the configs that are secret now. Blocks.
Result<Change> find_equal_change(const state::Queries& queries, const encryption::Keyring* keyring,
                                 const RequestContext& ctx, const log::PutChange& payload,
                                 const std::set<ConfigAddress>& secret) {
  const identity::Caller& caller = *ctx.caller;
  const auto is_comparable = [&](const log::PutChange::Edit& edit, const Edit& old) {
    // The result must not confirm a guess of a secret content.
    const bool is_known = (!old.masked && !secret.contains(old.address)) || can_reveal_secret(caller, old.address) ||
                          (caller.matches_actor(old.author) && edit.draft_revision() == 0);
    return is_known && edit.remove() == old.remove && edit.rolled_back_from() == 0 && old.rolled_back_from == 0 &&
           (edit.has_secret() ? std::optional(edit.secret()) : std::nullopt) == old.secret &&
           (old.remove || edit.format() == to_string(old.format));
  };
  const auto is_equal = [&](const log::PutChange::Edit& edit, const Edit& old) {
    if (!is_comparable(edit, old)) return false;
    const std::string name = old.address.to_string();
    const MaybeEncryptedText stored{.address = name,
                                    .content = old.content,
                                    .is_secret = old.masked || secret.contains(old.address),
                                    .author = old.author};
    return old.remove ||
           reveal_text(keyring, ctx, stored) == decrypt_without_access_check(keyring, name, edit.content());
  };
  const log::ConfigAddress& first = payload.edits(0).address();
  TRY(const auto active, queries.list_active_changes(first.environment(), first.application()));
  for (const Change& candidate : active) {
    const bool is_own_run = caller.kind == identity::Caller::Kind::access_key && caller.matches_actor(candidate.author);
    if (candidate.state != ChangeState::open || (!candidate.sent_back && !is_own_run)) continue;
    if (!all_edits_match(payload, candidate, is_comparable)) continue;
    // NOLINTNEXTLINE(cppcoreguidelines-slicing): only the stored change is needed
    TRY(Change change, queries.get_change(candidate.number, {}, make_visibility_filter(ctx, Permission::edit_draft)));
    if (all_edits_match(payload, change, is_equal)) return change;
  }
  return Change{};
}

// If there is an equal change, returns it and makes the command an update of it. That of another author keeps its
// texts.
Task<Result<Change>> reuse_equal_change(ServiceContext& services, const RequestContext& ctx, log::PutChange& payload) {
  std::set<ConfigAddress> secret;
  for (const log::PutChange::Edit& edit : payload.edits()) {
    if (const ConfigAddress address = from_proto(edit.address()); is_secret(services, address)) secret.insert(address);
  }
  CO_TRY(Change equal, co_await query_state(services, ctx, WorkKind::parse,
                                            [&, keyring = services.keyring](const state::Queries& queries) {
                                              return find_equal_change(queries, keyring.get(), ctx, payload, secret);
                                            }));
  if (equal.number == 0) co_return equal;
  payload.set_number(equal.number);
  payload.mutable_expected()->set_revision(equal.revision);
  if (!ctx.caller->matches_actor(equal.author)) {
    payload.clear_title();
    payload.clear_description();
  }
  co_return equal;
}

// After a rotation of the encryption key, an equal content has other bytes. It keeps the stored ones, because the state
// compares these. `existing` must have its contents. Blocks.
void keep_equal_contents(const encryption::Keyring* keyring, const Change& existing, log::PutChange& payload) {
  for (log::PutChange::Edit& edit : *payload.mutable_edits()) {
    const Edit* const old = existing.find_edit(from_proto(edit.address()));
    if (old == nullptr || old->content.empty() || edit.content().empty() || old->content == edit.content()) continue;
    const std::string name = old->address.to_string();
    if (decrypt_without_access_check(keyring, name, old->content) !=
        decrypt_without_access_check(keyring, name, edit.content()))
      continue;
    edit.set_content(old->content);
    edit.set_md5(md5_hex(old->content));
  }
}

// The state compares the new contents with those of `existing`, and the answer tells whether they were equal.
void record_replaced_secret_access(const ServiceContext& services, const RequestContext& ctx, const Change& existing,
                                   const log::PutChange& payload) {
  for (const log::PutChange::Edit& edit : payload.edits()) {
    const Edit* const old = edit.keep() ? nullptr : existing.find_edit(from_proto(edit.address()));
    if (old != nullptr && !ctx.caller->matches_actor(old->author) && (old->masked || is_secret(services, old->address)))
      authorize_secret_reveal(ctx, old->address.to_string(), 0);
  }
}

// Returns an edit that repeats `edit` of `source`. The caller must be able to read its content.
Task<Result<EditRequest>> copy_edit(ServiceContext& services, const RequestContext& ctx, const Change& source,
                                    const Edit& edit) {
  EditRequest copy{.address = edit.address, .remove = edit.remove, .allow_empty = true};
  if (edit.remove) co_return copy;
  const bool secret = is_secret_edit(services, edit);
  const bool is_own = !has_ended(source.state) && ctx.caller->matches_actor(edit.author);
  if (secret && !is_own) CO_TRYV(authorize(services, ctx, Permission::reveal, AuditAction::change_open, edit.address));
  copy.format = edit.format;
  // Once instances could read an edit, its flag no longer says what its author asked for.
  const bool has_started = source.start_revision != 0 || edit.release_number != 0;
  if (!has_started) copy.secret = edit.secret;
  if (!copy.secret && (edit.masked || edit.secret == true)) copy.secret = true;
  const std::string name = edit.address.to_string();
  if (edit.release_number != 0) {
    CO_TRY(const auto release, co_await read_release(services, ctx, edit.address, edit.release_number));
    if (is_content_masked(*release.value))
      CO_TRYV(authorize(services, ctx, Permission::reveal, AuditAction::change_open, edit.address));
    if (release.value->is_secret) copy.secret = true;
    copy.content = reveal_content(ctx, *release.value);
  } else if (!edit.content.empty() || edit.size_bytes == 0) {
    copy.content = reveal_text(services.keyring.get(), ctx,
                               {.address = name, .content = edit.content, .is_secret = secret, .author = edit.author});
  }
  if (!copy.content) co_return fail(errors::CopiedContentGone{.number = source.number, .key = name});
  co_return copy;
}

Task<Result<ChangeResult>> start_gray_release(ServiceContext& services, const RequestContext& ctx,
                                              const contract::OpenChangeRequest& request) {
  CO_TRYV(authorize_edits(services, ctx, request.edits, AuditAction::change_start, true));
  CO_TRYV(validate_text_field(services.limits, request.title, "title"));
  const ConfigAddress& first = request.edits.front().address;
  Change change{.environment = first.environment, .application = first.application};
  for (const EditRequest& edit : request.edits)
    change.edits.push_back({.address = edit.address});
  std::ranges::sort(change.edits, {}, &Edit::address);
  WarningCollector warnings;
  Result<log::Outcome> outcome;
  ProposalRetryPolicy retry;
  do {
    log::Command command;
    log::PublishConfigs& payload = *command.mutable_publish_configs();
    payload.set_comment(request.title);
    CO_TRY(*payload.mutable_targeting(), co_await prepare_targeting(services, ctx, change, *request.targeting));
    std::uint64_t bytes = 0;
    for (EditRequest edit : request.edits) {
      log::PublishConfigs::Item& item = *payload.add_configs();
      to_proto(edit.address, *item.mutable_address());
      if (edit.expected_revision) to_proto(ExpectedRevision(*edit.expected_revision), *item.mutable_expected());
      item.set_remove(edit.remove);
      item.set_force_release(request.force);  // see check_ci_pipeline_conflicts()
      if (edit.remove) {
        warnings.add_deletion(edit.address);
        continue;
      }
      ReleasePtr replaced = find_gray_content(services, edit.address, request.targeting->name);
      CO_TRY(ContentCheckResult checked,
             co_await check_edit(services, ctx, edit, std::move(replaced), request.force, warnings));
      const bool secret = edit.secret.value_or(is_secret(services, edit.address));
      item.set_format(std::string(to_string(*edit.format)));
      if (edit.secret) item.set_secret(*edit.secret);
      set_command_warnings(secret, checked.warnings, item);
      set_command_content(services.keyring.get(), edit.address, secret, *std::move(edit.content), std::move(checked),
                          item);
      CO_TRYV(check_total_size(services.limits, bytes += item.content().size()));
    }
    if (!ctx.dry_run) co_await warnings.compare_with_published(services, ctx);
    outcome = co_await propose(services, ctx, std::move(command));
  } while (co_await retry.should_retry(services, ctx, outcome));
  CO_TRYV(outcome);
  ChangeResult result = to_change_result(0, *outcome, warnings.take_warnings());
  result.created = true;
  co_return result;
}

}  // namespace

Task<Result<ChangeResult>> put_change(ServiceContext& services, const RequestContext& ctx, ChangeUpdate update) {
  const bool is_new = update.number == 0;
  const AuditAction action = is_new ? AuditAction::change_open : AuditAction::change_update;
  if (is_new && update.edits.empty()) co_return fail(errors::ChangeWithoutEdits{});
  if (is_new || update.title) CO_TRYV(check_title(update.title.value_or("")));
  if (update.description) CO_TRYV(validate_text_field(services.limits, *update.description, "description"));
  CO_TRYV(authorize_edits(services, ctx, update.edits, action, false));
  if (update.reviewers) CO_TRYV(check_reviewer_names(*update.reviewers));
  Change existing;
  const bool was_rotated = services.keyring && services.keyring->key_count() > 1;
  if (!is_new) {
    const auto with_content =
        was_rotated ? make_visibility_filter(ctx, Permission::edit_draft) : state::VisibilityFilter();
    CO_TRY(VisibleChange visible, co_await load_visible_change(services, ctx, update.number, action, with_content));
    CO_TRYV(authorize_all_edits(services, ctx, Permission::edit_draft, action, visible));
    existing = std::move(visible);
  }
  WarningCollector warnings;
  Result<log::Outcome> outcome;
  ProposalRetryPolicy retry;
  do {
    log::Command command;
    log::PutChange& payload = *command.mutable_put_change();
    payload.set_number(update.number);
    payload.set_copied_from(update.copied_from);
    payload.set_gray_release(update.gray_release);
    if (update.title) payload.set_title(*update.title);
    if (update.description) payload.set_description(*update.description);
    if (update.expected) to_proto(*update.expected, *payload.mutable_expected());
    if (update.reviewers)
      payload.mutable_reviewers()->mutable_names()->Assign(update.reviewers->begin(), update.reviewers->end());
    payload.mutable_supersedes()->Assign(update.supersedes.begin(), update.supersedes.end());
    std::uint64_t bytes = 0;
    for (const EditRequest& edit : update.edits) {
      log::PutChange::Edit& added = *payload.add_edits();
      CO_TRYV(co_await add_edit(services, ctx, edit, added, warnings));
      const Edit* const kept = edit.keep ? existing.find_edit(edit.address) : nullptr;
      CO_TRYV(check_total_size(services.limits, bytes += kept != nullptr ? kept->size_bytes : added.content().size()));
    }
    if (is_new) {
      CO_TRY(existing, co_await reuse_equal_change(services, ctx, payload));
    }
    record_replaced_secret_access(services, ctx, existing, payload);
    if (was_rotated && existing.number != 0) {
      CO_TRYV(co_await run_on_worker(services, ctx, WorkKind::parse,
                                     [&, keyring = services.keyring](const Deadline&) -> Result<> {
                                       keep_equal_contents(keyring.get(), existing, payload);
                                       return {};
                                     }));
    }
    CO_TRYV(co_await relocate_comments(services, ctx, existing, payload));
    if (!ctx.dry_run) co_await warnings.compare_with_published(services, ctx);
    outcome = co_await propose(services, ctx, std::move(command));
  } while (co_await retry.should_retry(services, ctx, outcome));
  CO_TRYV(outcome);
  co_return to_change_result(outcome->changes().empty() ? existing.number : 0, *outcome, warnings.take_warnings());
}

Task<Result<ChangeResult>> open_change(ServiceContext& services, const RequestContext& ctx,
                                       contract::OpenChangeRequest request) {
  if (request.from != 0) {
    CO_TRY(const VisibleChange source,
           co_await load_visible_change(services, ctx, request.from, AuditAction::change_open,
                                        make_visibility_filter(ctx, Permission::read_draft)));
    CO_TRYV(authorize_all_edits(services, ctx, Permission::edit_draft, AuditAction::change_open, source));
    if (source.edits.size() > kMaxEditsInProgress)
      co_return fail(errors::ChangeHasTooManyConfigs{.limit = kMaxEditsInProgress});
    std::uint64_t bytes = 0;
    for (const Edit& edit : source.edits) {
      CO_TRY(EditRequest copy, co_await copy_edit(services, ctx, source, edit));
      CO_TRYV(check_total_size(services.limits, bytes += copy.content ? copy.content->size() : 0));
      request.edits.push_back(std::move(copy));
    }
    if (request.title.empty())
      request.title = check_title(source.title) ? source.title : "#" + std::to_string(source.number);
  }
  if (request.edits.empty()) co_return fail(errors::ChangeWithoutEdits{});
  if (request.targeting) co_return co_await start_gray_release(services, ctx, request);
  ChangeUpdate update{.title = std::move(request.title),
                      .description = std::move(request.description),
                      .edits = std::move(request.edits),
                      .copied_from = request.from};
  if (!request.gray_release.empty()) {
    CO_TRYV(validate_change_name(request.gray_release));
    CO_TRYV(require_command_version(services, state::kCommandVersion21, "this request"));
    update.gray_release = std::move(request.gray_release);
  }
  if (!request.reviewers.empty()) update.reviewers = std::move(request.reviewers);
  co_return co_await put_change(services, ctx, std::move(update));
}

}  // namespace cc::service
