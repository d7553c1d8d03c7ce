#include "store/state/gray/gray_rows.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <sqlite3.h>

#include "base/crypto/crypto.h"
#include "store/state/apply/json_text.h"
#include "store/state/apply/release_rows.h"
#include "store/state/change_requests/approvals.h"
#include "store/state/gray/errors.h"
#include "store/state/gray/gray_periods.h"

namespace cc::state {
namespace {

template <class T>
T whole(Result<T> read) {
  if (!read) throw SQLite::Exception(read.error().message, SQLITE_CORRUPT);
  return *std::move(read);
}

std::optional<GrayHistory> find_history(Database& database, const std::string& key) {
  Rows rows = database.query("SELECT history FROM gray_history WHERE key = ?", key);
  if (!rows.next()) return std::nullopt;
  return whole(GrayHistory::parse(rows.view(0)));
}

void write_history(ApplyContext& context, const std::string& key, const GrayHistory& history) {
  context.db.run(
      "INSERT INTO gray_history VALUES (?, ?, ?) ON CONFLICT (key) DO UPDATE SET revision = excluded.revision, history "
      "= "
      "excluded.history",
      key, history.newest().revision, history.to_text());
  context.cursor.gray.insert(key);
}

void forget_history(ApplyContext& context, const std::string& key) {
  context.db.run("DELETE FROM gray_history WHERE key = ?", key);
  context.cursor.gray.erase(key);
}

std::vector<GrayHistory::Entry> entries_of(const std::vector<GrayRelease>& releases) {
  std::vector<GrayHistory::Entry> entries;
  entries.reserve(releases.size());
  for (const GrayRelease& each : releases)
    entries.push_back({.rule = each.rule, .content = each.content_id});
  return entries;
}

ReleasePtr content_of(Database& database, const GrayRelease& gray, const Release& published) {
  auto release = std::make_shared<Release>();
  release->key = published.key;
  release->key_text = published.key_text;
  release->revision = gray.content_revision;
  release->version = gray.base_version;
  release->format = gray.format;
  release->secret = gray.secret;
  if (Rows rows =
          database.query("SELECT content FROM gray_release WHERE key = ? AND name = ?", published.key_text, gray.name);
      rows.next())
    release->content = rows.view(0);
  release->size = release->content.size();
  release->md5 = gray.md5;
  release->sha256 = gray.sha256;
  release->etag = fmt::format("\"{}\"", gray.content_revision);
  release->author = gray.author;
  release->comment = gray.comment;
  release->source = gray.source;
  release->time = gray.started;
  release->created = published.created;
  release->flags = published.flags;
  if (gray.format == published.format) release->declared_type = published.declared_type;
  if (gray.sha256 == published.sha256) release->encrypted_data_key = published.encrypted_data_key;
  release->gray_name = gray.name;
  if (sha256_hex(release->content.unguarded()) != release->sha256) {
    throw SQLite::Exception(
        fmt::format("the content of the gray release {} of {} is not what was given", gray.name, published.key_text),
        SQLITE_CORRUPT);
  }
  return release;
}

// Whether the gray release has the content of this release, as far as the user of the command may know.
bool has_same_content(const ApplyContext& context, const GrayRelease& gray, const Release& release) {
  return gray.sha256 == release.sha256 && gray.format == release.format &&
         (!release.secret || may_compare(context, release.key, gray.author, author_of_content(context, release)));
}

// Ends the gray releases with contents of a change request that is published now. Returns the content id of the gray
// release that has the same content, otherwise 0: instances with this gray release get no notification.
Revision end_reviewed_releases(ApplyContext& context, const Release& release) {
  Revision promoted = 0;
  for (const GrayRelease& each : find_gray_releases(context.db, release.key_text)) {
    if (each.change_request != context.reviewed->number) continue;
    const bool is_same = has_same_content(context, each, release);
    if (is_same) promoted = each.content_id;
    context.audit_change(is_same ? AuditAction::gray_promote : AuditAction::gray_abandon, release.key_text,
                         state::describe(each), R"({"reason":"the change request was published"})");
    delete_gray_release(context, each, is_same ? GrayEnd::promoted : GrayEnd::abandoned);
  }
  return promoted;
}

}  // namespace

void GrayCodec::read(const Rows& rows, int at, GrayRule& value) {
  value = whole(parse_rule(rows.view(at)));
}

void GrayCodec::read(const Rows& rows, int at, GraySteps& value) {
  value = whole(parse_steps(rows.view(at)));
}

void sort_as_tried(std::vector<GrayRelease>& releases) {
  std::ranges::sort(releases, {},
                    [](const GrayRelease& each) { return std::pair(each.rule.is_for_all(), each.begun); });
}

std::vector<GrayRelease> find_gray_releases(Database& database, const std::string& key) {
  auto found = all_rows<kGrayTable, "WHERE key = ? ORDER BY number">(database, key);
  sort_as_tried(found);
  return found;
}

std::vector<GrayRelease> find_gray_members(Database& database, const std::string& name, std::uint64_t group) {
  std::vector<GrayRelease> members;
  // The condition on `rule` avoids reading the contents of all others, which are stored before the last columns.
  Rows rows = select_rows<kGrayTable, "WHERE name = ? AND instr(rule, ?) > 0 ORDER BY key">(
      database, name, fmt::format(R"("group":{})", group));
  while (rows.next()) {
    GrayRelease found = kGrayTable.read(rows);
    if (found.rule.group == group) members.push_back(std::move(found));
  }
  return members;
}

void GrayGroup::add_other(const GrayRule& rule) {
  if (std::ranges::find(others, rule) == others.end()) others.push_back(rule);
}

GrayGroup find_gray_group(Database& database, const std::string& key, const std::string& name) {
  GrayGroup group;
  const auto of_config = find_gray_releases(database, key);
  const auto named = std::ranges::find(of_config, name, &GrayRelease::name);
  if (named != of_config.end()) {
    group.number = named->rule.group;
    group.members.push_back(*named);
  }
  if (group.number != 0) {
    for (GrayRelease& each : find_gray_members(database, name, group.number)) {
      if (each.key != key) group.members.push_back(std::move(each));
    }
  }
  // Like a publish, a rollout is for all instances that have no other gray release.
  if (start_of_rollout(name)) return group;
  const auto add_others = [&](const std::vector<GrayRelease>& all) {
    for (const GrayRelease& each : all) {
      if (each.name != name) group.add_other(each.rule);
    }
  };
  add_others(of_config);
  for (std::size_t i = 1; i < group.members.size(); ++i)
    add_others(find_gray_releases(database, group.members[i].key));
  return group;
}

std::shared_ptr<const GrayReleases> load_gray_releases(Database& database, const Release& published) {
  auto history = find_history(database, published.key_text);
  if (!history) return nullptr;
  std::vector<ReleasePtr> contents;
  for (const GrayRelease& each : find_gray_releases(database, published.key_text))
    contents.push_back(content_of(database, each, published));
  if (contents.size() != history->newest().assignments.size())
    throw SQLite::Exception("the gray releases of " + published.key_text + " are damaged", SQLITE_CORRUPT);
  return std::make_shared<const GrayReleases>(published.key_text, *std::move(history), std::move(contents));
}

Revision content_id_of(ApplyContext& context, const GrayRelease& gray) {
  const ConfigKey key = ConfigKey::of(parts_of(gray.key));
  for (const GrayRelease& each : find_gray_releases(context.db, gray.key)) {
    if (each.sha256 == gray.sha256 && each.format == gray.format &&
        (!gray.secret || may_compare(context, key, each.author, gray.author)))
      return each.content_id;
  }
  const auto current = find_latest_release(context, gray.key);
  const bool is_published = published(current) && !gray.secret && !current->secret && current->sha256 == gray.sha256 &&
                            current->format == to_string(gray.format);
  if (!is_published) return gray.content_revision;
  const auto history = find_history(context.db, gray.key);
  return history ? history->newest().main : current->revision;
}

void tell_of_gray_releases(ApplyContext& context, const std::string& key, bool has_content) {
  Rows rows =
      select_releases<", c.created, c.flags FROM config c JOIN release ON release.id = c.release WHERE c.key = ?">(
          context.db, key);
  if (!rows.next()) return;
  const auto release = read_release(context.db, rows, key);
  release->created = rows.number(kReleaseColumns);
  release->flags = rows.number(kReleaseColumns + 1);
  GrayHistory history = find_history(context.db, key).value_or(GrayHistory(release->revision));
  if (!history.add(context.revision(), history.newest().main, entries_of(find_gray_releases(context.db, key)))) {
    if (!has_content) return;
    history.add_unchanged(context.revision());
  }
  write_history(context, key, history);
  release->gray = load_gray_releases(context.db, *release);
  // The views take only one event of a config for each revision. This command may have published it before.
  std::vector<Event>& events = context.cursor.changes.events;
  std::erase_if(
      events, [&](const Event& each) { return each.revision == context.revision() && each.release->key_text == key; });
  events.push_back({.revision = context.revision(), .release = release});
}

std::shared_ptr<const GrayReleases> gray_releases_after(ApplyContext& context, const Release& release,
                                                        Revision promoted) {
  const std::string& key = release.key_text;
  if (context.reviewed && !release.deleted && promoted == 0) promoted = end_reviewed_releases(context, release);
  const auto left = find_gray_releases(context.db, key);
  if (release.deleted) {
    for (const GrayRelease& each : left) {
      context.audit_change(AuditAction::gray_abandon, key, describe(each), R"({"reason":"the config was deleted"})");
      delete_gray_release(context, each, GrayEnd::abandoned);
    }
  }
  if (release.deleted || (left.empty() && promoted == 0)) {  // all instances get this
    forget_history(context, key);
    return nullptr;
  }
  auto history = find_history(context.db, key);
  if (!history) return nullptr;
  if (promoted == 0) {
    const auto same =
        std::ranges::find_if(left, [&](const GrayRelease& each) { return has_same_content(context, each, release); });
    // A second publish of the same content notifies the instances that have it.
    if (same != left.end() && same->content_id != history->newest().main) promoted = same->content_id;
  }
  // Instances with the promoted gray release already have this content, so nothing changes for them.
  history->add(release.revision, promoted != 0 ? promoted : release.revision, entries_of(left));
  write_history(context, key, *history);
  return load_gray_releases(context.db, release);
}

void end_gray_releases_of(ApplyContext& context, const std::string& key, std::uint64_t change_request) {
  if (!context.cursor.gray.contains(key)) return;
  auto ending = find_gray_releases(context.db, key);
  std::erase_if(ending, [&](const GrayRelease& each) { return each.change_request != change_request; });
  for (const GrayRelease& each : ending)
    delete_gray_release(context, each, GrayEnd::abandoned);
  if (!ending.empty()) tell_of_gray_releases(context, key);
}

void tell_of_gray_releases_anew(ApplyContext& context) {
  for (const std::string& key : std::set(context.cursor.gray)) {
    auto history = find_history(context.db, key);
    if (!history) continue;
    history->begin_anew(context.revision());
    write_history(context, key, *history);
  }
}

Result<> check_gray_releases_are_secret(ApplyContext& context, const std::string& key) {
  if (!context.cursor.gray.contains(key) ||
      !context.db.query("SELECT 1 FROM gray_release WHERE key = ? AND secret = 0 LIMIT 1", key).next())
    return {};
  return fail(errors::GrayReleasesNotSecret{.key = key});
}

std::string describe(const GrayRelease& release) {
  const auto texts = [](const std::vector<std::string>& all) {
    boost::json::array out;
    for (const std::string& text : all)
      out.emplace_back(text);
    return out;
  };
  boost::json::object object{{"name", release.name},
                             {"percent", percent_text(release.rule.share())},
                             {"revision", release.revision},
                             {"format", std::string(to_string(release.format))}};
  if (!release.rule.labels.empty()) object["labels"] = texts(release.rule.labels);
  if (!release.rule.addresses.empty()) object["addresses"] = texts(release.rule.addresses);
  if (!release.rule.members.empty()) object["members"] = texts(release.rule.members);
  if (release.secret) {
    object["secret"] = true;
  } else {
    object["size"] = release.size;
    object["sha256"] = release.sha256;
  }
  if (release.held) object["held"] = true;
  // Notifications send only the first: the reasons for a pause are fixed sentences, and other problems can quote
  // values.
  if (!release.problem.empty()) object[release.held ? "held_because" : "problem"] = release.problem;
  if (!release.comment.empty()) object["comment"] = release.comment;
  return json_text(object);
}

}  // namespace cc::state
