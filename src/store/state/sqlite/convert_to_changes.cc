#include "store/state/sqlite/convert_to_changes.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "model/changes/change.h"
#include "model/changes/overlay.h"
#include "model/roles.h"
#include "store/proto/legacy_change_request.pb.h"
#include "store/state/apply/apply_context.h"
#include "store/state/changes/overlay_rows.h"

namespace cc::state {
namespace conversion {
namespace {

namespace json = boost::json;
using Names = std::vector<std::string>;

// --- Reading what version 1 has stored ---

template <class Message>
Message parse_message(std::string_view bytes) {
  Message message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    throw InvariantViolation("a change request cannot be read");
  return message;
}

// Returns the member of a JSON object, or an empty value if it is missing or cannot be read.
template <class T>
T member(std::string_view object, std::string_view name) {
  boost::system::error_code error;
  const json::value parsed = json::parse(object, error);
  const json::value* const found = parsed.is_object() ? parsed.get_object().if_contains(name) : nullptr;
  if (found == nullptr) return T();
  auto value = json::try_value_to<T>(*found);
  return value ? *std::move(value) : T();
}

Audience read_audience(std::string_view rule, const std::string& address) {
  const auto group = member<std::uint64_t>(rule, "group");
  Audience audience{.labels = member<Names>(rule, "labels"),
                    .ip_ranges = member<Names>(rule, "addresses"),
                    .members = member<Names>(rule, "members"),
                    .seed = group == 0 ? address : fmt::format("change-request/{}", group)};
  const auto bounds = member<std::vector<std::uint32_t>>(rule, "slots");
  for (std::size_t i = 0; i + 1 < bounds.size(); i += 2)
    audience.slots.push_back({.begin = bounds[i], .end = bounds[i + 1]});
  return audience;
}

// The old steps have the past shares apart from the future ones, and `share` in neither.
std::optional<Steps> read_steps(std::string_view text, std::uint32_t share) {
  if (text.empty()) return std::nullopt;
  auto shares = member<std::set<std::uint32_t>>(text, "shares");
  shares.merge(member<std::set<std::uint32_t>>(text, "passed"));
  if (share != 0) shares.insert(share);
  Steps steps{.instance_count = member<std::uint32_t>(text, "instances"),
              .shares = {shares.begin(), shares.end()},
              .interval = std::chrono::milliseconds(member<std::int64_t>(text, "every_ms")),
              .publish = member<bool>(text, "promote")};
  Guard guard{.prometheus_url = member<std::string>(text, "prometheus"),
              .query = member<std::string>(text, "query"),
              .webhook_url = member<std::string>(text, "webhook"),
              .encrypted_credentials = member<std::string>(text, "sealed_guard"),
              .stop_on_failure = member<bool>(text, "abandon")};
  if (!guard.prometheus_url.empty() || !guard.webhook_url.empty()) steps.guards.push_back(std::move(guard));
  return steps;
}

// Version 1 has only a sentence for why something was stopped.
Stop make_stop(const std::string& actor, const std::string& text, Timestamp time) {
  return {.kind = Stop::Kind::manual, .text = text, .actor = actor, .time = time};
}

ChangeEvent read_event(std::uint32_t id, const legacy::Event& old) {
  ChangeEvent event{.id = id,
                    .time = from_unix_ms(old.time_ms()),
                    .user = old.user(),
                    .action = old.kind(),
                    .text = old.text(),
                    .revision = old.revision(),
                    .address = old.address(),
                    .line = old.line(),
                    .current_line = old.current_line(),
                    .thread = old.thread(),
                    .quote = old.quote(),
                    .resolved_by = old.resolved_by(),
                    .masked = old.secret(),
                    .content_author = old.content_author()};
  if (event.action == "withdraw") {
    event.action = "close";
  } else if (event.action == "gray") {  // The text is "beta, 20 %", or the name of a rollout.
    const std::size_t comma = event.text.find(", ");
    event.action = "start";
    event.text = comma == std::string::npos ? "0" : event.text.substr(comma + 2, event.text.rfind(' ') - comma - 2);
  } else if (event.action.starts_with("gray_")) {
    event.action = event.action == "gray_hold" ? "pause" : "stop";
    event.text = serialize(make_stop(event.user, event.text, event.time));
  }
  return event;
}

// Rollouts had generated names.
std::string to_change_name(const std::string& gray_name) {
  constexpr std::string_view kPrefix = "rollout-";
  const bool is_generated = gray_name.starts_with(kPrefix) && gray_name.size() > kPrefix.size() &&
                            gray_name.find_first_not_of("0123456789", kPrefix.size()) == std::string::npos;
  return is_generated ? "" : gray_name;
}

void add_name(Names& names, const std::string& name) {
  if (!name.empty() && std::ranges::find(names, name) == names.end()) names.push_back(name);
}

void add_event(Change& change, Timestamp time, const std::string& user, std::string action, std::string text) {
  change.events.push_back({.id = change.events.empty() ? 1 : change.events.back().id + 1,
                           .time = time,
                           .user = user,
                           .action = std::move(action),
                           .text = std::move(text),
                           .revision = change.revision});
}

// --- Writing. These do not use change_rows.h, which follows the latest schema. ---

std::string lines(const Names& names) {
  return fmt::to_string(fmt::join(names, "\n"));
}

std::string serialize_if_set(const auto& value) {
  return value ? serialize(*value) : std::string();
}

void insert_change(Database& db, const Change& c) {
  db.execute(
      "INSERT INTO change VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, '', '', ?, ?, ?, ?, ?, ?, ?, ?, ?, 0, ?, ?, ?, ?, ?, ?, "
      "'', ?, ?, ?, ?, ?, '', ?, '', 0, ?, ?, ?)",
      c.number, c.environment, c.application, std::string(to_string(c.state)), std::string(to_string(c.kind)), c.title,
      c.description, c.author, c.owner, c.emergency_reason, to_unix_ms(c.created_at), c.revision, c.state_revision,
      to_unix_ms(c.updated_at), lines(c.authors), lines(c.deleted_sso_authors), lines(c.reviewers), c.sent_back,
      c.publisher, c.publish_at.transform(to_unix_ms), lines(c.supersedes), c.start_revision, c.name,
      c.audience == Audience() ? std::string() : serialize(c.audience), c.precedence, serialize_if_set(c.steps),
      lines(c.tried_members), to_unix_ms(c.step_due_at), c.problem, serialize_if_set(c.stop), c.first_release_id,
      c.edit_count, !has_ended(c.state));
  for (const ChangeEvent& e : c.events) {
    db.execute("INSERT INTO change_event VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", c.number, e.id,
               to_unix_ms(e.time), e.user, e.action, e.text, e.revision, e.address, e.line, e.current_line, e.thread,
               e.quote, e.resolved_by, e.masked, e.content_author);
  }
}

// `content` is null if the edit has none any more.
void insert_edit(Database& db, ChangeNumber number, const Edit& e, std::optional<std::string_view> content) {
  db.execute(
      "REPLACE INTO change_edit VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, 0, ?, ?, ?, ?, ?, ?, ?, NULL, ?, ?)",
      number, e.address.to_string(), e.remove, std::string(to_string(e.format)), e.secret, e.masked, e.size_bytes,
      e.md5, e.sha256, e.author, e.source, e.base_release, e.base_revision, e.release_number, e.content_id,
      e.draft_revision, e.rolled_back_from, e.warnings_json, e.declared_type, e.encrypted_data_key, lines(e.approvals),
      content.transform([](std::string_view bytes) { return Blob{bytes}; }));
}

// Writes each edit at once, so that only one content is in memory, and each change when nothing can alter it any more.
class Converter {
 public:
  explicit Converter(Database& db)
      : db_(db),
        last_number_(std::max(db.query_uint("SELECT max(number) FROM change_request"),
                              db.query_uint("SELECT change FROM number_floor"))) {}

  void run() {
    for (RowCursor rows = db_.query("SELECT number, environment, status, author, created, updated, revision, due, "
                                    "body, owner FROM change_request ORDER BY number");
         rows.next();)
      convert_request(rows);
    convert_change_log();
    convert_ended_contents();
    convert_running_grays();
    for (const auto& [number, address, name] : superseded_names_) {
      if (const auto gray = running_.find({address, name}); gray != running_.end() && gray->second != number)
        add_name(changes_.at(number).supersedes, std::to_string(gray->second));
    }
    for (auto& [number, change] : changes_) {
      if (change.first_release_id == 0) change.edit_count = change.edits.size();
      insert_change(db_, change);
    }
  }

 private:
  Change& add_change(Change change) {
    if (change.number == 0) change.number = ++last_number_;
    const ChangeNumber number = change.number;
    return changes_[number] = std::move(change);
  }

  Change* find_request(std::uint64_t request, const std::string& application) {
    const auto found = requests_.find({request, application});
    return found == requests_.end() ? nullptr : &changes_.at(found->second);
  }

  void remove_edits(Change& change, const auto& predicate) {
    for (const Edit& edit : change.edits) {
      if (predicate(edit))
        db_.execute("DELETE FROM change_edit WHERE change = ? AND key = ?", change.number, edit.address.to_string());
    }
    std::erase_if(change.edits, predicate);
  }

  void convert_request(const RowCursor& row) {
    const std::uint64_t request = row.get_uint(0);
    const std::string status = row.get_string(2);
    const auto body = parse_message<legacy::ChangeRequest>(row.get_string_view(8));
    Change common{.number = request,
                  .environment = row.get_string(1),
                  .state = status == "published"   ? ChangeState::published
                           : status == "withdrawn" ? ChangeState::closed
                                                   : ChangeState::open,
                  .title = body.title(),
                  .description = body.description(),
                  .author = row.get_string(3),
                  .owner = row.get_string(9),
                  .created_at = row.get_timestamp(4),
                  .revision = row.get_uint(6),
                  .state_revision = std::max(row.get_uint(6), body.published_revision()),
                  .updated_at = row.get_timestamp(5),
                  .authors = {body.authors().begin(), body.authors().end()},
                  .deleted_sso_authors = {body.deleted_sso_authors().begin(), body.deleted_sso_authors().end()},
                  .reviewers = {body.reviewers().begin(), body.reviewers().end()},
                  .sent_back = status == "sent_back"};
    if (common.state == ChangeState::open && row.get_int(7) != 0) {
      common.publisher = body.scheduled_by();
      common.publish_at = row.get_timestamp(7);
    }
    std::map<std::string, std::vector<const legacy::ChangeRequest::Item*>> by_application;
    for (const auto& item : body.items()) {
      // What an unfinished request has published already becomes a change of its own, from the change log.
      if (common.state != ChangeState::open || item.release_number() == 0)
        by_application[item.address().application()].push_back(&item);
    }
    for (const auto& [application, items] : by_application) {
      common.application = application;
      Change& change = add_change(common);
      common.number = 0;
      requests_[{request, application}] = change.number;
      for (const auto* const item : items)
        convert_item(request, body, *item, change);
      // A comment on a config stays with those who may read its application.
      for (RowCursor rows = db_.query(
               "SELECT sequence, event FROM change_request_event WHERE request = ? ORDER BY sequence", request);
           rows.next();) {
        ChangeEvent event = read_event(static_cast<std::uint32_t>(rows.get_uint(0)),
                                       parse_message<legacy::Event>(rows.get_string_view(1)));
        if ((event.address.empty() || split_config_address(event.address).application == application) &&
            (event.thread == 0 || std::ranges::binary_search(change.events, event.thread, {}, &ChangeEvent::id)))
          change.events.push_back(std::move(event));
      }
    }
  }

  void convert_item(std::uint64_t request, const legacy::ChangeRequest& body, const legacy::ChangeRequest::Item& item,
                    Change& change) {
    const auto& address = item.address();
    Edit edit{.address = {address.environment(), address.application(), address.cluster(), address.name()},
              .remove = item.remove(),
              .format = parse_format(item.format()).value_or(ConfigFormat::text),
              .secret = item.has_secret() ? std::optional(item.secret()) : std::nullopt,
              .masked = item.hidden(),
              .author = item.author(),
              .source = item.source(),
              .base_release = item.base_release(),
              .base_revision = item.base_revision(),
              .release_number = item.release_number(),
              .draft_revision = item.draft_revision(),
              .rolled_back_from = item.rolled_back_from()};
    for (const std::string& user : body.approvals()) {
      if (std::ranges::find(item.not_approved_by(), user) == item.not_approved_by().end())
        edit.approvals.push_back(user);
    }
    if (edit.rolled_back_from != 0) change.kind = ChangeKind::rollback;
    for (const std::string& name : item.abandoned_gray_names())
      superseded_names_.emplace(change.number, edit.address.to_string(), name);
    std::optional<std::string_view> content;
    RowCursor rows = db_.query("SELECT content FROM change_content WHERE request = ? AND key = ?", request,
                               edit.address.to_string());
    if (rows.next()) {
      content = rows.get_string_view(0);
      edit.size_bytes = content->size();
      edit.md5 = md5_hex(*content);
      edit.sha256 = sha256_hex(*content);
    } else if (change.state == ChangeState::open) {
      content = "";
    }
    insert_edit(db_, change.number, edit, content);
    change.edits.push_back(std::move(edit));
  }

  // Consecutive rows of one application in one revision make one change.
  void convert_change_log() {
    std::optional<Change> current;
    std::uint64_t request = 0;
    for (RowCursor rows = db_.query(
             "SELECT revision, environment, application, time, author, action, emergency, change_request, first_id, "
             "configs, gray_name, comment, failed_key, failure, inconclusive FROM change_log WHERE first_id <> 0 "
             "ORDER BY revision, part");
         rows.next();) {
      const std::string_view action = rows.get_string_view(5);
      if (current && (current->revision != rows.get_uint(0) || current->environment != rows.get_string_view(1) ||
                      current->application != rows.get_string_view(2)))
        store_published(*std::exchange(current, std::nullopt), request, rows.get_uint(8));
      if (!current) {
        request = rows.get_uint(7);
        current = Change{.environment = rows.get_string(1),
                         .application = rows.get_string(2),
                         .state = ChangeState::published,
                         .kind = action == "config.import"    ? ChangeKind::import
                                 : action == "config.restore" ? ChangeKind::restore
                                                              : ChangeKind::publish,
                         .title = rows.get_string(11),
                         .author = rows.get_string(4),
                         .owner = rows.get_string(4),
                         .emergency_reason = rows.get_string(6),
                         .created_at = rows.get_timestamp(3),
                         .revision = rows.get_uint(0),
                         .state_revision = rows.get_uint(0),
                         .updated_at = rows.get_timestamp(3),
                         .name = to_change_name(rows.get_string(10)),
                         .first_release_id = rows.get_uint(8)};
      }
      if (action == "config.rollback") current->kind = ChangeKind::rollback;
      current->edit_count += rows.get_uint(9);
      if (!rows.get_string_view(12).empty()) {
        current->stop = make_stop("system", rows.get_string(13), current->updated_at);
        current->stop->config = rows.get_string(12);
        current->stop->inconclusive = rows.get_bool(14);
      }
    }
    if (current) store_published(*std::move(current), request, db_.query_uint("SELECT max(id) FROM release") + 1);
  }

  // The releases of `change` have IDs below `end_id`.
  void store_published(Change change, std::uint64_t request, std::uint64_t end_id) {
    Change* reviewed = find_request(request, change.application);
    if (reviewed != nullptr && (reviewed->state != ChangeState::published || reviewed->first_release_id != 0 ||
                                reviewed->state_revision != change.revision))
      reviewed = nullptr;
    change.number = reviewed != nullptr ? reviewed->number : last_number_ + 1;
    // The history that a migration has brought belongs to no change.
    if (db_.execute("UPDATE release SET change = ? WHERE id >= ? AND id < ? AND revision = ? AND NOT EXISTS (SELECT 1 "
                    "FROM release later WHERE later.config = release.config AND later.version = release.version + 1 "
                    "AND later.revision = release.revision)",
                    change.number, change.first_release_id, end_id, change.revision) == 0)
      return;
    if (reviewed == nullptr) {
      ++last_number_;
      insert_change(db_, change);
      return;
    }
    reviewed->emergency_reason = change.emergency_reason;
    reviewed->updated_at = change.updated_at;
    reviewed->stop = change.stop;
    reviewed->first_release_id = change.first_release_id;
    reviewed->edit_count = change.edit_count;
    if (reviewed->edits.size() == change.edit_count) return;
    remove_edits(*reviewed, [&](const Edit& edit) {
      return !db_.has_row(
          "SELECT 1 FROM config c JOIN release r ON r.config = c.number WHERE c.key = ? AND r.change = ?",
          edit.address.to_string(), change.number);
    });
  }

  // Reads the columns key, format, secret, md5, sha256, author, source, base_version and size, which come first.
  Edit read_gray_edit(const RowCursor& row) {
    Edit edit{.address = ConfigAddress::from_parts(split_config_address(row.get_string_view(0))),
              .format = parse_format(row.get_string_view(1)).value_or(ConfigFormat::text),
              .secret = row.get_bool(2),
              .masked = row.get_bool(2),
              .size_bytes = row.get_uint(8),
              .md5 = row.get_string(3),
              .sha256 = row.get_string(4),
              .author = row.get_string(5),
              .source = row.get_string(6),
              .base_release = row.get_uint(7),
              .base_revision = 1};  // If its base was purged, it is outdated anyway.
    RowCursor base = db_.query(
        "SELECT r.revision, iif(r.format = ?, r.declared_type, ''), iif(r.sha256 = ?, r.encrypted_data_key, '') FROM "
        "config c JOIN release r ON r.config = c.number WHERE c.key = ? AND r.version = ? AND NOT r.deleted",
        row.get_string(1), edit.sha256, row.get_string(0), edit.base_release);
    if (!base.next()) return edit;
    edit.base_revision = base.get_uint(0);
    edit.declared_type = base.get_string(1);
    edit.encrypted_data_key = base.get_string(2);
    return edit;
  }

  // The last period of a content says how it has ended. A promoted one is a release, and in the change log.
  void convert_ended_contents() {
    std::map<std::tuple<Revision, Revision, std::string, std::string>, ChangeNumber> numbers;
    for (RowCursor rows = db_.query(
             "SELECT g.key, format, secret, md5, sha256, g.author, source, base_version, size, g.content, g.name, "
             "g.revision, g.time, g.comment, p.begun, p.rule, p.ended, p.ended_time, p.ended_how, p.ended_by, "
             "(SELECT comment FROM change_log WHERE revision = p.ended AND gray_key = g.key AND action = "
             "'gray.abandon') "
             "FROM gray_content g JOIN gray_period p ON p.key = g.key AND p.name = g.name AND p.revision = (SELECT "
             "max(revision) FROM gray_period WHERE key = g.key AND content = g.revision) "
             "WHERE p.ended_how IN ('gray.abandon', 'gray.change') ORDER BY g.revision, g.key");
         rows.next();) {
      Edit edit = read_gray_edit(rows);
      const std::string address = rows.get_string(0), name = rows.get_string(10);
      const Revision revision = rows.get_uint(11), ended = rows.get_uint(16);
      ChangeNumber& number =
          numbers[{revision, ended, name, edit.address.environment + '/' + edit.address.application}];
      if (number == 0) {
        Change& added =
            add_change({.environment = edit.address.environment,
                        .application = edit.address.application,
                        .state = ChangeState::stopped,
                        .title = rows.get_string(13),
                        .author = edit.author,
                        .owner = edit.author,
                        .created_at = rows.get_timestamp(12),
                        .revision = revision,
                        .state_revision = ended,
                        .updated_at = rows.get_timestamp(17),
                        .authors = {edit.author},
                        .start_revision = revision,
                        .name = to_change_name(name),
                        .audience = read_audience(rows.get_string_view(15), address),
                        .precedence = rows.get_uint(14),
                        .stop = make_stop(rows.get_string(19), rows.get_string(20), rows.get_timestamp(17))});
        add_event(added, added.created_at, added.author, "start", format_percent(added.audience.share()));
        add_event(added, added.updated_at, added.stop->actor, "stop", serialize(*added.stop));
        number = added.number;
      }
      if (rows.get_string_view(18) == "gray.change") replaced_[{address, name, ended}] = number;
      link_replaced(address, name, revision, number);
      edit.content_id = revision;
      insert_edit(db_, number, edit, rows.get_string_view(9));
      changes_.at(number).edits.push_back(std::move(edit));
    }
    // The others were replaced by a content that has been promoted since.
    for (const auto& [content, number] : std::map(replaced_)) {
      const auto& [address, name, revision] = content;
      RowCursor rows = db_.query(
          "SELECT r.change FROM gray_period p JOIN config c ON c.key = p.key JOIN release r ON r.config = c.number AND "
          "r.revision = p.ended WHERE p.key = ? AND p.content = ? AND p.ended_how = 'gray.promote'",
          address, revision);
      if (rows.next()) link_replaced(address, name, revision, rows.get_uint(0));
    }
  }

  // Records that `successor` has superseded the content that the gray release had until `revision`, if it had one.
  void link_replaced(const std::string& address, const std::string& name, Revision revision, ChangeNumber successor) {
    const auto found = replaced_.extract({address, name, revision});
    if (!found) return;
    Change& change = changes_.at(found.mapped());
    change.stop->kind = Stop::Kind::superseded;
    change.stop->superseded_by = successor;
    change.events.back().text = serialize(*change.stop);
  }

  void convert_running_grays() {
    std::map<std::tuple<std::string, std::string, std::string>, Names> groups;  // By scope, name and seed.
    for (RowCursor rows = db_.query("SELECT key, name, rule FROM gray_release ORDER BY key"); rows.next();) {
      const std::string address = rows.get_string(0);
      const ConfigAddressParts parts = split_config_address(address);
      groups[{fmt::format("{}/{}", parts.environment, parts.application), rows.get_string(1),
              read_audience(rows.get_string_view(2), address).seed}]
          .push_back(address);
    }
    for (const auto& [group, addresses] : groups)
      convert_group(std::get<1>(group), addresses);
  }

  // Returns the open change whose reviewed content the gray release has, or null.
  Change* find_reviewed(const std::string& address, const std::string& name) {
    RowCursor rows =
        db_.query("SELECT change_request, reviewed FROM gray_release WHERE key = ? AND name = ?", address, name);
    if (!rows.next()) return nullptr;
    Change* const change = find_request(rows.get_uint(0), std::string(split_config_address(address).application));
    return change != nullptr && !has_ended(change->state) && change->revision == rows.get_uint(1) ? change : nullptr;
  }

  void convert_group(const std::string& name, const Names& addresses) {
    Change* const request = find_reviewed(addresses.front(), name);
    const bool is_request =
        request != nullptr && request->state == ChangeState::open && request->edits.size() == addresses.size() &&
        std::ranges::all_of(addresses,
                            [&](const std::string& address) { return find_reviewed(address, name) == request; });
    Change& change = is_request ? *request : add_change({});
    std::vector<Edit> edits;
    for (const std::string& address : addresses) {
      RowCursor row = db_.query(
          "SELECT key, format, secret, md5, sha256, author, source, base_version, size, content, content_id, draft, "
          "warnings, content_revision, revision, number, rule, steps, due, held, problem, comment, started, "
          "iif(started_by = '', author, started_by), steps_by FROM gray_release WHERE key = ? AND name = ?",
          address, name);
      row.next();
      Edit& edit = edits.emplace_back(read_gray_edit(row));
      edit.content_id = row.get_uint(10) != 0 ? row.get_uint(10) : row.get_uint(13);
      edit.draft_revision = row.get_uint(11);
      edit.warnings_json = row.get_string(12);
      if (const Change* const reviewed = find_reviewed(address, name)) {
        const auto item = std::ranges::find(reviewed->edits, edit.address, &Edit::address);
        if (item != reviewed->edits.end()) {
          edit.approvals = item->approvals;
          edit.rolled_back_from = item->rolled_back_from;
          edit.draft_revision = std::max(edit.draft_revision, item->draft_revision);
        }
        for (const std::string& author : Names(reviewed->authors))
          add_name(change.authors, author);
      }
      add_name(change.authors, edit.author);
      const std::string key(parse_access_key_actor(edit.author).id);
      add_name(change.authors, db_.query_string("SELECT created_by FROM access_key WHERE id = ?", key));
      insert_edit(db_, change.number, edit, row.get_string_view(9));
      link_replaced(address, name, row.get_uint(13), change.number);
      running_[{address, name}] = change.number;
      change.start_revision = std::max(change.start_revision, row.get_uint(13));
      change.state_revision = std::max(change.state_revision, row.get_uint(14));
      if (!is_request) change.revision = change.start_revision;
      if (edits.size() == 1) read_progress(row, name, is_request, change);
    }
    change.edits = std::move(edits);
  }

  // Reads what the gray releases of a group have in common, from a row of convert_group().
  static void read_progress(const RowCursor& row, const std::string& name, bool is_request, Change& change) {
    change.name = to_change_name(name);
    change.precedence = row.get_uint(15);
    change.audience = read_audience(row.get_string_view(16), row.get_string(0));
    change.steps = read_steps(row.get_string_view(17), change.audience.share());
    change.tried_members = member<Names>(row.get_string_view(17), "tried");
    change.publisher = row.get_string(24);
    change.publish_at.reset();
    change.sent_back = false;
    if (!is_request) {
      const ConfigAddressParts parts = split_config_address(row.get_string_view(0));
      change.environment = parts.environment;
      change.application = parts.application;
      change.title = row.get_string(21);
      change.author = change.owner = row.get_string(23);
      change.created_at = change.updated_at = row.get_timestamp(22);
      add_name(change.authors, change.author);
      add_event(change, change.created_at, change.author, "start", format_percent(change.audience.share()));
    }
    if (row.get_bool(19)) {
      change.state = ChangeState::paused;
      const std::string reason = row.get_string(20);
      change.stop = make_stop(reason.empty() ? change.publisher : "system", reason, change.updated_at);
      return;
    }
    change.state = ChangeState::rolling_out;
    change.step_due_at = row.get_timestamp(18);
    change.problem = row.get_string(20);
  }

  Database& db_;
  ChangeNumber last_number_;
  std::map<ChangeNumber, Change> changes_;                                           // All but those of the change log.
  std::map<std::pair<std::uint64_t, std::string>, ChangeNumber> requests_;           // By request and application.
  std::map<std::pair<std::string, std::string>, ChangeNumber> running_;              // By config and name.
  std::map<std::tuple<std::string, std::string, Revision>, ChangeNumber> replaced_;  // By config, name and end.
  std::set<std::tuple<ChangeNumber, std::string, std::string>> superseded_names_;    // With config and name.
};

void convert_required_steps(Database& db) {
  const auto stored =
      db.query_column<std::set<std::string>>("SELECT steps FROM environment UNION SELECT steps FROM team_rule");
  for (const std::string& old : stored) {
    const std::string steps = serialize_if_set(read_steps(old, 0));
    db.execute("UPDATE environment SET steps = ? WHERE steps = ?", steps, old);
    db.execute("UPDATE team_rule SET steps = ? WHERE steps = ?", steps, old);
  }
}

// Instances that have left a gray release have a later revision than the published release, and must not go back.
void convert_ended_histories(Database& db) {
  for (RowCursor rows = db.query("SELECT h.key, h.revision, r.revision FROM gray_history h JOIN config c ON c.key = "
                                 "h.key JOIN release r ON r.id = c.release WHERE h.revision > r.revision AND h.key "
                                 "NOT IN (SELECT key FROM gray_release)");
       rows.next();) {
    OverlayHistory history(rows.get_uint(2));
    history.restart(rows.get_uint(1));
    db.execute("INSERT INTO overlay VALUES (?, ?, ?)", rows.get_string(0), rows.get_uint(1), history.serialize());
  }
}

}  // namespace
}  // namespace conversion

void convert_to_changes(Database& db) {
  conversion::Converter(db).run();
  conversion::convert_required_steps(db);
  conversion::convert_ended_histories(db);
  db.execute_script(
      "DROP TABLE change_log; DROP TABLE change_request; DROP TABLE change_request_event; DROP TABLE change_content; "
      "DROP TABLE gray_release; DROP TABLE gray_period; DROP TABLE gray_content; DROP TABLE gray_history");
}

bool lacks_overlays(Database& db) {
  return db.has_row(
      "SELECT 1 FROM change c INDEXED BY change_active CROSS JOIN change_edit e ON e.change = c.number "
      "WHERE active AND state <> 'open' AND e.key NOT IN (SELECT key FROM overlay)");
}

void build_missing_overlays(Database& db) {
  ApplyState apply_state = read_apply_state(db);
  --apply_state.position.revision;  // The context thus assigns the latest revision again.
  const StateOptions options;
  const log::Command command;
  ApplyContext context(db, apply_state, options, command);
  restart_overlays(context);
}

}  // namespace cc::state
