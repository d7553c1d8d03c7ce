// Change requests: opens, reviews, publishes and withdraws them.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "model/roles.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/change_rules.h"
#include "store/state/apply/conflicts.h"
#include "store/state/apply/json_text.h"
#include "store/state/apply/pipeline_marks.h"
#include "store/state/change_requests/approvals.h"
#include "store/state/change_requests/change_request_rows.h"
#include "store/state/change_requests/comment_threads.h"
#include "store/state/change_requests/errors.h"
#include "store/state/errors.h"
#include "store/state/gray/gray_change_request.h"
#include "store/state/gray/gray_rows.h"
#include "store/state/gray/rollout.h"
#include "store/state/tables/draft_rows.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

constexpr std::uint64_t kMaxClosedRequests = 10'000;  // the latest closed change requests
constexpr int kMaxComments = 1000;                    // for each change request; a comment has up to 4 KiB
// For the change requests of one owner that are not closed.
constexpr std::uint64_t kMaxOpenRequests = 200, kMaxOpenBytes = 128u << 20;

constexpr std::string_view kOpen = "open", kSentBack = "sent_back", kPublished = "published", kWithdrawn = "withdrawn";

Result<StoredChangeRequest> require_request(ApplyContext& context, std::uint64_t number) {
  auto request = find_change_request_body(context.db, number);
  if (!request) return fail(errors::ChangeRequestNotFound{.number = number});
  return *std::move(request);
}

Result<> require_not_closed(const StoredChangeRequest& request) {
  if (!request.is_closed()) return {};
  const std::string details = to_json_string({{"status", request.status}});
  if (request.status == kPublished)
    return fail(errors::ChangeRequestAlreadyPublished{.number = request.number}, details);
  return fail(errors::ChangeRequestAlreadyWithdrawn{.number = request.number}, details);
}

Result<> require_not_sent_back(const StoredChangeRequest& request) {
  if (request.status != kSentBack) return {};
  return fail(errors::ChangeRequestSentBack{.number = request.number});
}

// Refuses the command if the contents have been replaced since the user has seen them.
Result<> require_contents(const StoredChangeRequest& request, Revision seen) {
  if (seen == request.revision) return {};
  return fail(errors::ChangeRequestChanged{.number = request.number, .expected = seen, .revision = request.revision},
              to_json_string({{"revision", request.revision}, {"expected", seen}}));
}

// The user; for an access key also the user who created it.
std::vector<std::string> responsible_users(ApplyContext& context, const std::string& actor) {
  std::vector<std::string> people{actor};
  const std::string id(parse_access_key_actor(actor).id);
  if (id.empty()) return people;
  RowCursor rows = context.db.query("SELECT created_by FROM access_key WHERE id = ?", id);
  if (rows.next()) people.push_back(rows.get_string(0));
  return people;
}

void add_author(ApplyContext& context, StoredChangeRequest& request, const std::string& actor) {
  for (const std::string& entry : responsible_users(context, actor)) {
    const auto& known = request.body.authors();
    if (std::ranges::find(known, entry) == known.end()) request.body.add_authors(entry);
  }
}

// `before`: the request before an update.
std::string describe(const StoredChangeRequest& request, const StoredChangeRequest* before = nullptr) {
  boost::json::array addresses;
  for (const log::ChangeItem& item : request.body.items())
    addresses.emplace_back(to_config_address(item.address()).to_string());
  boost::json::object details{
      {"title", request.body.title()}, {"status", request.status}, {"configs", std::move(addresses)}};
  if (const auto& names = request.body.reviewers(); !names.empty())
    details["reviewers"] = boost::json::array(names.begin(), names.end());
  return format_event_details(request, std::move(details), before);
}

// --- contents ---

// Sets the fields of the item that depend on the draft and the published release. `item.content` stays unchanged.
Result<> plan_item(ApplyContext& context, const std::string& environment, log::ChangeItem& item) {
  const std::string address = to_config_address(item.address()).to_string();
  if (item.address().environment() != environment) {
    return fail(errors::ChangeRequestSpansEnvironments{.key = address, .environment = environment});
  }
  TRYV(check_application_name(context, item.address().application()));
  const auto current = find_latest_release(context, address);
  if (item.remove() && !is_published(current)) return fail(errors::ConfigNotFound{.key = address});
  if (item.has_expected()) TRYV(check_config_precondition(context, item.expected(), address, current));
  item.set_author(context.command.actor());
  TRYV(check_unchanged_since_ci_check(context, address));
  item.set_source(context.command.source());
  item.set_hidden(!item.remove() && (item.secret() || (current && current->is_secret)));
  if (item.draft_revision() != 0) {
    const auto draft = find_draft(context.db, address);
    log::Precondition seen;
    seen.set_revision(item.draft_revision());
    TRYV(check_draft_precondition(context, &seen, false, address, draft));
    if (!item.has_expected()) TRYV(check_draft_base_unchanged(context, *draft, current));
    item.set_author(draft->author);
  }
  if (!item.remove()) TRYV(check_content_encryption(context, address, item.content(), true));
  item.clear_expected();
  item.set_base_release(is_published(current) ? current->number : 0);
  item.set_base_revision(is_published(current) ? current->revision : 0);
  return {};
}

// Whether both contents are equal, as far as the user of the command may know.
bool is_same(const ApplyContext& context, const log::ChangeItem& a, const log::ChangeItem& b) {
  const ConfigAddress address = to_config_address(a.address());
  const bool equal = a.remove() == b.remove() && a.format() == b.format() && a.md5() == b.md5() &&
                     a.has_secret() == b.has_secret() && a.secret() == b.secret() &&
                     address == to_config_address(b.address());
  return equal && ((!a.hidden() && !b.hidden()) || can_compare_secrets(context, address, a.author(), b.author()));
}

// Whether the change request already has this item. A kept one is a copy, see copy_existing_item().
bool is_unchanged(const ApplyContext& context, const log::ChangeItem& item, const log::ChangeItem& before) {
  return item.keep() ? to_config_address(item.address()) == to_config_address(before.address())
                     : item.base_revision() == before.base_revision() && is_same(context, item, before);
}

// A copy of the change request's item for this config. Its content stays where it is.
Result<log::ChangeItem> copy_existing_item(const StoredChangeRequest& request, const log::ConfigAddress& requested) {
  const ConfigAddress address = to_config_address(requested);
  for (const log::ChangeItem& item : request.body.items()) {
    if (to_config_address(item.address()) != address) continue;
    log::ChangeItem retained = item;
    retained.set_keep(true);
    return retained;
  }
  return fail(errors::ConfigNotInChangeRequest{.key = address.to_string(), .number = request.number});
}

// Refuses `items` as the contents of the change request if its owner would have too much open.
Result<> check_owner_quota(ApplyContext& context, const StoredChangeRequest& request,
                           const std::vector<log::ChangeItem>& items) {
  RowCursor others = context.db.query(
      "SELECT count(DISTINCT r.number), coalesce(sum(length(c.content)), 0) FROM change_request r "
      "LEFT JOIN change_content c ON c.request = r.number "
      "WHERE r.owner = ? AND r.status IN ('open', 'sent_back') AND r.number <> ?",
      request.owner, request.number);
  others.next();
  if (request.number == 0 && others.get_uint(0) >= kMaxOpenRequests) {
    return fail(errors::TooManyOpenChangeRequests{.author = request.owner, .limit = kMaxOpenRequests});
  }
  std::uint64_t bytes = others.get_uint(1);
  for (const log::ChangeItem& item : items) {
    bytes += item.keep()
                 ? read_proposed_content_size(context.db, request.number, to_config_address(item.address()).to_string())
                 : item.content().size();
  }
  if (bytes <= kMaxOpenBytes) return {};
  return fail(errors::OpenChangeRequestsTooLarge{.author = request.owner, .limit = format_byte_size(kMaxOpenBytes)},
              to_json_string({{"limit_bytes", kMaxOpenBytes}}));
}

// Replaces the stored contents of the change request, as it was before, by those of `items`. Kept ones are not touched.
void store_proposed_contents(ApplyContext& context, const StoredChangeRequest& before,
                             const StoredChangeRequest& request, const std::vector<log::ChangeItem>& items) {
  std::set<std::string> retained;
  for (const log::ChangeItem& item : items) {
    if (item.keep()) retained.insert(to_config_address(item.address()).to_string());
  }
  for (const log::ChangeItem& old : before.body.items()) {
    if (const std::string address = to_config_address(old.address()).to_string(); !retained.contains(address))
      context.db.execute("DELETE FROM change_content WHERE request = ? AND key = ?", request.number, address);
  }
  for (const log::ChangeItem& item : items) {
    if (item.keep() || item.remove()) continue;
    context.db.execute("INSERT INTO change_content VALUES (?, ?, ?)", request.number,
                       to_config_address(item.address()).to_string(), Blob{item.content()});
  }
}

// The same contents can come from newer drafts. These are removed when the change request is published.
void put_drafts(StoredChangeRequest& request, const std::vector<log::ChangeItem>& items) {
  for (int i = 0; const log::ChangeItem& item : items) {
    if (!item.keep() && item.draft_revision() != 0)
      request.body.mutable_items(i)->set_draft_revision(item.draft_revision());
    ++i;
  }
}

// Whether the change request has these contents already.
bool has_items(const ApplyContext& context, const StoredChangeRequest& request,
               const std::vector<log::ChangeItem>& items) {
  return std::ranges::equal(items, request.body.items(), [&](const log::ChangeItem& item, const log::ChangeItem& old) {
    return is_unchanged(context, item, old);
  });
}

// The items of a change request, by config address.
std::map<std::string, const log::ChangeItem*> items_by_address(const log::ChangeRequest& body) {
  std::map<std::string, const log::ChangeItem*> items;
  for (const log::ChangeItem& item : body.items())
    items.emplace(to_config_address(item.address()).to_string(), &item);
  return items;
}

// An update asks for another review, unless it only brings the contents that were sent back, as each run of a pipeline
// does. requires: no key is twice in `items`
bool stays_sent_back(const ApplyContext& context, const StoredChangeRequest& request,
                     const std::vector<log::ChangeItem>& items) {
  const auto old_items = items_by_address(request.body);
  return request.status == kSentBack && items.size() == old_items.size() &&
         std::ranges::all_of(items, [&](const log::ChangeItem& item) {
           const auto old = old_items.find(to_config_address(item.address()).to_string());
           return old != old_items.end() && is_same(context, item, *old->second);
         });
}

// Sets the items, the authors and the approvals for new contents. Writes nothing. requires: each of `items` comes from
// plan_item() or copy_existing_item()
void plan_items(ApplyContext& context, const std::vector<log::ChangeItem>& items, StoredChangeRequest& request) {
  const log::ChangeRequest before = request.body;
  const auto old_items = items_by_address(before);
  request.body.clear_items();
  for (const log::ChangeItem& requested : items) {
    log::ChangeItem& item = *request.body.add_items();
    item = requested;
    std::string().swap(*item.mutable_content());  // clear_content() would keep its memory
    item.clear_keep();
    const auto old = old_items.find(to_config_address(item.address()).to_string());
    if (old != old_items.end() && is_unchanged(context, requested, *old->second)) {
      item.set_author(old->second->author());
      item.set_source(old->second->source());
      if (item.draft_revision() == 0) item.set_draft_revision(old->second->draft_revision());
    } else {
      add_author(context, request, item.author());
    }
  }
  add_author(context, request, context.command.actor());
  remove_approvals(request.body);
}

// Gives a corrected content to the draft that `old` was made from, unless that draft was saved again since, or is
// another person's secret one, which the author of the correction may never have seen. Returns the revision of the
// draft with this content; 0: there is none.
Revision correct_draft(ApplyContext& context, const log::ChangeItem& old, const log::ChangeItem& item) {
  if (old.draft_revision() == 0 || item.draft_revision() != 0) return item.draft_revision();
  const ConfigAddress address = to_config_address(item.address());
  const auto draft = find_draft(context.db, address.to_string());
  if (!draft || draft->revision != old.draft_revision()) return 0;
  if ((draft->secret || old.hidden()) && draft->author != context.command.actor()) return 0;
  if (item.remove()) {
    discard_draft(context, *draft);
    return 0;
  }
  PlannedDraft planned{.address = address, .previous_draft = draft, .draft = *draft};
  Draft& corrected = planned.draft;
  corrected.format = parse_format(item.format()).value_or(ConfigFormat::text);
  corrected.content = item.content();
  corrected.size_bytes = item.content().size();
  corrected.md5 = item.md5();
  corrected.base_release = item.base_release();
  corrected.author = item.author();
  corrected.secret = draft->secret || item.hidden();
  store_draft(context, planned);
  context.audit_change(AuditAction::draft_save, draft->address, old_draft_to_audit_json(context, planned),
                       new_draft_to_audit_json(context, planned));
  return corrected.revision;
}

// Writes the new contents. Their drafts and comments follow them. requires: plan_items()
void replace_contents(ApplyContext& context, const log::PutChangeRequest& op, const std::vector<log::ChangeItem>& items,
                      const StoredChangeRequest& before, StoredChangeRequest& request) {
  store_proposed_contents(context, before, request, items);
  const auto old_items = items_by_address(before.body);
  std::set<std::string> replaced;
  for (const auto& [address, old] : old_items)
    replaced.insert(address);
  for (int i = 0; const log::ChangeItem& item : items) {
    log::ChangeItem& stored = *request.body.mutable_items(i++);
    const auto old = old_items.find(to_config_address(item.address()).to_string());
    if (old == old_items.end()) continue;
    if (is_unchanged(context, item, *old->second)) {
      replaced.erase(old->first);
    } else {
      stored.set_draft_revision(correct_draft(context, *old->second, item));
    }
  }
  move_comments(context.db, request, replaced, op);
  request.revision = context.get_or_assign_revision();
}

void purge_old_requests(ApplyContext& context, std::uint64_t latest) {
  if (latest <= context.apply_state.sequence_floors.change_request_number + kMaxClosedRequests) return;
  context.db.execute("DELETE FROM change_request WHERE number <= ? AND status IN ('published', 'withdrawn')",
                     latest - kMaxClosedRequests);
  context.db.execute(
      "DELETE FROM change_event WHERE request <= ? AND NOT EXISTS "
      "(SELECT 1 FROM change_request WHERE number = change_event.request)",
      latest - kMaxClosedRequests);
  context.db.execute(
      "DELETE FROM change_content WHERE request <= ? AND NOT EXISTS "
      "(SELECT 1 FROM change_request WHERE number = change_content.request)",
      latest - kMaxClosedRequests);
}

void close_request(StoredChangeRequest& request, std::string_view status) {
  request.status = status;
  request.due_ms = 0;
}

// Adds to the JSON object `details` how many approvals an open change request has and needs, if it needs any.
std::string with_approvals(ApplyContext& context, const StoredChangeRequest& request, const std::string& details) {
  if (request.status != kOpen) return details;
  ChangeRequest reviewed;
  reviewed.number = request.number;
  reviewed.approvals.assign(request.body.approvals().begin(), request.body.approvals().end());
  for (const log::ChangeItem& item : request.body.items())
    reviewed.configs.push_back({.address = to_config_address(item.address())});
  fill_review(context.db, context.apply_state.change_rules, request.body, reviewed);
  if (reviewed.approvals_needed == 0) return details;
  return append_json_members(details, fmt::format(R"("approvals":{},"approvals_needed":{})", reviewed.approval_count(),
                                                  reviewed.approvals_needed));
}

void close_as_published(ApplyContext& context, StoredChangeRequest& request) {
  close_request(request, kPublished);
  const auto is_new = [](const log::ChangeItem& item) { return item.release_number() != item.base_release(); };
  if (std::ranges::any_of(request.body.items(), is_new))
    request.body.set_published_revision(context.get_or_assign_revision());
}

// Writes the change request, and an audit record.
void save_and_audit(ApplyContext& context, StoredChangeRequest& request, AuditAction action, const std::string& before,
                    const std::string& after) {
  context.audit_change(action, request.audit_target(), before, with_approvals(context, request, after));
  write_change_request(context.db, request);
  context.outcome.set_id(std::to_string(request.number));
}

// --- reviews ---

// What the actor approves; an error if that is nothing.
Result<ReviewerPermissions> check_approval(ApplyContext& context, const StoredChangeRequest& request,
                                           const log::ReviewChangeRequest& op) {
  const std::string& user = context.command.actor();
  if (!context.db.query("SELECT 1 FROM user WHERE name = ?", user).next())
    return fail(errors::AccessKeyCannotApprove{});
  const auto& authors = request.body.authors();
  if (std::ranges::find(authors, user) != authors.end()) {
    return fail(errors::AuthorCannotApprove{.user = user, .number = request.number});
  }
  ReviewerPermissions reviewer = get_reviewer_permissions(context.db, user, request.body);
  if (!reviewer.can_approve_any()) {
    if (reviewer.hidden_address.empty())
      return fail(errors::ApproverCannotPublish{.user = user, .number = request.number});
    return fail(errors::ApproverCannotReveal{.user = user, .key = reviewer.hidden_address, .number = request.number});
  }
  if (!op.has_reviewed_configs()) return reviewer;
  const std::set<std::string> seen(op.reviewed_configs().addresses().begin(), op.reviewed_configs().addresses().end());
  for (std::size_t i = 0; const log::ChangeItem& item : request.body.items()) {
    if (!seen.contains(to_config_address(item.address()).to_string())) reviewer.can_approve_item[i] = false;
    ++i;
  }
  if (!reviewer.can_approve_any()) return fail(errors::ApprovalOfOtherConfigs{.user = user, .number = request.number});
  return reviewer;
}

// Replaces the named reviewers if the command says so, and removes those who have become authors. Writes nothing.
Result<> plan_reviewers(ApplyContext& context, const log::PutChangeRequest& op, log::ChangeRequest& body) {
  const auto has = [](const auto& names, const std::string& name) {
    return std::ranges::find(names, name) != names.end();
  };
  const auto before = std::exchange(*body.mutable_reviewers(), {});
  for (const std::string& user : op.has_reviewers() ? op.reviewers().names() : before) {
    if (!has(before, user) && !can_approve(context.db, user, body))
      return fail(errors::ReviewerCannotApprove{.user = user});
    if (!has(body.reviewers(), user) && !has(body.authors(), user)) body.add_reviewers(user);
  }
  return {};
}

// The events of a command that opens or updates a change request.
void add_update_events(ApplyContext& context, const log::PutChangeRequest& op, const StoredChangeRequest& before,
                       StoredChangeRequest& request) {
  const bool only_reviewers =
      op.has_reviewers() && !op.has_title() && !op.has_description() && op.items().empty() && before.status == kOpen;
  if (!only_reviewers) add_event(context, request, op.number() == 0 ? "open" : "update");
  if (op.has_reviewers() && !std::ranges::equal(request.body.reviewers(), before.body.reviewers()))
    add_event(context, request, "reviewers", fmt::format("{}", fmt::join(request.body.reviewers(), ", ")));
  if (request.revision != before.revision) cancel_schedule(context, request, "the contents have changed");
}

// Comments have a limit, and reviews have none.
Result<> check_comment_limit(ApplyContext& context, const StoredChangeRequest& request, const std::string& verdict) {
  if (verdict != "comment") return {};
  RowCursor comments =
      context.db.query("SELECT count(*) FROM change_event WHERE request = ? AND what = 'comment'", request.number);
  if (comments.next() && comments.get_int(0) < kMaxComments) return {};
  return fail(errors::TooManyComments{.number = request.number, .limit = kMaxComments});
}

// Publishes the contents for some instances first. requires: context.reviewed
Result<> publish_as_gray(ApplyContext& context, StoredChangeRequest& request, const log::PublishChangeRequest& op) {
  const log::PutGrayRelease& gray = op.gray();
  TRY(const std::vector<PlannedGrayRelease> all, start_gray_releases(context, request, op));
  const std::string percent = format_slot_percent(all.front().release.rule.slot_count());
  add_event(context, request, "gray", fmt::format("{}, {} %", gray.name(), percent));
  save_and_audit(
      context, request, AuditAction::change_request_gray, "",
      format_event_details(request, {{"title", request.body.title()}, {"gray", gray.name()}, {"percent", percent}}));
  return {};
}

// Marks the item as published, and removes its draft.
void mark_item_published(ApplyContext& context, log::ChangeItem& item, ReleaseNumber release_number) {
  if (item.draft_revision() != 0) {
    context.db.execute("DELETE FROM draft WHERE key = ? AND revision = ?",
                       to_config_address(item.address()).to_string(), item.draft_revision());
  }
  item.set_release_number(release_number);
}

// After some of its configs have become a rollout, whose promotion closes the request. The others are published.
void record_rollout_start(ApplyContext& context, StoredChangeRequest& request) {
  const log::Outcome::Rollout& rollout = context.outcome.rollout();
  const std::set<std::string> rolling(rollout.addresses().begin(), rollout.addresses().end());
  for (log::ChangeItem& item : *request.body.mutable_items()) {
    const std::string address = to_config_address(item.address()).to_string();
    const auto current = find_latest_release(context, address);
    if (rolling.contains(address) || !current) continue;
    mark_item_published(context, item, current->number);
    item.set_base_revision(is_published(current) ? current->revision : 0);  // so that it can be published again
  }
  request.due_ms = 0;
  const std::string name = make_rollout_name(rollout.start_revision());
  add_event(context, request, "gray", name);
  save_and_audit(context, request, AuditAction::change_request_gray, "",
                 format_event_details(request, {{"title", request.body.title()}, {"gray", name}}));
}

// `addresses`: the configs whose gray releases had contents of the change request with this revision.
void record_promoted_configs(ApplyContext& context, std::uint64_t number, Revision revision,
                             const std::set<std::string>& addresses) {
  auto request = find_change_request_body(context.db, number);
  if (!request || request->is_closed() || request->revision != revision) return;
  context.review = build_review(context, *request);
  for (log::ChangeItem& item : *request->body.mutable_items()) {
    const std::string address = to_config_address(item.address()).to_string();
    if (!addresses.contains(address)) continue;
    const auto current = find_latest_release(context, address);
    mark_item_published(context, item, current->number);
    item.set_base_revision(current->revision);  // so that the other configs can still be published
  }
  if (std::ranges::any_of(request->body.items(), [](const auto& item) { return item.release_number() == 0; })) {
    write_change_request(context.db, *request);
    return;
  }
  for (const log::ChangeItem& item : request->body.items())
    end_request_gray_releases(context, to_config_address(item.address()).to_string(), request->number);
  close_as_published(context, *request);
  add_event(context, *request, "publish");
  save_and_audit(context, *request, AuditAction::change_request_publish, "", describe(*request));
}

}  // namespace

void record_promotion(ApplyContext& context, const std::vector<GrayRelease>& promoted) {
  std::map<std::pair<std::uint64_t, Revision>, std::set<std::string>> by_request;
  for (const GrayRelease& gray : promoted) {
    if (gray.change_request != 0) by_request[{gray.change_request, gray.reviewed_revision}].insert(gray.address);
  }
  for (const auto& [request, addresses] : by_request)
    record_promoted_configs(context, request.first, request.second, addresses);
}

Result<> apply(ApplyContext& context, const log::PutChangeRequest& op) {
  StoredChangeRequest request;
  const bool is_new = op.number() == 0;
  context.set_audit_action(is_new ? AuditAction::change_request_open : AuditAction::change_request_update, "");
  if (is_new) {
    if (op.items().empty()) return fail(errors::ChangeRequestWithoutConfigs{});
    request.environment = op.items(0).address().environment();
    context.set_audit_action(AuditAction::change_request_open, request.environment);
    TRYV(check_environment_exists(context, request.environment));
    request.author = context.command.actor();
    request.owner = context.quota_owner();
    request.created_ms = context.command.time_ms();
  } else {
    TRY(request, require_request(context, op.number()));
    context.set_audit_action(AuditAction::change_request_update, request.audit_target());
    TRYV(require_not_closed(request));
    if (op.has_expected() && !op.expected().must_exist()) TRYV(require_contents(request, op.expected().revision()));
  }
  const StoredChangeRequest before = request;
  std::vector<log::ChangeItem> items(op.items().begin(), op.items().end());
  std::set<std::string> addresses;
  for (log::ChangeItem& item : items) {
    if (const std::string address = to_config_address(item.address()).to_string(); !addresses.insert(address).second)
      return fail(errors::ConfigGivenTwice{.key = address});
    if (item.keep()) {
      TRY(item, copy_existing_item(request, item.address()));
    } else {
      TRYV(plan_item(context, request.environment, item));
    }
  }
  if (!items.empty()) TRYV(check_owner_quota(context, request, items));
  const bool replaces = !items.empty() && !has_items(context, request, items);
  if (replaces) plan_items(context, items, request);
  TRYV(plan_reviewers(context, op, request.body));

  if (is_new) {
    request.number = std::max(context.db.query_uint("SELECT max(number) FROM change_request"),
                              context.apply_state.sequence_floors.change_request_number) +
                     1;
    purge_old_requests(context, request.number);
    context.outcome.set_created(true);
  }
  for (const log::ChangeItem& item : op.items())
    ensure_application(context, item.address().application());
  if (op.has_title()) request.body.set_title(op.title());
  if (op.has_description()) request.body.set_description(op.description());
  if (replaces) {
    replace_contents(context, op, items, before, request);
  } else {
    put_drafts(request, items);
  }
  request.status = stays_sent_back(context, before, items) ? kSentBack : kOpen;
  add_update_events(context, op, before, request);
  save_and_audit(context, request, is_new ? AuditAction::change_request_open : AuditAction::change_request_update,
                 is_new ? "" : describe(before), describe(request, &before));
  if (replaces) abandon_request_rollout(context, before, "its change request has got other contents");
  return {};
}

Result<> apply(ApplyContext& context, const log::ReviewChangeRequest& op) {
  const std::string& verdict = op.verdict();
  const auto action = verdict_to_audit_action(verdict);
  if (!action) return fail(errors::ReviewVerdictUnknown{.verdict = escape_unprintable(verdict)});
  context.set_audit_action(*action, std::to_string(op.number()));
  TRY(StoredChangeRequest request, require_request(context, op.number()));
  context.set_audit_action(*action, request.audit_target());
  TRYV(require_not_closed(request));
  if (verdict == "resolve" || verdict == "unresolve") return resolve_thread(context, request, op);
  if (op.revision() != 0 && verdict != "comment") TRYV(require_contents(request, op.revision()));
  TRYV(check_comment_limit(context, request, verdict));
  TRY(const log::ChangeRequest::Event event, plan_review_event(context, request, op));
  if (verdict == "approve") {
    TRYV(require_not_sent_back(request));
    TRY(const ReviewerPermissions reviewer, check_approval(context, request, op));
    if (!add_approval(request.body, context.command.actor(), reviewer)) {
      context.outcome.set_id(std::to_string(request.number));
      context.audit_no_op();
      return {};
    }
  } else if (verdict == "send_back") {
    request.status = kSentBack;
    remove_approvals(request.body);
  } else if (verdict == "withdraw") {
    close_request(request, kWithdrawn);
  }
  *request.body.add_events() = event;
  request.updated_ms = event.time_ms();
  if (verdict == "send_back") cancel_schedule(context, request, "it was sent back");
  boost::json::object review{{"title", request.body.title()}};
  if (event.secret()) {
    review["secret"] = true;
  } else {
    review["text"] = event.text();
  }
  if (!event.address().empty()) review["key"] = event.address();
  if (event.line() != 0) review["line"] = event.line();
  if (event.thread() != 0) review["thread"] = event.thread();
  save_and_audit(
      context, request, *action, "",
      verdict == "comment" ? format_comment_details(request, review) : format_event_details(request, review));
  if (verdict == "send_back") abandon_request_rollout(context, request, "its change request was sent back");
  if (verdict == "withdraw") abandon_request_rollout(context, request, "its change request was withdrawn");
  return {};
}

Result<> apply(ApplyContext& context, const log::PublishChangeRequest& op) {
  context.set_audit_action(AuditAction::change_request_publish, std::to_string(op.number()));
  TRY(StoredChangeRequest request, require_request(context, op.number()));
  context.set_audit_action(AuditAction::change_request_publish, request.audit_target());
  TRYV(require_not_closed(request));
  TRYV(require_not_sent_back(request));
  TRYV(require_contents(request, op.revision()));
  if (op.configs().configs_size() != request.body.items_size())
    return fail(Code::internal, "the node that publishes the change request has other configs: try another one");
  for (const log::ChangeItem& item : request.body.items()) {
    const std::string address = to_config_address(item.address()).to_string();
    log::Precondition base;
    base.set_revision(item.base_revision());
    auto same = check_config_precondition(context, base, address, find_latest_release(context, address));
    if (same) continue;
    return fail(std::move(same).error().with_advice(errors::UpdateChangeRequest{.number = request.number}));
  }
  context.review = build_review(context, request);
  if (op.has_gray()) return publish_as_gray(context, request, op);
  TRYV(apply(context, op.configs()));
  if (context.outcome.has_rollout()) {
    if (context.has_changes() || request.due_ms != 0)
      record_rollout_start(context, request);  // not if it was already running
    return {};
  }

  for (log::ChangeItem& item : *request.body.mutable_items()) {
    const std::string address = to_config_address(item.address()).to_string();
    const auto& all = context.outcome.published();
    const auto release =
        std::ranges::find(all, address, [](const log::PublishResult& result) { return result.address(); });
    mark_item_published(context, item, release != all.end() ? release->release_number() : item.release_number());
    end_request_gray_releases(context, address, request.number);
  }
  close_as_published(context, request);
  add_event(context, request, "publish", context.command.emergency_reason());
  save_and_audit(context, request, AuditAction::change_request_publish, "", describe(request));
  return {};
}

Result<> apply(ApplyContext& context, const log::ScheduleChangeRequest& op) {
  const AuditAction action = !op.failure().empty() ? AuditAction::change_request_fail
                             : op.at_ms() == 0     ? AuditAction::change_request_unschedule
                                                   : AuditAction::change_request_schedule;
  context.set_audit_action(action, std::to_string(op.number()));
  TRY(StoredChangeRequest request, require_request(context, op.number()));
  context.set_audit_action(action, request.audit_target());
  TRYV(require_not_closed(request));
  if (op.at_ms() != 0) {
    TRYV(require_not_sent_back(request));
    TRYV(require_contents(request, op.revision()));
    context.review = build_review(context, request);
    for (const log::ChangeItem& item : request.body.items())
      TRYV(check_change_allowed(context, to_config_address(item.address()), from_unix_ms(op.at_ms())));
    context.review.reset();
    request.body.set_scheduled_by(context.command.actor());
  } else if (request.due_ms == 0) {
    context.outcome.set_id(std::to_string(request.number));
    context.audit_no_op();
    return {};
  }
  request.due_ms = op.at_ms();
  const std::string when = op.at_ms() == 0 ? "" : format_timestamp(from_unix_ms(op.at_ms()));
  add_event(context, request, audit_action_verb(action), op.failure().empty() ? when : op.failure());
  boost::json::object after{{"title", request.body.title()}};
  if (!when.empty()) after["publish_at"] = when;
  if (!op.failure().empty()) after["why"] = op.failure();
  if (!op.public_failure().empty()) after["reason"] = op.public_failure();
  save_and_audit(context, request, action, "", format_event_details(request, std::move(after)));
  return {};
}

}  // namespace cc::state
