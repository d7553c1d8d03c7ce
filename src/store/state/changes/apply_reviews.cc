// Opens, updates, reviews and closes changes.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "store/state/apply/conflicts.h"
#include "store/state/apply/pipeline_marks.h"
#include "store/state/changes/approvals.h"
#include "store/state/changes/change_commands.h"
#include "store/state/changes/change_facts.h"
#include "store/state/changes/change_list.h"
#include "store/state/changes/change_rows.h"
#include "store/state/changes/change_users.h"
#include "store/state/changes/errors.h"
#include "store/state/changes/publish.h"
#include "store/state/changes/transitions.h"
#include "store/state/errors.h"
#include "store/state/tables/draft_rows.h"

namespace cc::state {
namespace {

constexpr std::uint64_t kMaxComments = 1000;  // For each change. A comment has up to 4 KiB.

// --- edits ---

Result<Edit> plan_edit(ApplyContext& context, const Change& change, const log::PutChange::Edit& item) {
  Edit edit{.address = to_config_address(item.address())};
  const std::string address = edit.address.to_string();
  if (edit.address.environment != change.environment || edit.address.application != change.application)
    return fail(errors::ChangeSpansApplications{.key = address, .scope = change.scope()});
  if (item.keep()) {
    if (const Edit* const kept = change.find_edit(edit.address)) return *kept;
    return fail(errors::ConfigNotInChange{.key = address, .number = change.number});
  }
  const auto current = find_latest_release(context, address);
  if (item.remove() && !is_published(current)) return fail(errors::ConfigNotFound{.key = address});
  if (item.has_expected()) TRYV(check_config_precondition(context, item.expected(), address, current));
  if (item.has_merged_revision()) TRYV(check_merged_revision(context, item.merged_revision(), address, current));
  TRYV(check_unchanged_since_ci_check(context, address));
  edit.author = context.command.actor();
  if (item.draft_revision() != 0) {
    const auto draft = find_draft(context.db, address);
    log::Precondition seen;
    seen.set_revision(item.draft_revision());
    TRYV(check_draft_precondition(context, &seen, false, address, draft));
    if (!item.has_expected() && !item.has_merged_revision()) TRYV(check_draft_base_unchanged(context, *draft, current));
    edit.author = draft->author;
  }
  if (!item.remove()) TRYV(check_content_encryption(context, address, item.content(), true));
  edit.remove = item.remove();
  edit.format = parse_format(item.remove() ? current->format : item.format()).value_or(ConfigFormat::text);
  if (item.has_secret()) edit.secret = item.secret();
  edit.masked = !item.remove() && (item.secret() || (current && current->is_secret));
  edit.content = item.content();
  edit.size_bytes = item.content().size();
  edit.md5 = item.md5();
  edit.source = context.command.source();
  edit.base_release = is_published(current) ? current->number : 0;
  edit.base_revision = is_published(current) ? current->revision : 0;
  edit.draft_revision = item.draft_revision();
  edit.rolled_back_from = item.rolled_back_from();
  return edit;
}

// Gives a corrected content to the draft that `old` was made from, unless that draft was saved again since, or is
// another person's secret, which the author of the correction may never have seen. Returns the revision of the draft
// that has the content of `edit`, or 0.
Revision correct_draft(ApplyContext& context, const Edit& old, const Edit& edit) {
  if (old.draft_revision == 0 || edit.draft_revision != 0) return edit.draft_revision;
  const auto draft = find_draft(context.db, edit.address.to_string());
  if (!draft || draft->revision != old.draft_revision) return 0;
  if ((draft->secret || old.masked) && draft->author != context.command.actor()) return 0;
  if (edit.remove) {
    discard_draft(context, *draft);
    return 0;
  }
  PlannedDraft planned{.address = edit.address, .previous_draft = draft, .draft = *draft};
  Draft& corrected = planned.draft;
  corrected.format = edit.format;
  corrected.content = edit.content;
  corrected.size_bytes = edit.size_bytes;
  corrected.md5 = edit.md5;
  corrected.base_release = edit.base_release;
  corrected.author = edit.author;
  corrected.secret = draft->secret || edit.masked;
  store_draft(context, planned);
  audit_draft(context, AuditAction::draft_save, planned);
  return corrected.revision;
}

// Sets the edits of `change`, which is a copy of `before`, and returns the configs that get another edit or lose
// theirs. Writes nothing.
Result<std::set<ConfigAddress>> plan_edits(ApplyContext& context, const log::PutChange& op, const Change& before,
                                           Change& change) {
  std::set<ConfigAddress> replaced;
  for (const Edit& old : before.edits)
    replaced.insert(old.address);
  change.edits.clear();
  for (const log::PutChange::Edit& item : op.edits()) {
    TRY(Edit edit, plan_edit(context, before, item));
    const Edit* const old = before.find_edit(edit.address);
    if (old != nullptr &&
        (item.keep() || (edit.base_revision == old->base_revision && is_same_edit(context, edit, *old)))) {
      // The same content can come from a newer draft, which publishing then deletes.
      const Revision draft = edit.draft_revision != 0 ? edit.draft_revision : old->draft_revision;
      change.edits.emplace_back(*old).draft_revision = draft;
      replaced.erase(old->address);
      continue;
    }
    if (old != nullptr && op.is_rebase()) {
      std::tie(edit.author, edit.source, edit.overwrites, edit.draft_revision, edit.declared_type, edit.consul_flags) =
          std::tie(old->author, old->source, old->overwrites, old->draft_revision, old->declared_type,
                   old->consul_flags);
      if (edit.overwrites) edit.encrypted_data_key = old->encrypted_data_key;
      // A merged content is in no commit. With a source, the pipeline's next run could undo the other side unchecked.
      if (!before.pipeline.empty() && edit.md5 != old->md5) edit.source.clear();
    }
    add_author(context.db, change, edit.author);
    replaced.insert(edit.address);
    change.edits.push_back(std::move(edit));
  }
  std::ranges::sort(change.edits, {}, &Edit::address);
  if (const auto twice = std::ranges::adjacent_find(change.edits, {}, &Edit::address); twice != change.edits.end())
    return fail(errors::ConfigGivenTwice{.key = twice->address.to_string()});
  change.edit_count = change.edits.size();
  TRYV(check_open_quota(context.db, change));
  if (replaced.empty()) return replaced;

  for (Edit& edit : change.edits)
    edit.approvals.clear();
  if (op.is_rebase()) return replaced;
  add_author(context.db, change, context.command.actor());
  for (const std::string& user : op.commit_authors())
    add_author(context.db, change, user);
  const auto is_rolled_back = [](const Edit& edit) { return edit.rolled_back_from != 0; };
  change.kind = std::ranges::all_of(change.edits, is_rolled_back) ? ChangeKind::rollback : ChangeKind::publish;
  change.pipeline = context.command.pipeline();
  change.publish_when_approved = op.publish_when_approved();
  change.supersedes.clear();
  for (const ChangeNumber number : op.supersedes())
    change.supersedes.push_back(std::to_string(number));
  return replaced;
}

// Whoever wrote the edits must not approve a copy of them. Writes nothing.
Result<> add_authors_of_source(Database& db, ChangeNumber number, Change& change) {
  std::optional<Change> source = find_change(db, number);
  if (!source) return fail(errors::ChangeNotFound{.number = number});
  if (source->edits.empty() && source->first_release_id != 0)
    source->edits = load_release_edits(db, *source, kMaxEditsInProgress, false);
  add_author(db, change, source->author);
  for (const std::string& author : source->authors)
    add_author(db, change, author);
  for (const Edit& edit : source->edits)
    add_author(db, change, edit.author);
  for (const std::string& account : source->deleted_sso_authors) {
    if (std::ranges::count(change.deleted_sso_authors, account) == 0) change.deleted_sso_authors.push_back(account);
  }
  return {};
}

// Writes the edits. Drafts and comments follow those that are replaced.
void write_edits(ApplyContext& context, const log::PutChange& op, const Change& before, Change& change,
                 const std::set<ConfigAddress>& replaced) {
  for (const ConfigAddress& address : replaced)
    context.db.execute("DELETE FROM change_edit WHERE change = ? AND key = ?", change.number, address.to_string());
  for (Edit& edit : change.edits) {
    if (!replaced.contains(edit.address)) {
      update_edit(context.db, change.number, edit);
      continue;
    }
    if (const Edit* const old = before.find_edit(edit.address))
      edit.draft_revision = correct_draft(context, *old, edit);
    write_edit(context.db, change.number, edit);
    edit.content = std::string();
  }
  std::map<std::uint32_t, std::uint32_t> moved_lines;
  for (const auto& moved : op.moved_comments()) {
    if (op.moved_from_revision() == before.revision) moved_lines.emplace(moved.id(), moved.line());
  }
  for (ChangeEvent& event : load_events(context.db, change)) {
    if (event.current_line == 0 || !replaced.contains(ConfigAddress::from_parts(split_config_address(event.address))))
      continue;
    event.current_line = moved_lines[event.id];
    write_event(context.db, change.number, std::move(event));
  }
}

// Replaces the reviewers if the command says so, and removes those who have become authors. Writes nothing.
Result<> plan_reviewers(ApplyContext& context, const log::PutChange& op, Change& change) {
  const std::vector<std::string> before = std::exchange(change.reviewers, {});
  const auto& names = op.reviewers().names();
  for (const std::string& user : op.has_reviewers() ? std::vector<std::string>(names.begin(), names.end()) : before) {
    if (std::ranges::count(before, user) == 0 && !get_reviewer_permissions(context.db, user, change).can_approve_any())
      return fail(errors::ReviewerCannotApprove{.user = user});
    if (std::ranges::count(change.reviewers, user) == 0 && std::ranges::count(change.authors, user) == 0)
      change.reviewers.push_back(user);
  }
  return {};
}

Result<Change> begin_put(ApplyContext& context, const log::PutChange& op) {
  if (op.number() != 0) {
    TRY(Change change, begin_change_command(context, AuditAction::change_update, op.number()));
    TRYV(check_action(context, change, ChangeAction::update));
    if (op.has_expected() && !op.expected().must_exist()) TRYV(check_edits_unchanged(change, op.expected().revision()));
    return change;
  }
  context.set_audit_action(AuditAction::change_open, "");
  if (op.edits().empty()) return fail(errors::ChangeWithoutEdits{});
  Change change{.environment = op.edits(0).address().environment(),
                .application = op.edits(0).address().application(),
                .author = context.command.actor(),
                .owner = context.quota_owner(),
                .created_at = context.now()};
  context.set_audit_action(AuditAction::change_open, change.scope() + "/");
  TRYV(check_environment_exists(context, change.environment));
  // Another run of the same commit has come first. The proposer then finds its change.
  if (context.command.has_commit_condition()) {
    for (const Change& other : load_active_changes(context.db, change.environment, change.application)) {
      if (other.state == ChangeState::open && other.pipeline == context.command.pipeline())
        return context.reject_as_outdated(errors::ChangeWasUpdated{.number = other.number});
    }
  }
  TRYV(check_application_name(context, change.environment, change.application));
  return change;
}

// Stops the rollouts of earlier runs that a pipeline's command names. They would otherwise be published during the
// review, with values that the files may no longer have.
void supersede_earlier_runs(ApplyContext& context, const log::PutChange& op, Change& change) {
  if (op.is_rebase() || op.supersedes().empty() || context.command.pipeline().empty()) return;
  for (const ChangeNumber number : op.supersedes()) {
    std::optional<Change> other = find_change(context.db, number);
    if (!other || other->pipeline != context.command.pipeline() || !other->is_rollout()) continue;
    std::erase(change.supersedes, std::to_string(number));
    if (!is_in_progress(other->state)) continue;
    stop_change(context, *other, {.kind = Stop::Kind::superseded, .superseded_by = change.number});
  }
  write_change(context.db, change);
}

// --- reviews ---

Result<ChangeEvent> find_thread(Database& db, const Change& change, std::uint32_t id) {
  auto event = find_row<kEventTable, "WHERE change = ? AND id = ?">(db, change.number, id);
  if (event && event->action == "comment" && event->thread == 0) return *std::move(event);
  return fail(errors::CommentNotFound{.number = change.number, .id = id});
}

Result<ChangeEvent> plan_review_event(ApplyContext& context, const Change& change, const log::ReviewChange& op) {
  const Revision revision = op.revision() != 0 ? op.revision() : change.revision;
  ChangeEvent event{.time = context.now(),
                    .user = context.command.actor(),
                    .action = op.verdict(),
                    .text = op.text(),
                    .revision = revision,
                    .address = op.address(),
                    .line = op.line(),
                    .current_line = revision == change.revision ? op.line() : 0,
                    .thread = op.thread(),
                    .quote = op.quote(),
                    .masked = op.secret()};
  if (op.thread() != 0) {
    TRY(const ChangeEvent first, find_thread(context.db, change, op.thread()));
    event.address = first.address;
    event.content_author = first.content_author;
    event.masked = event.masked || first.masked;
  }
  if (const Edit* const edit = change.find_edit(ConfigAddress::from_parts(split_config_address(event.address)))) {
    event.masked = event.masked || edit->masked;
    // The author of a newer content may not have been able to see the one that the comment is about.
    if (event.thread == 0 && revision == change.revision) event.content_author = edit->author;
  }
  return event;
}

Result<> resolve_thread(ApplyContext& context, const Change& change, const log::ReviewChange& op) {
  TRY(ChangeEvent first, find_thread(context.db, change, op.thread()));
  const bool resolves = op.verdict() == "resolve";
  if (resolves != first.resolved_by.empty()) return context.accept_as_no_op();
  first.resolved_by = resolves ? context.command.actor() : "";
  boost::json::object details{{"thread", op.thread()}};
  if (!first.address.empty()) details["key"] = first.address;
  write_event(context.db, change.number, std::move(first));
  audit_change_event(context, change, context.audit_action(), std::move(details));
  return {};
}

// Adds the actor's approval to the edits that it counts for. Returns false if they all had it. Writes nothing.
Result<bool> plan_approval(ApplyContext& context, const log::ReviewChange& op, Change& change) {
  const std::string& user = context.command.actor();
  TRY(const ReviewerPermissions reviewer, check_approver(context.db, user, change));
  const std::set<std::string> seen(op.reviewed_configs().addresses().begin(), op.reviewed_configs().addresses().end());
  bool covers_any = false, is_new = false;
  for (std::size_t i = 0; Edit& edit : change.edits) {
    if (!reviewer.can_approve_edit[i++] || (op.has_reviewed_configs() && !seen.contains(edit.address.to_string())))
      continue;
    covers_any = true;
    if (std::ranges::count(edit.approvals, user) != 0) continue;
    edit.approvals.push_back(user);
    is_new = true;
  }
  if (!covers_any) return fail(errors::ApprovalOfOtherConfigs{.user = user, .number = change.number});
  return is_new;
}

// A review that no rule requires still takes one approval.
bool is_fully_approved(ApplyContext& context, Change change) {
  count_approvals(context.db, context.apply_state.policies, change);
  return std::ranges::all_of(
      change.edits, [](const Edit& edit) { return edit.approvals.size() >= std::max(edit.approvals_needed, 1U); });
}

// Every write to a change loads its timeline. A change can always be closed, and approved without a text.
Result<> check_timeline_has_room(ApplyContext& context, const Change& change, const log::ReviewChange& op) {
  const AuditAction action = context.audit_action();
  const bool counts_reviews = context.supports_command_version(kCommandVersion21);
  const bool is_review = action == AuditAction::change_send_back || action == AuditAction::change_approve;
  if (action != AuditAction::change_comment && !(counts_reviews && is_review && !op.text().empty())) return {};
  const std::uint64_t count = context.db.query_uint(
      "SELECT count(*) FROM change_event WHERE change = ? AND "
      "(action = 'comment' OR (? AND action IN ('send_back', 'approve') AND length(text) > 0))",
      change.number, counts_reviews);
  if (count < kMaxComments) return {};
  return fail(errors::TooManyComments{.number = change.number, .limit = kMaxComments});
}

}  // namespace

Result<> apply(ApplyContext& context, const log::PutChange& op) {
  TRY(const Change before, begin_put(context, op));
  if (op.is_rebase() && !before.is_pending())
    return context.reject_as_outdated(errors::ChangeWasUpdated{.number = before.number});
  Change change = before;
  std::set<ConfigAddress> replaced;
  if (!op.edits().empty()) {
    TRY(replaced, plan_edits(context, op, before, change));
  }
  if (op.copied_from() != 0) TRYV(add_authors_of_source(context.db, op.copied_from(), change));
  TRYV(plan_reviewers(context, op, change));
  if (op.skip_unchanged() && op.number() != 0 && replaced.empty() && op.supersedes().empty() &&
      change.reviewers == before.reviewers) {
    report_change(context, before);
    return {};
  }

  if (op.number() == 0) {
    change.number = allocate_change_number(context);
    ensure_application(context, change.application);
    context.outcome.set_created(true);
  }
  if (!op.gray_release().empty()) change.name = op.gray_release();
  if (op.has_title()) change.title = op.title();
  if (op.has_description()) change.description = op.description();
  // An update asks for another review, unless it brings what was sent back, as each run of a pipeline does.
  change.sent_back = before.sent_back && !op.edits().empty() &&
                     std::ranges::equal(change.edits, before.edits, [&](const Edit& a, const Edit& b) {
                       return !replaced.contains(a.address) ? a.address == b.address : is_same_edit(context, a, b);
                     });
  if (!op.edits().empty()) write_edits(context, op, before, change, replaced);
  if (!replaced.empty()) {
    set_state(context, change, ChangeState::open);
    change.revision = change.state_revision;
    change.problem.clear();
  }
  const bool has_only_reviewers =
      op.has_reviewers() && !op.has_title() && !op.has_description() && op.edits().empty() && !before.sent_back;
  if (has_only_reviewers) {
    write_change(context.db, change);
    audit_change_event(context, change, context.audit_action(), {});
  } else {
    record_event(context, change, context.audit_action());
  }
  if (op.has_reviewers() && change.reviewers != before.reviewers) {
    write_event(context.db, change.number,
                {.time = context.now(),
                 .user = context.command.actor(),
                 .action = "reviewers",
                 .text = fmt::to_string(fmt::join(change.reviewers, ", ")),
                 .revision = change.revision});
  }
  if (!replaced.empty() && !op.is_rebase()) cancel_pending_publish(context, change, "the contents have changed");
  supersede_earlier_runs(context, op, change);
  report_change(context, change);
  return {};
}

Result<> apply(ApplyContext& context, const log::ReviewChange& op) {
  const auto action = verdict_to_audit_action(op.verdict());
  if (!action) return fail(errors::ReviewVerdictUnknown{.verdict = escape_unprintable(op.verdict())});
  TRY(Change change, begin_change_command(context, *action, op.number()));
  const bool approves = action == AuditAction::change_approve, sends_back = action == AuditAction::change_send_back,
             closes = action == AuditAction::change_close;
  if (approves || sends_back || closes) {
    TRYV(check_action(context, change,
                      approves     ? ChangeAction::approve
                      : sends_back ? ChangeAction::send_back
                                   : ChangeAction::close));
    if (op.revision() != 0) TRYV(check_edits_unchanged(change, op.revision()));
  } else if (has_ended(change.state)) {
    TRYV(check_action(context, change, ChangeAction::approve));  // Comments are possible for as long as a review is.
  }
  TRYV(check_timeline_has_room(context, change, op));
  if (action == AuditAction::change_resolve || action == AuditAction::change_unresolve) {
    TRYV(resolve_thread(context, change, op));
    report_change(context, change);
    return {};
  }
  TRY(const ChangeEvent event, plan_review_event(context, change, op));
  TRY(const bool is_new, approves ? plan_approval(context, op, change) : Result<bool>(true));

  if (!is_new) {
    context.audit_no_op();
  } else if (closes) {
    close_change(context, change, event.masked ? "" : event.text);
  } else {
    change.sent_back = change.sent_back || sends_back;
    for (Edit& edit : change.edits) {
      if (sends_back) edit.approvals.clear();
      if (approves || sends_back) update_edit(context.db, change.number, edit);
    }
    if (approves && change.state == ChangeState::open && change.publish_when_approved && !change.is_pending() &&
        is_fully_approved(context, change))
      change.publisher = context.command.actor();
    write_change(context.db, change);
    write_event(context.db, change.number, event);
    boost::json::object details;
    if (event.masked) details["secret"] = true;
    if (!event.masked) details["text"] = event.text;
    if (!event.address.empty()) details["key"] = event.address;
    if (event.line != 0) details["line"] = event.line;
    if (event.thread != 0) details["thread"] = event.thread;
    audit_change_event(context, change, *action, std::move(details));
    if (sends_back) cancel_pending_publish(context, change, "it was sent back");
  }
  report_change(context, change);
  return {};
}

}  // namespace cc::state
