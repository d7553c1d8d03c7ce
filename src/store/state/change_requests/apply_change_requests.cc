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
#include "store/state/apply/draft_rows.h"
#include "store/state/apply/json_text.h"
#include "store/state/apply/pipeline_marks.h"
#include "store/state/apply/release_rows.h"
#include "store/state/change_requests/approvals.h"
#include "store/state/change_requests/change_request_rows.h"
#include "store/state/change_requests/comment_threads.h"
#include "store/state/change_requests/errors.h"
#include "store/state/errors.h"
#include "store/state/gray/gray_change_request.h"
#include "store/state/gray/gray_rows.h"
#include "store/state/gray/rollout.h"

namespace cc::state {
namespace {

constexpr std::uint64_t kKeptRequests = 10'000;  // the newest closed change requests
constexpr int kMaxComments = 1000;               // for each change request; a comment has up to 4 KiB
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
  const std::string details = json_text({{"status", request.status}});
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
              json_text({{"revision", request.revision}, {"expected", seen}}));
}

// The user; for an access key also the user who created it.
std::vector<std::string> people_behind(ApplyContext& context, const std::string& actor) {
  std::vector<std::string> people{actor};
  const std::string id(key_of_actor(actor).id);
  if (id.empty()) return people;
  Rows rows = context.db.query("SELECT created_by FROM access_key WHERE id = ?", id);
  if (rows.next()) people.push_back(rows.text(0));
  return people;
}

void add_author(ApplyContext& context, StoredChangeRequest& request, const std::string& actor) {
  for (const std::string& each : people_behind(context, actor)) {
    const auto& known = request.body.authors();
    if (std::ranges::find(known, each) == known.end()) request.body.add_authors(each);
  }
}

// `before`: the request before an update.
std::string describe(const StoredChangeRequest& request, const StoredChangeRequest* before = nullptr) {
  boost::json::array keys;
  for (const log::ChangeItem& item : request.body.items())
    keys.emplace_back(key_of(item.key()).to_string());
  boost::json::object details{
      {"title", request.body.title()}, {"status", request.status}, {"configs", std::move(keys)}};
  if (const auto& names = request.body.reviewers(); !names.empty())
    details["reviewers"] = boost::json::array(names.begin(), names.end());
  return event_details(request, std::move(details), before);
}

// --- contents ---

// Sets the fields of the item that depend on the draft and the published release. `item.content` stays unchanged.
Result<> plan_item(ApplyContext& context, const std::string& environment, log::ChangeItem& item) {
  const std::string key = key_of(item.key()).to_string();
  if (item.key().environment() != environment) {
    return fail(errors::ChangeRequestSpansEnvironments{.key = key, .environment = environment});
  }
  const auto current = find_latest_release(context, key);
  if (item.remove() && !published(current)) return fail(errors::ConfigNotFound{.key = key});
  if (item.has_expected()) TRYV(check_expected(context, item.expected(), key, current));
  item.set_author(context.command.actor());
  TRYV(check_pipeline_is_current(context, key));
  item.set_source(context.command.source());
  item.set_hidden(!item.remove() && (item.secret() || (current && current->secret)));
  if (item.draft() != 0) {
    const auto draft = find_draft(context.db, key);
    log::Expected seen;
    seen.set_revision(item.draft());
    TRYV(check_draft(context, &seen, false, key, draft));
    if (!item.has_expected()) TRYV(check_base(context, *draft, current));
    item.set_author(draft->author);
  }
  if (!item.remove()) TRYV(check_sealed(context, key, item.content(), true));
  item.clear_expected();
  item.set_base_version(published(current) ? current->version : 0);
  item.set_base_revision(published(current) ? current->revision : 0);
  return {};
}

// Whether both contents are equal, as far as the user of the command may know.
bool is_same(const ApplyContext& context, const log::ChangeItem& a, const log::ChangeItem& b) {
  const ConfigKey key = key_of(a.key());
  const bool equal = a.remove() == b.remove() && a.format() == b.format() && a.md5() == b.md5() &&
                     a.has_secret() == b.has_secret() && a.secret() == b.secret() && key == key_of(b.key());
  return equal && ((!a.hidden() && !b.hidden()) || may_compare(context, key, a.author(), b.author()));
}

// Whether the change request already has this item. A kept one is a copy, see kept_item().
bool is_unchanged(const ApplyContext& context, const log::ChangeItem& item, const log::ChangeItem& before) {
  return item.keep() ? key_of(item.key()) == key_of(before.key())
                     : item.base_revision() == before.base_revision() && is_same(context, item, before);
}

// A copy of the change request's item for this config. Its content stays where it is.
Result<log::ChangeItem> kept_item(const StoredChangeRequest& request, const log::Key& wanted) {
  const ConfigKey key = key_of(wanted);
  for (const log::ChangeItem& item : request.body.items()) {
    if (key_of(item.key()) != key) continue;
    log::ChangeItem kept = item;
    kept.set_keep(true);
    return kept;
  }
  return fail(errors::ConfigNotInChangeRequest{.key = key.to_string(), .number = request.number});
}

// Refuses `items` as the contents of the change request if its owner would have too much open.
Result<> check_room_of_owner(ApplyContext& context, const StoredChangeRequest& request,
                             const std::vector<log::ChangeItem>& items) {
  Rows others = context.db.query(
      "SELECT count(DISTINCT r.number), coalesce(sum(length(c.content)), 0) FROM change_request r "
      "LEFT JOIN change_content c ON c.request = r.number "
      "WHERE r.owner = ? AND r.status IN ('open', 'sent_back') AND r.number <> ?",
      request.owner, request.number);
  others.next();
  if (request.number == 0 && others.number(0) >= kMaxOpenRequests) {
    return fail(errors::TooManyOpenChangeRequests{.author = request.owner, .limit = kMaxOpenRequests});
  }
  std::uint64_t bytes = others.number(1);
  for (const log::ChangeItem& item : items) {
    bytes +=
        item.keep() ? proposed_size(context.db, request.number, key_of(item.key()).to_string()) : item.content().size();
  }
  if (bytes <= kMaxOpenBytes) return {};
  return fail(errors::OpenChangeRequestsTooLarge{.author = request.owner, .limit = format_size(kMaxOpenBytes)},
              json_text({{"limit_bytes", kMaxOpenBytes}}));
}

// Replaces the stored contents of the change request, as it was before, by those of `items`. Kept ones are not touched.
void store_proposed_contents(ApplyContext& context, const StoredChangeRequest& before,
                             const StoredChangeRequest& request, const std::vector<log::ChangeItem>& items) {
  std::set<std::string> kept;
  for (const log::ChangeItem& item : items) {
    if (item.keep()) kept.insert(key_of(item.key()).to_string());
  }
  for (const log::ChangeItem& old : before.body.items()) {
    if (const std::string key = key_of(old.key()).to_string(); !kept.contains(key))
      context.db.run("DELETE FROM change_content WHERE request = ? AND key = ?", request.number, key);
  }
  for (const log::ChangeItem& item : items) {
    if (item.keep() || item.remove()) continue;
    context.db.run("INSERT INTO change_content VALUES (?, ?, ?)", request.number, key_of(item.key()).to_string(),
                   Blob{item.content()});
  }
}

// The same contents can come from newer drafts. These are removed when the change request is published.
void put_drafts(StoredChangeRequest& request, const std::vector<log::ChangeItem>& items) {
  for (int i = 0; const log::ChangeItem& item : items) {
    if (!item.keep() && item.draft() != 0) request.body.mutable_items(i)->set_draft(item.draft());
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

// The items of a change request, by the keys of their configs.
std::map<std::string, const log::ChangeItem*> items_by_key(const log::ChangeRequest& body) {
  std::map<std::string, const log::ChangeItem*> items;
  for (const log::ChangeItem& item : body.items())
    items.emplace(key_of(item.key()).to_string(), &item);
  return items;
}

// An update asks for another review, unless it only brings the contents that were sent back, as each run of a pipeline
// does. requires: no key is twice in `items`
bool stays_sent_back(const ApplyContext& context, const StoredChangeRequest& request,
                     const std::vector<log::ChangeItem>& items) {
  const auto old_items = items_by_key(request.body);
  return request.status == kSentBack && items.size() == old_items.size() &&
         std::ranges::all_of(items, [&](const log::ChangeItem& item) {
           const auto old = old_items.find(key_of(item.key()).to_string());
           return old != old_items.end() && is_same(context, item, *old->second);
         });
}

// Sets the items, the authors and the approvals for new contents. Writes nothing. requires: each of `items` comes from
// plan_item() or kept_item()
void plan_items(ApplyContext& context, const std::vector<log::ChangeItem>& items, StoredChangeRequest& request) {
  const log::ChangeRequest before = request.body;
  const auto old_items = items_by_key(before);
  request.body.clear_items();
  for (const log::ChangeItem& wanted : items) {
    log::ChangeItem& item = *request.body.add_items();
    item = wanted;
    std::string().swap(*item.mutable_content());  // clear_content() would keep its memory
    item.clear_keep();
    const auto old = old_items.find(key_of(item.key()).to_string());
    if (old != old_items.end() && is_unchanged(context, wanted, *old->second)) {
      item.set_author(old->second->author());
      item.set_source(old->second->source());
      if (item.draft() == 0) item.set_draft(old->second->draft());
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
  if (old.draft() == 0 || item.draft() != 0) return item.draft();
  const ConfigKey key = key_of(item.key());
  const auto draft = find_draft(context.db, key.to_string());
  if (!draft || draft->revision != old.draft()) return 0;
  if ((draft->secret || old.hidden()) && draft->author != context.command.actor()) return 0;
  if (item.remove()) {
    discard(context, *draft);
    return 0;
  }
  PlannedDraft planned{.key = key, .before = draft, .draft = *draft};
  Draft& corrected = planned.draft;
  corrected.format = parse_format(item.format()).value_or(Format::text);
  corrected.content = item.content();
  corrected.size = item.content().size();
  corrected.md5 = item.md5();
  corrected.base_version = item.base_version();
  corrected.author = item.author();
  corrected.secret = draft->secret || item.hidden();
  store(context, planned);
  context.audit_change(AuditAction::draft_save, draft->key, describe_before(context, planned),
                       describe_after(context, planned));
  return corrected.revision;
}

// Writes the new contents. Their drafts and comments follow them. requires: plan_items()
void replace_contents(ApplyContext& context, const log::PutChangeRequest& what,
                      const std::vector<log::ChangeItem>& items, const StoredChangeRequest& before,
                      StoredChangeRequest& request) {
  store_proposed_contents(context, before, request, items);
  const auto old_items = items_by_key(before.body);
  std::set<std::string> replaced;
  for (const auto& [key, old] : old_items)
    replaced.insert(key);
  for (int i = 0; const log::ChangeItem& item : items) {
    log::ChangeItem& stored = *request.body.mutable_items(i++);
    const auto old = old_items.find(key_of(item.key()).to_string());
    if (old == old_items.end()) continue;
    if (is_unchanged(context, item, *old->second)) {
      replaced.erase(old->first);
    } else {
      stored.set_draft(correct_draft(context, *old->second, item));
    }
  }
  move_comments(context.db, request, replaced, what);
  request.revision = context.revision();
}

void forget_old_requests(ApplyContext& context, std::uint64_t newest) {
  if (newest <= context.cursor.floors.change_request + kKeptRequests) return;
  context.db.run("DELETE FROM change_request WHERE number <= ? AND status IN ('published', 'withdrawn')",
                 newest - kKeptRequests);
  context.db.run(
      "DELETE FROM change_event WHERE request <= ? AND NOT EXISTS "
      "(SELECT 1 FROM change_request WHERE number = change_event.request)",
      newest - kKeptRequests);
  context.db.run(
      "DELETE FROM change_content WHERE request <= ? AND NOT EXISTS "
      "(SELECT 1 FROM change_request WHERE number = change_content.request)",
      newest - kKeptRequests);
}

void close_request(StoredChangeRequest& request, std::string_view status) {
  request.status = status;
  request.due = 0;
}

// Adds to the JSON object `details` how many approvals an open change request has and needs, if it needs any.
std::string with_approvals(ApplyContext& context, const StoredChangeRequest& request, const std::string& details) {
  if (request.status != kOpen) return details;
  ChangeRequest reviewed;
  reviewed.number = request.number;
  reviewed.approvals.assign(request.body.approvals().begin(), request.body.approvals().end());
  for (const log::ChangeItem& item : request.body.items())
    reviewed.configs.push_back({.key = key_of(item.key())});
  put_review(context.db, context.cursor.change_rules, request.body, reviewed);
  if (reviewed.approvals_needed == 0) return details;
  return with_members(details, fmt::format(R"("approvals":{},"approvals_needed":{})", reviewed.approvals_given(),
                                           reviewed.approvals_needed));
}

void close_as_published(ApplyContext& context, StoredChangeRequest& request) {
  close_request(request, kPublished);
  const auto is_new = [](const log::ChangeItem& item) { return item.version() != item.base_version(); };
  if (std::ranges::any_of(request.body.items(), is_new)) request.body.set_published_revision(context.revision());
}

// Writes the change request, and an audit record.
void finish(ApplyContext& context, StoredChangeRequest& request, AuditAction action, const std::string& before,
            const std::string& after) {
  context.audit_change(action, request.target(), before, with_approvals(context, request, after));
  write_change_request(context.db, request);
  context.outcome.set_id(std::to_string(request.number));
}

// --- reviews ---

// What the actor approves; an error if that is nothing.
Result<Reviewer> check_approval(ApplyContext& context, const StoredChangeRequest& request,
                                const log::ReviewChangeRequest& what) {
  const std::string& user = context.command.actor();
  if (!context.db.query("SELECT 1 FROM user WHERE name = ?", user).next())
    return fail(errors::AccessKeyCannotApprove{});
  const auto& authors = request.body.authors();
  if (std::ranges::find(authors, user) != authors.end()) {
    return fail(errors::AuthorCannotApprove{.user = user, .number = request.number});
  }
  Reviewer reviewer = find_reviewer(context.db, user, request.body);
  if (!reviewer.approves_any()) {
    if (reviewer.hidden.empty()) return fail(errors::ApproverCannotPublish{.user = user, .number = request.number});
    return fail(errors::ApproverCannotReveal{.user = user, .key = reviewer.hidden, .number = request.number});
  }
  if (!what.has_seen()) return reviewer;
  const std::set<std::string> seen(what.seen().keys().begin(), what.seen().keys().end());
  for (std::size_t i = 0; const log::ChangeItem& item : request.body.items()) {
    if (!seen.contains(key_of(item.key()).to_string())) reviewer.approves[i] = false;
    ++i;
  }
  if (!reviewer.approves_any()) return fail(errors::ApprovalOfOtherConfigs{.user = user, .number = request.number});
  return reviewer;
}

// Replaces the named reviewers if the command says so, and removes those who have become authors. Writes nothing.
Result<> plan_reviewers(ApplyContext& context, const log::PutChangeRequest& what, log::ChangeRequest& body) {
  const auto has = [](const auto& names, const std::string& name) {
    return std::ranges::find(names, name) != names.end();
  };
  const auto before = std::exchange(*body.mutable_reviewers(), {});
  for (const std::string& user : what.has_reviewers() ? what.reviewers().names() : before) {
    if (!has(before, user) && !can_approve(context.db, user, body))
      return fail(errors::ReviewerCannotApprove{.user = user});
    if (!has(body.reviewers(), user) && !has(body.authors(), user)) body.add_reviewers(user);
  }
  return {};
}

// The events of a command that opens or updates a change request.
void add_update_events(ApplyContext& context, const log::PutChangeRequest& what, const StoredChangeRequest& before,
                       StoredChangeRequest& request) {
  const bool only_reviewers = what.has_reviewers() && !what.has_title() && !what.has_description() &&
                              what.items().empty() && before.status == kOpen;
  if (!only_reviewers) add_event(context, request, what.number() == 0 ? "open" : "update");
  if (what.has_reviewers() && !std::ranges::equal(request.body.reviewers(), before.body.reviewers()))
    add_event(context, request, "reviewers", fmt::format("{}", fmt::join(request.body.reviewers(), ", ")));
  if (request.revision != before.revision) cancel_schedule(context, request, "the contents have changed");
}

// Comments have a limit, and reviews have none.
Result<> check_room_for_event(ApplyContext& context, const StoredChangeRequest& request, const std::string& verdict) {
  if (verdict != "comment") return {};
  Rows comments =
      context.db.query("SELECT count(*) FROM change_event WHERE request = ? AND what = 'comment'", request.number);
  if (comments.next() && comments.integer(0) < kMaxComments) return {};
  return fail(errors::TooManyComments{.number = request.number, .limit = kMaxComments});
}

// Publishes the contents for some instances first. requires: context.reviewed
Result<> publish_for_some(ApplyContext& context, StoredChangeRequest& request, const log::PublishChangeRequest& what) {
  const log::PutGrayRelease& gray = what.gray();
  TRY(const std::vector<PlannedGrayRelease> all, start_gray_releases(context, request, what));
  const std::string percent = percent_text(all.front().release.rule.share());
  add_event(context, request, "gray", fmt::format("{}, {} %", gray.name(), percent));
  finish(context, request, AuditAction::change_request_gray, "",
         event_details(request, {{"title", request.body.title()}, {"gray", gray.name()}, {"percent", percent}}));
  return {};
}

// Marks the item as published, and removes its draft.
void note_published(ApplyContext& context, log::ChangeItem& item, Version version) {
  if (item.draft() != 0) {
    context.db.run("DELETE FROM draft WHERE key = ? AND revision = ?", key_of(item.key()).to_string(), item.draft());
  }
  item.set_version(version);
}

// After some of its configs have become a rollout, whose promotion closes the request. The others are published.
void note_rolling_out(ApplyContext& context, StoredChangeRequest& request) {
  const log::Outcome::Rollout& rollout = context.outcome.rollout();
  const std::set<std::string> rolling(rollout.keys().begin(), rollout.keys().end());
  for (log::ChangeItem& item : *request.body.mutable_items()) {
    const std::string key = key_of(item.key()).to_string();
    const auto current = find_latest_release(context, key);
    if (rolling.contains(key) || !current) continue;
    note_published(context, item, current->version);
    item.set_base_revision(published(current) ? current->revision : 0);  // so that it can be published again
  }
  request.due = 0;
  const std::string name = rollout_name(rollout.start());
  add_event(context, request, "gray", name);
  finish(context, request, AuditAction::change_request_gray, "",
         event_details(request, {{"title", request.body.title()}, {"gray", name}}));
}

// `keys`: the configs whose gray releases had contents of the change request with this revision.
void note_promoted_configs(ApplyContext& context, std::uint64_t number, Revision revision,
                           const std::set<std::string>& keys) {
  auto request = find_change_request_body(context.db, number);
  if (!request || request->is_closed() || request->revision != revision) return;
  context.reviewed = review_of(context, *request);
  for (log::ChangeItem& item : *request->body.mutable_items()) {
    const std::string key = key_of(item.key()).to_string();
    if (!keys.contains(key)) continue;
    const auto current = find_latest_release(context, key);
    note_published(context, item, current->version);
    item.set_base_revision(current->revision);  // so that the other configs can still be published
  }
  if (std::ranges::any_of(request->body.items(), [](const auto& item) { return item.version() == 0; })) {
    write_change_request(context.db, *request);
    return;
  }
  for (const log::ChangeItem& item : request->body.items())
    end_gray_releases_of(context, key_of(item.key()).to_string(), request->number);
  close_as_published(context, *request);
  add_event(context, *request, "publish");
  finish(context, *request, AuditAction::change_request_publish, "", describe(*request));
}

}  // namespace

void note_promoted(ApplyContext& context, const std::vector<GrayRelease>& promoted) {
  std::map<std::pair<std::uint64_t, Revision>, std::set<std::string>> by_request;
  for (const GrayRelease& gray : promoted) {
    if (gray.change_request != 0) by_request[{gray.change_request, gray.reviewed}].insert(gray.key);
  }
  for (const auto& [request, keys] : by_request)
    note_promoted_configs(context, request.first, request.second, keys);
}

Result<> apply(ApplyContext& context, const log::PutChangeRequest& what) {
  StoredChangeRequest request;
  const bool is_new = what.number() == 0;
  context.set_action(is_new ? AuditAction::change_request_open : AuditAction::change_request_update, "");
  if (is_new) {
    if (what.items().empty()) return fail(errors::ChangeRequestWithoutConfigs{});
    request.environment = what.items(0).key().environment();
    context.set_action(AuditAction::change_request_open, request.environment);
    TRYV(require_environment(context, request.environment));
    request.author = context.command.actor();
    request.owner = context.owner();
    request.created = context.command.time_ms();
  } else {
    TRY(request, require_request(context, what.number()));
    context.set_action(AuditAction::change_request_update, request.target());
    TRYV(require_not_closed(request));
    if (what.has_expected() && !what.expected().any()) TRYV(require_contents(request, what.expected().revision()));
  }
  const StoredChangeRequest before = request;
  std::vector<log::ChangeItem> items(what.items().begin(), what.items().end());
  std::set<std::string> keys;
  for (log::ChangeItem& item : items) {
    if (const std::string key = key_of(item.key()).to_string(); !keys.insert(key).second)
      return fail(errors::ConfigGivenTwice{.key = key});
    if (item.keep()) {
      TRY(item, kept_item(request, item.key()));
    } else {
      TRYV(plan_item(context, request.environment, item));
    }
  }
  if (!items.empty()) TRYV(check_room_of_owner(context, request, items));
  const bool replaces = !items.empty() && !has_items(context, request, items);
  if (replaces) plan_items(context, items, request);
  TRYV(plan_reviewers(context, what, request.body));

  if (is_new) {
    request.number =
        std::max(context.db.number("SELECT max(number) FROM change_request"), context.cursor.floors.change_request) + 1;
    forget_old_requests(context, request.number);
    context.outcome.set_created(true);
  }
  if (what.has_title()) request.body.set_title(what.title());
  if (what.has_description()) request.body.set_description(what.description());
  if (replaces) {
    replace_contents(context, what, items, before, request);
  } else {
    put_drafts(request, items);
  }
  request.status = stays_sent_back(context, before, items) ? kSentBack : kOpen;
  add_update_events(context, what, before, request);
  finish(context, request, is_new ? AuditAction::change_request_open : AuditAction::change_request_update,
         is_new ? "" : describe(before), describe(request, &before));
  if (replaces) abandon_rollout_of(context, before, "its change request has got other contents");
  return {};
}

Result<> apply(ApplyContext& context, const log::ReviewChangeRequest& what) {
  const std::string& verdict = what.verdict();
  const auto action = find_review_action(verdict);
  if (!action) return fail(errors::ReviewVerdictUnknown{.verdict = printable(verdict)});
  context.set_action(*action, std::to_string(what.number()));
  TRY(StoredChangeRequest request, require_request(context, what.number()));
  context.set_action(*action, request.target());
  TRYV(require_not_closed(request));
  if (verdict == "resolve" || verdict == "unresolve") return resolve_thread(context, request, what);
  if (what.revision() != 0 && verdict != "comment") TRYV(require_contents(request, what.revision()));
  TRYV(check_room_for_event(context, request, verdict));
  TRY(const log::ChangeRequest::Event event, plan_review_event(context, request, what));
  if (verdict == "approve") {
    TRYV(require_not_sent_back(request));
    TRY(const Reviewer reviewer, check_approval(context, request, what));
    if (!add_approval(request.body, context.command.actor(), reviewer)) {
      context.outcome.set_id(std::to_string(request.number));
      context.audit_unchanged();
      return {};
    }
  } else if (verdict == "send_back") {
    request.status = kSentBack;
    remove_approvals(request.body);
  } else if (verdict == "withdraw") {
    close_request(request, kWithdrawn);
  }
  *request.body.add_events() = event;
  request.updated = event.time_ms();
  if (verdict == "send_back") cancel_schedule(context, request, "it was sent back");
  boost::json::object review{{"title", request.body.title()}};
  if (event.secret()) {
    review["secret"] = true;
  } else {
    review["text"] = event.text();
  }
  if (!event.key().empty()) review["key"] = event.key();
  if (event.line() != 0) review["line"] = event.line();
  if (event.thread() != 0) review["thread"] = event.thread();
  finish(context, request, *action, "",
         verdict == "comment" ? comment_details(request, review) : event_details(request, review));
  if (verdict == "send_back") abandon_rollout_of(context, request, "its change request was sent back");
  if (verdict == "withdraw") abandon_rollout_of(context, request, "its change request was withdrawn");
  return {};
}

Result<> apply(ApplyContext& context, const log::PublishChangeRequest& what) {
  context.set_action(AuditAction::change_request_publish, std::to_string(what.number()));
  TRY(StoredChangeRequest request, require_request(context, what.number()));
  context.set_action(AuditAction::change_request_publish, request.target());
  TRYV(require_not_closed(request));
  TRYV(require_not_sent_back(request));
  TRYV(require_contents(request, what.revision()));
  if (what.configs().configs_size() != request.body.items_size())
    return fail(Code::internal, "the node that publishes the change request has other configs: try another one");
  for (const log::ChangeItem& item : request.body.items()) {
    const std::string key = key_of(item.key()).to_string();
    log::Expected base;
    base.set_revision(item.base_revision());
    auto same = check_expected(context, base, key, find_latest_release(context, key));
    if (same) continue;
    return fail(std::move(same).error().with_advice(errors::UpdateChangeRequest{.number = request.number}));
  }
  context.reviewed = review_of(context, request);
  if (what.has_gray()) return publish_for_some(context, request, what);
  TRYV(apply(context, what.configs()));
  if (context.outcome.has_rollout()) {
    if (context.changed() || request.due != 0) note_rolling_out(context, request);  // not if it was already running
    return {};
  }

  for (log::ChangeItem& item : *request.body.mutable_items()) {
    const std::string key = key_of(item.key()).to_string();
    const auto& all = context.outcome.published();
    const auto release = std::ranges::find(all, key, [](const log::Published& one) { return one.key(); });
    note_published(context, item, release != all.end() ? release->version() : item.version());
    end_gray_releases_of(context, key, request.number);
  }
  close_as_published(context, request);
  add_event(context, request, "publish", context.command.emergency());
  finish(context, request, AuditAction::change_request_publish, "", describe(request));
  return {};
}

Result<> apply(ApplyContext& context, const log::ScheduleChangeRequest& what) {
  const AuditAction action = !what.failure().empty() ? AuditAction::change_request_fail
                             : what.at_ms() == 0     ? AuditAction::change_request_unschedule
                                                     : AuditAction::change_request_schedule;
  context.set_action(action, std::to_string(what.number()));
  TRY(StoredChangeRequest request, require_request(context, what.number()));
  context.set_action(action, request.target());
  TRYV(require_not_closed(request));
  if (what.at_ms() != 0) {
    TRYV(require_not_sent_back(request));
    TRYV(require_contents(request, what.revision()));
    context.reviewed = review_of(context, request);
    for (const log::ChangeItem& item : request.body.items())
      TRYV(check_change_allowed(context, key_of(item.key()), wall(what.at_ms())));
    context.reviewed.reset();
    request.body.set_scheduled_by(context.command.actor());
  } else if (request.due == 0) {
    context.outcome.set_id(std::to_string(request.number));
    context.audit_unchanged();
    return {};
  }
  request.due = what.at_ms();
  const std::string when = what.at_ms() == 0 ? "" : format_time(wall(what.at_ms()));
  add_event(context, request, verb_of(action), what.failure().empty() ? when : what.failure());
  boost::json::object after{{"title", request.body.title()}};
  if (!when.empty()) after["publish_at"] = when;
  if (!what.failure().empty()) after["why"] = what.failure();
  if (!what.public_failure().empty()) after["reason"] = what.public_failure();
  finish(context, request, action, "", event_details(request, std::move(after)));
  return {};
}

}  // namespace cc::state
