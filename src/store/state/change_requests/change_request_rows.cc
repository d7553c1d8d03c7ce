#include "store/state/change_requests/change_request_rows.h"

#include <algorithm>
#include <utility>

#include "store/state/apply/json_text.h"
#include "store/state/change_requests/approvals.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

constexpr int kMaxStoredEvents = 2000;  // for each change request

template <class Message>
void parse_body(std::string_view bytes, Message& out) {
  if (!out.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    throw InvariantViolation("a change request cannot be read");
}

ProposedConfig to_proposed_config(const log::ChangeItem& item) {
  ProposedConfig config{
      .address = to_config_address(item.address()),
      .remove = item.remove(),
      .format = parse_format(item.format()).value_or(ConfigFormat::text),
      .author = item.author(),
      .base_release = item.base_release(),
      .base_revision = item.base_revision(),
      .release_number = item.release_number(),
      .masked = item.hidden(),
      .draft_revision = item.draft_revision(),
      .rolled_back_from = item.rolled_back_from(),
      .source = item.source(),
      .gray_releases_to_abandon = {item.abandoned_gray_names().begin(), item.abandoned_gray_names().end()}};
  if (item.has_secret()) config.secret = item.secret();
  return config;
}

// Reads the row without contents.
StoredChangeRequest read_stored(const RowCursor& rows) {
  StoredChangeRequest found{.number = rows.get_uint(0),
                            .environment = rows.get_string(1),
                            .status = rows.get_string(2),
                            .author = rows.get_string(3),
                            .created_ms = rows.get_int(4),
                            .updated_ms = rows.get_int(5),
                            .due_ms = rows.get_int(7),
                            .revision = rows.get_uint(6),
                            .body = {},
                            .owner = rows.get_string(9)};
  parse_body(rows.get_string_view(8), found.body);
  return found;
}

// All change requests that are not closed, without contents.
void store_new_events(Database& database, StoredChangeRequest& request) {
  for (const log::ChangeRequest::Event& event : request.body.events()) {
    // Reviews are always possible: if the list is full, the oldest event is removed that is neither the first one nor a
    // comment.
    database.execute(
        "DELETE FROM change_event WHERE request = ?1 AND sequence = CASE "
        "WHEN (SELECT count(*) FROM change_event WHERE request = ?1) >= ?2 THEN "
        "(SELECT min(sequence) FROM change_event WHERE request = ?1 AND sequence > 1 AND what <> 'comment') END",
        request.number, kMaxStoredEvents);
    database.execute(
        "INSERT INTO change_event SELECT ?1, coalesce(max(sequence), 0) + 1, ?2, ?3 FROM change_event "
        "WHERE request = ?1",
        request.number, event.kind(), Blob{event.SerializeAsString()});
  }
  request.body.clear_events();
}

void write_without_contents(Database& database, StoredChangeRequest& request) {
  store_new_events(database, request);
  database.execute("UPDATE change_request SET author = ?, owner = ?, updated = ?, due = ?, body = ? WHERE number = ?",
                   request.author, request.owner, request.updated_ms, request.due_ms,
                   Blob{request.body.SerializeAsString()}, request.number);
}

// Stands before the name of a deleted user. Names of users cannot contain '/'.
constexpr std::string_view kDeletedUser = "deleted/";

// Replaces the user's name, and removes the user from approvals and reviewers. Returns false if the change request does
// not contain the name.
bool replace_user_name(StoredChangeRequest& request, const std::string& user, const std::string& released) {
  bool changed = false;
  const auto rename = [&](std::string& name) {
    if (name != user) return;
    name = released;
    changed = true;
  };
  rename(request.author);
  rename(request.owner);
  for (std::string& author : *request.body.mutable_authors())
    rename(author);
  for (log::ChangeItem& item : *request.body.mutable_items())
    rename(*item.mutable_author());
  for (auto* const names : {request.body.mutable_approvals(), request.body.mutable_reviewers()}) {
    const auto others = std::remove(names->begin(), names->end(), user);
    changed = changed || others != names->end();
    names->erase(others, names->end());
  }
  rename(*request.body.mutable_scheduled_by());
  return changed;
}

// The names in a comment decide who may read it.
void replace_user_name_in_comments(Database& database, std::uint64_t number, const std::string& user,
                                   const std::string& released) {
  for (auto& [id, event] : find_stored_events(database, number)) {
    if (event.address().empty() || (event.user() != user && event.content_author() != user)) continue;
    if (event.user() == user) event.set_user(released);
    if (event.content_author() == user) event.set_content_author(released);
    update_stored_event(database, number, id, event);
  }
}

}  // namespace

std::optional<StoredChangeRequest> find_change_request_body(Database& database, std::uint64_t number) {
  RowCursor rows = database.query("SELECT " CC_CHANGE_REQUEST_COLUMNS " FROM change_request WHERE number = ?", number);
  if (!rows.next()) return std::nullopt;
  return read_stored(rows);
}

void write_change_request(Database& database, StoredChangeRequest& request) {
  store_new_events(database, request);
  database.execute("INSERT OR REPLACE INTO change_request VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", request.number,
                   request.environment, request.status, request.author, request.created_ms, request.updated_ms,
                   request.revision, request.due_ms, Blob{request.body.SerializeAsString()}, request.owner);
  // The releases have them.
  if (request.status == "published") database.execute("DELETE FROM change_content WHERE request = ?", request.number);
  if (request.status != "withdrawn") return;
  // For each owner. Otherwise opening and withdrawing would bypass the limit of open change requests.
  constexpr std::uint64_t kMaxWithdrawnBytes = 64u << 20;
  database.execute(
      "DELETE FROM change_content WHERE request IN (SELECT request FROM (SELECT c.request, sum(length(c.content)) "
      "OVER (ORDER BY r.updated DESC, r.number DESC) AS total FROM change_content c CROSS JOIN change_request r "
      "ON r.number = c.request WHERE r.owner = ? AND r.status = 'withdrawn') WHERE total > ?)",
      request.owner, kMaxWithdrawnBytes);
}

std::uint64_t read_proposed_content_size(Database& database, std::uint64_t number, const std::string& address) {
  // length() does not read the content.
  RowCursor rows =
      database.query("SELECT length(content) FROM change_content WHERE request = ? AND key = ?", number, address);
  return rows.next() ? rows.get_uint(0) : 0;
}

std::map<std::uint32_t, log::ChangeRequest::Event> find_stored_events(Database& database, std::uint64_t number) {
  std::map<std::uint32_t, log::ChangeRequest::Event> events;
  for (RowCursor rows = database.query("SELECT sequence, event FROM change_event WHERE request = ?", number);
       rows.next();)
    parse_body(rows.get_string_view(1), events[static_cast<std::uint32_t>(rows.get_uint(0))]);
  return events;
}

std::optional<log::ChangeRequest::Event> find_stored_event(Database& database, std::uint64_t number, std::uint32_t id) {
  RowCursor rows =
      database.query("SELECT event FROM change_event WHERE request = ? AND sequence = ?", number, std::uint64_t{id});
  if (!rows.next()) return std::nullopt;
  log::ChangeRequest::Event event;
  parse_body(rows.get_string_view(0), event);
  return event;
}

void update_stored_event(Database& database, std::uint64_t number, std::uint32_t id,
                         const log::ChangeRequest::Event& event) {
  database.execute("UPDATE change_event SET event = ? WHERE request = ? AND sequence = ?",
                   Blob{event.SerializeAsString()}, number, std::uint64_t{id});
}

log::ChangeRequest::Event make_event(const ApplyContext& context, const StoredChangeRequest& request,
                                     std::string_view kind, const std::string& text) {
  log::ChangeRequest::Event event;
  event.set_time_ms(context.command.time_ms());
  event.set_user(context.command.actor());
  event.set_kind(std::string(kind));
  event.set_text(text);
  event.set_revision(request.revision);
  return event;
}

void add_event(const ApplyContext& context, StoredChangeRequest& request, std::string_view kind,
               const std::string& text) {
  *request.body.add_events() = make_event(context, request, kind, text);
  request.updated_ms = context.command.time_ms();
}

std::string format_event_details(const StoredChangeRequest& request, boost::json::object details,
                                 const StoredChangeRequest* before) {
  std::set<std::string> names;
  for (const StoredChangeRequest* const entry : {&request, before}) {
    if (entry == nullptr) continue;
    for (const log::ChangeItem& item : entry->body.items())
      names.insert(item.address().application());
  }
  boost::json::array applications;
  for (const std::string& name : names)
    applications.emplace_back(name);
  details["applications"] = std::move(applications);
  return to_json_string(details);
}

std::string format_comment_details(const StoredChangeRequest& request, boost::json::object details) {
  if (!details.contains("key")) return format_event_details(request, std::move(details));
  const std::string address{std::string_view(details.at("key").as_string())};
  details["applications"].emplace_array().emplace_back(std::string(split_config_address(address).application));
  return to_json_string(details);
}

void cancel_schedule(ApplyContext& context, StoredChangeRequest& request, const std::string& reason) {
  if (request.due_ms == 0) return;
  request.due_ms = 0;
  add_event(context, request, "unschedule", reason);
  context.audit_change(AuditAction::change_request_unschedule, request.audit_target(), "",
                       format_event_details(request, {{"title", request.body.title()}, {"why", reason}}));
}

namespace {

// At least the open ones that name this user or access key. It parses few others.
std::vector<StoredChangeRequest> find_open_requests_naming(Database& database, const std::string& actor) {
  std::vector<StoredChangeRequest> open;
  RowCursor rows =
      database.query("SELECT " CC_CHANGE_REQUEST_COLUMNS
                     " FROM change_request INDEXED BY change_request_open WHERE status IN ('open', 'sent_back') "
                     "AND (?1 IN (author, owner) OR instr(body, CAST(?1 AS BLOB))) ORDER BY number",
                     actor);
  while (rows.next())
    open.push_back(read_stored(rows));
  return open;
}

}  // namespace

void detach_deleted_user(ApplyContext& context, const std::string& user) {
  const std::string released = std::string(kDeletedUser) + user;
  context.db.execute("UPDATE draft SET author = ? WHERE author = ?", released, user);
  context.db.execute("UPDATE access_key SET created_by = ? WHERE created_by = ?", released, user);
  context.db.execute("UPDATE subscription SET created_by = ? WHERE created_by = ?", released, user);
  context.db.execute("UPDATE subscription SET owner = ? WHERE owner = ?", released, user);
  context.db.execute("UPDATE gray_release SET steps_by = ? WHERE steps_by = ?", released, user);
  std::vector<std::uint64_t> with_comments;
  for (RowCursor rows =
           context.db.query("SELECT DISTINCT request FROM change_request r INDEXED BY change_request_open "
                            "CROSS JOIN change_event e ON e.request = r.number WHERE status IN ('open', 'sent_back') "
                            "AND instr(e.event, CAST(? AS BLOB))",
                            user);
       rows.next();)
    with_comments.push_back(rows.get_uint(0));
  for (const std::uint64_t number : with_comments)
    replace_user_name_in_comments(context.db, number, user, released);
  for (StoredChangeRequest& request : find_open_requests_naming(context.db, user)) {
    if (replace_user_name(request, user, released)) write_without_contents(context.db, request);
  }
}

std::vector<StoredChangeRequest> find_open_requests(Database& database) {
  std::vector<StoredChangeRequest> open;
  RowCursor rows = database.query("SELECT " CC_CHANGE_REQUEST_COLUMNS
                                  " FROM change_request WHERE status IN ('open', 'sent_back') ORDER BY number");
  while (rows.next())
    open.push_back(read_stored(rows));
  return open;
}

std::vector<StoredChangeRequest> find_scheduled_by(Database& database, const std::string& actor) {
  std::vector<StoredChangeRequest> scheduled = find_open_requests_naming(database, actor);
  std::erase_if(scheduled, [&](const StoredChangeRequest& request) {
    return request.due_ms == 0 || request.body.scheduled_by() != actor;
  });
  return scheduled;
}

void cancel_publishes_scheduled_by(ApplyContext& context, const std::string& actor, const std::string& reason) {
  for (StoredChangeRequest& request : find_scheduled_by(context.db, actor)) {
    cancel_schedule(context, request, reason);
    write_without_contents(context.db, request);
  }
}

std::vector<StoredChangeRequest> find_approved_by(Database& database, const std::string& user) {
  std::vector<StoredChangeRequest> approved = find_open_requests_naming(database, user);
  std::erase_if(approved, [&](const StoredChangeRequest& request) {
    const auto& approvals = request.body.approvals();
    return std::ranges::find(approvals, user) == approvals.end();
  });
  return approved;
}

void record_deleted_sso_author(Database& database, const std::string& user, const std::string& account) {
  for (StoredChangeRequest& request : find_open_requests(database)) {
    const auto& authors = request.body.authors();
    if (std::ranges::find(authors, user) == authors.end()) continue;
    request.body.add_deleted_sso_authors(account);
    write_without_contents(database, request);
  }
}

void relink_sso_author(Database& database, const std::string& user, const std::string& account) {
  for (StoredChangeRequest& request : find_open_requests(database)) {
    const auto& accounts = request.body.deleted_sso_authors();
    if (std::ranges::find(accounts, account) == accounts.end()) continue;
    request.body.add_authors(user);
    write_without_contents(database, request);
  }
}

void cancel_scheduled_publishes(ApplyContext& context, const std::string& reason) {
  for (StoredChangeRequest& request : find_open_requests(context.db)) {
    if (request.due_ms == 0) continue;
    request.due_ms = 0;
    add_event(context, request, "unschedule", reason);
    boost::json::array configs;
    for (const log::ChangeItem& item : request.body.items())
      configs.emplace_back(to_config_address(item.address()).to_string());
    context.audit_change(
        AuditAction::change_request_unschedule, request.audit_target(), "",
        format_event_details(request,
                             {{"title", request.body.title()}, {"configs", std::move(configs)}, {"why", reason}}));
    write_without_contents(context.db, request);
  }
}

ChangeItemRefs find_up_to_date_items(ApplyContext& context) {
  ChangeItemRefs current;
  for (const StoredChangeRequest& request : find_open_requests(context.db)) {
    for (const log::ChangeItem& item : request.body.items()) {
      std::string address = to_config_address(item.address()).to_string();
      const auto latest = find_latest_release(context, address);
      if (is_published(latest) && latest->revision == item.base_revision())
        current.emplace(request.number, std::move(address));
    }
  }
  return current;
}

void rebase_items(ApplyContext& context, const ChangeItemRefs& contents) {
  for (StoredChangeRequest& request : find_open_requests(context.db)) {
    bool changed = false;
    for (log::ChangeItem& item : *request.body.mutable_items()) {
      const std::string address = to_config_address(item.address()).to_string();
      if (!contents.contains({request.number, address})) continue;
      const auto latest = find_latest_release(context, address);
      item.set_base_release(latest->number);
      item.set_base_revision(latest->revision);
      changed = true;
    }
    if (changed) write_without_contents(context.db, request);
  }
}

log::ChangeRequest read_change_request_body(const RowCursor& rows) {
  log::ChangeRequest body;
  parse_body(rows.get_string_view(8), body);
  return body;
}

ChangeRequest read_change_request(const RowCursor& rows, const log::ChangeRequest& body) {
  ChangeRequest request{.number = rows.get_uint(0),
                        .environment = rows.get_string(1),
                        .title = body.title(),
                        .description = body.description(),
                        .status = rows.get_string(2),
                        .author = rows.get_string(3),
                        .created_at = rows.get_timestamp(4),
                        .updated_at = rows.get_timestamp(5),
                        .revision = rows.get_uint(6),
                        .configs = {},
                        .authors = {body.authors().begin(), body.authors().end()},
                        .approvals = {body.approvals().begin(), body.approvals().end()},
                        .events = {},
                        .reviewers = {body.reviewers().begin(), body.reviewers().end()},
                        .published_revision = body.published_revision()};
  if (rows.get_int(7) != 0) {
    request.publish_at = rows.get_timestamp(7);
    request.scheduled_by = body.scheduled_by();
  }
  for (const log::ChangeItem& item : body.items())
    request.configs.push_back(to_proposed_config(item));
  return request;
}

void fill_events(Database& database, ChangeRequest& out) {
  std::set<std::string> addresses{""};  // "": the whole change request
  for (const ProposedConfig& config : out.configs)
    addresses.insert(config.address.to_string());
  for (const auto& [id, event] : find_stored_events(database, out.number)) {
    out.events.push_back({.time = from_unix_ms(event.time_ms()),
                          .user = event.user(),
                          .action = event.kind(),
                          .text = event.text(),
                          .address = event.address(),
                          .line = event.line(),
                          .revision = event.revision(),
                          .id = id,
                          .thread = event.thread(),
                          .current_line = event.current_line(),
                          .outdated = event.thread() == 0 && (!addresses.contains(event.address()) ||
                                                              (event.line() != 0 && event.current_line() == 0)),
                          .quote = event.quote(),
                          .resolved_by = event.resolved_by(),
                          .masked = event.secret(),
                          .content_author = event.content_author()});
  }
}

void fill_review(Database& database, ChangeRulesCache& rules, const log::ChangeRequest& body, ChangeRequest& out) {
  auto approvals = out.is_closed() ? recorded_approvals(body) : valid_approvals(database, body);
  std::set<std::string> counted;
  for (std::size_t i = 0; ProposedConfig & config : out.configs) {
    config.approvals = std::move(approvals[i++]);
    config.approvals_needed = rules.get_for_config(database, config.address).approvals;
    counted.insert(config.approvals.begin(), config.approvals.end());
    out.approvals_needed = std::max(out.approvals_needed, config.approvals_needed);
    const auto count = static_cast<std::uint32_t>(config.approvals.size());
    if (!out.is_closed() && count < config.approvals_needed)
      out.approvals_missing = std::max(out.approvals_missing, config.approvals_needed - count);
  }
  if (out.is_closed()) return;
  std::erase_if(out.reviewers, [&](const std::string& user) { return !can_approve(database, user, body); });
  for (const std::string& user : std::exchange(out.approvals, {}))
    (counted.contains(user) ? out.approvals : out.ignored_approvals).push_back(user);
  for (RowCursor gray =
           database.query("SELECT DISTINCT name FROM gray_release WHERE change_request = ? ORDER BY name", out.number);
       gray.next();)
    out.gray_names.push_back(gray.get_string(0));
}

void fill_contents(Database& database, const std::function<bool(const ConfigAddress&)>& filter, ChangeRequest& out) {
  for (ProposedConfig& config : out.configs) {
    const std::string address = config.address.to_string();
    config.size = read_proposed_content_size(database, out.number, address);
    if (config.size == 0 || (filter && !filter(config.address))) continue;
    RowCursor rows =
        database.query("SELECT content FROM change_content WHERE request = ? AND key = ?", out.number, address);
    if (rows.next()) config.content = rows.get_string(0);
  }
}

}  // namespace cc::state
