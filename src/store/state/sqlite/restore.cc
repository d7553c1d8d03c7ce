#include "store/state/sqlite/restore.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <sqlite3.h>

#include "base/text/text.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/apply_cursor.h"
#include "store/state/apply/change_log.h"
#include "store/state/apply/json_text.h"
#include "store/state/apply/release_rows.h"
#include "store/state/change_requests/change_request_rows.h"
#include "store/state/gray/gray_rows.h"
#include "store/state/sqlite/errors.h"
#include "store/state/sqlite/migrations.h"
#include "store/state/sqlite/reader_pool.h"
#include "store/state/sqlite/timeline.h"

namespace cc::state {
namespace {

// As kFarAbove, for versions and change requests, whose numbers people read and type.
constexpr std::uint64_t kVersionsFarAbove = 1'000'000;
// Refused requests and logins have audit records, but no revision. So many of them can follow a comparison, and the
// archive has them: their ids must not be reused.
constexpr std::uint64_t kMaxAttemptsSince = 1'000'000;
// Rounded, so that it is the same on all nodes, although they may have applied a different number of entries.
std::uint64_t far_above(Index applied, Index above) {
  return above < applied ? kFarAbove : ((above - applied) / kFarAbove + 1) * kFarAbove;
}

// The changes for clients that have seen nothing newer than the state.
ChangesSince nothing_since(Database& database, const ApplyCursor& cursor) {
  return {.cluster_id = cursor.position.cluster_id,
          .from = cursor.position.revision,
          .applied = cursor.position.applied,
          .revision = cursor.position.revision,
          .last_release = cursor.last_release,
          .last_audit = cursor.last_audit,
          .last_change_request =
              std::max(database.number("SELECT max(number) FROM change_request"), cursor.floors.change_request),
          .version_floor = cursor.floors.version};
}

// Assumes that clients have seen newer data of all configs, also of those that the state does not have.
ChangesSince unknown(Database& database, const ApplyCursor& cursor, Wall made, std::uint64_t far) {
  const std::uint64_t skipped = far / kFarAbove * kVersionsFarAbove;
  ChangesSince since = nothing_since(database, cursor);
  since.found = made;
  since.revision += far;
  since.last_release += far;
  since.last_audit += far;
  since.last_change_request += skipped;
  since.version_floor = std::max(since.version_floor, database.number("SELECT max(version) FROM config")) + skipped;
  for (Rows rows = database.query("SELECT key, version FROM config WHERE deleted = 0 ORDER BY key"); rows.next();)
    since.configs.push_back({.key = rows.text(0), .version = rows.number(1)});
  return since;
}

// Adds the results of a comparison to an assumption.
void add_known_changes(ChangesSince& assumed, const ChangesSince& known) {
  assumed.cluster_id = known.cluster_id;
  assumed.from = known.from;
  assumed.found = known.found;
  assumed.last_change_request = std::max(assumed.last_change_request, known.last_change_request);
  assumed.version_floor = std::max(assumed.version_floor, known.version_floor);
  assumed.access = known.access;
  assumed.forgotten = known.forgotten;
  std::map<std::string, ChangesSince::Config> configs;
  for (const ChangesSince::Config& each : assumed.configs)
    configs[each.key] = each;
  for (const ChangesSince::Config& each : known.configs)
    configs[each.key] = each;
  assumed.configs.clear();
  for (const auto& [name, each] : configs)
    assumed.configs.push_back(each);
}

void raise_number_floors(Database& database, ApplyCursor& cursor, const ChangesSince& since) {
  NumberFloors& floors = cursor.floors;
  floors.version = std::max(floors.version, since.version_floor);
  floors.change_request = std::max(floors.change_request, since.last_change_request);
  floors.release = std::max(floors.release, since.last_release);
  database.run("UPDATE number_floor SET version = ?, change_request = ?, release = ?", floors.version,
               floors.change_request, floors.release);
}

Release newest_of(ApplyContext& context, const std::string& key, std::uint64_t config) {
  Rows rows = select_releases<
      " FROM release WHERE release.config = ? AND release.deleted = 0 ORDER BY release.version DESC LIMIT 1">(
      context.db, config);
  if (!rows.next()) throw SQLite::Exception("there is no release of " + key, SQLITE_CORRUPT);
  return *read_release(context.db, rows, key);
}

// Publishes the config of the state again for clients that have seen it as `seen`. A config that does not exist in the
// state becomes a tombstone, also when clients have seen its deletion, because the ids of rows that were seen must not
// be reused.
void restore_config(ApplyContext& context, const ChangesSince::Config& seen, const std::string& comment) {
  auto current = find_latest_release(context, seen.key);
  if (current) current->version = std::max(current->version, seen.version);
  Release release;
  if (published(current)) {
    release = newest_of(context, seen.key, current->number);
  } else {
    release.key_text = seen.key;
    release.key = ConfigKey::of(parts_of(seen.key));
    release.deleted = true;
  }
  release.comment = comment;
  release.rolled_back_from.reset();
  release.draft_author.clear();
  release.warnings.clear();
  const bool unknown_here = !current;
  add_release(context, current, std::move(release));
  if (unknown_here) {  // the tombstone of a config that did not exist yet gets the version that clients have seen
    context.db.run("UPDATE release SET version = ? WHERE id = ?", seen.version, context.cursor.last_release);
    context.db.run("UPDATE config SET version = ? WHERE key = ?", seen.version, seen.key);
  }
  context.cursor.changes.events.clear();  // events are not needed without watchers, and they contain all contents
  context.outcome.clear_published();
}

// Publishes the configs again. Drafts, gray releases and change requests that are based on the newest release of their
// config stay based on it: it has the same content, but another version.
void restore_configs(ApplyContext& context, const ChangesSince& since, const std::string& comment) {
  const CurrentContents proposed = find_current_contents(context);
  context.db.execute(
      "CREATE TEMP TABLE current_draft AS SELECT d.key FROM draft d JOIN config c ON c.key = d.key "
      "WHERE c.deleted = 0 AND d.base_version = c.version;"
      "CREATE TEMP TABLE current_gray AS SELECT g.key, g.name FROM gray_release g JOIN config c ON c.key = g.key "
      "WHERE c.deleted = 0 AND g.base_version = c.version");
  for (const ChangesSince::Config& seen : since.configs)
    restore_config(context, seen, comment);
  context.db.execute(
      "UPDATE draft SET base_version = (SELECT c.version FROM config c WHERE c.key = draft.key) "
      "WHERE key IN (SELECT key FROM temp.current_draft);"
      "UPDATE gray_release SET base_version = (SELECT c.version FROM config c WHERE c.key = gray_release.key) "
      "WHERE (key, name) IN (SELECT key, name FROM temp.current_gray);"
      "DROP TABLE temp.current_draft; DROP TABLE temp.current_gray");
  renew_bases(context, proposed);
}

void pause_gray_steps(ApplyContext& context) {
  for (const std::string& key : context.cursor.gray) {
    for (GrayRelease& each : find_gray_releases(context.db, key)) {
      if (each.due == Wall{} || each.held) continue;
      const std::string before = state::describe(each);
      each.held = true;
      each.problem = "restored from a backup: --resume lets it go on";
      context.db.run("UPDATE gray_release SET held = 1, problem = ? WHERE key = ? AND name = ?", each.problem, key,
                     each.name);
      context.audit_change(AuditAction::gray_change, key, before, state::describe(each));
    }
  }
}

// Writes an audit record for each application in an environment, such as "prod/shop", so that subscriptions to it send
// a message. Records for single configs could displace all others.
void audit_restored_configs(ApplyContext& context, const ChangesSince& since, const std::string& backup) {
  std::map<std::string, std::uint64_t> configs;
  for (const ChangesSince::Config& each : since.configs) {
    const KeyParts parts = parts_of(each.key);
    ++configs[fmt::format("{}/{}", parts.environment, parts.application)];
  }
  for (const auto& [place, count] : configs)
    context.audit_change(AuditAction::config_restore, place, "", json_text({{"backup", backup}, {"configs", count}}));
}

Result<> restore(Database& database, ApplyCursor& cursor, const RestoreOptions& how, const ChangesSince& since) {
  log::Command command;
  command.set_actor("restore");  // not a user of the cluster, and equal on all nodes
  command.set_time_ms(milliseconds(since.found));
  const Options options;
  ApplyContext context(database, cursor, options, command);
  cursor.position.revision = since.revision;
  cursor.last_release = since.last_release;
  cursor.last_audit = since.last_audit + kMaxAttemptsSince;
  raise_number_floors(database, cursor, since);
  raise_forgotten(database, since.forgotten);  // the archive still has their releases
  if (how.seen != RestoreOptions::Seen::unknown) TRYV(limit_access_to(context, since.access));
  context.set_action(AuditAction::cluster_restore, how.what);
  const std::string comment = "restored: " + how.what;
  restore_configs(context, since, comment);
  database.run("REPLACE INTO restore VALUES (?, ?, ?)", context.revision(), since.from, milliseconds(how.made));
  tell_of_gray_releases_anew(context);
  database.run("UPDATE user SET token_epoch = ?", context.revision());
  // One of them may be the reason for the restore.
  cancel_scheduled_publishes(context, "restored from the backup " + how.what);
  pause_gray_steps(context);
  audit_restored_configs(context, since, how.what);
  context.audit_change("", json_text({{"from_revision", since.from}, {"configs", since.configs.size()}}));
  write_change_log(context);
  return {};
}

Result<> must_include_all_changes(const ChangesSince& since, const RestoreOptions& how) {
  const Position& replaced = how.replaced;
  if (how.seen == RestoreOptions::Seen::unknown || replaced.cluster_id != since.cluster_id ||
      replaced.revision <= since.revision)
    return {};
  if (how.seen == RestoreOptions::Seen::nothing_newer) {
    return fail(errors::NodeNewerThanBackup{.revision = replaced.revision, .backup = since.revision});
  }
  return fail(errors::NodeChangedSinceComparison{.revision = replaced.revision, .comparison = since.revision});
}

}  // namespace

std::size_t ChangesSince::changed_configs() const {
  return static_cast<std::size_t>(std::ranges::count(configs, false, &Config::only_gray));
}

Result<ChangesSince> changed_since(const Path& file, const Position& earlier, Wall now) {
  return guarded(file, [&]() -> Result<ChangesSince> {
    const auto database = open_reader(file);
    database->execute("BEGIN");  // reads one state; ended by closing the connection
    const Position position = read_position(*database);
    if (position.cluster_id != earlier.cluster_id) {
      return fail(errors::ComparedStateOfOtherCluster{
          .file = file.string(), .cluster = position.cluster_id, .expected = earlier.cluster_id});
    }
    if (position.revision < earlier.revision) {
      return fail(errors::ComparedStateOlder{
          .file = file.string(), .revision = position.revision, .expected = earlier.revision});
    }
    const ApplyCursor cursor = read_cursor(*database);
    ChangesSince since = nothing_since(*database, cursor);
    since.access = read_later_access(*database, earlier.revision);
    since.from = earlier.revision;
    since.found = now;
    if (const Forgotten newest = read_forgotten(*database); newest.revision > earlier.revision)
      since.forgotten = newest;
    for (Rows rows = database->query("SELECT c.key, c.version, c.deleted, r.author, r.time, r.revision FROM config c "
                                     "JOIN release r ON r.id = c.release WHERE r.revision > ?1 OR c.key IN "
                                     "(SELECT key FROM gray_history WHERE revision > ?1) ORDER BY c.key",
                                     earlier.revision);
         rows.next();) {
      since.configs.push_back({.key = rows.text(0),
                               .version = rows.number(1),
                               .deleted = rows.flag(2),
                               .author = rows.text(3),
                               .time = rows.time(4),
                               .only_gray = rows.number(5) <= earlier.revision});
    }
    for (Rows rows = database->query("SELECT action, target, actor, time FROM audit WHERE revision > ? "
                                     "AND action NOT LIKE 'config.%' ORDER BY id",
                                     earlier.revision);
         rows.next();) {
      since.others.push_back(
          {.action = rows.text(0), .target = rows.text(1), .actor = rows.text(2), .time = rows.time(3)});
    }
    return since;
  });
}

Result<Position> restore_state(const Path& file, const RestoreOptions& how) {
  using Seen = RestoreOptions::Seen;
  return guarded(file, [&]() -> Result<Position> {
    Database database(file, Database::Access::write);
    TRYV(migrate(database, file));
    ApplyCursor cursor = read_cursor(database);
    const Seen seen = how.seen == Seen::since && how.since.forgotten.revision != 0 ? Seen::at_least : how.seen;
    ChangesSince since =
        seen == Seen::since ? how.since
        : seen == Seen::nothing_newer
            ? nothing_since(database, cursor)
            : unknown(database, cursor, how.made, far_above(cursor.position.applied, how.replaced.applied));
    if (seen == Seen::at_least) add_known_changes(since, how.since);
    if (since.cluster_id != cursor.position.cluster_id || since.from != cursor.position.revision) {
      return fail(errors::ComparisonOfOtherBackup{.revision = since.from,
                                                  .cluster = since.cluster_id,
                                                  .backup_revision = cursor.position.revision,
                                                  .backup_cluster = cursor.position.cluster_id});
    }
    TRYV(must_include_all_changes(how.seen == Seen::since ? how.since : since, how));
    database.execute("BEGIN IMMEDIATE");
    if (how.seen != Seen::nothing_newer) TRYV(restore(database, cursor, how, since));
    cursor.position.applied = since.applied + far_above(since.applied, how.replaced.applied);
    cursor.position.applied_crc = 0;
    begin_timeline(database, how.made);
    write_position(database, cursor.position);
    database.execute("COMMIT");
    // One file, without a -wal: it will be moved.
    database.execute("PRAGMA wal_checkpoint(TRUNCATE)");
    return cursor.position;
  });
}

}  // namespace cc::state
