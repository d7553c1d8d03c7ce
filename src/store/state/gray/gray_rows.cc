#include "store/state/gray/gray_rows.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "store/state/apply/json_text.h"
#include "store/state/change_requests/approvals.h"
#include "store/state/gray/errors.h"
#include "store/state/gray/gray_periods.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

template <class T>
T value_or_throw(Result<T> read) {
  if (!read) throw InvariantViolation(read.error().message);
  return *std::move(read);
}

std::optional<GrayHistory> find_history(Database& database, const std::string& address) {
  RowCursor rows = database.query("SELECT history FROM gray_history WHERE key = ?", address);
  if (!rows.next()) return std::nullopt;
  return value_or_throw(GrayHistory::parse(rows.get_string_view(0)));
}

void write_history(ApplyContext& context, const std::string& address, const GrayHistory& history) {
  context.db.execute(
      "INSERT INTO gray_history VALUES (?, ?, ?) ON CONFLICT (key) DO UPDATE SET revision = excluded.revision, history "
      "= "
      "excluded.history",
      address, history.latest().revision, history.serialize());
  context.apply_state.addresses_with_gray_history.insert(address);
}

void delete_history(ApplyContext& context, const std::string& address) {
  context.db.execute("DELETE FROM gray_history WHERE key = ?", address);
  context.apply_state.addresses_with_gray_history.erase(address);
}

std::vector<GrayHistory::Entry> to_history_entries(const std::vector<GrayRelease>& releases) {
  std::vector<GrayHistory::Entry> entries;
  entries.reserve(releases.size());
  for (const GrayRelease& entry : releases)
    entries.push_back({.rule = entry.rule, .content = entry.content_id});
  return entries;
}

ReleasePtr load_gray_content(Database& database, const GrayRelease& gray, const Release& published) {
  auto release = std::make_shared<Release>();
  release->address = published.address;
  release->address_text = published.address_text;
  release->revision = gray.content_revision;
  release->number = gray.base_release;
  release->format = gray.format;
  release->is_secret = gray.secret;
  if (RowCursor rows = database.query("SELECT content FROM gray_release WHERE key = ? AND name = ?",
                                      published.address_text, gray.name);
      rows.next())
    release->content = rows.get_string_view(0);
  release->size_bytes = release->content.size();
  release->md5 = gray.md5;
  release->sha256 = gray.sha256;
  release->etag = fmt::format("\"{}\"", gray.content_revision);
  release->author = gray.author;
  release->comment = gray.comment;
  release->provenance_json = gray.source;
  release->published_at = gray.started_at;
  release->create_revision = published.create_revision;
  release->consul_flags = published.consul_flags;
  if (gray.format == published.format) release->declared_type = published.declared_type;
  if (gray.sha256 == published.sha256) release->encrypted_data_key = published.encrypted_data_key;
  release->gray_name = gray.name;
  return release;
}

// Whether the gray release has the content of this release, as far as the user of the command may know.
bool has_same_content(const ApplyContext& context, const GrayRelease& gray, const Release& release) {
  return gray.sha256 == release.sha256 && gray.format == release.format &&
         (!release.is_secret ||
          can_compare_secrets(context, release.address, gray.author, content_author(context, release)));
}

// Ends the gray releases with contents of a change request that is published now.
void end_reviewed_releases(ApplyContext& context, const Release& release) {
  for (const GrayRelease& entry : find_gray_releases(context.db, release.address_text)) {
    if (entry.change_request != context.review->change_request_number) continue;
    const bool is_same = has_same_content(context, entry, release);
    context.audit_change(is_same ? AuditAction::gray_promote : AuditAction::gray_abandon, release.address_text,
                         state::to_audit_json(entry), R"({"reason":"the change request was published"})");
    delete_gray_release(context, entry, is_same ? GrayOutcome::promoted : GrayOutcome::abandoned);
  }
}

// Returns the latest release or tombstone of the config, without its gray releases.
std::shared_ptr<Release> read_latest_release(Database& database, const std::string& address) {
  RowCursor rows =
      select_releases<", c.created, c.flags FROM config c JOIN release ON release.id = c.release WHERE c.key = ?">(
          database, address);
  if (!rows.next()) return nullptr;
  auto release = read_release_or_mark(database, rows, address);
  release->create_revision = rows.get_uint(kReleaseColumnCount);
  release->consul_flags = rows.get_uint(kReleaseColumnCount + 1);
  return release;
}

// The views take only one event of a config for each revision, so this replaces that of a release in the same command.
void put_config_event(std::vector<ConfigChangeEvent>& events, ConfigChangeEvent event) {
  const auto same = std::ranges::find_if(events, [&](const ConfigChangeEvent& entry) {
    return entry.revision == event.revision && entry.release->address_text == event.release->address_text;
  });
  (same == events.end() ? events.emplace_back() : *same) = std::move(event);
}

void update_gray_history(ApplyContext& context, const std::string& address, Revision promoted_content_id) {
  const Revision revision = context.get_or_assign_revision();
  const std::shared_ptr<Release> release = read_latest_release(context.db, address);
  const std::vector<GrayRelease> grays = find_gray_releases(context.db, address);
  const bool is_released = release && release->revision == revision;
  if (!release || (is_released && grays.empty() && promoted_content_id == 0)) {
    delete_history(context, address);  // all instances get the release, which has its event already
    return;
  }
  GrayHistory history = find_history(context.db, address).value_or(GrayHistory(release->revision));
  Revision main = history.latest().main;
  // Instances with the promoted gray release already have this content, so nothing changes for them.
  if (is_released) main = promoted_content_id != 0 ? promoted_content_id : revision;
  if (!history.add(revision, main, to_history_entries(grays))) {
    // A content that was written again is new to no instance, but the views must get its author and comment.
    if (!is_released && std::ranges::find(grays, revision, &GrayRelease::content_revision) == grays.end()) return;
    history.add_unchanged(revision);
  }
  write_history(context, address, history);
  load_gray_releases(context.db, *release);
  put_config_event(context.apply_state.pending_changes.events, {.revision = revision, .release = release});
}

}  // namespace

void GrayCodec::read(const RowCursor& rows, int index, GrayRule& value) {
  value = parse_gray_rule(rows.get_string_view(index)).value_or(GrayRule{});
}

void GrayCodec::read(const RowCursor& rows, int index, GraySteps& value) {
  value = parse_gray_steps(rows.get_string_view(index)).value_or(GraySteps{});
}

void sort_by_precedence(std::vector<GrayRelease>& releases) {
  std::ranges::sort(releases, {}, [](const GrayRelease& entry) {
    return std::pair(entry.rule.targets_all_instances(), entry.start_revision);
  });
}

std::vector<GrayRelease> find_gray_releases(Database& database, const std::string& address) {
  auto found = load_rows<kGrayTable, "WHERE key = ? ORDER BY number">(database, address);
  sort_by_precedence(found);
  return found;
}

std::vector<GrayRelease> find_gray_members(Database& database, const std::string& name, std::uint64_t group) {
  std::vector<GrayRelease> members;
  // The condition on `rule` avoids reading the contents of all others, which are stored before the last columns.
  RowCursor rows = select_rows<kGrayTable, "WHERE name = ? AND instr(rule, ?) > 0 ORDER BY key">(
      database, name, fmt::format(R"("group":{})", group));
  while (rows.next()) {
    GrayRelease found = kGrayTable.read(rows);
    if (found.rule.group == group) members.push_back(std::move(found));
  }
  return members;
}

void GrayGroup::add_other_rule(const GrayRule& rule) {
  if (std::ranges::find(other_rules, rule) == other_rules.end()) other_rules.push_back(rule);
}

GrayGroup find_gray_group(Database& database, const std::string& address, const std::string& name) {
  GrayGroup group;
  const auto config_grays = find_gray_releases(database, address);
  const auto named = std::ranges::find(config_grays, name, &GrayRelease::name);
  if (named != config_grays.end()) {
    group.number = named->rule.group;
    group.members.push_back(*named);
  }
  if (group.number != 0) {
    for (GrayRelease& entry : find_gray_members(database, name, group.number)) {
      if (entry.address != address) group.members.push_back(std::move(entry));
    }
  }
  // Like a publish, a rollout is for all instances that have no other gray release.
  if (parse_rollout_revision(name)) return group;
  const auto add_others = [&](const std::vector<GrayRelease>& all) {
    for (const GrayRelease& entry : all) {
      if (entry.name != name) group.add_other_rule(entry.rule);
    }
  };
  add_others(config_grays);
  for (std::size_t i = 1; i < group.members.size(); ++i)
    add_others(find_gray_releases(database, group.members[i].address));
  return group;
}

void load_gray_releases(Database& database, Release& published) {
  auto history = find_history(database, published.address_text);
  if (!history) return;
  for (RowCursor rows = database.query("SELECT rule, steps FROM gray_release WHERE key = ?", published.address_text);
       rows.next();) {
    if (!parse_gray_rule(rows.get_string_view(0)) || !parse_gray_steps(rows.get_string_view(1)))
      throw InvariantViolation("the rule or the steps of a gray release cannot be parsed");
  }
  std::vector<ReleasePtr> contents;
  for (const GrayRelease& entry : find_gray_releases(database, published.address_text))
    contents.push_back(load_gray_content(database, entry, published));
  if (contents.size() != history->latest().assignments.size())
    throw InvariantViolation("the gray releases do not match their history");
  // A wrong checksum may be a fault of this node alone, so it must not change the outcome of a command.
  for (const ReleasePtr& gray : contents) {
    if (sha256_hex(gray->content.unchecked_bytes()) != gray->sha256)
      mark_unloadable(published, fmt::format("the gray release {} does not match its checksum", gray->gray_name));
  }
  if (published.load_error) return;
  published.gray_releases =
      std::make_shared<const GrayReleases>(published.address_text, *std::move(history), std::move(contents));
}

Revision resolve_content_id(ApplyContext& context, const GrayRelease& gray) {
  const ConfigAddress address = ConfigAddress::from_parts(split_config_address(gray.address));
  for (const GrayRelease& entry : find_gray_releases(context.db, gray.address)) {
    if (entry.sha256 == gray.sha256 && entry.format == gray.format &&
        (!gray.secret || can_compare_secrets(context, address, entry.author, gray.author)))
      return entry.content_id;
  }
  const auto current = find_latest_release(context, gray.address);
  const bool has_live_release = is_published(current) && !gray.secret && !current->is_secret &&
                                current->sha256 == gray.sha256 && current->format == to_string(gray.format);
  if (!has_live_release) return gray.content_revision;
  const auto history = find_history(context.db, gray.address);
  return history ? history->latest().main : current->revision;
}

void update_gray_histories(ApplyContext& context) {
  if (!context.has_changes()) return;  // without a revision, only the problem or due time of a step has changed
  for (const auto& [address, promoted_content_id] : context.touched_gray_configs)
    update_gray_history(context, address, promoted_content_id);
}

void reconcile_gray_releases(ApplyContext& context, const Release& release) {
  const std::string& address = release.address_text;
  Revision& promoted_content_id = context.touched_gray_configs[address];
  if (release.deleted) {
    for (const GrayRelease& entry : find_gray_releases(context.db, address)) {
      context.audit_change(AuditAction::gray_abandon, address, to_audit_json(entry),
                           R"({"reason":"the config was deleted"})");
      delete_gray_release(context, entry, GrayOutcome::abandoned);
    }
    return;
  }
  if (context.review && promoted_content_id == 0) end_reviewed_releases(context, release);
  if (promoted_content_id != 0) return;
  const auto remaining = find_gray_releases(context.db, address);
  const auto same = std::ranges::find_if(
      remaining, [&](const GrayRelease& entry) { return has_same_content(context, entry, release); });
  if (same == remaining.end()) return;
  // A second publish of the same content notifies the instances that have it.
  const auto history = find_history(context.db, address);
  if (history && same->content_id != history->latest().main) promoted_content_id = same->content_id;
}

void end_request_gray_releases(ApplyContext& context, const std::string& address, std::uint64_t change_request) {
  if (!context.apply_state.addresses_with_gray_history.contains(address)) return;
  for (const GrayRelease& entry : find_gray_releases(context.db, address)) {
    if (entry.change_request == change_request) delete_gray_release(context, entry, GrayOutcome::abandoned);
  }
}

void discard_gray_releases(ApplyContext& context, const std::string& address) {
  for (const GrayRelease& entry : find_gray_releases(context.db, address)) {
    context.audit_change(AuditAction::gray_abandon, address, to_audit_json(entry),
                         R"({"reason":"the config could not be loaded"})");
    delete_gray_release(context, entry, GrayOutcome::abandoned);
  }
}

void restart_gray_histories(ApplyContext& context) {
  for (const std::string& address : std::set(context.apply_state.addresses_with_gray_history)) {
    try {
      // Also for the configs that the restore has not touched: 1.1.0 could leave a history out of date.
      update_gray_history(context, address, context.touched_gray_configs[address]);
      if (auto history = find_history(context.db, address)) {
        history->restart(context.get_or_assign_revision());
        write_history(context, address, *history);
      }
    } catch (const InvariantViolation&) {  // NOLINT(bugprone-empty-catch): a node names the config when it loads it
    }
    context.apply_state.pending_changes.events.clear();  // there are no views yet
  }
}

Result<> check_gray_releases_are_secret(ApplyContext& context, const std::string& address) {
  if (!context.apply_state.addresses_with_gray_history.contains(address) ||
      !context.db.query("SELECT 1 FROM gray_release WHERE key = ? AND secret = 0 LIMIT 1", address).next())
    return {};
  return fail(errors::GrayReleasesNotSecret{.key = address});
}

std::string to_audit_json(const GrayRelease& release) {
  const auto texts = [](const std::vector<std::string>& all) {
    boost::json::array out;
    for (const std::string& text : all)
      out.emplace_back(text);
    return out;
  };
  boost::json::object object{{"name", release.name},
                             {"percent", format_slot_percent(release.rule.slot_count())},
                             {"revision", release.revision},
                             {"format", std::string(to_string(release.format))}};
  if (!release.rule.labels.empty()) object["labels"] = texts(release.rule.labels);
  if (!release.rule.ip_ranges.empty()) object["addresses"] = texts(release.rule.ip_ranges);
  if (!release.rule.members.empty()) object["members"] = texts(release.rule.members);
  if (release.secret) {
    object["secret"] = true;
  } else {
    object["size"] = release.size;
    object["sha256"] = release.sha256;
  }
  if (release.paused) object["held"] = true;
  // Notifications send only the first: the reasons for a pause are fixed sentences, and other problems can quote
  // values.
  if (!release.problem.empty()) object[release.paused ? "held_because" : "problem"] = release.problem;
  if (!release.comment.empty()) object["comment"] = release.comment;
  return to_json_string(object);
}

}  // namespace cc::state
