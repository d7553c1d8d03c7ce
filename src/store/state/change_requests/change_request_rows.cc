#include "store/state/change_requests/change_request_rows.h"

#include <algorithm>
#include <utility>

#include <sqlite3.h>

#include "store/state/apply/json_text.h"
#include "store/state/apply/release_rows.h"
#include "store/state/change_requests/approvals.h"

namespace cc::state {
namespace {

constexpr int kMaxKeptEvents = 2000;  // for each change request

template <class Message>
void parse_body(std::string_view bytes, Message& into) {
  if (!into.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    throw SQLite::Exception("a change request cannot be read", SQLITE_CORRUPT);
}

ProposedConfig config_of(const log::ChangeItem& item) {
  ProposedConfig config{.key = key_of(item.key()),
                        .remove = item.remove(),
                        .format = parse_format(item.format()).value_or(Format::text),
                        .author = item.author(),
                        .base_version = item.base_version(),
                        .base_revision = item.base_revision(),
                        .version = item.version(),
                        .hidden = item.hidden(),
                        .draft = item.draft(),
                        .rolled_back_from = item.rolled_back_from(),
                        .source = item.source(),
                        .abandons = {item.abandons().begin(), item.abandons().end()}};
  if (item.has_secret()) config.secret = item.secret();
  return config;
}

// Reads the row without contents.
StoredChangeRequest read_stored(const Rows& rows) {
  StoredChangeRequest found{.number = rows.number(0),
                            .environment = rows.text(1),
                            .status = rows.text(2),
                            .author = rows.text(3),
                            .created = rows.integer(4),
                            .updated = rows.integer(5),
                            .due = rows.integer(7),
                            .revision = rows.number(6),
                            .body = {},
                            .owner = rows.text(9)};
  parse_body(rows.view(8), found.body);
  return found;
}

// All change requests that are not closed, without contents.
void store_new_events(Database& database, StoredChangeRequest& request) {
  for (const log::ChangeRequest::Event& event : request.body.events()) {
    // Reviews are always possible: if the list is full, the oldest event is removed that is neither the first one nor a
    // comment.
    database.run(
        "DELETE FROM change_event WHERE request = ?1 AND sequence = CASE "
        "WHEN (SELECT count(*) FROM change_event WHERE request = ?1) >= ?2 THEN "
        "(SELECT min(sequence) FROM change_event WHERE request = ?1 AND sequence > 1 AND what <> 'comment') END",
        request.number, kMaxKeptEvents);
    database.run(
        "INSERT INTO change_event SELECT ?1, coalesce(max(sequence), 0) + 1, ?2, ?3 FROM change_event "
        "WHERE request = ?1",
        request.number, event.what(), Blob{event.SerializeAsString()});
  }
  request.body.clear_events();
}

void write_without_contents(Database& database, StoredChangeRequest& request) {
  store_new_events(database, request);
  database.run("UPDATE change_request SET author = ?, owner = ?, updated = ?, due = ?, body = ? WHERE number = ?",
               request.author, request.owner, request.updated, request.due, Blob{request.body.SerializeAsString()},
               request.number);
}

// Stands before the name of a deleted user. Names of users cannot contain '/'.
constexpr std::string_view kDeletedUser = "deleted/";

// Replaces the user's name, and removes the user from approvals and reviewers. Returns false if the change request does
// not contain the name.
bool release_name_in(StoredChangeRequest& request, const std::string& user, const std::string& released) {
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
void release_name_in_comments(Database& database, std::uint64_t number, const std::string& user,
                              const std::string& released) {
  for (auto& [id, event] : find_stored_events(database, number)) {
    if (event.key().empty() || (event.user() != user && event.content_author() != user)) continue;
    if (event.user() == user) event.set_user(released);
    if (event.content_author() == user) event.set_content_author(released);
    update_stored_event(database, number, id, event);
  }
}

}  // namespace

std::optional<StoredChangeRequest> find_change_request_body(Database& database, std::uint64_t number) {
  Rows rows = database.query("SELECT " CC_CHANGE_REQUEST_COLUMNS " FROM change_request WHERE number = ?", number);
  if (!rows.next()) return std::nullopt;
  return read_stored(rows);
}

void write_change_request(Database& database, StoredChangeRequest& request) {
  store_new_events(database, request);
  database.run("INSERT OR REPLACE INTO change_request VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", request.number,
               request.environment, request.status, request.author, request.created, request.updated, request.revision,
               request.due, Blob{request.body.SerializeAsString()}, request.owner);
  // The releases have them.
  if (request.status == "published") database.run("DELETE FROM change_content WHERE request = ?", request.number);
  if (request.status != "withdrawn") return;
  // For each owner. Otherwise opening and withdrawing would bypass the limit of open change requests.
  constexpr std::uint64_t kMaxWithdrawnBytes = 64u << 20;
  database.run(
      "DELETE FROM change_content WHERE request IN (SELECT request FROM (SELECT c.request, sum(length(c.content)) "
      "OVER (ORDER BY r.updated DESC, r.number DESC) AS total FROM change_content c CROSS JOIN change_request r "
      "ON r.number = c.request WHERE r.owner = ? AND r.status = 'withdrawn') WHERE total > ?)",
      request.owner, kMaxWithdrawnBytes);
}

std::uint64_t proposed_size(Database& database, std::uint64_t number, const std::string& key) {
  // length() does not read the content.
  Rows rows = database.query("SELECT length(content) FROM change_content WHERE request = ? AND key = ?", number, key);
  return rows.next() ? rows.number(0) : 0;
}

std::map<std::uint32_t, log::ChangeRequest::Event> find_stored_events(Database& database, std::uint64_t number) {
  std::map<std::uint32_t, log::ChangeRequest::Event> events;
  for (Rows rows = database.query("SELECT sequence, event FROM change_event WHERE request = ?", number); rows.next();)
    parse_body(rows.view(1), events[static_cast<std::uint32_t>(rows.number(0))]);
  return events;
}

std::optional<log::ChangeRequest::Event> find_stored_event(Database& database, std::uint64_t number, std::uint32_t id) {
  Rows rows =
      database.query("SELECT event FROM change_event WHERE request = ? AND sequence = ?", number, std::uint64_t{id});
  if (!rows.next()) return std::nullopt;
  log::ChangeRequest::Event event;
  parse_body(rows.view(0), event);
  return event;
}

void update_stored_event(Database& database, std::uint64_t number, std::uint32_t id,
                         const log::ChangeRequest::Event& event) {
  database.run("UPDATE change_event SET event = ? WHERE request = ? AND sequence = ?", Blob{event.SerializeAsString()},
               number, std::uint64_t{id});
}

log::ChangeRequest::Event new_event(const ApplyContext& context, const StoredChangeRequest& request,
                                    std::string_view what, const std::string& text) {
  log::ChangeRequest::Event event;
  event.set_time_ms(context.command.time_ms());
  event.set_user(context.command.actor());
  event.set_what(std::string(what));
  event.set_text(text);
  event.set_revision(request.revision);
  return event;
}

void add_event(const ApplyContext& context, StoredChangeRequest& request, std::string_view what,
               const std::string& text) {
  *request.body.add_events() = new_event(context, request, what, text);
  request.updated = context.command.time_ms();
}

std::string event_details(const StoredChangeRequest& request, boost::json::object details,
                          const StoredChangeRequest* before) {
  std::set<std::string> names;
  for (const StoredChangeRequest* const each : {&request, before}) {
    if (each == nullptr) continue;
    for (const log::ChangeItem& item : each->body.items())
      names.insert(item.key().application());
  }
  boost::json::array applications;
  for (const std::string& name : names)
    applications.emplace_back(name);
  details["applications"] = std::move(applications);
  return json_text(details);
}

std::string comment_details(const StoredChangeRequest& request, boost::json::object details) {
  if (!details.contains("key")) return event_details(request, std::move(details));
  const std::string key{std::string_view(details.at("key").as_string())};
  details["applications"].emplace_array().emplace_back(std::string(parts_of(key).application));
  return json_text(details);
}

void cancel_schedule(ApplyContext& context, StoredChangeRequest& request, const std::string& why) {
  if (request.due == 0) return;
  request.due = 0;
  add_event(context, request, "unschedule", why);
  context.audit_change(AuditAction::change_request_unschedule, request.target(), "",
                       event_details(request, {{"title", request.body.title()}, {"why", why}}));
}

namespace {

// At least the open ones that name this user or access key. It parses few others.
std::vector<StoredChangeRequest> find_open_requests_naming(Database& database, const std::string& actor) {
  std::vector<StoredChangeRequest> open;
  Rows rows =
      database.query("SELECT " CC_CHANGE_REQUEST_COLUMNS
                     " FROM change_request INDEXED BY change_request_open WHERE status IN ('open', 'sent_back') "
                     "AND (?1 IN (author, owner) OR instr(body, CAST(?1 AS BLOB))) ORDER BY number",
                     actor);
  while (rows.next())
    open.push_back(read_stored(rows));
  return open;
}

}  // namespace

void release_user_name(ApplyContext& context, const std::string& user) {
  const std::string released = std::string(kDeletedUser) + user;
  context.db.run("UPDATE draft SET author = ? WHERE author = ?", released, user);
  context.db.run("UPDATE access_key SET created_by = ? WHERE created_by = ?", released, user);
  context.db.run("UPDATE subscription SET created_by = ? WHERE created_by = ?", released, user);
  context.db.run("UPDATE subscription SET owner = ? WHERE owner = ?", released, user);
  context.db.run("UPDATE gray_release SET steps_by = ? WHERE steps_by = ?", released, user);
  std::vector<std::uint64_t> with_comments;
  for (Rows rows =
           context.db.query("SELECT DISTINCT request FROM change_request r INDEXED BY change_request_open "
                            "CROSS JOIN change_event e ON e.request = r.number WHERE status IN ('open', 'sent_back') "
                            "AND instr(e.event, CAST(? AS BLOB))",
                            user);
       rows.next();)
    with_comments.push_back(rows.number(0));
  for (const std::uint64_t number : with_comments)
    release_name_in_comments(context.db, number, user, released);
  for (StoredChangeRequest& request : find_open_requests_naming(context.db, user)) {
    if (release_name_in(request, user, released)) write_without_contents(context.db, request);
  }
}

std::vector<StoredChangeRequest> find_open_requests(Database& database) {
  std::vector<StoredChangeRequest> open;
  Rows rows = database.query("SELECT " CC_CHANGE_REQUEST_COLUMNS
                             " FROM change_request WHERE status IN ('open', 'sent_back') ORDER BY number");
  while (rows.next())
    open.push_back(read_stored(rows));
  return open;
}

std::vector<StoredChangeRequest> find_scheduled_by(Database& database, const std::string& actor) {
  std::vector<StoredChangeRequest> scheduled = find_open_requests_naming(database, actor);
  std::erase_if(scheduled, [&](const StoredChangeRequest& request) {
    return request.due == 0 || request.body.scheduled_by() != actor;
  });
  return scheduled;
}

void cancel_publishes_scheduled_by(ApplyContext& context, const std::string& actor, const std::string& why) {
  for (StoredChangeRequest& request : find_scheduled_by(context.db, actor)) {
    cancel_schedule(context, request, why);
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

void remember_sso_author(Database& database, const std::string& user, const std::string& account) {
  for (StoredChangeRequest& request : find_open_requests(database)) {
    const auto& authors = request.body.authors();
    if (std::ranges::find(authors, user) == authors.end()) continue;
    request.body.add_deleted_sso_authors(account);
    write_without_contents(database, request);
  }
}

void recognise_sso_author(Database& database, const std::string& user, const std::string& account) {
  for (StoredChangeRequest& request : find_open_requests(database)) {
    const auto& accounts = request.body.deleted_sso_authors();
    if (std::ranges::find(accounts, account) == accounts.end()) continue;
    request.body.add_authors(user);
    write_without_contents(database, request);
  }
}

void cancel_scheduled_publishes(ApplyContext& context, const std::string& why) {
  for (StoredChangeRequest& request : find_open_requests(context.db)) {
    if (request.due == 0) continue;
    request.due = 0;
    add_event(context, request, "unschedule", why);
    boost::json::array configs;
    for (const log::ChangeItem& item : request.body.items())
      configs.emplace_back(key_of(item.key()).to_string());
    context.audit_change(
        AuditAction::change_request_unschedule, request.target(), "",
        event_details(request, {{"title", request.body.title()}, {"configs", std::move(configs)}, {"why", why}}));
    write_without_contents(context.db, request);
  }
}

CurrentContents find_current_contents(ApplyContext& context) {
  CurrentContents current;
  for (const StoredChangeRequest& request : find_open_requests(context.db)) {
    for (const log::ChangeItem& item : request.body.items()) {
      std::string key = key_of(item.key()).to_string();
      const auto newest = find_latest_release(context, key);
      if (published(newest) && newest->revision == item.base_revision())
        current.emplace(request.number, std::move(key));
    }
  }
  return current;
}

void renew_bases(ApplyContext& context, const CurrentContents& contents) {
  for (StoredChangeRequest& request : find_open_requests(context.db)) {
    bool changed = false;
    for (log::ChangeItem& item : *request.body.mutable_items()) {
      const std::string key = key_of(item.key()).to_string();
      if (!contents.contains({request.number, key})) continue;
      const auto newest = find_latest_release(context, key);
      item.set_base_version(newest->version);
      item.set_base_revision(newest->revision);
      changed = true;
    }
    if (changed) write_without_contents(context.db, request);
  }
}

log::ChangeRequest read_change_request_body(const Rows& rows) {
  log::ChangeRequest body;
  parse_body(rows.view(8), body);
  return body;
}

ChangeRequest read_change_request(const Rows& rows, const log::ChangeRequest& body) {
  ChangeRequest request{.number = rows.number(0),
                        .environment = rows.text(1),
                        .title = body.title(),
                        .description = body.description(),
                        .status = rows.text(2),
                        .author = rows.text(3),
                        .created = rows.time(4),
                        .updated = rows.time(5),
                        .revision = rows.number(6),
                        .configs = {},
                        .authors = {body.authors().begin(), body.authors().end()},
                        .approvals = {body.approvals().begin(), body.approvals().end()},
                        .events = {},
                        .reviewers = {body.reviewers().begin(), body.reviewers().end()},
                        .published_revision = body.published_revision()};
  if (rows.integer(7) != 0) {
    request.due = rows.time(7);
    request.scheduled_by = body.scheduled_by();
  }
  for (const log::ChangeItem& item : body.items())
    request.configs.push_back(config_of(item));
  return request;
}

void put_events(Database& database, ChangeRequest& into) {
  std::set<std::string> keys{""};  // "": the whole change request
  for (const ProposedConfig& config : into.configs)
    keys.insert(config.key.to_string());
  for (const auto& [id, event] : find_stored_events(database, into.number)) {
    into.events.push_back({.time = wall(event.time_ms()),
                           .user = event.user(),
                           .what = event.what(),
                           .text = event.text(),
                           .key = event.key(),
                           .line = event.line(),
                           .revision = event.revision(),
                           .id = id,
                           .thread = event.thread(),
                           .current_line = event.current_line(),
                           .outdated = event.thread() == 0 && (!keys.contains(event.key()) ||
                                                               (event.line() != 0 && event.current_line() == 0)),
                           .quote = event.quote(),
                           .resolved_by = event.resolved_by(),
                           .hidden = event.secret(),
                           .content_author = event.content_author()});
  }
}

void put_review(Database& database, ChangeRulesCache& rules, const log::ChangeRequest& body, ChangeRequest& into) {
  auto approvals = into.is_closed() ? given_approvals(body) : valid_approvals(database, body);
  std::set<std::string> counted;
  for (std::size_t i = 0; ProposedConfig & config : into.configs) {
    config.approvals = std::move(approvals[i++]);
    config.approvals_needed = rules.of(database, config.key).approvals;
    counted.insert(config.approvals.begin(), config.approvals.end());
    into.approvals_needed = std::max(into.approvals_needed, config.approvals_needed);
    const auto given = static_cast<std::uint32_t>(config.approvals.size());
    if (!into.is_closed() && given < config.approvals_needed)
      into.approvals_missing = std::max(into.approvals_missing, config.approvals_needed - given);
  }
  if (into.is_closed()) return;
  std::erase_if(into.reviewers, [&](const std::string& user) { return !can_approve(database, user, body); });
  for (const std::string& user : std::exchange(into.approvals, {}))
    (counted.contains(user) ? into.approvals : into.ignored_approvals).push_back(user);
  for (Rows gray =
           database.query("SELECT DISTINCT name FROM gray_release WHERE change_request = ? ORDER BY name", into.number);
       gray.next();)
    into.gray.push_back(gray.text(0));
}

void put_contents(Database& database, const std::function<bool(const ConfigKey&)>& wanted, ChangeRequest& into) {
  for (ProposedConfig& config : into.configs) {
    const std::string key = config.key.to_string();
    config.size = proposed_size(database, into.number, key);
    if (config.size == 0 || (wanted && !wanted(config.key))) continue;
    Rows rows = database.query("SELECT content FROM change_content WHERE request = ? AND key = ?", into.number, key);
    if (rows.next()) config.content = rows.text(0);
  }
}

}  // namespace cc::state
