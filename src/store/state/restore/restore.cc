#include "store/state/restore/restore.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "model/encrypted_content.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/apply_state.h"
#include "store/state/apply/json_text.h"
#include "store/state/changes/change_rows.h"
#include "store/state/changes/overlay_rows.h"
#include "store/state/changes/publish.h"
#include "store/state/changes/transitions.h"
#include "store/state/changes/withholding.h"
#include "store/state/restore/new_access.h"
#include "store/state/restore/present.h"
#include "store/state/restore/timeline.h"
#include "store/state/sqlite/errors.h"
#include "store/state/sqlite/migrations.h"
#include "store/state/sqlite/reader_pool.h"
#include "store/state/tables/audit_columns.h"
#include "store/state/tables/concealment_rows.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

// A smaller kRestoreSequenceGap for release and change numbers, which people read and type.
constexpr std::uint64_t kRestoreNumberGap = 1'000'000;
// Rejected requests and logins are audited without a revision, so up to this many may follow the comparison unnoticed.
// The archive has them, so their IDs must not be reused.
constexpr std::uint64_t kRestoreAuditIdGap = 1'000'000;
// Rounded, so that it is the same on all nodes, although they may have applied a different number of entries.
std::uint64_t compute_sequence_gap(LogIndex applied_index, LogIndex above) {
  return above < applied_index ? kRestoreSequenceGap
                               : ((above - applied_index) / kRestoreSequenceGap + 1) * kRestoreSequenceGap;
}

// The changes for clients that have seen nothing newer than the state.
ChangesSinceBackup make_empty_changes(Database& database, const ApplyState& apply_state) {
  return {.cluster_id = apply_state.position.cluster_id,
          .backup_revision = apply_state.position.revision,
          .applied_index = apply_state.position.applied_index,
          .revision = apply_state.position.revision,
          .last_release_id = apply_state.last_release_id,
          .last_audit_id = apply_state.last_audit_id,
          .last_change_number = std::max(database.query_uint("SELECT max(number) FROM change"),
                                         apply_state.sequence_floors.change_number),
          .release_number_floor = apply_state.sequence_floors.release_number};
}

// Assumes that clients have seen newer data of all configs, also of those that the state does not have.
ChangesSinceBackup assume_all_changed(Database& database, const ApplyState& apply_state, Timestamp backup_time,
                                      std::uint64_t gap) {
  const std::uint64_t skipped = gap / kRestoreSequenceGap * kRestoreNumberGap;
  ChangesSinceBackup changes = make_empty_changes(database, apply_state);
  changes.compared_at = backup_time;
  changes.revision += gap;
  changes.last_release_id += gap;
  changes.last_audit_id += gap;
  changes.last_change_number += skipped;
  changes.release_number_floor =
      std::max(changes.release_number_floor, database.query_uint("SELECT max(version) FROM config")) + skipped;
  for (RowCursor rows = database.query("SELECT key, version FROM config WHERE deleted = 0 ORDER BY key"); rows.next();)
    changes.config_changes.push_back({.address = rows.get_string(0), .release_number = rows.get_uint(1)});
  return changes;
}

// Adds the results of a comparison to an assumption.
void add_known_changes(ChangesSinceBackup& assumed, const ChangesSinceBackup& known) {
  assumed.cluster_id = known.cluster_id;
  assumed.backup_revision = known.backup_revision;
  assumed.compared_at = known.compared_at;
  assumed.last_change_number = std::max(assumed.last_change_number, known.last_change_number);
  assumed.release_number_floor = std::max(assumed.release_number_floor, known.release_number_floor);
  assumed.revision = std::max(assumed.revision, known.revision);
  assumed.last_release_id = std::max(assumed.last_release_id, known.last_release_id);
  assumed.last_audit_id = std::max(assumed.last_audit_id, known.last_audit_id);
  assumed.wrapped_keyring = known.wrapped_keyring;
  assumed.purge_watermark = known.purge_watermark;
  std::map<std::string, ChangesSinceBackup::ConfigChange> configs;
  for (const ChangesSinceBackup::ConfigChange& entry : assumed.config_changes)
    configs[entry.address] = entry;
  for (const ChangesSinceBackup::ConfigChange& entry : known.config_changes)
    configs[entry.address] = entry;
  assumed.config_changes.clear();
  for (const auto& [name, entry] : configs)
    assumed.config_changes.push_back(entry);
}

void raise_number_floors(Database& database, ApplyState& apply_state, const ChangesSinceBackup& changes) {
  SequenceFloors& floors = apply_state.sequence_floors;
  floors.release_number = std::max(floors.release_number, changes.release_number_floor);
  floors.change_number = std::max(floors.change_number, changes.last_change_number);
  floors.release_id = std::max(floors.release_id, changes.last_release_id);
  database.execute("UPDATE number_floor SET version = ?, change = ?, release = ?", floors.release_number,
                   floors.change_number, floors.release_id);
}

Release load_latest_live_release(ApplyContext& context, const std::string& address, std::uint64_t config) {
  RowCursor rows = select_releases<
      " FROM release WHERE release.config = ? AND release.deleted = 0 ORDER BY release.version DESC LIMIT 1">(
      context.db, config);
  if (!rows.next()) throw InvariantViolation("there is no release of " + address);
  // If its content is corrupt, the copy has none but keeps the checksum, so the config stays unloadable.
  return *read_release_or_mark(context.db, rows, address);
}

std::string encrypt_for_restore(const RestoreOptions& options, const std::string& address, std::string_view content) {
  return options.encrypt ? options.encrypt(address, content) : std::string(content);
}

// What the present knows about the secrecy of one config.
struct PresentSecrecy {
  bool is_secret = false;
  RestoreOptions::Conceal conceal = {};  // Empty unless the config has encrypted values.
};

// A config cannot be secret for some instances only. Open edits are always encrypted.
void hide_edits_in_progress(Database& db, const RestoreOptions& options, const std::string& address,
                            const PresentSecrecy& secrecy) {
  std::map<ChangeNumber, std::string> contents;
  for (RowCursor rows =
           db.query("SELECT number, content, format FROM change_edit e CROSS JOIN change c ON c.number = e.change "
                    "WHERE key = ? AND active AND state <> 'open' AND NOT secret AND NOT remove",
                    address);
       rows.next();) {
    const std::optional<std::string> hidden =
        secrecy.is_secret
            ? encrypt_for_restore(options, address, rows.get_string_view(1))
            : secrecy.conceal(parse_format(rows.get_string_view(2)).value_or(ConfigFormat::text), rows.get_string(1));
    if (hidden && (secrecy.is_secret || !is_encrypted(*hidden))) contents[rows.get_uint(0)] = *hidden;
  }
  for (const auto& [number, content] : contents) {
    db.execute(
        "UPDATE change_edit SET secret = ?1, masked = masked OR ?1, content = ?2, size = ?3, md5 = ?4, sha256 = ?5, "
        "warnings = '' WHERE change = ?6 AND key = ?7",
        secrecy.is_secret, Blob{content}, std::uint64_t{content.size()}, md5_hex(content), sha256_hex(content), number,
        address);
  }
}

// The leader would do this only for the secrets that the restored release has.
void hide_past_contents(ApplyContext& context, const ConfigAddress& address, const RestoreOptions::Conceal& conceal) {
  std::vector<std::pair<EncryptedItem, std::string>> replacements;
  static_cast<void>(visit_past_contents(context.db, address, [&](const PastContent& past) -> Result<> {
    const std::string& stored = past.release->content.unchecked_bytes();
    if (auto hidden = is_encrypted(stored) ? std::nullopt : conceal(past.release->format, stored)) {
      replacements.emplace_back(
          EncryptedItem{
              .kind = past.kind, .key = address.to_string(), .number = past.number, .bytes = *std::move(hidden)},
          sha256(stored));
    }
    return {};
  }));
  for (const auto& [item, old_sha256] : replacements)
    replace_past_content(context.db, item, old_sha256);
  // This makes each node drop the old bytes.
  if (!replacements.empty()) context.db.execute("UPDATE concealment SET generation = generation + 1");
}

// Encrypts the release that is about to be published, or its secret values. Returns whether that has changed it.
// Earlier releases of a secret config are hidden by the flag of the latest one, as after any such publish.
Result<bool> hide_secrets(ApplyContext& context, const RestoreOptions& options, const PresentSecrecy& secrecy,
                          Release& release) {
  if (release.is_secret) return false;
  if (release.load_error) return release.is_secret = secrecy.is_secret;
  const std::string& stored = release.content.unchecked_bytes();
  std::optional<std::string> hidden;
  if (secrecy.is_secret) {
    hidden = encrypt_for_restore(options, release.address_text, stored);
  } else if (secrecy.conceal) {
    hidden = secrecy.conceal(release.format, stored);
  }
  if (!hidden) return false;
  release.is_secret = secrecy.is_secret || is_encrypted(*hidden);
  if (release.is_secret) TRYV(check_content_encryption(context, release.address_text, *hidden, true));
  release.md5 = md5_hex(*hidden);
  release.sha256 = sha256_hex(*hidden);
  release.content = *std::move(hidden);
  return true;
}

// Publishes the config of the state again for clients that have seen it as `seen`. A config that does not exist in the
// state becomes a tombstone, also when clients have seen its deletion, because the ids of rows that were seen must not
// be reused. Returns true if it hides something that was readable in the backup.
Result<bool> restore_config(ApplyContext& context, const RestoreOptions& options,
                            const ChangesSinceBackup::ConfigChange& seen, PresentSecrecy secrecy) {
  auto current = find_latest_release(context, seen.address);
  const bool is_secret_in_backup = current && current->is_secret;
  const std::string before_json = secrecy.is_secret || secrecy.conceal ? state::to_audit_json(current) : "";
  bool hides_more = secrecy.is_secret && !is_secret_in_backup;
  if (current) current->number = std::max(current->number, seen.release_number);
  Release release;
  if (is_published(current)) {
    release = load_latest_live_release(context, seen.address, current->config_id);
    TRY(hides_more, hide_secrets(context, options, secrecy, release));
    secrecy.is_secret = release.is_secret;
  } else {
    release.address_text = seen.address;
    release.address = ConfigAddress::from_parts(split_config_address(seen.address));
    release.deleted = true;
    release.is_secret = is_secret_in_backup || secrecy.is_secret;  // hides its history and its draft
  }
  if (!is_secret_in_backup && (secrecy.is_secret || secrecy.conceal))
    hide_edits_in_progress(context.db, options, seen.address, secrecy);
  const ConfigAddress address = release.address;
  release.comment = "restored: " + options.backup_name;
  release.rolled_back_from.reset();
  release.draft_author.clear();
  release.warnings_json.clear();
  const bool is_absent = !current;
  add_release(context, current, std::move(release));
  if (is_absent) {  // its tombstone gets the release number that clients have seen
    context.db.execute("UPDATE release SET version = ? WHERE id = ?", seen.release_number,
                       context.apply_state.last_release_id);
    context.db.execute("UPDATE config SET version = ? WHERE key = ?", seen.release_number, seen.address);
  }
  if (hides_more && is_published(current)) {
    context.audit_change(AuditAction::config_publish, seen.address, before_json,
                         state::to_audit_json(*context.apply_state.pending_changes.events.back().release));
  }
  if (secrecy.conceal) hide_past_contents(context, address, secrecy.conceal);
  // Events are not needed without watchers, and they contain all contents.
  context.apply_state.pending_changes.events.clear();
  context.outcome.clear_published();
  return hides_more;
}

// Republishes the configs. Drafts and edits based on a config's latest release are rebased onto the new one, which is
// safe because only the number differs. `present` may be null.
Result<> restore_configs(ApplyContext& context, const RestoreOptions& options, const ChangesSinceBackup& changes,
                         Present* present) {
  context.db.execute_script(
      "CREATE TEMP TABLE current_draft AS SELECT d.key FROM draft d JOIN config c ON c.key = d.key "
      "WHERE c.deleted = 0 AND d.base_version = c.version;"
      "CREATE TEMP TABLE current_edit AS SELECT e.change, e.key, h.state FROM change h JOIN change_edit e ON e.change "
      "= "
      "h.number JOIN config c ON c.key = e.key JOIN release r ON r.id = c.release "
      "WHERE h.active AND c.deleted = 0 AND e.base_revision = r.revision");
  for (const ChangesSinceBackup::ConfigChange& seen : changes.config_changes) {
    PresentSecrecy secrecy{.is_secret = present != nullptr && present->is_secret(seen.address)};
    if (present != nullptr && !secrecy.is_secret && options.learn_secrets) {
      if (const auto contents = present->list_contents_with_secrets(seen.address); !contents.empty())
        secrecy.conceal =
            options.learn_secrets(ConfigAddress::from_parts(split_config_address(seen.address)), contents);
    }
    TRY(const bool hides_more, restore_config(context, options, seen, std::move(secrecy)));
    if (!hides_more) continue;
    // These were written for the clear text, and would bring it back unless they are merged like any older edit.
    context.db.execute("DELETE FROM temp.current_edit WHERE key = ? AND state = 'open'", seen.address);
    context.db.execute("DELETE FROM temp.current_draft WHERE key = ?", seen.address);
  }
  context.db.execute_script(
      "UPDATE draft SET base_version = (SELECT c.version FROM config c WHERE c.key = draft.key) "
      "WHERE key IN (SELECT key FROM temp.current_draft);"
      "UPDATE change_edit SET (base_version, base_revision) = (SELECT c.version, r.revision FROM config c JOIN release "
      "r "
      "ON r.id = c.release WHERE c.key = change_edit.key) "
      "WHERE (change, key) IN (SELECT change, key FROM temp.current_edit);"
      "DROP TABLE temp.current_draft; DROP TABLE temp.current_edit");
  return {};
}

// A pending publish, a step or an automatic rollback may be the reason for the restore, so none must run again on its
// own.
void suspend_changes(ApplyContext& context, const std::string& backup) {
  for (Change& change : load_active_changes(context.db)) {
    cancel_pending_publish(context, change, "restored from the backup " + backup);
    if (is_in_progress(change.state) && change.state != ChangeState::paused && change.has_steps_ahead())
      pause_change(context, change, {.kind = Stop::Kind::restore});
  }
  for (Change& change : load_baking_changes(context.db)) {
    interrupt_experiment(context, change);
    change.step_due_at = {};
    write_change(context.db, change);
  }
}

// Writes an audit record for each application in an environment, such as "prod/shop", so that subscriptions to it send
// a message. Records for single configs could displace all others.
void audit_restored_configs(ApplyContext& context, const ChangesSinceBackup& changes, const std::string& backup) {
  std::map<std::string, std::uint64_t> configs;
  for (const ChangesSinceBackup::ConfigChange& entry : changes.config_changes) {
    const ConfigAddressParts parts = split_config_address(entry.address);
    ++configs[fmt::format("{}/{}", parts.environment, parts.application)];
  }
  for (const auto& [scope, count] : configs)
    context.audit_change(AuditAction::config_restore, scope, "",
                         to_json_string({{"backup", backup}, {"configs", count}}));
}

std::vector<AuditRecord> load_changes_after(Database& database, std::uint64_t audit_id) {
  std::vector<AuditRecord> records;
  for (RowCursor rows = database.query("SELECT " CC_AUDIT_COLUMNS " FROM audit WHERE id > ? ORDER BY id", audit_id);
       rows.next();)
    records.push_back(kAuditTable.read(rows));
  return records;
}

// Returns the outcome without its position.
Result<RestoreOutcome> restore(Database& database, ApplyState& apply_state, const RestoreOptions& options,
                               const ChangesSinceBackup& changes) {
  log::Command command;
  command.set_actor("restore");  // not a user of the cluster, and equal on all nodes
  command.set_time_ms(to_unix_ms(changes.compared_at));
  const StateOptions state_options;
  ApplyContext context(database, apply_state, state_options, command);
  apply_state.position.revision = changes.revision;
  apply_state.last_release_id = changes.last_release_id;
  apply_state.last_audit_id = changes.last_audit_id + kRestoreAuditIdGap;
  raise_number_floors(database, apply_state, changes);
  advance_purge_watermark(database, changes.purge_watermark);  // the archive still has their releases
  const std::uint64_t last_earlier_audit_id = apply_state.last_audit_id;
  RestoreOutcome outcome;
  std::optional<Present> present;
  if (options.post_backup_changes != RestoreOptions::PostBackupChanges::unknown) {
    present.emplace(options.known_changes.present);
    if (!present->includes_backup()) return fail(errors::PresentLacksBackup{});
    const AccessControlSnapshot access_in_backup = read_access_control_snapshot(database);
    if (!changes.wrapped_keyring.empty() &&
        changes.wrapped_keyring != database.query_string("SELECT wrapped FROM keyring"))
      put_keyring(context, changes.wrapped_keyring);
    TRYV(present->carry_over(context));
    if (options.discards_new_access) {
      TRY(outcome.has_new_administrator, discard_new_access(context, access_in_backup));
    }
  }
  context.set_audit_action(AuditAction::cluster_restore, options.backup_name);
  TRYV(restore_configs(context, options, changes, present ? &*present : nullptr));
  outcome.adjustments = load_changes_after(database, last_earlier_audit_id);
  database.execute("REPLACE INTO restore VALUES (?, ?, ?)", context.get_or_assign_revision(), changes.backup_revision,
                   to_unix_ms(options.backup_time));
  database.execute("UPDATE user SET token_epoch = ?", context.get_or_assign_revision());
  suspend_changes(context, options.backup_name);
  audit_restored_configs(context, changes, options.backup_name);
  context.audit_change(
      "", to_json_string({{"from_revision", changes.backup_revision}, {"configs", changes.config_changes.size()}}));
  write_new_changes(context);
  restart_overlays(context);
  return outcome;
}

Result<> check_changes_complete(const ChangesSinceBackup& changes, const RestoreOptions& options) {
  const AppliedPosition& replaced = options.pre_restore_position;
  if (options.post_backup_changes == RestoreOptions::PostBackupChanges::unknown ||
      replaced.cluster_id != changes.cluster_id || replaced.revision <= changes.revision)
    return {};
  if (options.post_backup_changes == RestoreOptions::PostBackupChanges::none) {
    return fail(errors::NodeNewerThanBackup{.revision = replaced.revision, .backup = changes.revision});
  }
  return fail(errors::NodeChangedSinceComparison{.revision = replaced.revision, .comparison = changes.revision});
}

}  // namespace

std::size_t ChangesSinceBackup::changed_config_count() const {
  return static_cast<std::size_t>(std::ranges::count(config_changes, false, &ConfigChange::only_overlay_changed));
}

Result<ChangesSinceBackup> compute_changes_since_backup(const Path& state_file, const AppliedPosition& backup_position,
                                                        Timestamp now) {
  return catch_sqlite_errors(state_file, [&]() -> Result<ChangesSinceBackup> {
    const auto database = open_read_connection(state_file);
    database->execute_script("BEGIN");  // reads one state; ended by closing the connection
    const AppliedPosition position = read_applied_position(*database);
    if (position.cluster_id != backup_position.cluster_id) {
      return fail(errors::ComparedStateOfOtherCluster{
          .file = state_file.string(), .cluster = position.cluster_id, .expected = backup_position.cluster_id});
    }
    if (position.revision < backup_position.revision) {
      return fail(errors::ComparedStateOlder{
          .file = state_file.string(), .revision = position.revision, .expected = backup_position.revision});
    }
    const ApplyState apply_state = read_apply_state(*database);
    ChangesSinceBackup changes = make_empty_changes(*database, apply_state);
    changes.present = export_present(*database, backup_position.revision);
    changes.wrapped_keyring = database->query_string("SELECT wrapped FROM keyring");
    changes.backup_revision = backup_position.revision;
    changes.compared_at = now;
    if (const PurgeWatermark latest = read_purge_watermark(*database); latest.revision > backup_position.revision)
      changes.purge_watermark = latest;
    for (RowCursor rows =
             database->query("SELECT c.key, c.version, c.deleted, r.author, r.time, r.revision FROM config c "
                             "JOIN release r ON r.id = c.release WHERE r.revision > ?1 OR c.key IN "
                             "(SELECT key FROM overlay WHERE revision > ?1) ORDER BY c.key",
                             backup_position.revision);
         rows.next();) {
      changes.config_changes.push_back({.address = rows.get_string(0),
                                        .release_number = rows.get_uint(1),
                                        .deleted = rows.get_bool(2),
                                        .author = rows.get_string(3),
                                        .time = rows.get_timestamp(4),
                                        .only_overlay_changed = rows.get_uint(5) <= backup_position.revision});
    }
    // Instances may have read a config that a change was creating. It gets a tombstone.
    for (RowCursor rows =
             database->query("SELECT key FROM overlay WHERE revision > ? AND key NOT IN (SELECT key FROM config)",
                             backup_position.revision);
         rows.next();)
      changes.config_changes.push_back({.address = rows.get_string(0), .deleted = true, .only_overlay_changed = true});
    std::ranges::sort(changes.config_changes, {}, &ChangesSinceBackup::ConfigChange::address);
    for (RowCursor rows = database->query("SELECT action, target, actor, time FROM audit WHERE revision > ? "
                                          "AND action NOT LIKE 'config.%' ORDER BY id",
                                          backup_position.revision);
         rows.next();) {
      changes.non_config_changes.push_back({.action = rows.get_string(0),
                                            .target = rows.get_string(1),
                                            .actor = rows.get_string(2),
                                            .time = rows.get_timestamp(3)});
    }
    return changes;
  });
}

Result<RestoreOutcome> restore_state(const Path& state_file, const RestoreOptions& options) {
  using PostBackupChanges = RestoreOptions::PostBackupChanges;
  return catch_sqlite_errors(state_file, [&]() -> Result<RestoreOutcome> {
    Database database(state_file, Database::OpenMode::write);
    TRYV(migrate_schema(database, state_file));
    ApplyState apply_state = read_apply_state(database);
    const PostBackupChanges seen =
        options.post_backup_changes == PostBackupChanges::known && options.known_changes.purge_watermark.revision != 0
            ? PostBackupChanges::partially_known
            : options.post_backup_changes;
    ChangesSinceBackup changes =
        seen == PostBackupChanges::known ? options.known_changes
        : seen == PostBackupChanges::none
            ? make_empty_changes(database, apply_state)
            : assume_all_changed(
                  database, apply_state, options.backup_time,
                  compute_sequence_gap(apply_state.position.applied_index, options.pre_restore_position.applied_index));
    if (seen == PostBackupChanges::partially_known) add_known_changes(changes, options.known_changes);
    if (changes.cluster_id != apply_state.position.cluster_id ||
        changes.backup_revision != apply_state.position.revision) {
      return fail(errors::ComparisonOfOtherBackup{.revision = changes.backup_revision,
                                                  .cluster = changes.cluster_id,
                                                  .backup_revision = apply_state.position.revision,
                                                  .backup_cluster = apply_state.position.cluster_id});
    }
    TRYV(check_changes_complete(
        options.post_backup_changes == PostBackupChanges::known ? options.known_changes : changes, options));
    database.execute_script("BEGIN IMMEDIATE");
    RestoreOutcome outcome;
    if (options.post_backup_changes != PostBackupChanges::none) {
      TRY(outcome, restore(database, apply_state, options, changes));
    }
    apply_state.position.applied_index =
        changes.applied_index + compute_sequence_gap(changes.applied_index, options.pre_restore_position.applied_index);
    apply_state.position.last_command_crc = 0;
    start_timeline_after_restore(database, options.backup_time);
    write_applied_position(database, apply_state.position);
    database.execute_script("COMMIT");
    // Leave nothing in the -wal, because the file will be moved.
    database.execute_script("PRAGMA wal_checkpoint(TRUNCATE)");
    outcome.position = apply_state.position;
    return outcome;
  });
}

}  // namespace cc::state
