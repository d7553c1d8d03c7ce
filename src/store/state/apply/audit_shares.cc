#include "store/state/apply/audit_shares.h"

#include <algorithm>
#include <array>
#include <vector>

#include <fmt/format.h>

#include "model/sealed.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/change_log.h"
#include "store/state/apply/json_text.h"
#include "store/state/sqlite/database.h"

namespace cc::state {
namespace {

constexpr std::string_view kShareOfChanges = "changes of ";
constexpr std::string_view kEncryptedValues = R"("encrypted_values":true)";

bool is_ordinary_change(AuditAction action) {
  using enum AuditAction;
  constexpr std::array kOrdinary{config_publish, config_rollback, config_delete,  config_import,  draft_save,
                                 draft_discard,  draft_promote,   gray_wait,      gray_start,     gray_change,
                                 gray_promote,   gray_abandon,    cluster_create, cluster_update, cluster_delete};
  return std::ranges::find(kOrdinary, action) != kOrdinary.end();
}

}  // namespace

std::string share_of_change(std::string_view owner, AuditAction action, std::string_view target,
                            std::string_view before, std::string_view after) {
  // Quotes in the texts of users are escaped, so they cannot look like these members.
  constexpr std::string_view kSecret = R"("secret":true)", kEmergency = R"("emergency":true)";
  if (!is_ordinary_change(action) || before.contains(kSecret) || after.contains(kSecret) ||
      after.contains(kEmergency) || after.contains(kEncryptedValues))
    return std::string(kLastingShare);
  return fmt::format("{}{} in {}", kShareOfChanges, owner, target.substr(0, target.find('/')));
}

std::string mark_encrypted_values(std::string after, std::string_view content) {
  if (is_sealed(content) || find_sealed_value(content).empty()) return after;
  return with_members(after, std::string(kEncryptedValues));
}

std::string share_of_attempt(std::string_view owner) {
  return fmt::format("attempts of {}", owner);
}

AuditShares::Group& AuditShares::group_of(std::string_view share) {
  if (share == kLastingShare) return lasting_;
  return share.starts_with(kShareOfChanges) ? changes_ : attempts_;
}

void AuditShares::read(Database& database) {
  for (Rows rows = database.query("SELECT name, records, oldest FROM audit_share"); rows.next();) {
    Group& group = group_of(rows.view(0));
    group.shares[rows.text(0)] = {.records = rows.number(1), .oldest = rows.number(2)};
    group.records += rows.number(1);
  }
}

void AuditShares::store(Database& database, const std::string& name, const Share& share) {
  database.update_later("audit_share", "REPLACE INTO audit_share (records, oldest, name) VALUES (?, ?, ?)", name,
                        {share.records, share.oldest});
}

void AuditShares::add(Database& database, const std::string& share, std::uint64_t id) {
  Group& group = group_of(share);
  Share& counted = group.shares[share];
  if (counted.records++ == 0) counted.oldest = id;
  ++group.records;
  store(database, share, counted);
}

void AuditShares::subtract(Database& database, const std::string& share, std::uint64_t records) {
  Group& group = group_of(share);
  Share& counted = group.shares[share];
  counted.records -= records;
  group.records -= records;
  if (counted.records != 0) return store(database, share, counted);
  group.shares.erase(share);
  database.run("DELETE FROM audit_share WHERE name = ?", share);
}

void AuditShares::limit(ApplyContext& context, std::uint64_t before) {
  limit_group(context, changes_, context.options.keep_audited_changes, before);
  limit_group(context, attempts_, context.options.keep_audited_attempts, before);
}

void AuditShares::limit_group(ApplyContext& context, Group& group, std::uint64_t max_records, std::uint64_t before) {
  if (group.records <= max_records) return;
  // In steps, because each removal has a lasting record.
  const std::uint64_t step = std::clamp<std::uint64_t>(max_records / 100, 1, 1000);
  if (context.cursor.last_audit / step == before / step) return;
  // After an outage of the archive the excess is large. One command must not take long for it.
  std::uint64_t excess = std::min(group.records - max_records, context.cursor.last_audit - before + 10 * step);
  while (excess > 0) {
    const auto [name, largest] =
        *std::ranges::max_element(group.shares, {}, [](const auto& each) { return each.second.records; });
    const std::uint64_t deleted = delete_oldest(context, name, std::min(excess, largest.records / 16 + 1));
    if (deleted == 0) return;
    excess -= deleted;
  }
}

// Returns the number of deleted records.
std::uint64_t AuditShares::delete_oldest(ApplyContext& context, const std::string& share, std::uint64_t wanted) {
  Database& db = context.db;
  const bool of_changes = share.starts_with(kShareOfChanges);
  std::uint64_t& oldest = group_of(share).shares[share].oldest;
  const std::uint64_t until = std::min(context.cursor.archived.forgettable_audit(), context.cursor.last_audit);
  std::vector<std::uint64_t> ids, gray_revisions;
  {
    Rows rows = of_changes ? db.query(
                                 "SELECT id, iif(action GLOB 'gray.*', revision, 0) FROM audit "
                                 "WHERE id BETWEEN ? AND ? AND share = ? ORDER BY id LIMIT ?",
                                 oldest, until, share, wanted)
                           : db.query(
                                 "SELECT id, 0 FROM attempt WHERE id BETWEEN ? AND ? AND share = ? ORDER BY id "
                                 "LIMIT ?",
                                 oldest, until, share, wanted);
    while (rows.next()) {
      ids.push_back(rows.number(0));
      if (rows.flag(1)) gray_revisions.push_back(rows.number(1));
    }
  }
  for (const std::uint64_t id : ids)
    of_changes ? db.run("DELETE FROM audit WHERE id = ?", id) : db.run("DELETE FROM attempt WHERE id = ?", id);
  for (const Revision revision : gray_revisions)
    forget_gray_change(db, revision);
  oldest = ids.size() == wanted ? ids.back() + 1 : std::max(oldest, until + 1);
  subtract(db, share, ids.size());
  if (ids.empty()) return 0;
  context.audit_attempt(
      {.time = context.now(),
       .actor = "system",
       .request_id = context.command.request_id(),
       .action = std::string(to_string(AuditAction::audit_remove)),
       .target = share,
       .outcome = "done",
       .after = json_text({{"records", ids.size()}, {"first_id", ids.front()}, {"last_id", ids.back()}}),
       .node = context.command.node()},
      std::string(kLastingShare));
  return ids.size();
}

void AuditShares::delete_until(Database& database, std::uint64_t id) {
  std::map<std::string, std::uint64_t> deleted;
  const auto count = [&](Rows rows) {
    while (rows.next())
      ++deleted[rows.text(0)];
  };
  count(database.query("DELETE FROM audit WHERE id <= ? AND id < (SELECT max(id) FROM audit) RETURNING share", id));
  count(database.query("DELETE FROM attempt WHERE id <= ? AND id < (SELECT max(id) FROM attempt) RETURNING share", id));
  for (const auto& [share, records] : deleted)
    subtract(database, share, records);
}

}  // namespace cc::state
