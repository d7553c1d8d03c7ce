// Opens and updates changes.
#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include <boost/json.hpp>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "model/changes/gray_release.h"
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
#include "server/service/secrets/secret_variants.h"
#include "server/service/secrets/secret_visibility.h"
#include "server/service/writes/merge_edit.h"
#include "server/service/writes/submit.h"
#include "store/state/changes/errors.h"
#include "store/state/command_version.h"

namespace cc::service {
namespace {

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

Result<> check_edit_list(const std::vector<ProposedEdit>& edits, bool is_update) {
  if (edits.size() > kMaxEditsInProgress) return fail(errors::ChangeHasTooManyConfigs{.limit = kMaxEditsInProgress});
  if (!is_update && std::ranges::any_of(edits, &ProposedEdit::is<KeptEdit>))
    return fail(errors::ChangeHasNothingToKeep{});
  return {};
}

Result<> check_can_encrypt(const ServiceContext& services, const PreparedEdit& edit) {
  const bool has_content = !edit.proposed->is<Removal>();
  return has_content && edit.is_secret && !services.keyring ? fail(errors::SecretsNotEncryptedYet{}) : Result<>();
}

Result<> check_total_size(const SizeLimits& limits, std::uint64_t bytes) {
  if (bytes <= limits.max_transfer_bytes) return {};
  return fail(errors::ChangeTooLarge{.limit = format_byte_size(limits.max_transfer_bytes)},
              boost::json::serialize(boost::json::object{{"limit_bytes", limits.max_transfer_bytes}}));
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
    return is_known && edit.remove() == old.remove && edit.rolled_back_from() == old.rolled_back_from &&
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
    // A rollback is the same only if it also stops the same gray releases, for which it may have been approved.
    const bool is_reusable = payload.edits(0).rolled_back_from() == 0
                                 ? candidate.sent_back || is_own_run
                                 : caller.matches_actor(candidate.author) &&
                                       std::ranges::equal(payload.supersedes(), candidate.supersedes, {},
                                                          [](ChangeNumber number) { return std::to_string(number); });
    if (candidate.state != ChangeState::open || !is_reusable) continue;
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

// Returns an edit that repeats `edit` of `source`, with its base. The caller must be able to read its content.
Task<Result<ProposedEdit>> copy_edit(ServiceContext& services, const RequestContext& ctx, const Change& source,
                                     const Edit& edit) {
  ProposedEdit copy{.address = edit.address, .source = Removal{}, .base_release = edit.base_release};
  if (edit.remove) co_return copy;
  const bool secret = is_secret_edit(services, edit);
  const bool is_own = !has_ended(source.state) && ctx.caller->matches_actor(edit.author);
  if (secret && !is_own) CO_TRYV(authorize(services, ctx, Permission::reveal, AuditAction::change_open, edit.address));
  // Once instances could read an edit, its flag no longer says what its author asked for.
  const bool has_started = source.start_revision != 0 || edit.release_number != 0;
  if (!has_started) copy.secret = edit.secret;
  if (!copy.secret && (edit.masked || edit.secret == true)) copy.secret = true;
  const std::string name = edit.address.to_string();
  std::optional<std::string> content;
  if (edit.release_number != 0) {
    CO_TRY(const auto release, co_await read_release(services, ctx, edit.address, edit.release_number));
    if (is_content_masked(*release.value))
      CO_TRYV(authorize(services, ctx, Permission::reveal, AuditAction::change_open, edit.address));
    if (release.value->is_secret) copy.secret = true;
    content = reveal_content(ctx, *release.value);
  } else if (!edit.content.empty() || edit.size_bytes == 0) {
    content = reveal_text(services.keyring.get(), ctx,
                          {.address = name, .content = edit.content, .is_secret = secret, .author = edit.author});
  }
  if (!content) co_return fail(errors::CopiedContentGone{.number = source.number, .key = name});
  copy.source = NewContent{.text = *std::move(content), .format = edit.format, .allow_empty = true};
  co_return copy;
}

class GrayDestination final : public Destination {
 public:
  // `request` must outlive it.
  GrayDestination(const contract::OpenChangeRequest& request, bool is_dry_run)
      : Destination({.edits = {.force = request.force, .names_address = true, .gray_name = request.targeting->name},
                     .action = AuditAction::change_start,
                     .wants_warnings = !is_dry_run}),
        request_(request) {}

  Task<Result<log::Command>> make_command(ServiceContext& services, const RequestContext& ctx,
                                          std::vector<PreparedEdit> edits, WarningCollector&) override {
    const ConfigAddress& first = edits.front().proposed->address;
    Change change{.environment = first.environment, .application = first.application};
    log::Command command;
    log::PublishConfigs& payload = *command.mutable_publish_configs();
    payload.set_comment(request_.title);
    std::uint64_t bytes = 0;
    for (PreparedEdit& edit : edits) {
      CO_TRYV(check_can_encrypt(services, edit));
      Edit& planned = change.edits.emplace_back(make_blank_edit(services, edit.proposed->address));
      planned.remove = edit.proposed->removes_config();
      planned.format = edit.format;
      log::PublishConfigs::Item& item = *payload.add_configs();
      to_proto(services, std::move(edit), item);
      planned.content = item.content();
      item.set_force_release(request_.force);  // see check_ci_pipeline_conflicts()
      CO_TRYV(check_total_size(services.limits, bytes += item.content().size()));
    }
    std::ranges::sort(change.edits, {}, &Edit::address);
    CO_TRY(*payload.mutable_targeting(), co_await prepare_targeting(services, ctx, change, *request_.targeting));
    co_return command;
  }

 private:
  const contract::OpenChangeRequest& request_;
};

class ReviewDestination final : public Destination {
 public:
  // `update` must outlive it. Its edits are not used.
  ReviewDestination(const ChangeUpdate& update, bool is_dry_run)
      : Destination({.edits = {.names_address = true},
                     .action = update.number == 0 ? AuditAction::change_open : AuditAction::change_update,
                     .is_proposal = true,
                     .wants_warnings = !is_dry_run}),
        update_(update) {}

  // The change that is updated, if any. For a new one, make_command() sets it to an equal change.
  Change existing;

  static bool was_key_rotated(const ServiceContext& services) {
    return services.keyring && services.keyring->key_count() > 1;
  }

  Task<Result<log::Command>> make_command(ServiceContext& services, const RequestContext& ctx,
                                          std::vector<PreparedEdit> edits, WarningCollector&) override {
    log::Command command;
    log::PutChange& payload = *command.mutable_put_change();
    payload.set_number(update_.number);
    payload.set_copied_from(update_.copied_from);
    payload.set_gray_release(update_.gray_release);
    payload.set_skip_unchanged(update_.skip_unchanged);
    payload.mutable_commit_authors()->Assign(update_.commit_authors.begin(), update_.commit_authors.end());
    if (update_.title) payload.set_title(*update_.title);
    if (update_.description) payload.set_description(*update_.description);
    if (update_.expected) to_proto(*update_.expected, *payload.mutable_expected());
    if (update_.reviewers)
      payload.mutable_reviewers()->mutable_names()->Assign(update_.reviewers->begin(), update_.reviewers->end());
    payload.mutable_supersedes()->Assign(update_.supersedes.begin(), update_.supersedes.end());
    std::uint64_t bytes = 0;
    for (PreparedEdit& edit : edits) {
      CO_TRYV(check_can_encrypt(services, edit));
      const ProposedEdit& proposed = *edit.proposed;
      const Edit* const kept = proposed.is<KeptEdit>() ? existing.find_edit(proposed.address) : nullptr;
      log::PutChange::Edit& added = *payload.add_edits();
      to_proto(services, std::move(edit), added);
      CO_TRYV(check_total_size(services.limits, bytes += kept != nullptr ? kept->size_bytes : added.content().size()));
    }
    if (update_.number == 0) {
      CO_TRY(existing, co_await reuse_equal_change(services, ctx, payload));
    }
    record_replaced_secret_access(services, ctx, existing, payload);
    if (was_key_rotated(services) && existing.number != 0) {
      CO_TRYV(co_await run_on_worker(services, ctx, WorkKind::parse,
                                     [&, keyring = services.keyring](const Deadline&) -> Result<> {
                                       keep_equal_contents(keyring.get(), existing, payload);
                                       return {};
                                     }));
    }
    CO_TRYV(co_await relocate_comments(services, ctx, existing, payload));
    co_return command;
  }

 private:
  const ChangeUpdate& update_;
};

}  // namespace

std::vector<ProposedEdit> to_proposed_edits(std::vector<contract::EditRequest> requests) {
  std::vector<ProposedEdit> edits;
  for (contract::EditRequest& request : requests) {
    ProposedEdit& edit = edits.emplace_back(ProposedEdit{.address = std::move(request.address),
                                                         .base_release = request.base_release,
                                                         .expected_revision = request.expected_revision,
                                                         .secret = request.secret});
    if (request.keep) {
      edit.source = KeptEdit{};
    } else if (request.remove) {
      edit.source = Removal{};
    } else if (request.draft_revision) {
      edit.source = FromDraft{*request.draft_revision};
    } else {
      edit.source = NewContent{std::move(request.content).value_or(""), request.format, request.allow_empty};
    }
  }
  return edits;
}

Task<Result<ChangeResult>> put_change(ServiceContext& services, const RequestContext& ctx, ChangeUpdate update) {
  const bool is_new = update.number == 0;
  if (is_new && update.edits.empty()) co_return fail(errors::ChangeWithoutEdits{});
  if (is_new || update.title) CO_TRYV(check_title(update.title.value_or("")));
  if (update.description) CO_TRYV(validate_text_field(services.limits, *update.description, "description"));
  if (update.reviewers) CO_TRYV(check_reviewer_names(*update.reviewers));
  std::vector<ProposedEdit> edits = std::move(update.edits);
  CO_TRYV(check_edit_list(edits, !is_new));
  add_edits_for_variants(services, edits);
  ReviewDestination destination(update, ctx.dry_run);
  if (!is_new) {
    const AuditAction action = destination.options.action;
    const auto with_content = ReviewDestination::was_key_rotated(services)
                                  ? make_visibility_filter(ctx, Permission::edit_draft)
                                  : state::VisibilityFilter();
    for (const ProposedEdit& edit : edits)
      CO_TRYV(authorize_edit(services, ctx, edit, destination.options));
    CO_TRY(VisibleChange visible, co_await load_visible_change(services, ctx, update.number, action, with_content));
    CO_TRYV(authorize_all_edits(services, ctx, Permission::edit_draft, action, visible));
    destination.existing = std::move(visible);
  }
  CO_TRY(Submission done, co_await submit(services, ctx, std::move(edits), destination));
  co_return to_change_result(done.outcome.changes().empty() ? destination.existing.number : 0, done.outcome,
                             std::move(done.warnings));
}

Task<Result<ChangeResult>> start_gray_release(ServiceContext& services, const RequestContext& ctx,
                                              const contract::OpenChangeRequest& request,
                                              std::vector<ProposedEdit> edits) {
  CO_TRYV(validate_text_field(services.limits, request.title, "title"));
  CO_TRYV(check_edit_list(edits, false));
  GrayDestination destination(request, ctx.dry_run);
  CO_TRY(Submission done, co_await submit(services, ctx, std::move(edits), destination));
  ChangeResult result = to_change_result(0, done.outcome, std::move(done.warnings));
  result.created = true;
  co_return result;
}

Task<Result<ChangeResult>> open_change(ServiceContext& services, const RequestContext& ctx,
                                       contract::OpenChangeRequest request) {
  std::vector<ProposedEdit> edits = to_proposed_edits(std::move(request.edits));
  if (request.from != 0) {
    CO_TRY(const VisibleChange source,
           co_await load_visible_change(services, ctx, request.from, AuditAction::change_open,
                                        make_visibility_filter(ctx, Permission::read_draft)));
    CO_TRYV(authorize_all_edits(services, ctx, Permission::edit_draft, AuditAction::change_open, source));
    if (source.edits.size() > kMaxEditsInProgress)
      co_return fail(errors::ChangeHasTooManyConfigs{.limit = kMaxEditsInProgress});
    std::uint64_t bytes = 0;
    for (const Edit& edit : source.edits) {
      CO_TRY(edits.emplace_back(), co_await copy_edit(services, ctx, source, edit));
      if (const auto* const content = std::get_if<NewContent>(&edits.back().source))
        CO_TRYV(check_total_size(services.limits, bytes += content->text.size()));
    }
    if (request.title.empty())
      request.title = check_title(source.title) ? source.title : "#" + std::to_string(source.number);
  }
  if (edits.empty()) co_return fail(errors::ChangeWithoutEdits{});
  if (request.targeting) {
    // A gray release outlasts later publishes, so it has a base, unless it comes from Nacos.
    const bool is_beta = request.targeting->name == kNacosBetaName && request.title == kImportedGrayTitle;
    for (ProposedEdit& edit : edits) {
      if (!edit.base_release && !is_beta)
        edit.base_release = current_base(*find_release_or_tombstone(services, edit.address));
    }
    co_return co_await start_gray_release(services, ctx, request, std::move(edits));
  }
  ChangeUpdate update{.title = std::move(request.title),
                      .description = std::move(request.description),
                      .edits = std::move(edits),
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
